// Orders about selected files and folders, as forms without script.

import assert from "node:assert/strict";
import { createFixture, type Fixture } from "../../http/app_fixture.ts";
import { askBy, postForm, sendForm, stamped } from "../../http/html_forms.ts";

async function fixtureWith(names: readonly string[]): Promise<Fixture> {
  const fixture = createFixture();
  for (const name of names) {
    const answer = await fixture.ask(`/api/files/${name}`, { method: "PUT", body: name });
    assert.equal(answer.status, 201);
  }
  return fixture;
}

/** Sends a form of the list, and follows its redirect. */
async function order(fixture: Fixture, path: string, pick: readonly string[], more = {}) {
  const body = stamped({ folder: "", pick, ...more });
  const answer = await fixture.ask(`/ui/forms/files/${path}`, { method: "POST", body });
  const next = answer.headers.get("location");
  return next === null ? answer : await fixture.ask(next);
}

const namesOf = (fixture: Fixture) => [...fixture.pool.files().keys()].sort();

Deno.test("a selection moves, and a folder keeps what is in it", async () => {
  const fixture = await fixtureWith(["a/1", "a/b/2", "c"]);
  assert.match(
    await (await order(fixture, "pick-target", ["a/", "c"], { kind: "move" })).text(),
    /Move 2 items/,
  );
  const told = await (await order(fixture, "move", ["a/", "c"], { into: "new/place/" })).text();
  assert.match(told, /3 files were moved\./);
  assert.deepEqual(namesOf(fixture), ["new/place/a/1", "new/place/a/b/2", "new/place/c"]);
});

Deno.test("a folder gets another name, and no file is overwritten", async () => {
  const fixture = await fixtureWith(["a/1", "a/2", "b/1"]);
  const merge = { folder: "", pick: "a/", into: "", as: "b" };
  const { text: told } = await postForm(askBy(fixture.ask), "/ui/forms/files/move", merge, {
    accepts: true,
  });
  assert.match(told, /1 file was moved\. a\/1 was not moved\. .* the name is taken/);
  assert.deepEqual(namesOf(fixture), ["a/1", "b/1", "b/2"]);
  assert.equal(await (await fixture.ask("/api/files/b/1")).text(), "b/1");
});

Deno.test("each selected file keeps its own name, also if one begins like another", async () => {
  const fixture = await fixtureWith(["ab", "abc", "x/ab"]);
  await order(fixture, "move", ["ab", "abc"], { into: "new" });
  assert.deepEqual(namesOf(fixture), ["new/ab", "new/abc", "x/ab"]);
  assert.equal(await (await fixture.ask("/api/files/new/abc")).text(), "abc");
});

Deno.test("a folder is not moved into itself", async () => {
  const fixture = await fixtureWith(["a/1", "ab/1"]);
  for (const into of ["a", "a/b", "/a/"]) {
    assert.equal((await order(fixture, "move", ["a/"], { into })).status, 400, into);
  }
  assert.equal((await order(fixture, "move", ["a/"], { into: "", as: "a/b" })).status, 422);
  assert.deepEqual(namesOf(fixture), ["a/1", "ab/1"]);
  assert.equal((await order(fixture, "move", ["a/"], { into: "ab" })).status, 200);
  assert.deepEqual(namesOf(fixture), ["ab/1", "ab/a/1"]);
});

Deno.test("a selection is deleted into the trash; one that is empty is refused", async () => {
  const fixture = await fixtureWith(["a/1", "a/2", "ab", "c"]);
  const told = await (await order(fixture, "delete", ["a/", "c"])).text();
  assert.match(told, /3 files were deleted\./);
  assert.deepEqual(namesOf(fixture), ["ab"]);
  assert.match(await (await fixture.ask("/ui/trash")).text(), /3 deleted files can be restored/);
  for (const picks of [[], ["/"], [""]]) {
    assert.equal((await order(fixture, "delete", picks)).status, 400);
  }
  assert.deepEqual(namesOf(fixture), ["ab"]);
});

Deno.test("a selection comes as one archive, named by its folder", async () => {
  const fixture = await fixtureWith(["a/1", "a/b/2"]);
  const answer = await order(fixture, "archive", ["a/b/"], { folder: "a/" });
  assert.match(answer.headers.get("content-disposition") ?? "", /filename="b\.zip"/);
  const bytes = new Uint8Array(await answer.arrayBuffer());
  assert.equal(String(bytes.length), answer.headers.get("content-length"));
  assert.match(new TextDecoder().decode(bytes), /b\/2/);
});

Deno.test("a selection has one link, which opens a list and gives an archive", async () => {
  const fixture = await fixtureWith(["a/1", "a/b/2"]);
  const choice = { folder: "a/", days: "30" };
  const made = await (await order(fixture, "share", ["a/1", "a/b/"], choice)).text();
  assert.match(made, /Works with[a-z ]+ until\s+14 Dec\w* 2023/);
  const path = /value="http:\/\/[^/]+(\/s\/[^"]+\/a\/)"/.exec(made)?.[1] ?? "";
  const visit = { headers: { "sec-fetch-dest": "document" } };
  const page = await (await fixture.askAsStranger(path, visit)).text();
  assert.match(page, /2 files/);
  const [, second = ""] = /href="([^"]+)" title="b\/2"/.exec(page) ?? [];
  assert.equal(await (await fixture.askAsStranger(second)).text(), "a/b/2");
  const archive = await fixture.askAsStranger(`${path}?download=1`, visit);
  assert.match(new TextDecoder().decode(await archive.arrayBuffer()), /b\/2/);
  assert.equal((await fixture.askAsStranger(path.replace(/a\/$/, "c/"))).status, 403);
});

