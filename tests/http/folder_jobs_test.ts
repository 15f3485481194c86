// Unfinished operations on folders: who sees them, and what people can do meanwhile.

import assert from "node:assert/strict";
import { followUnfinishedRenames } from "../../server/engine/jobs/folders/unfinished_renames.ts";
import { until } from "../e2e/until.ts";
import { type Office, rename, statusFor, withCommandLine, withOffice } from "./office.ts";
import type { Ask } from "./team.ts";

Deno.test("a repeated rename does not bring back files that were deleted or moved meanwhile", () =>
  withOffice(async ({ anna, bob, order, ports: { pool } }) => {
    const offers = { from: "team/offers/", to: "team/2026/" };
    const names = ["deleted", "renamed", "private", "back"];
    for (const name of names) await order(`PUT /api/files/team/offers/${name}`, name);
    const { remove } = pool;
    let isKilled = true;
    pool.remove = (...args) => isKilled ? Promise.reject(new Error("killed")) : remove(...args);
    assert.equal((await rename(bob, offers)).status, 500);
    isKilled = false;
    const unfinished = async () => (await bob("GET /api/folders?name=team/2026/")).json;
    assert.deepEqual((await unfinished()).unfinishedRename, offers);
    await order("DELETE /api/files/team/2026/deleted");
    const move = (name: string, to: string) =>
      order("POST /api/moves", { from: `team/2026/${name}`, to, replace: true });
    await move("renamed", "team/2026/other");
    await move("private", "pay/private");
    await move("back", "team/offers/back");
    assert.deepEqual((await rename(bob, offers)).json.stayed, []);
    assert.equal((await unfinished()).unfinishedRename, undefined);
    const statuses = [...names, "other"].map((name) => statusFor(anna, `team/2026/${name}`));
    assert.deepEqual(await Promise.all(statuses), [404, 404, 404, 200, 200]);
    assert.deepEqual((await pool.entries({ prefix: offers.from, limit: 9 })).items, []);
  }));

Deno.test("a shared folder is renamed even if somebody takes one new name meanwhile", () =>
  withOffice(async ({ anna, bob, admin, names, ports: { pool } }) => {
    const offers = { from: "team/offers/", to: "team/2026/" };
    const right = { folder: offers.from, user: "anna", access: "read" };
    assert.ok((await admin("PUT /api/rights", { body: right })).status < 300);
    const { rename: link } = pool;
    pool.rename = async (file, options) => {
      if (options.name === "team/2026/a.txt") {
        const at = Date.now() + 1;
        await until("the clock to move", () => Date.now() > at, { everyMs: 1 });
        await admin("PUT /api/files/team/2026/a.txt", { body: "later" });
      }
      return await link(file, options);
    };
    const { stayed } = (await rename(bob, offers)).json;
    assert.deepEqual(stayed.map(({ name }) => name), ["team/offers/a.txt"]);
    assert.deepEqual(await names(), [
      "team/2026/a.txt",
      "team/2026/sub/b.txt",
      "team/offers/a.txt",
    ]);
    assert.equal((await anna("GET /api/files/team/2026/a.txt")).text, "later");
    assert.equal(await statusFor(anna, "team/offers/a.txt"), 403);
  }));

/** Holds back every deletion until the returned function is called. */
function holdDeletions({ ports: { pool } }: Office): () => void {
  const [{ remove }, gate] = [pool, Promise.withResolvers<void>()];
  pool.remove = (name, options) =>
    Promise.race([gate.promise, aborted(options?.signal)]).then(() => remove(name, options));
  return gate.resolve;
}

function aborted(signal: AbortSignal | undefined): Promise<never> {
  return new Promise((_, reject) => signal?.addEventListener("abort", () => reject(signal.reason)));
}

Deno.test("a member follows and cancels their own job, which nobody else can see", () =>
  withOffice(async (office) => {
    const { anna, bob, keyOf, names } = office;
    const release = holdDeletions(office);
    const { job: { id }, isDone } =
      (await bob("DELETE /api/folders?name=team/offers/&wait=1500")).json;
    assert.equal(isDone, false);
    const listed = async (ask: Ask) =>
      (await ask("GET /api/jobs")).json.items.map(({ what }: { what: string }) => what);
    assert.deepEqual(await listed(bob), ["delete team/offers/"]);
    const limited = await keyOf("bob", { grants: [{ prefix: "bob/", actions: ["create"] }] });
    for (const other of [anna, limited]) {
      assert.deepEqual(await listed(other), []);
      assert.equal((await other(`DELETE /api/jobs/${id}`)).status, 404);
    }
    assert.match((await bob("GET /ui/files?prefix=team/")).text, /Delete team\/offers\/:/);
    assert.match((await bob(`GET /ui/job?id=${id}`)).text, /<progress max="2" value="0"/);
    await until(
      "the listed job",
      async () => (await bob(`GET /api/jobs/${id}`)).json.note.includes("0 of 2"),
    );
    assert.equal((await bob(`DELETE /api/jobs/${id}`)).json.state, "cancelled");
    release();
    assert.match((await bob(`GET /ui/job?id=${id}`)).text, /Cancelled: delete team.*>Undo</s);
    for (const other of [anna, limited]) {
      for (const path of [`/api/jobs/${id}`, `/ui/part/job?id=${id}`]) {
        assert.doesNotMatch((await other(`GET ${path}`)).text, /offers|Undo/);
      }
    }
    assert.deepEqual(await names(), ["team/offers/a.txt", "team/offers/sub/b.txt"]);
  }));

