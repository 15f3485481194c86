// H2: where the walk over earlier configurations stops, for different answers.

import assert from "node:assert/strict";
import { asNodeId, asSlot, type NodeId } from "../../../../../shared/base/ids.ts";
import { createPrng } from "../../../../../shared/base/prng.ts";
import { consensusSettings } from "../../../../../shared/cluster/consensus/consensus.ts";
import { type Core, createCore } from "../../../../../shared/cluster/consensus/consensus_core.ts";
import type { RegisterRows } from "../../../../../shared/cluster/consensus/consensus_port.ts";
import { createHandover, type Handover } from "../../../../../shared/cluster/consensus/handover.ts";
import { foundingRoster } from "../../../../../shared/cluster/consensus/roster_change.ts";
import type { Roster } from "../../../../../shared/cluster/ring/roster.ts";

const id = asNodeId;
const slot = asSlot(0);
const noRows: RegisterRows = {
  get: () => undefined,
  scan: () => [],
  occupied: () => new Set(),
  empty: () => true,
  offers: () => false,
  floor: () => null,
  removable: () => [],
};

interface Walk {
  readonly core: Core;
  readonly handover: Handover;
  readonly arrived: () => boolean;
  /** Answers the question about configuration `last`. */
  say(from: string, last: number, yes: boolean): void;
  /** The configuration in each node's newest question. */
  asked(): Record<string, number>;
  /** How many questions it has sent. */
  questions(): number;
  wait(ms: number): void;
}

/** Deciders: epoch 1 [A], epoch 2 and 3 [B C D], from epoch 4 on [E F G]; E reads. */
function walk(lost: readonly string[] = []): Walk {
  const decidersOf = ({ epoch }: Roster) =>
    (epoch === 1 ? ["A"] : epoch < 4 ? ["B", "C", "D"] : ["E", "F", "G"]).map(id);
  const founding = { founder: id("A"), foundedAt: 1, salt: "0".repeat(32), capacity: 1, zone: "" };
  const first = foundingRoster(founding);
  const rosters = [1, 2, 3, 4].map((epoch): Roster => ({
    ...first,
    epoch,
    members: [..."ABCDEFG"].map((name) => ({ id: id(name), since: 1, capacity: 1, zone: "" })),
    lost: epoch === 4 ? lost.map(id) : [],
  }));
  const core = createCore({
    self: id("E"),
    boot: 1,
    prng: createPrng(1),
    settings: consensusSettings,
    placement: { slotCount: 1, slotOf: () => slot, decidersOf: (of) => decidersOf(of as Roster) },
    disk: {
      saved: { leaving: false, council: null, rosters, slots: [], ended: [] },
      rows: noRows,
    },
  });
  let arrived = false;
  let questions = 0;
  const asked: Record<string, number> = {};
  const handover = createHandover(core, () => {
    arrived = true;
  });
  const look = () => {
    for (const output of core.flush()) {
      if (output.kind === "catalog read") {
        for (const { last } of output.slots) asked["catalog"] = last;
      }
      if (output.kind !== "send" || output.message.body.kind !== "slot-read") continue;
      questions += 1;
      for (const question of output.message.body.slots) asked[output.to] = question.last;
    }
  };
  handover.begin([slot], () => 3);
  look();
  return {
    core,
    handover,
    arrived: () => arrived,
    asked: () => asked,
    questions: () => questions,
    say(from, last, yes) {
      const answer = { slot, last, after: "", yes, rows: [], next: null };
      const witness = from === "catalog" ? from : id(from);
      handover.rows(witness, { kind: "slot-rows", ask: 0, slots: [answer] });
      look();
    },
    wait(ms) {
      core.now += ms;
      handover.tick();
      look();
    },
  };
}

Deno.test("createHandover() asks all of the newest earlier configuration first", () => {
  assert.deepEqual(walk().asked(), { B: 3, C: 3, D: 3 });
});

Deno.test("createHandover() stops when a majority says yes", () => {
  const reader = walk();
  reader.say("B", 3, true);
  assert.equal(reader.arrived(), false);
  reader.say("D", 3, true);
  assert.equal(reader.arrived(), true);
});

Deno.test("createHandover() goes on to the older one when all answered and few said yes", () => {
  const reader = walk();
  reader.say("B", 3, true);
  reader.say("C", 3, false);
  reader.say("D", 3, false);
  assert.equal(reader.asked().A, 1);
  assert.equal(reader.arrived(), false);
  reader.say("A", 1, true);
  assert.equal(reader.arrived(), true);
});

