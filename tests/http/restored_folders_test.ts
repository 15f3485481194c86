// A deleted folder returns as it was, and a restore asks before it shows a file to someone new.

import assert from "node:assert/strict";
import { runVerb } from "../pool/local_verbs.ts";
import { postForm } from "./html_forms.ts";
import { type Office, statusFor, withCommandLine, withOffice } from "./office.ts";
import { moment, names, put, share, textOf } from "./past_steps.ts";

const trip = "anna/trip/";
const [plan, route, secret] = ["plan", "route", "secret"].map((name) => trip + name);
const deletion = `DELETE /api/folders?name=${trip}&operation=second`;
const restoral = `POST /api/trash?prefix=${trip}`;

/** Anna deletes a private file, and then shares its folder. @returns a time before that */
async function shareWithoutSecret({ anna }: Office, access = "write"): Promise<number> {
  await put(anna, { [plan]: "plan", [route]: "route", [secret]: "secret" });
  const at = await moment();
  await anna(`DELETE /api/files/${secret}`);
  await share(anna, trip, "carl", access);
  return at;
}

for (const [way, query] of [["page by page", "&limit=1"], ["as a job", "&limit=1&wait=30"]]) {
  Deno.test(`a deleted folder returns without its older trash, ${way}`, () =>
    withOffice(async (office) => {
      const { anna, carl } = office;
      await shareWithoutSecret(office, "read");
      await anna(deletion);
      let page = (await anna(restoral + query)).json;
      assert.equal(page.older, 1, JSON.stringify(page));
      while (page.next !== null) {
        page = (await anna(`${restoral}${query}&confirm=1&cursor=${page.next}`)).json;
      }
      assert.deepEqual(await names(carl, `files?prefix=${trip}`), [plan, route]);

      const { unconfirmed, obstacles } = (await anna(restoral)).json;
      assert.deepEqual(unconfirmed, [secret]);
      assert.match(obstacles.join(), /exposed: user carl may read/);
      await anna(`${restoral}&confirm=1`);
      assert.equal(await textOf(carl, secret), "secret");
    }));
}

Deno.test("a restore under another name is a job that no node of 0.11.0 takes over", () =>
  withOffice(async (office) => {
    const { anna } = office;
    await shareWithoutSecret(office);
    await anna(deletion);
    const [shown, { pool }] = [Promise.withResolvers<void>(), office.ports];
    const { copy } = pool;
    pool.copy = (...order) => shown.promise.then(() => copy(...order));
    const { json, text } = await anna(`${restoral}&to=anna/copy/&wait=0`);
    const id = json.job?.id ?? assert.fail(text);
    const { kind } = (await anna(`GET /api/jobs/${id}`).finally(shown.resolve)).json;
    assert.equal(kind, "restore-to");
    assert.equal((await anna(`${restoral}&to=anna/copy/&job=${id}&wait=30`)).json.files, 2);
  }));

