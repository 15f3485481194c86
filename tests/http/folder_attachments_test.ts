// What people learn about the attachments of a folder, and what a deletion does with them.

import assert from "node:assert/strict";
import { CliFailure } from "../../server/command/cli_failure.ts";
import { setPolicy, statusFor, withCommandLine, withOffice } from "./office.ts";
import type { Ask } from "./team.ts";
import { postForm } from "./html_forms.ts";

async function seenBy(ask: Ask, folder: string): Promise<unknown> {
  const { status, json } = await ask(`GET /api/folders?name=${folder}`);
  if (status !== 200) return status;
  return [json.attached.map(({ text }: { text: string }) => text), json.hasHidden];
}

Deno.test("a member learns who reaches their files, and nothing of other folders", () =>
  withOffice(async (office) => {
    const { admin, anna, bob, carl, order, link } = office;
    await order("PATCH /api/buckets/team", { quota: 1000 });
    const { id } = await link(anna, { kind: "folder", names: ["team/offers/sub/"] });
    const limited = await office.keyOf("anna", { folder: "team/offers", access: "read" });
    const own = [
      'key "a" of anna may read',
      "group office may write",
      `link ${id} of anna shows the folder`,
    ];
    const above = ["user bob may write", "quota of 1.00 kB"];
    assert.deepEqual(await seenBy(admin, "team/offers"), [[...above, ...own], false]);
    await order("PUT /api/files/team/staff/pay.txt", "pay");
    await order("PATCH /api/groups/chiefs", { grants: [{ folder: "team/staff", access: "read" }] });
    await link(bob, { kind: "files", names: ["team/staff/pay.txt", "team/offers/a.txt"] });
    assert.deepEqual(await seenBy(anna, "team/offers"), [[...above, ...own], false]);
    assert.deepEqual(await seenBy(anna, "team"), [[...above, ...own], false]);
    assert.deepEqual(await seenBy(bob, "team/offers"), [[...above, ...own], false]);
    assert.deepEqual(await seenBy(limited, "team/offers"), [[above[1]], false]);
    assert.deepEqual([await seenBy(carl, "team/offers"), await seenBy(carl, "none")], [403, 403]);
    assert.deepEqual([await seenBy(admin, "none"), await seenBy(admin, ".skyring")], [404, 403]);

    const page = async (ask: Ask) => (await ask("GET /ui/files?prefix=team/offers/")).text;
    assert.match(await page(admin), /Access and settings[^]*Group office may write[^]*User bob/);
    assert.match(await page(bob), /Open to the group office; some items are shared separately/);
    assert.match(await page(anna), /Open to bob and the group office/);
    assert.doesNotMatch(await page(anna), /chiefs|staff/);
  }));

Deno.test("`stat` shows a folder, and `mv` asks before it ends anything", () =>
  withOffice((office) =>
    withCommandLine(office, async ({ run, answers, warnings }) => {
      await office.order("PATCH /api/buckets/team", { quota: 1000 });
      assert.deepEqual((await run("stat", "team")).said.split("\n").map((line) => line.trimEnd()), [
        "folder    team/",
        "size      2 files, 14 B",
        "attached  user bob may write",
        "          quota of 1.00 kB",
        "below     group office may write (team/offers/)",
      ]);
      assert.match(
        (await run("stat", "team/offers/")).said,
        /above +user bob may write \(team\/\)/,
      );
      assert.match((await run("stat", "team/offers/a.txt")).said, /^name +team\/offers\/a.txt/);
      await assert.rejects(run("stat", "none"), { code: "not_found" });

      await assert.rejects(run("mv", "--force", "team", "old/team"), /--yes/);
      assert.match(
        warnings.join(),
        /would be removed, because old\/team\/ is not a top-level folder: quota/,
      );
      answers.push("n");
      await assert.rejects(run("mv", "team", "old/team"), CliFailure);
      assert.equal(await statusFor(office.anna, "team/offers/a.txt"), 200);
      answers.push("y");
      const { said } = await run("mv", "team", "old/team");
      assert.match(
        said,
        /also moved: group office may write \(old\/team\/offers\/\)\nremoved: quota/,
      );
    })
  ));

Deno.test("`rm -r` says what it pauses and what stays attached, and --detach ends it", () =>
  withOffice((office) =>
    withCommandLine(office, async ({ run }) => {
      const { anna, order, attached, stranger } = office;
      await order("PATCH /api/buckets/team", { public: "download", quota: 1000 });
      const shown = await office.link(office.admin, { kind: "folder", names: ["team/offers/"] });
      assert.equal((await office.admin("DELETE /api/attachments?folder=team")).status, 409);
      const { complaints } = await run("rm", "-r", "team");
      assert.match(
        complaints,
        /paused.*group office may write.*shows the folder.*anyone can read.*still attached: quota/,
      );
      assert.deepEqual(await attached("team/"), ["team/ quota of 1.00 kB"]);
      assert.match((await run("rm", "-r", "--detach", "team")).said, /removed: group office/);
      await order("PUT /api/files/team/offers/later", "private");
      assert.deepEqual(await attached("team/"), []);
      assert.equal(await statusFor(anna, "team/offers/later"), 403);
      assert.equal((await stranger(`GET ${shown.url}later`)).status, 403);
    })
  ));

