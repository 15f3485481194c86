// The job that forgets a node, with a scripted check for losses.

import assert from "node:assert/strict";
import {
  type ForgetPorts,
  registerForget,
} from "../../../../../../server/engine/upkeep/admin/forget.ts";
import { Jobs } from "../../../../../../server/engine/upkeep/admin/jobs.ts";
import type { LossQuery } from "../../../../../../server/engine/upkeep/replication/losses.ts";
import type { Database } from "../../../../../../server/platform/disk/database.ts";
import type { Losses } from "../../../../../../shared/api/job_answers.ts";
import { asNodeId } from "../../../../../../shared/base/ids.ts";
import { nextTurn } from "../../../../../../server/platform/work/clock.ts";
import { newSnapshot } from "../../../../../../shared/upkeep/admin/job.ts";

const [id, other] = [asNodeId("12D3KooWaaaaaaaaFirst1"), asNodeId("12D3KooWaaaaaaaaOther2")];
const plain = { id, dryRun: false, force: false };
const noLoss = {
  files: [],
  filesLost: 0,
  blocksLost: 0,
  filesUnknown: 0,
  historiesLost: 0,
  silent: [],
  complete: true,
};

function setUp(check: (query: LossQuery) => Partial<Losses> | void, rows = []) {
  const roster = { lineage: "aa", epoch: 5, lost: new Array<string>(), members: [] };
  const node = { id, name: "attic", state: "dead" };
  const checked: string[][] = [];
  const jobs = new Jobs({
    database: { read: () => rows, write: () => Promise.resolve() } as unknown as Database,
    node: "self",
    name: "self",
    now: () => 0,
    onChange: () => undefined,
    onFailed: () => undefined,
  });
  const consensus = {
    status: () => ({ roster, member: true, readOnly: false, settledEpoch: 0 }),
    roster: () => roster,
    history: () => [{ ...roster }],
    propose: () => roster.lost.push(id),
  };
  const clock = { now: () => 0, sleep: () => undefined };
  const forget = registerForget({
    jobs,
    consensus,
    nodes: () => [node],
    nameOf: () => node.name,
    losses: (query: LossQuery) => {
      checked.push([...query.gone]);
      return Promise.resolve({ ...noLoss, ...check(query) });
    },
    self: "self",
    clock,
  } as unknown as ForgetPorts);
  return { forget, roster, node, checked, jobs, consensus, clock };
}

Deno.test("forget needs force after a loss, a silent member or an incomplete check", async () => {
  const refusals: [Partial<Losses>, RegExp][] = [
    [{ files: ["a"], filesLost: 1, blocksLost: 1 }, /1 file \(a\) would be incomplete/],
    [{ filesUnknown: 2, silent: ["desk"] }, /desk does not respond, .* whether 2 files/],
    [{ histories: ["a"], historiesLost: 2 }, /2 files \(a and 1 more\) may lose earlier/],
    [{ complete: false }, /unknown whether all files/],
  ];
  for (const [losses, message] of refusals) {
    const { forget, roster } = setUp(() => losses);
    await assert.rejects(forget(plain), message);
    assert.deepEqual(roster.lost, []);
    await forget({ ...plain, force: true });
    assert.deepEqual(roster.lost, [id]);
  }
});

Deno.test("forget refuses itself and an online node, and needs force without a quorum", async () => {
  const { forget, roster, node, consensus, checked } = setUp(() => undefined);
  await assert.rejects(forget({ ...plain, id: "self", dryRun: true }), /cannot forget itself/);
  node.state = "alive";
  await assert.rejects(forget({ ...plain, force: true }), /skyring leave/);
  node.state = "dead";
  const status = consensus.status();
  consensus.status = () => ({ ...status, member: false });
  await assert.rejects(forget(plain), /not a member/);
  consensus.status = () => ({ ...status, readOnly: true });
  await assert.rejects(forget(plain), { code: "read_only", message: /use --force/ });
  assert.deepEqual(checked, []);
  await forget({ ...plain, dryRun: true });
  assert.deepEqual(roster.lost, []);
});

Deno.test("forget splits off a new pool only if it has no quorum", async () => {
  for (const [readOnly, expected] of [[false, "forget"], [true, "force"]]) {
    const { forget, consensus } = setUp(() => undefined);
    const [status, { propose }] = [consensus.status(), consensus];
    consensus.status = () => ({ ...status, readOnly });
    consensus.propose = ({ kind }) => assert.equal(kind, expected) ?? propose();
    await forget({ ...plain, force: true });
  }
});

Deno.test("forget checks again if another node is forgotten meanwhile", async () => {
  const during = setUp(({ gone }) => {
    during.roster.lost = [other];
    return { blocksLost: Number(gone.has(other)) };
  });
  await assert.rejects(during.forget(plain), /would be incomplete/);

  const after = setUp(({ rosters }) => assert.deepEqual(rosters.map(({ epoch }) => epoch), [5]));
  after.consensus.propose = () =>
    Object.assign(after.roster, { lost: [other, id], epoch: 7 }).epoch;
  assert.equal((await after.forget(plain)).epoch, 7);
  assert.deepEqual(after.checked, [[id], [other, id]]);
});

Deno.test("forget keeps the node if it returns, or the job is cancelled, during the check", async () => {
  const returned = setUp(() => void (returned.node.state = "alive"));
  await assert.rejects(returned.forget(plain), /skyring leave/);
  const cancelled = setUp(() => void cancelled.jobs.cancel(cancelled.jobs.list()[0]?.id ?? ""));
  await assert.rejects(cancelled.forget(plain), /interrupted/);
  assert.deepEqual([returned.roster.lost, cancelled.roster.lost], [[], []]);
});

Deno.test("forget shows progress, and shares a check only with identical requests and polls", async () => {
  const { forget, checked, jobs } = setUp(({ onProgress }) => {
    onProgress?.({ done: 500, total: 2_000 }, "name");
    assert.equal(jobs.list().at(-1)?.note, "checked 500 of 2,000 names");
  });
  const dry = { ...plain, dryRun: true };
  await Promise.all([forget(dry), forget(dry)]);
  await forget({ ...dry, isPoll: true });
  assert.equal(checked.length, 1);
  await forget(dry);
  await forget(plain);
  assert.equal(checked.length, 3);
});

Deno.test("forget resumes after a restart, unless it was forced or the node is back", async () => {
  const snapshot = JSON.stringify(newSnapshot({ id: "job", kind: "forget", startedAt: 0 }));
  const lostAfter = async ({ force = false, state = "dead", laterState = state }) => {
    const params = JSON.stringify({ ...plain, key: "key", force });
    const { jobs, roster, node, clock } = setUp(() => undefined, [{ snapshot, params, mark: "" }]);
    node.state = state;
    clock.sleep = () => void (node.state = laterState);
    jobs.resume();
    while (jobs.unfinished().length > 0) await nextTurn();
    return roster.lost;
  };
  assert.deepEqual(await lostAfter({}), [id]);
  assert.deepEqual(await lostAfter({ force: true }), []);
  assert.deepEqual(await lostAfter({ state: "alive" }), []);
  assert.deepEqual(await lostAfter({ laterState: "alive" }), [], "it was only starting");
});
