// Every Undo that Skyring prints or shows reverts one operation, and nothing else.

import assert from "node:assert/strict";
import { revertingOperation } from "../../server/api/dashboard/files/reverts.ts";
import type { Caller } from "../../shared/access/people/rights.ts";
import { until } from "../e2e/until.ts";
import { MovedClock } from "../pool/stories/moved_clock.ts";
import { fieldsOfForm, postForm, sendForm } from "./html_forms.ts";
import { type Office, withCommandLine, withOffice } from "./office.ts";
import { moment, move, names, put, restore, share, textOf } from "./past_steps.ts";
import { readSubmission, valuesOf } from "../../server/api/dashboard/base/form_values.ts";
import { undoForm } from "../../web/pages/files/list_forms.ts";

const revert = "/ui/forms/files/undo";

Deno.test("the command that `rm` prints restores neither earlier nor later deletions", () =>
  withOffice((office) =>
    withCommandLine({ ...office, person: office.bob }, async ({ run }) => {
      const { bob } = office;
      const remove = async (...args: string[]) =>
        /; (restore .*) undoes it/.exec((await run("rm", ...args)).said)?.[1]?.split(" ") ?? [];
      await put(bob, { "bob/d/earlier": "1", "bob/d/a": "2", "bob/d/sub/b": "3" });
      const undoFile = await remove("bob/d/earlier");
      const undoFolder = await remove("-r", "bob/d");
      await put(bob, { "bob/d/later": "4" });
      await remove("-r", "bob/d");
      await run(...undoFolder);
      assert.deepEqual(await names(bob, "files?prefix=bob/d/"), ["bob/d/a", "bob/d/sub/b"]);
      await run(...undoFile);
      await put(bob, { "bob/d/earlier": "edited" });
      await assert.rejects(run(...undoFile), /Cannot find 1 file of that deletion/);
      assert.equal(await textOf(bob, "bob/d/earlier"), "edited");
      const before = await names(bob, "files");
      for (
        const [path, ...args] of [
          ["bob/d/", "bob/d/sub/b", "bob/d/a"],
          ["/", "bob/d/a", "team/offers/a.txt"],
          ["/", "-r", "bob/d", "bob/d/sub", "team/offers"],
        ]
      ) {
        const undo = await remove(...args);
        assert.equal(undo[1], path);
        await run(...undo);
        assert.deepEqual(await names(bob, "files"), before);
        await assert.rejects(run(...undo), /Cannot find \d files of that deletion/);
      }
    })
  ));

Deno.test("the command that `restore` prints keeps all work since the restore", () =>
  withOffice((office) =>
    withCommandLine({ ...office, person: office.bob }, async ({ run }) => {
      const { bob } = office;
      await put(bob, { "bob/a": "old", "bob/b": "old", "bob/gone": "old", "bob/d/x": "old" });
      const at = new Date(await moment()).toISOString();
      await put(bob, { "bob/a": "new" });
      await run("rm", "bob/gone");
      await run("mv", "bob/d", "bob/e");
      await moment();
      const { complaints } = await run("restore", "--force", `bob/@${at}`);
      await put(bob, { "bob/b": "since", "bob/c": "since" });
      await run(.../to undo this, (.*)/.exec(complaints)?.[1]?.split(" ") ?? [], "--force");
      const all = await names(bob, "files?prefix=bob/");
      assert.deepEqual(all, ["bob/a", "bob/b", "bob/c", "bob/e/x"]);
      const texts = await Promise.all(all.map((name) => textOf(bob, name)));
      assert.deepEqual(texts, ["new", "since", "since", "old"]);
    })
  ));

/**
 * Makes the rename of a file named `e`, or the removal of the marker `anna/p/`, hang once until the
 * calling job is cancelled.
 * @returns a function that tells whether that call has started
 */
function stall({ ports: { pool } }: Office, method: "rename" | "remove"): () => boolean {
  const { rename, remove } = pool;
  let isStalled = false;
  const wait = async (name: string, signal?: AbortSignal) => {
    if (isStalled || !name.endsWith(method === "rename" ? "/e" : "anna/p/")) return;
    isStalled = true;
    await new Promise((_, reject) =>
      signal?.addEventListener("abort", () => reject(signal.reason))
    );
  };
  if (method === "rename") {
    pool.rename = (file, options) =>
      wait(file.name, options.signal).then(() => rename(file, options));
  } else {
    pool.remove = (name, options) => wait(name, options?.signal).then(() => remove(name, options));
  }
  return () => isStalled;
}