Deno.test("a deletion on the drive pauses all access, and a restore resumes it", () =>
  withOffice(async (office) => {
    const { admin, anna, bob, stranger, order, attached } = office;
    const own = await office.link(bob, { kind: "folder", names: ["team/offers/"] });
    const isThere = async () =>
      (await admin("PROPFIND /dav/team/offers/", { headers: { depth: "0" } })).status === 207;
    assert.equal((await bob("DELETE /dav/team/offers/")).status, 204);
    assert.equal((await stranger(`GET ${own.url}`)).status, 403);
    assert.deepEqual([await attached("team/offers/"), await isThere()], [[], false]);
    await bob("POST /api/trash?prefix=team/");
    assert.equal((await stranger(`GET ${own.url}`)).status, 200);
    assert.equal(await statusFor(anna, "team/offers/a.txt"), 200);
    assert.equal((await admin("DELETE /dav/team/offers/")).status, 204);
    await order("PUT /api/files/team/offers/later", "private");
    assert.equal(await statusFor(anna, "team/offers/later"), 403);
  }));

Deno.test("a user keeps their quota when what is attached to their empty folder ends", () =>
  withOffice(async ({ order }) => {
    await order("PATCH /api/users/carl", { quota: 9, grants: [] });
    await order("PATCH /api/users/bob", { grants: [{ folder: "carl", access: "read" }] });
    assert.equal((await order("DELETE /api/attachments?folder=carl")).ended.length, 1);
    assert.equal((await order("GET /api/users/carl")).quota, 9);
  }));

Deno.test("the dashboard says what a deletion leaves, and ends it on the folder's page", () =>
  withOffice(async (office) => {
    const { admin, attached, keyOf } = office;
    await keyOf("bob", { folder: "team/offers" });
    await setPolicy(office, "team/offers/");
    const post = (path: string, fields: Record<string, string>) =>
      postForm(admin, `/ui/forms/files/${path}`, fields);
    const page = async () => (await admin("GET /ui/files?prefix=team/offers/")).text;
    assert.doesNotMatch(await page(), /files\/detach/);
    const deleted = await post("delete", { pick: "team/offers/", folder: "team/" });
    assert.match(
      deleted.text,
      /No access.*key of bob.*group office[^]*new folder with the same name[^]*Files are stored as/,
    );
    assert.match(await page(), /files\/detach/);
    assert.equal((await post("detach", { folder: "team/offers/" })).status, 200);
    assert.equal((await admin("GET /api/folders?name=team/offers")).status, 404);
    assert.deepEqual(await attached("team/"), ["team/ user bob may write"]);
  }));

Deno.test("a removed user's folder keeps its access only if it is kept", () =>
  withOffice((office) =>
    withCommandLine(office, async ({ run }) => {
      const { order, attached, bob } = office;
      for (const name of ["anna", "carl"]) {
        await order("PATCH /api/users/bob", {
          grants: [{ folder: `${name}/shared`, access: "read" }],
        });
        await order(`PATCH /api/buckets/${name}`, { public: "download", expireDays: 1 });
      }
      assert.match(
        (await office.admin("GET /ui/person?name=anna")).text,
        /User bob may read \(anna\/shared\/\)/,
      );
      const kept = await run("user", "remove", "anna", "--keep-folder");
      assert.match(kept.complaints, /still attached: anyone can read.*user bob may read/);
      assert.equal((await attached("anna/")).length, 3);
      const trashed = await run("user", "remove", "carl", "--trash-folder");
      assert.match(trashed.complaints, /removed: anyone can read.*removed: user bob may read/);
      assert.deepEqual(await attached("carl/"), []);
      await order("PUT /api/files/carl/shared/later", "private");
      assert.equal(await statusFor(bob, "carl/shared/later"), 403);
    })
  ));

Deno.test("`sync Mine` by a member suggests their own folder, which then works", () =>
  withOffice((office) =>
    withCommandLine({ ...office, person: office.carl }, async ({ run, folder }) => {
      await Deno.mkdir(`${folder}/Mine`);
      await Deno.writeTextFile(`${folder}/Mine/a.txt`, "a");
      await assert.rejects(run("sync", "--once", "Mine"), /run: sync Mine carl\/Mine$/);
      await run("sync", "--once", "Mine", "carl/Mine");
      assert.equal((await office.carl("GET /api/files/carl/Mine/a.txt")).text, "a");
    })
  ));
