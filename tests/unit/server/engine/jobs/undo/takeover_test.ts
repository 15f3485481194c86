// An undo whose node stops, whose user is removed, or beside which people keep working.

import assert from "node:assert/strict";
import { jobEnded } from "../../../../../../shared/upkeep/admin/job.ts";
import { SkyringError } from "../../../../../../shared/base/errors.ts";
import { type Caller, tokenHolder } from "../../../../../../shared/access/people/rights.ts";
import { takeOverAfterMs } from "../../../../../../server/engine/jobs/bulk/bulk_jobs.ts";
import { JobRecords } from "../../../../../../server/engine/jobs/bulk/job_records.ts";
import type { Pool } from "../../../../../../server/engine/files/pool.ts";
import { until } from "../../../../../e2e/until.ts";
import { fixtureNode } from "../../../../../http/fixture_node.ts";
import { times, undoPool } from "./undo_pool.ts";

type Node = ReturnType<typeof fixtureNode>;

async function ended({ jobs }: Node, id: string) {
  await until("the end of the job", () => jobEnded(jobs.get(id) ?? { state: "done" }), {
    everyMs: 1,
  });
  return jobs.get(id);
}

/** Four encrypted files, and an undo on node A that stopped before it restored one. */
async function interrupted() {
  const given = undoPool();
  const { ports, pool, own, put, pass, files } = given;
  await times(4, (at) => put(`d/${at}`, "good"));
  const at = pass();
  await times(4, (at) => put(`d/${at}`, "junk"));
  const first = fixtureNode(ports, { pool, own, node: "A" });
  const { id } = await first.undoFor(tokenHolder).start({ folder: "d/", at, trashesNewer: false });
  await first.jobs.stop();
  const texts = async () => Object.values(await files("d/")).map(({ text }) => text);
  assert.deepEqual(await texts(), ["junk", "junk", "junk", "junk"]);
  const restart = () => {
    const node = fixtureNode(ports, { pool, own, node: "A", database: first.database });
    node.jobs.resume();
    return node;
  };
  const other = fixtureNode(ports, { pool, own, node: "B", isUp: (node) => node !== "A" });
  return { ...given, id, texts, restart, other };
}

Deno.test("a resumed undo keeps later edits and deletes, and reports them", async () => {
  const { id, put, pool, texts, restart } = await interrupted();
  await put("d/0", "edited");
  await pool.remove("d/1");
  const job = await ended(restart(), id);
  assert.deepEqual(await texts(), ["edited", "good", "good"]);
  assert.equal(job?.state, "failed");
  assert.match(job.note, /2 of 4 files.*changed after the restore started/);
});

Deno.test("another node takes an undo over, and the first one drops it on its return", async () => {
  const { id, put, pass, texts, restart, other } = await interrupted();
  assert.equal(await other.bulkJobs.sweep({ isOnDuty: true }), 0);
  pass(takeOverAfterMs);
  assert.equal(await other.bulkJobs.sweep({ isOnDuty: false }), 0);
  assert.equal(await other.bulkJobs.sweep({ isOnDuty: true }), 1);
  assert.equal((await ended(other, id))?.state, "done");
  await put("d/3", "edited");
  assert.equal(await ended(restart(), id), undefined);
  assert.deepEqual(await texts(), ["good", "good", "good", "edited"]);
});

Deno.test("an undo that is cancelled while its node is down never resumes", async () => {
  const { id, pass, texts, restart, other } = await interrupted();
  assert.equal((await other.bulkJobs.cancel(id))?.state, "cancelled");
  pass(takeOverAfterMs);
  assert.equal(await other.bulkJobs.sweep({ isOnDuty: true }), 0);
  assert.equal(await ended(restart(), id), undefined);
  assert.deepEqual(await texts(), ["junk", "junk", "junk", "junk"]);
});

