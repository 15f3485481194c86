// An output leaves only when the state before it is on disk.

import assert from "node:assert/strict";
import { SkyringError } from "../../../../../../shared/base/errors.ts";
import { asNodeId, asSlot, type Slot } from "../../../../../../shared/base/ids.ts";
import type { ConsensusOutput } from "../../../../../../shared/cluster/consensus/consensus_port.ts";
import { Outbox } from "../../../../../../server/engine/cluster/consensus/consensus_outbox.ts";

const persist: ConsensusOutput = {
  kind: "persist",
  writes: [{ kind: "trim", before: 1 }],
};
const to = asNodeId("12D3KooWTestNodeA");
/** A message of this kind, with no more than the outbox looks at. */
const sent = (kind: string) =>
  ({ kind: "send", to, message: { body: { kind } } }) as unknown as ConsensusOutput;
const result = (id: number): ConsensusOutput => ({ kind: "result", id, outcome: { kind: "busy" } });

interface Write {
  readonly statements: number;
  resolve(): void;
  reject(error: unknown): void;
}

/** An outbox over a database whose writes end when the test says so. */
function outbox() {
  const writes: Write[] = [];
  const left: number[] = [];
  const installed: Slot[] = [];
  const failures: unknown[] = [];
  const shown: number[] = [];
  const full: number[] = [];
  const made = new Outbox({
    database: {
      write: (statements) =>
        new Promise((resolve, reject) => {
          writes.push({ statements: statements.length, resolve, reject });
        }),
    },
    table: { show: (_, transaction) => void shown.push(transaction), settled: () => {} },
    release: (output) => {
      if (output.kind === "installed") installed.push(...output.slots);
      else left.push(output.kind === "result" ? output.id : -1);
    },
    later: (ms, action) => {
      const timer = setTimeout(action, ms);
      return () => clearTimeout(timer);
    },
    noRoom: () => void full.push(writes.length),
    failed: (error) => void failures.push(error),
  });
  const write = async (at: number): Promise<Write> => {
    while (writes.length <= at) await turn();
    return writes[at] as Write;
  };
  return { outbox: made, writes, write, left, installed, failures, shown, full };
}

const turn = () => new Promise((resolve) => setTimeout(resolve, 0));

Deno.test("Outbox releases outputs at once when no write is before them", () => {
  const { outbox: box, left } = outbox();
  box.put([result(1), result(2)]);
  assert.deepEqual(left, [1, 2]);
});

Deno.test("Outbox holds back everything after a persist until it is durable", async () => {
  const { outbox: box, write, left, shown } = outbox();
  box.put([result(1), persist, result(2)]);
  box.put([result(3)]);
  assert.deepEqual(left, [1]);
  assert.deepEqual(shown, [1]);
  (await write(0)).resolve();
  await turn();
  assert.deepEqual(left, [1, 2, 3]);
});

Deno.test("Outbox shows a row at once if it is on disk, and lets each vote wait", async () => {
  const { outbox: box, write, left } = outbox();
  const row = { key: "new", promised: null, accepted: null, value: null };
  box.put([{ kind: "persist", writes: [{ kind: "row", slot: asSlot(1), row }] }]);
  const say = (kind: string, key: string) => {
    const message = { body: { kind, key } };
    box.put([{ kind: "send", to: asNodeId("12D3KooWTestNodeA"), message } as ConsensusOutput]);
    return left.length;
  };
  const votes = ["promise", "accepted", "no", "arriving"];
  assert.deepEqual([say("have", "new"), ...votes.map((kind) => say(kind, "old"))], [0, 0, 0, 0, 0]);
  assert.equal(say("have", "old"), 1);
  (await write(0)).resolve();
  await box.flushed();
  assert.equal(left.length, 6);
  assert.equal(say("have", "new"), 7);
  box.put([persist]);
  assert.equal(say("have", "old"), 7, "this node may decide nothing from now on");
});