const cancellations = [
  ["before its commit", "rename", "team/offers/p/"],
  ["after its commit", "remove", "team/offers/p/"],
  ["into an existing folder, before its commit", "rename", "team/offers/sub/"],
  ["into an existing folder, after its commit", "remove", "team/offers/sub/"],
] as const;

for (const [when, method, to] of cancellations) {
  Deno.test(`undoing a move that was cancelled ${when} leaves nothing behind`, () =>
    withOffice(async (office) => {
      const { anna, bob, order } = office;
      for (const text of ["draft", "final"]) {
        for (const name of "abcdefgh") await put(anna, { [`anna/p/${name}`]: `${text} ${name}` });
      }
      await anna("DELETE /api/files/anna/p/h");
      if (method === "rename") await order("PATCH /api/buckets/team", { versioning: "Enabled" });
      const [before, isStalled] = [await office.names(), stall(office, method)];
      const as = to.split("/").at(-2);
      const body = new URLSearchParams(`pick=anna/p/&into=team/offers&as=${as}`);
      const moving = postForm(anna, "/ui/forms/files/move", body, { accepts: true });
      const job = async () => (await anna("GET /api/jobs")).json.items[0];
      await until("the job", async () => isStalled() && /moved/.test((await job())?.note));
      const { id } = await job();
      const page = async () => (await anna(`GET /ui/job?id=${id}`)).text;
      assert.match(await page(), /Cancel and undo/);
      if (as === "p") {
        await sendForm(anna, { page: await page(), action: "/ui/forms/files/cancel-job" });
      }
      assert.match(
        (await sendForm(anna, { page: await page(), action: revert })).text,
        /files were moved back\.</,
      );
      await moving;
      assert.deepEqual(await office.names(), before);
      assert.deepEqual(await names(bob, "trash"), []);
      assert.deepEqual(await names(anna, "trash"), ["anna/p/h"]);
      const { items = [] } = (await bob(`GET /api/versions?name=${to}a`)).json;
      assert.deepEqual(items.filter(({ cid }: { cid: unknown }) => cid), []);
      assert.equal((await anna("GET /api/files/anna/p/a?view=versions")).json.items.length, 1);
      assert.equal((await anna("GET /api/folders?name=anna/p/")).json.unfinishedRename, undefined);
    }));
}

Deno.test("undoing an interrupted rename removes the share from the new name", () =>
  withOffice(async (office) => {
    const { anna, attached } = office;
    await put(anna, { "anna/p/a": "a", "anna/p/e": "e" });
    await share(anna, "anna/p/", "carl");
    const [before, isStalled] = [await attached("anna/"), stall(office, "rename")];
    const body = { from: "anna/p/", to: "anna/q/" };
    const { id } = (await anna("POST /api/moves?wait=1500", { body })).json.job;
    await until("the job", isStalled);
    await sendForm(anna, { page: (await anna(`GET /ui/job?id=${id}`)).text, action: revert });
    assert.deepEqual(await attached("anna/"), before);
    assert.deepEqual(await names(anna, "files?prefix=anna/"), ["anna/p/a", "anna/p/e"]);
  }));

Deno.test("a following link returns to its folder when an interrupted rename is undone", () =>
  withOffice(async (office) => {
    const { anna } = office;
    await put(anna, { "anna/p/a": "a", "anna/p/e": "e" });
    const link = await office.link(anna, { names: ["anna/p/a"], follow: true });
    const listed = async () => (await anna("GET /api/links")).json.items[0];
    const isStalled = stall(office, "rename");
    const body = { from: "anna/p/", to: "anna/q/" };
    const { id } = (await anna("POST /api/moves?wait=1500", { body })).json.job;
    await until("the job", async () => isStalled() && (await listed()).names[0] === "anna/q/a");
    const { text } = await anna(`GET /ui/job?id=${id}`);
    await sendForm(anna, { page: text, action: revert });
    const { names, isFileDeleted } = await listed();
    assert.deepEqual([names, isFileDeleted], [["anna/p/a"], undefined]);
    assert.ok((await anna("GET /ui/sharing?name=anna/p/")).text.includes(link.id));
  }));

Deno.test("Undo of many selected files skips a name that another file has taken", () =>
  withOffice(async ({ anna, bob }) => {
    for (let at = 0; at < 40; at++) await put(anna, { [`anna/${at}`]: `private ${at}` });
    const body = new URLSearchParams("all=anna/&into=team/offers");
    const { text } = await postForm(anna, "/ui/forms/files/move", body);
    await bob("DELETE /api/files/team/offers/7");
    await put(bob, { "team/offers/7": "his" });
    assert.match(
      (await sendForm(anna, { page: text, action: revert })).text,
      /39 files were moved back\. 1 file was/,
    );
    assert.equal((await names(bob, "files?prefix=team/")).length, 3);
    assert.deepEqual(await names(bob, "trash"), ["team/offers/7"], "the file that he deleted");
  }));