/** An undo of `d/` on node A, which renames `d/new/` back to `d/old/` through a changed pool. */
async function renamingBack(hooks: (given: ReturnType<typeof undoPool>) => Partial<Pool>) {
  const given = undoPool();
  const { ports, pool, own, put, pass, move, files } = given;
  await times(4, (at) => put(`d/old/${at}`, "good"));
  const at = pass();
  await move("d/old/", "d/new/");
  await times(4, (at) => put(`d/new/${at}`, "junk"));
  const node = fixtureNode(ports, { pool: { ...pool, ...hooks(given) }, own, node: "A" });
  const { id } = await node.undoFor(tokenHolder).start({ folder: "d/", at, trashesNewer: true });
  const texts = async () =>
    Object.entries(await files("d/")).map(([name, { text }]) => `${name.slice(2)}=${text}`);
  return { ...given, node, id, texts };
}

for (const folder of ["new", "old"]) {
  Deno.test(`an undo that renames a folder keeps later changes under its ${folder} name`, async () => {
    const { node, id, texts } = await renamingBack(({ pool, put, move }) => {
      let acted: Promise<unknown> | undefined;
      const act = async () => {
        await move(`d/${folder}/0`, `d/${folder}/mine`);
        await put(`d/${folder}/1`, "edited");
        await pool.remove(`d/${folder}/2`);
      };
      // These are the first and the last step of the rename.
      return folder === "new"
        ? { setHeaders: (...args) => (acted ??= act()).then(() => pool.setHeaders(...args)) }
        : {
          followRenames: (name) => pool.followRenames(name).then(() => name === "d/old/" && act()),
        };
    });
    const job = await ended(node, id);
    assert.deepEqual(await texts(), ["old/1=edited", "old/3=good", "old/mine=junk"]);
    assert.match(job?.note ?? "", /3 of 4 files.*changed after the restore started/);
  });
}

Deno.test("a cancelled undo says that its rename continues, and the rename finishes", async () => {
  const gate = Promise.withResolvers<void>();
  const { node, id, texts, ports, pool, own } = await renamingBack(({ pool }) => (
    { rename: (...args) => gate.promise.then(() => pool.rename(...args)) }
  ));
  const note =
    /^job \w+ is renaming d\/new\/ back to d\/old\/, and will continue even if the restore/;
  const records = new JobRecords(own);
  await until("the note", async () => note.test((await records.get(id))?.note ?? ""), {
    everyMs: 20,
  });
  assert.match(node.jobs.get(id)?.note ?? "", note);
  const other = fixtureNode(ports, { pool, own, node: "B" });
  const cancelled = await other.bulkJobs.cancel(id);
  assert.equal(cancelled?.state, "cancelled");
  assert.match(cancelled.note, note);
  gate.resolve();
  for (const job of node.jobs.list()) await ended(node, job.id);
  assert.deepEqual(await texts(), [0, 1, 2, 3].map((at) => `old/${at}=junk`));
});

Deno.test("an undo runs although the pool has no space for its record, and reports that", async () => {
  const { own, put, pass, files, restore } = undoPool();
  await put("d/a", "good");
  const at = pass();
  await put("d/a", "junk");
  own.change = () => Promise.reject(new SkyringError("full", "Cannot store: the pool is full"));
  const { state, error } = await restore("d/", at);
  assert.equal(state, "failed");
  assert.match(error?.detail ?? "", /restored 1 file, but sync may upload damaged/);
  assert.equal((await files("d/"))["d/a"]?.text, "good");
});

for (const loss of ["is removed", "loses the permission"]) {
  Deno.test(`an undo stops within one page when its user ${loss}`, async () => {
    const { ports, pool, own, put, pass } = undoPool();
    await times(520, (at) => put(`d/${at}`, "good"));
    const at = pass();
    await times(520, (at) => pool.remove(`d/${at}`));
    const grants = [{ folder: "d/", access: "write" }] as const;
    const rita: Caller = { ...tokenHolder, id: "1", name: "rita", role: "member", grants };
    const count = async () => (await pool.entries({ prefix: "d/", limit: 1_000 })).items.length;
    const later = loss === "is removed" ? undefined : { ...rita, grants: [] };
    const accounts = { callerOf: async () => await count() > 1 ? later : rita };
    const node = fixtureNode(ports, { pool, own, accounts });
    const { id } = await node.undoFor(rita).start({ folder: "d/", at, trashesNewer: false });
    assert.equal((await ended(node, id))?.error?.code, "forbidden");
    const restored = await count();
    assert.ok(restored > 1 && restored <= 501, String(restored));
  });
}