Deno.test("Outbox joins each turn, and what waits, into one write", async () => {
  const { outbox: box, write, writes, left } = outbox();
  for (const id of [1, 2, 3]) box.put([persist, result(id)]);
  const first = await write(0);
  for (const id of [4, 5]) box.put([persist, result(id)]);
  first.resolve();
  await turn();
  assert.deepEqual(left, [1, 2, 3]);
  assert.deepEqual(writes.map(({ statements }) => statements), [3, 2]);
  const flushed = box.flushed();
  (await write(1)).resolve();
  await flushed;
  assert.deepEqual(left, [1, 2, 3, 4, 5]);
});

Deno.test("Outbox tries a busy write again before any later one", async () => {
  const { outbox: box, write, writes, left, failures } = outbox();
  box.put([persist, result(1)]);
  (await write(0)).reject(
    new SkyringError("busy", "Cannot write: queue is full", { retriable: true }),
  );
  await turn();
  box.put([persist, result(2)]);
  assert.deepEqual(left, []);
  while (writes.length < 2) await turn();
  (await write(1)).resolve();
  await box.flushed();
  assert.deepEqual(left, [1, 2]);
  assert.deepEqual(failures, []);
});

Deno.test("Outbox sends nothing after a failed write", async () => {
  const { outbox: box, write, left, failures } = outbox();
  const error = new SkyringError("disk_failed", "Cannot use database: fsync failed");
  box.put([persist, result(1)]);
  (await write(0)).reject(error);
  await box.flushed();
  box.put([result(2), persist, result(3)]);
  assert.deepEqual(left, []);
  assert.deepEqual(failures, [error]);
});

const noRoom = new SkyringError("metadata_full", "Cannot write database: it is full");

Deno.test("Outbox proposes on a full disk, but casts no vote until there is room", async () => {
  const { outbox: box, write, writes, left, failures, full } = outbox();
  box.put([persist, sent("accepted"), result(1)]);
  (await write(0)).reject(noRoom);
  await turn();
  assert.ok(box.stuck());
  assert.deepEqual(full, [1]);
  box.put([persist, sent("promise"), sent("have"), sent("prepare"), result(2)]);
  while (writes.length < 2) await turn();
  assert.equal((await write(1)).statements, 2);
  assert.deepEqual(left, [1, -1, 2], "the results and the question");
  (await write(1)).resolve();
  await box.flushed();
  assert.ok(!box.stuck());
  assert.deepEqual(left, [1, -1, 2]);
  assert.deepEqual(failures, []);
});

Deno.test("Outbox drops messages while the disk is full, and never sends them later", async () => {
  const { outbox: box, write, writes, left } = outbox();
  const send = sent("accepted");
  box.put([persist, result(1), send]);
  (await write(0)).reject(noRoom);
  await turn();
  for (let count = 0; count < 1_000; count++) box.put([send]);
  while (writes.length < 2) await turn();
  (await write(1)).resolve();
  await box.flushed();
  assert.deepEqual(left, [1], "the result of then, and no message");
});

Deno.test("Outbox tells the machine of installed slots once there is room again", async () => {
  const { outbox: box, write, writes, installed } = outbox();
  box.put([persist, { kind: "installed", ask: 1, slots: [asSlot(7)] }]);
  (await write(0)).reject(noRoom);
  await turn();
  box.put([persist, { kind: "installed", ask: 2, slots: [asSlot(8)] }]);
  while (writes.length < 2) await turn();
  assert.deepEqual(installed, []);
  (await write(1)).resolve();
  await box.flushed();
  assert.deepEqual(installed, [7, 8], "else these slots would answer nobody until a restart");
});

Deno.test("Outbox ends on a full disk, and drops what waits", async () => {
  for (const when of ["before", "during"]) {
    const { outbox: box, write, left, failures } = outbox();
    box.put([persist, sent("accepted")]);
    if (when === "before") (await write(0)).reject(noRoom);
    await turn();
    const ended = box.end();
    if (when === "during") (await write(0)).reject(noRoom);
    await ended;
    assert.deepEqual(left, []);
    assert.deepEqual(failures, []);
  }
});