/**
 * Cases in which a move of anna/p/ to team/offers/p/ cannot be fully undone, because the undo must
 * not purge team/offers/p/a. Each case is set up before or during the move.
 */
const hindrances: Record<
  string,
  Partial<Record<"before" | "during", (office: Office) => Promise<unknown>>>
> = {
  "another file was once renamed to its name": {
    async before({ bob }) {
      await move(bob, "team/offers/a.txt", "team/offers/p/a");
      await bob("DELETE /api/files/team/offers/p/a");
    },
  },
  "it is locked": {
    before: ({ order }) =>
      order("PATCH /api/buckets/team", {
        versioning: "Enabled",
        lock: { retention: { mode: "COMPLIANCE", days: 1 } },
      }),
  },
  "a colleague moved it out": {
    during: ({ bob }) => move(bob, "team/offers/p/a", "team/offers/z"),
  },
  "a colleague deleted it": { during: ({ bob }) => bob("DELETE /api/files/team/offers/p/a") },
};

for (const [why, { before, during }] of Object.entries(hindrances)) {
  Deno.test(`"Cancel and undo" reports a file that stays readable because ${why}`, () =>
    withOffice(async (office) => {
      const { anna, bob, services } = office;
      await put(anna, { "anna/p/a": "private", "anna/p/e": "e" });
      await before?.(office);
      const isStalled = stall(office, "rename");
      const body = { from: "anna/p/", to: "team/offers/p/", confirm: true };
      const { id } = (await anna("POST /api/moves?wait=1500", { body })).json.job;
      await until(
        "the job",
        async () => isStalled() && await textOf(bob, "team/offers/p/a") === "private",
      );
      await during?.(office);
      const pageOf = async (id: string) => (await anna(`GET /ui/job?id=${id}`)).text;
      const page = await pageOf(id);
      const warning = /The undo is incomplete: 1 file is still readable in team\/offers/;
      assert.match((await sendForm(anna, { page, action: revert })).text, warning);
      // Repeat the undo as a background job, and check that the job fails with the same warning.
      // When an undo takes long, the job's status page is all that the user sees.
      const caller = await callerOf(office, "anna");
      const { subject, ...sent } = readSubmission(undoForm, fieldsOfForm(page, revert));
      const values = valuesOf(undoForm, { subject, ...sent });
      const operation = revertingOperation({ subject, values, force: false }, caller);
      const job = await services.operations.start(caller, operation);
      await until("the failed job", async () => /data-state="failed"/.test(await pageOf(job.id)));
      assert.match(await pageOf(job.id), warning);
    }));
}

async function callerOf({ services }: Office, name: string): Promise<Caller> {
  return (await services.accounts.directory()).users.get(name)?.caller ?? assert.fail(name);
}

Deno.test("Undo asks before it takes other people's later work to another folder", () =>
  withOffice(async (office) => {
    const { anna, bob } = office;
    const moveBy = async (query: string) =>
      (await postForm(anna, "/ui/forms/files/move", new URLSearchParams(query))).text;
    await put(anna, { "anna/p/a": "a", "anna/single": "s" });
    const page = await moveBy("pick=anna/p/&pick=anna/single&into=team/offers");
    await put(bob, { "team/offers/p/his": "added", "team/offers/single": "edited" });
    const before = await office.names();
    const { status, text } = await sendForm(anna, { page, action: revert });
    assert.deepEqual([status, await office.names()], [409, before]);
    assert.match(
      text,
      /2 files that others.*offers\/p\/his \(bob\) moves to anna\/p\/his.*single/s,
    );
    assert.match(
      (await sendForm(anna, { page: text, action: revert })).text,
      /3 files were moved back\.</,
    );
    assert.deepEqual(await names(bob, "trash"), ["team/offers/p/his", "team/offers/single"]);

    const renamed = await moveBy("pick=team/offers/sub/&into=team/offers&as=new");
    await put(bob, { "team/offers/new/his": "same readers" });
    assert.match(
      (await sendForm(anna, { page: renamed, action: revert })).text,
      /2 files were moved back\.</,
    );
  }));

