// The trash and earlier versions on the dashboard: forms that restore and give up files.

import assert from "node:assert/strict";
import { createFixture, type Fixture } from "../../http/app_fixture.ts";
import { askBy, postForm } from "../../http/html_forms.ts";

async function put(fixture: Fixture, name: string, body = "x"): Promise<string> {
  const path = name.split("/").map(encodeURIComponent).join("/");
  const answer = await fixture.ask(`/api/files/${path}`, { method: "PUT", body });
  assert.equal(answer.status, 201, name);
  return (await answer.json()).cid;
}

function post(fixture: Fixture, path: string, fields: Record<string, string>) {
  return postForm(askBy(fixture.ask), path, { _page: "/ui/trash", ...fields });
}

Deno.test("a deleted file comes back by one form, and never over a name taken since", async () => {
  const fixture = createFixture();
  const cid = await put(fixture, "a/plan.txt", "first");
  assert.match(await (await fixture.ask("/ui/trash")).text(), /The trash is empty/);
  const deleted = await post(fixture, "/ui/forms/file/delete", { name: "a/plan.txt", cid });
  assert.match(deleted.text, /plan\.txt was deleted.*action="\/ui\/forms\/files\/undo"/s);
  // A name that ended because the file was renamed is not a deleted file.
  const renamed = { name: "b.txt", cid: await put(fixture, "b.txt", "b"), as: "c.txt" };
  assert.equal((await post(fixture, "/ui/forms/file/rename", renamed)).status, 200);
  assert.match(
    await (await fixture.ask("/ui/trash")).text(),
    /1 deleted file can be restored, <span class="nowrap">5 B</,
  );
  await put(fixture, "a/plan.txt", "second");
  const fields = { pick: "a/plan.txt" };
  await post(fixture, "/ui/forms/trash/restore", fields);
  assert.equal(await (await fixture.ask("/api/files/a/plan.txt")).text(), "second");
  await fixture.ask("/api/files/a/plan.txt", { method: "DELETE" });
  const back = await post(fixture, "/ui/forms/trash/restore", fields);
  assert.match(back.text, /Restored 1 file/);
  assert.equal(await (await fixture.ask("/api/files/a/plan.txt")).text(), "second");
});

Deno.test("the trash restores a folder or is emptied by one form", async () => {
  const fixture = createFixture();
  for (const name of ["a/1.txt", "a/2.txt", "b.txt"]) {
    await put(fixture, name, name);
    await fixture.ask(`/api/files/${name}`, { method: "DELETE" });
  }
  await put(fixture, "a/2.txt", "taken since");
  const restored = (await post(fixture, "/ui/forms/trash/restore-all", { prefix: "a/" })).text;
  assert.match(restored, /Restored 1 file, 7 B\. 1 file stays in the trash, because its name/);
  assert.equal(await (await fixture.ask("/api/files/a/1.txt")).text(), "a/1.txt");
  const emptied = (await post(fixture, "/ui/forms/trash/empty", { prefix: "" })).text;
  assert.match(emptied, /Deleted 2 files, 12 B\./);
  assert.match(emptied, /The trash is empty/);
  assert.equal(await (await fixture.ask("/api/files/a/2.txt")).text(), "taken since");
});

Deno.test("the file's page lists what was replaced, and brings it back", async () => {
  const fixture = createFixture();
  const cid = await put(fixture, "plan.txt", "first");
  await fixture.ask("/api/files/plan.txt", { method: "PUT", body: "second" });
  const page = await (await fixture.ask("/ui/file?name=plan.txt")).text();
  assert.match(page, /1 earlier version/);
  const old = await fixture.ask(`/api/files/plan.txt?version=${cid}`);
  assert.equal(await old.text(), "first");
  const fields = { name: "plan.txt", cid, replicas: "3" };
  assert.equal((await post(fixture, "/ui/forms/file/restore", fields)).status, 200);
  assert.equal(await (await fixture.ask("/api/files/plan.txt")).text(), "first");
});

Deno.test("purging a selection leaves the rest of the trash", async () => {
  const fixture = createFixture();
  for (const name of ["a.txt", "b.txt"]) {
    await put(fixture, name);
    await fixture.ask(`/api/files/${name}`, { method: "DELETE" });
  }
  const forms = (await (await fixture.ask("/ui/trash")).text()).match(/<form.*?<\/form>/gs) ?? [];
  const paths = forms.filter((form) => /name="pick"|data-picked/.test(form))
    .flatMap((form) => [...form.matchAll(/action="(.*?)"/g)].map(([, path]) => path));
  const [restore, purge] = ["/ui/forms/trash/restore", "/ui/forms/trash/delete"];
  assert.deepEqual(paths, [restore, purge, restore, restore]);
  const purged = (await post(fixture, purge, { pick: "a.txt" })).text;
  assert.match(purged, /Deleted 1 file.*1 deleted file can be restored/s);
});