Deno.test("createHandover() goes on with a majority of answers once its patience is over", () => {
  const reader = walk();
  reader.say("B", 3, true);
  reader.say("C", 3, false);
  assert.equal(reader.asked().A, undefined);
  reader.wait(consensusSettings.handoverPatienceMs);
  assert.equal(reader.asked().A, 1);
});

Deno.test("createHandover() waits for as long as a majority does not answer", () => {
  const reader = walk();
  reader.say("B", 3, true);
  for (let second = 0; second < 100; second++) reader.wait(1_000);
  assert.equal(reader.arrived(), false);
  assert.equal(reader.asked().A, undefined);
  const [waiting] = reader.handover.waiting(1);
  assert.deepEqual(waiting?.for, ["C", "D"] satisfies string[] as NodeId[]);
});

Deno.test("createHandover() reads the remaining deciders after lost disks, then the catalog, nothing older", () => {
  const reader = walk(["C", "D"]);
  assert.deepEqual(reader.asked(), { B: 3 });
  reader.say("B", 3, true);
  assert.deepEqual(reader.asked(), { B: 3, catalog: 3 });
  assert.equal(reader.arrived(), false);
  reader.say("catalog", 3, true);
  assert.equal(reader.arrived(), true);
});

Deno.test("createHandover() reads only the catalog when all deciders are lost", () => {
  const reader = walk(["B", "C", "D"]);
  reader.wait(100);
  assert.deepEqual(reader.asked(), { catalog: 3 });
  reader.say("catalog", 3, true);
  assert.equal(reader.arrived(), true);
});

Deno.test("createHandover() needs no catalog while a majority is left", () => {
  const reader = walk(["D"]);
  reader.say("B", 3, true);
  reader.say("C", 3, false);
  assert.deepEqual(reader.asked(), { B: 3, C: 3, A: 1 });
});

Deno.test("createHandover() counts each responder once when answers are doubled", () => {
  const reader = walk();
  reader.say("B", 3, true);
  reader.say("B", 3, true);
  reader.say("X", 3, true);
  assert.equal(reader.arrived(), false);
});

Deno.test("createHandover() keeps its progress while a witness is only slow", () => {
  const reader = walk();
  reader.core.alive = new Set([..."ABCDE"].map(id));
  for (const name of "BCD") reader.say(name, 3, false);
  for (let tenth = 0; tenth < 100; tenth++) reader.wait(100);
  reader.say("A", 1, true);
  assert.equal(reader.arrived(), true);
});

Deno.test("createHandover() rests while the nodes that it needs are away, and names them", () => {
  const reader = walk();
  reader.core.alive = new Set([..."BE"].map(id));
  reader.say("B", 3, true);
  for (let tenth = 0; tenth < 3_000; tenth++) reader.wait(100);
  assert.deepEqual([...reader.handover.awaited()], [["C", 3], ["D", 3]]);
  const before = reader.questions();
  for (let tenth = 0; tenth < 3_000; tenth++) reader.wait(100);
  assert.ok(reader.questions() - before <= 14, `${reader.questions() - before} in five minutes`);

  reader.core.alive = new Set([..."BCE"].map(id));
  reader.wait(100);
  reader.say("C", 3, true);
  assert.equal(reader.arrived(), true);
  assert.equal(reader.handover.awaited().size, 0);
});

Deno.test("createHandover() reads a slot that a client waits for before thousands of others", () => {
  const { core } = walk();
  const handover = createHandover(core, () => {});
  const count = consensusSettings.handoverSlots * 2;
  handover.begin(Array.from({ length: count }, (_, at) => asSlot(at)), () => 3);
  core.flush();
  handover.hurry(asSlot(count - 1));
  core.now += 2_000;
  handover.tick();
  const firsts = core.flush().flatMap((output) =>
    output.kind === "send" && output.message.body.kind === "slot-read"
      ? [output.message.body.slots[0]?.slot]
      : []
  );
  assert.deepEqual(firsts, [count - 1, count - 1, count - 1]);
  assert.equal(handover.remaining(), count);
});

Deno.test("a slot that a client waits for is requested once, without waiting for a page", () => {
  const { core, handover, say, arrived } = walk();
  core.alive = new Set([..."BCDE"].map(id));
  handover.begin(Array.from({ length: 5_000 }, (_, index) => asSlot(4_999 - index)), () => 3);
  core.flush();
  handover.hurry(slot);
  handover.hurry(slot);
  const requests = core.flush().flatMap((output) =>
    output.kind === "send" && output.message.body.kind === "slot-read"
      ? [`${output.to}: ${output.message.body.slots.map((one) => one.slot)}`]
      : []
  );
  assert.deepEqual(requests, ["B: 0", "C: 0", "D: 0"]);
  for (const voter of "BC") say(voter, 3, true);
  assert.ok(arrived());
});