Deno.test("an Undo stops before its commit if its user loses access", () =>
  withOffice(async ({ anna, bob, order, ports: { pool } }) => {
    for (const name of "abcdefgh") await put(anna, { [`anna/p/${name}`]: name });
    const body = new URLSearchParams("pick=anna/p/&into=team/offers");
    const { text } = await postForm(anna, "/ui/forms/files/move", body);
    const { rename } = pool;
    // Revoke anna's access during the undo job. Then delay the job until it has published its
    // progress, because a job rechecks permissions only at that point.
    const isListed = async () => /moved back \d of/.test((await anna("GET /api/jobs")).text);
    pool.rename = async (file, options) => {
      pool.rename = rename;
      await order("PATCH /api/groups/office", { remove: ["anna"] });
      await until("the job", isListed);
      return await rename(file, options);
    };
    assert.equal((await sendForm(anna, { page: text, action: revert })).status, 403);
    assert.equal(await textOf(bob, "team/offers/p/h"), "h");
  }));

Deno.test("a restore uses a version that only a link retains", async () => {
  using clock = new MovedClock();
  await withOffice(async ({ bob, link }) => {
    await put(bob, { "bob/linked": "old", "bob/expired": "older" });
    await link(bob, { names: ["bob/linked"] });
    const at = await moment();
    await put(bob, { "bob/linked": "new", "bob/expired": "new" });
    clock.aheadMs = 12 * 3_600_000;
    await restore(bob, { folder: "bob", at });
    assert.deepEqual(
      [await textOf(bob, "bob/linked"), await textOf(bob, "bob/expired")],
      ["old", "new"],
    );
  });
});

for (
  const [pick, versioning] of [
    ["private/p/a", "Enabled"],
    ["private/p/", "Enabled"],
    ["private/p/", "Suspended"],
  ]
) {
  Deno.test(`undoing the move of ${pick} to a bucket (${versioning}) leaves no kept version`, () =>
    withOffice(async ({ admin, order }) => {
      await put(admin, { "private/p/a": "secret", "media/other": "other" });
      await order("PATCH /api/buckets/media", { versioning });
      const body = new URLSearchParams({ pick, into: "media/" });
      const { text } = await postForm(admin, "/ui/forms/files/move", body);
      assert.match(
        (await sendForm(admin, { page: text, action: revert })).text,
        /1 file was moved back\.</,
      );
      const { items } = await order("GET /api/versions?prefix=media/");
      assert.deepEqual(items.filter(({ name }) => !name.endsWith("/")).map(({ name }) => name), [
        "media/other",
      ]);
      assert.deepEqual(await names(admin, "trash"), []);
      assert.equal(await textOf(admin, "private/p/a"), "secret");
    }));
}

for (const edit of ["signed", "changed"]) {
  Deno.test(`undoing the move of a ${edit} file keeps the kept version of an earlier move`, () =>
    withOffice(async ({ admin, order }) => {
      await put(admin, { "plain/a": "signed", "records/other": "other" });
      await order("PATCH /api/buckets/records", { versioning: "Enabled" });
      await move(admin, "plain/a", "records/a");
      await move(admin, "records/a", "plain/a");
      await put(admin, { "plain/a": edit });
      const keptIds = async () =>
        (await order("GET /api/versions?name=records/a")).items.filter(({ cid }) => cid).map((
          { id },
        ) => id);
      const before = await keptIds();
      assert.equal(before.length, 1);
      await moment();
      const body = new URLSearchParams({ pick: "plain/a", into: "records/" });
      await sendForm(admin, {
        page: (await postForm(admin, "/ui/forms/files/move", body)).text,
        action: revert,
      });
      assert.deepEqual(await keptIds(), before);
      assert.equal(await textOf(admin, "plain/a"), edit);
    }));
}

Deno.test("the command that `rm` prints works under a renamed folder's new name", () =>
  withOffice((office) =>
    withCommandLine({ ...office, person: office.bob }, async ({ run }) => {
      await put(office.bob, { "bob/u/s/a": "a", "bob/u/b": "b" });
      const [, code] = /--undo (\S+)/.exec((await run("rm", "-r", "bob/u/s")).said) ?? [];
      await run("mv", "bob/u", "bob/w");
      await run("restore", "bob/w/s", "--undo", code);
      assert.equal(await textOf(office.bob, "bob/w/s/a"), "a");
    })
  ));

Deno.test("a restored file does not count as a rename of the file that took its new name", () =>
  withOffice(async ({ bob }) => {
    await put(bob, { "bob/a/x": "x", "bob/b/y": "y" });
    const first = await moment();
    await bob("DELETE /api/files/bob/b/y");
    await move(bob, "bob/a/x", "bob/b/y");
    await bob("DELETE /api/files/bob/b/y");
    await put(bob, { "bob/b/y": "unrelated" });
    const second = await moment();
    for (const at of [first, second]) await restore(bob, { folder: "bob/", at });
    assert.deepEqual(
      [await textOf(bob, "bob/a/x"), await textOf(bob, "bob/b/y")],
      ["x", "unrelated"],
    );
  }));