Deno.test("`stat` and `jobs` describe a rename that is running, and one that was cancelled", () =>
  withOffice((office) =>
    withCommandLine({ ...office, person: office.bob }, async ({ run }) => {
      const release = holdDeletions(office);
      const moving = assert.rejects(
        run("mv", "team/offers", "team/2026"),
        /cancelled: the rename stopped.*2 of 2 files\. .*same mv command/,
      );
      const row = /(\w{16}) .*running +- +- .*moved 2 of 2 files/;
      const listed = async () => row.exec((await run("jobs")).said)?.[1];
      await until("the last step", async () => await listed() !== undefined);
      assert.match(
        (await run("stat", "team/2026")).said,
        /will finish the rename.*\n.*links .*offers/,
      );
      const id = await listed() ?? "";
      assert.match((await run("jobs", "--cancel", id)).said, /cancelled .*rename stopped/);
      await moving;
      release();
      assert.match((await run("stat", "team/2026")).said, /run the same mv command again/);
      await assert.rejects(run("jobs", "--cancel", id), /Cannot cancel .*: it is cancelled/);
      assert.equal((await office.anna(`DELETE /api/jobs/${id}`)).status, 404);
      await run("mv", "team/offers", "team/2026");
      assert.doesNotMatch((await run("jobs")).said, /unfinished/);
    })
  ));

Deno.test("`rm -r` names a kept file once, and does not suggest deleting it with --detach", () =>
  withOffice((office) =>
    withCommandLine(office, async ({ run }) => {
      const { order, ports: { pool } } = office;
      const { remove } = pool;
      let added: Promise<unknown> | undefined;
      pool.remove = async (...args) => {
        await (added ??= order("PUT /api/files/team/offers/0.txt", "new"));
        return await remove(...args);
      };
      assert.match(
        (await run("rm", "-r", "team/offers")).complaints,
        /^Cannot delete team\/offers\/0.txt: it was written after the operation started$/,
      );
      await run("trash", "--restore", "team/offers");
      await assert.rejects(run("trash", "--restore", "team/offers"), /trash has nothing under/);
      await office.anna("DELETE /api/files/team/offers/a.txt");
      await withCommandLine({ ...office, person: office.bob }, async ({ run }) => {
        const { complaints } = await run("trash", "--empty", "team");
        assert.match(complaints, /1 file \(team\/offers\/a.txt\): the folder's owner keeps a copy/);
      });
    })
  ));

Deno.test("an unfinished rename is reported, and another rename of the folder asks first", () =>
  withOffice(async ({ bob, ports }) => {
    const unfinished = followUnfinishedRenames(ports);
    const { remove } = ports.pool;
    ports.pool.remove = () => Promise.reject(new Error("killed"));
    const offers = { from: "team/offers/", to: "team/2026/" };
    assert.equal((await rename(bob, offers)).status, 500);
    ports.pool.remove = remove;
    assert.deepEqual(unfinished().map(({ from, to }) => ({ from, to })), [offers]);
    const { status, json } = await rename(bob, { from: offers.from, to: "team/other/" });
    assert.equal(status, 409);
    assert.match(json.obstacles.join(), /rename of team\/offers\/ to team\/2026\/ is unfinished/);
    const refused = await bob("DELETE /api/folders?name=team/offers/");
    assert.match(refused.json.detail, /its rename to team\/2026\/ is unfinished/);
    assert.equal((await rename(bob, offers)).status, 200);
    assert.deepEqual(unfinished(), []);
  }));

Deno.test("one user's running copies do not block another user's", () =>
  withOffice(async ({ anna, bob, ports: { pool } }) => {
    const [{ copy }, gate] = [pool, Promise.withResolvers<void>()];
    pool.copy = (...args) => gate.promise.then(() => copy(...args));
    const start = async (ask: Ask, to: string) =>
      (await ask("POST /api/copy", { body: { from: "team/offers/sub/", to } })).status;
    for (let at = 0; at < 16; at++) assert.equal(await start(bob, `bob/${at}/`), 202);
    assert.deepEqual([await start(bob, "bob/more/"), await start(anna, "anna/d/")], [429, 202]);
    gate.resolve();
    for (const ask of [anna, bob]) {
      await until("the copies", async () => (await ask("GET /api/jobs")).json.items.length === 0);
    }
  }));