Deno.test("`restore` says what stays in the trash, and names those who would see it", () =>
  withOffice(async (office) => {
    const { anna, carl } = office;
    await shareWithoutSecret(office);
    await withCommandLine({ ...office, person: anna }, async ({ run }) => {
      await run("rm", "-r", trip);
      const copy = await run("restore", trip, "--to", "anna/copy");
      assert.match(copy.said, /restored 2 files, .* to anna\/copy\//);
      assert.equal(await statusFor(carl, "anna/copy/plan"), 403);
      await assert.rejects(run("restore", trip, "--to", "anna/copy"), /already exists/);
      const { complaints } = await run("restore", "--yes", trip);
      assert.match(complaints, /keeps 1 file from earlier deletions; .* restore anna\/trip\//);
      assert.match((await run("restore", trip)).complaints, /exposed: user carl may write/);
      assert.deepEqual(await names(carl, `files?prefix=${trip}`), [plan, route]);
    });
  }));

Deno.test("a restore asks only about people who had no access when a file left", () =>
  withOffice(async (office) => {
    const { anna, carl, order } = office;
    const at = await shareWithoutSecret(office);
    const obstacles = async () =>
      (await anna(`GET /api/undo?folder=${trip}&at=${at}`)).json.obstacles.join();
    assert.match(await obstacles(), /user carl may write/);
    assert.equal((await anna("POST /api/undo", { body: { folder: trip, at } })).status, 409);

    await anna(`DELETE /api/files/${plan}`);
    const grants = [{ folder: trip, access: "read" }];
    await order("PATCH /api/groups/friends", { add: ["anna", "carl"], grants });
    assert.deepEqual((await anna(restoral)).json.unconfirmed, [secret]);
    await anna(`DELETE /api/files/${plan}`);
    await order("PATCH /api/groups/strangers", { add: ["bob"], grants });
    assert.deepEqual((await anna(restoral)).json.unconfirmed, [plan, secret]);

    // Naming one file is consent.
    assert.equal((await anna(`POST /api/trash?prefix=${secret}`)).json.files, 1);
    assert.equal(await statusFor(carl, secret), 200);
  }));

Deno.test("an old folder is restored beside the new one that has its name", () =>
  withOffice(async ({ anna, bob, carl, order }) => {
    await put(anna, { [plan]: "old plan", [route]: "route" });
    await share(anna, trip, "bob");
    await anna(deletion);
    await put(anna, { [plan]: "new plan" });
    await share(anna, trip, "carl", "read");
    const merge = await postForm(anna, "/ui/forms/trash/restore", { prefix: "anna/", pick: trip });
    assert.match(merge.text, /would be exposed: user carl may read/);
    assert.equal(await statusFor(carl, route), 404);

    assert.match((await anna(`GET /ui/trash?prefix=${trip}`)).text, /Restore to…/);
    const copy = await postForm(anna, "/ui/forms/trash/restore-as", { prefix: trip, as: "old" });
    assert.match(copy.text, /Restored 2 files.*to anna\/old\//);
    assert.deepEqual(
      await names(anna, "files"),
      ["anna/old/plan", "anna/old/route", plan]
        .concat("team/offers/a.txt", "team/offers/sub/b.txt"),
    );
    assert.equal(await textOf(anna, "anna/old/plan"), "old plan");
    for (const other of [bob, carl]) assert.equal(await statusFor(other, "anna/old/plan"), 403);

    const refusals = {
      "anna/old": /already exists/,
      "anna/trip/in": /outside of that folder/,
      "team/offers/trip": /group office/,
      "bob/trip": /no access/,
    };
    await order("PATCH /api/groups/office", { add: ["carl"] });
    for (const [to, reason] of Object.entries(refusals)) {
      assert.match((await anna(`${restoral}&to=${to}`)).text, reason);
    }
  }));

Deno.test("a copy of a reused name has the old folder as it was deleted, and no other trash", () =>
  withOffice(async (office) => {
    const { anna } = office;
    await shareWithoutSecret(office);
    await anna(deletion);
    await put(anna, { [plan]: "new plan", [`${trip}draft`]: "draft", [`${trip}notes`]: "notes" });
    for (const name of [plan, `${trip}draft`]) await anna(`DELETE /api/files/${name}`);
    await put(anna, { [`${trip}notes`]: "edited notes" });
    await withCommandLine({ ...office, person: anna }, async ({ run }) => {
      assert.match((await run("restore", trip, "--to", "anna/old")).complaints, /keeps 1 file/);
    });
    const copied = await names(anna, "files?prefix=anna/old/");
    assert.deepEqual(copied, ["anna/old/plan", "anna/old/route"]);
    assert.equal(await textOf(anna, "anna/old/plan"), "plan");
  }));

Deno.test("a reader, who sees no versions, is told how to replace an outdated download", () =>
  withOffice(async (office) => {
    const { anna, carl, endpoint: url } = office;
    await shareWithoutSecret(office, "read");
    const folder = await Deno.makeTempDir();
    const download = (...flags: string[]) =>
      runVerb(["download", ...flags, plan], { url, token: carl.key.secret, folder });
    try {
      await download();
      await put(anna, { [plan]: "new plan" });
      const { code, text } = await download();
      assert.equal(code, 1);
      assert.match(text, /differs.*--force/s);
      await download("--force");
      assert.equal(await Deno.readTextFile(`${folder}/plan`), "new plan");
    } finally {
      await Deno.remove(folder, { recursive: true });
    }
  }));

Deno.test("a refused restore suggests another name, and not a wider share", () =>
  withOffice((office) =>
    withCommandLine({ ...office, person: office.anna }, async ({ run }) => {
      const { anna } = office;
      await put(anna, { [plan]: "old plan" });
      await share(anna, trip, "bob");
      await anna(deletion);
      await put(anna, { [route]: "new route" });
      await share(anna, trip, "carl", "read");
      const { complaints } = await run("restore", trip);
      assert.match(complaints, /user carl may read.*restore anna\/trip\/ --to NEW/s);
      assert.doesNotMatch(complaints, /share --resume/);
    })
  ));