Deno.test("a folder is made empty, is named like its parent's row, moves, and goes", async () => {
  const fixture = await fixtureWith(["a/1"]);
  const made = await order(fixture, "folder", [], { folder: "a/", name: "new" });
  assert.match(await made.text(), /<h1>new<.*folder is empty\./s);
  const page = async (path: string) => await (await fixture.ask(path)).text();
  assert.match(await page("/ui/files?prefix=a%2F"), /<h1>a<.*1 file.*>new<.*0 files/s);
  assert.match(await page("/ui/files?q=new"), /1 result for/);
  assert.equal((await order(fixture, "folder", [], { name: "../b" })).status, 422);
  await order(fixture, "move", ["a/new/"], { into: "", as: "old" });
  assert.deepEqual(namesOf(fixture), ["a/1", "old/"]);
  assert.match(
    await (await order(fixture, "delete", ["old/"])).text(),
    /1 empty folder was deleted/,
  );
  assert.deepEqual(namesOf(fixture), ["a/1"]);
});

Deno.test("every copy gets a free name, so none is skipped or merged", async () => {
  const fixture = await fixtureWith(["a/1", "b/a/2", "c.txt"]);
  const copy = async (into: string) =>
    await (await order(fixture, "copy", ["a/", "c.txt"], { into })).text();
  assert.match(await copy("b"), /2 files were copied\. New name: a copy\./);
  assert.match(await copy(""), /New names: a copy, c copy\.txt\./);
  assert.match(await copy(""), /New names: a copy 2, c copy 2\.txt\./);
  assert.deepEqual(namesOf(fixture), [
    ...["a copy 2/1", "a copy/1", "a/1", "b/a copy/1", "b/a/2", "b/c.txt"],
    ...["c copy 2.txt", "c copy.txt", "c.txt"],
  ]);
});

Deno.test("a double click on Delete keeps its Undo, and the list keeps its place", async () => {
  const fixture = await fixtureWith(["d/a/1", "d/a/2", "d/b"]);
  const [ask, action] = [askBy(fixture.ask), "/ui/forms/files/delete"];
  const place = "/ui/files?prefix=d%2F&order=size&look=list";
  const form = { page: (await ask(`GET ${place}`)).text, action, edits: { pick: ["d/a/"] } };
  const [, { text, location }] = await Promise.all([sendForm(ask, form), sendForm(ask, form)]);
  assert.ok(location?.startsWith(`${place}&sent=`), `${location}`);
  assert.match(text, /2 files were deleted/);
  assert.match(
    await order(fixture, "delete", ["d/a/"]).then((one) => one.text()),
    /Nothing was deleted/,
  );
  const undone = await sendForm(ask, { page: text, action: "/ui/forms/files/undo" });
  assert.match(undone.text, /2 files were restored/);
  assert.ok(undone.location?.startsWith(place));
  assert.deepEqual(namesOf(fixture), ["d/a/1", "d/a/2", "d/b"]);
});

Deno.test("the picker is a page that returns to its list, and a refused name stays", async () => {
  const fixture = await fixtureWith(["d/a", "d/b"]);
  const [ask, place] = [askBy(fixture.ask), "/ui/files?prefix=d%2F&order=size"];
  const send = (page: string, verb: string, edits = {}) =>
    sendForm(ask, { page, action: `/ui/forms/files/${verb}`, edits });
  const rename = { _page: place, pick: "d/a", as: "b" };
  const taken = await postForm(ask, "/ui/forms/files/rename", rename);
  assert.match(`${taken.status} ${taken.text}`, /^409 .*name="as"[^>]*value="b".*name is taken/s);
  const picker = await send(place, "pick-target", { all: "d/", kind: "move" });
  const refused = await send(picker.location ?? "", "folder", { name: "x/y" });
  assert.match(refused.text, /Move 2 items.*value="x\/y".*cannot contain a slash/s);
  const moved = await send((await send(refused.text, "folder", { name: "x" })).text, "move");
  assert.ok(moved.location?.startsWith(place));
  assert.deepEqual(namesOf(fixture), ["d/x/", "d/x/a", "d/x/b"]);
});

Deno.test("the folder picker pages through all folders, and a search reports its limit", async () => {
  const fixture = await fixtureWith(Array.from({ length: 201 }, (_, at) => `case-${at}/a`));
  const picker = async (query: string) =>
    await (await fixture.ask(`/ui/files/target?pick=case-0/a&open=${query}`)).text();
  assert.match(await picker(""), /case-9<.*case-10<.*case-199<.*from=200.*More folders/s);
  const last = await picker("&from=200");
  assert.match(last, /Previous folders.*case-200</s);
  assert.doesNotMatch(last, /More folders|case-199/);
  assert.match(await (await fixture.ask("/ui/files?q=case")).text(), /Only the first 100 folders/);
});
