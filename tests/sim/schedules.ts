// Schedules for broken rules that random runs seldom reach. Each is a short story. With all rules
// it must stay safe, and with its mutant it must not.

import { asSlot } from "../../shared/base/ids.ts";
import type { Mutant } from "./mutants.ts";
import { feed } from "./sim_node.ts";
import { type Stage, stageKey } from "./stage.ts";
import { crash, type Letter } from "./world.ts";
import { revocationSchedules } from "./revocation_schedules.ts";

/** A story that catches one mutant. */
export interface Schedule {
  readonly mutant: Mutant;
  readonly nodes: number;
  /** Age at which a tombstone is dropped; never by default. */
  readonly tombstoneAgeMs?: number;
  readonly play: (stage: Stage) => void;
}

/** Messages of these kinds, from and to these nodes (all when not named). */
export function letters(
  stage: Stage,
  kinds: readonly Letter["body"]["kind"][],
  { from, to }: { readonly from?: readonly number[]; readonly to?: readonly number[] },
): (letter: Letter) => boolean {
  const senders = from?.map(stage.id);
  const receivers = to?.map(stage.id);
  return (letter) =>
    kinds.includes(letter.body.kind) && (senders === undefined || senders.includes(letter.from)) &&
    (receivers === undefined || receivers.includes(letter.to));
}

/** Node 2 misses the new roster, and writes with the vote of node 1, which has it. */
function servesOlderEpoch(stage: Stage): void {
  const [carried, late, third, fresh] = [1, 2, 3, 4];
  stage.drop(letters(stage, ["rosters"], { to: [late] }));
  stage.decidersNext([carried, third, fresh]);
  const before = stage.epoch(late);
  stage.newRoster(fresh);
  const others = [carried, third, fresh];
  stage.until(() => others.every((node) => stage.epoch(node) > before), "new roster");
  stage.until(() => stage.node(fresh).machine?.status().arriving === 0, "arrival");
  stage.drop(letters(stage, ["prepare", "accept"], { from: [fresh], to: [carried] }));
  stage.answered(fresh);
  stage.drop(letters(stage, ["prepare", "accept"], { from: [late], to: [third] }));
  stage.answered(late);
  stage.answered(fresh, { kind: "get" });
}

/** The old deciders answer the new ones, and still accept a write under the old roster. */
function handoverBeforeRoster(stage: Stage): void {
  const [old, fresh] = [[2, 3, 4], [5, 6, 7]];
  stage.decidersNext(old);
  stage.newRoster(1);
  stage.pass(3_000);
  stage.drop(letters(stage, ["rosters"], { to: old }));
  stage.decidersNext(fresh);
  const before = stage.epoch(2);
  stage.newRoster(1);
  stage.until(() => fresh.every((node) => stage.epoch(node) > before), "new roster");
  stage.pass(3_000);
  stage.answered(2);
  stage.answered(5, { kind: "get" });
}

/** The answers to a read are late. A write ends meanwhile, and then a second read is asked. */
function readsBehindLateAnswers(stage: Stage): void {
  stage.pass(3_000);
  stage.answered(1);
  const deliver = stage.hold(letters(stage, ["have"], { to: [4] }));
  stage.ask(4, { kind: "get" });
  stage.pass(40);
  stage.answered(1);
  stage.pass(1);
  const second = stage.ask(4, { kind: "get" });
  deliver();
  stage.until(() => second.outcome !== "pending", "answer of the second read");
}

/** A proposer restarts, and uses a ballot of its earlier start for another value. */
function reusesBallot(stage: Stage): void {
  const [p, a, b, c] = [4, 1, 2, 3];
  const noPrepareToC = stage.drop(letters(stage, ["prepare", "accept"], { from: [p], to: [c] }));
  const lateAccept = stage.hold(letters(stage, ["accept"], { from: [p], to: [b] }));
  let promise: (() => void) | undefined;
  const copy = stage.drop((letter) => {
    if (letter.body.kind === "promise" && letter.from === stage.id(b)) promise ??= letter.deliver;
    return false;
  });
  const first = stage.ask(p);
  stage.pass(100);
  noPrepareToC();
  copy();
  stage.drop(letters(stage, ["prepare", "accept"], { from: [p], to: [a] }));
  const noPrepareToB = stage.drop(letters(stage, ["prepare"], { from: [p], to: [b] }));
  stage.restart(p);
  const second = stage.ask(p, { condition: { kind: "none" } });
  stage.pass(20);
  promise?.();
  stage.pass(300);
  noPrepareToB();
  lateAccept();
  stage.until(() => second.outcome !== "pending", "second write");
  stage.drop(letters(stage, ["get", "prepare", "accept"], { from: [1], to: [c] }));
  stage.answered(1, { kind: "get" });
  void first;
}

/** The old configuration left a value with a high round at one decider. It must stay beaten. */
function ballotWithoutEpoch(stage: Stage): void {
  const [a, b, c, d, p, fresh] = [1, 2, 3, 4, 5, 6];
  // First raise proposer p's ballot round, by dropping all prepare messages of one operation. In
  // p's next operation, let voters a and c promise, but let only voter a accept the value.
  const deaf = stage.drop(letters(stage, ["prepare"], { from: [p] }));
  stage.answered(p);
  deaf();
  stage.drop(letters(stage, ["prepare", "accept"], { from: [p], to: [b] }));
  stage.drop(letters(stage, ["accept"], { from: [p], to: [c] }));
  stage.ask(p);
  stage.pass(600);
  stage.drop(letters(stage, ["prepare", "accept", "get"], { from: [p] }));
  const unread = stage.drop(letters(stage, ["slot-read"], { to: [a] }));
  stage.decidersNext([a, b, d]);
  const before = stage.epoch(b);
  stage.newRoster(c);
  stage.until(() => [a, b, c, d].every((node) => stage.epoch(node) > before), "new roster");
  stage.until(() => stage.node(d).machine?.status().arriving === 0, "arrival");
  unread();
  // This node has not met the high round.
  const apart = stage.drop(letters(stage, ["prepare", "accept"], { from: [fresh], to: [a] }));
  stage.answered(fresh);
  apart();
  stage.drop(letters(stage, ["get", "prepare", "accept"], { from: [fresh], to: [d] }));
  stage.answered(fresh, { kind: "get" });
}

/** Two values that lost are inherited. A majority shows the lesser one. */
function fastReadInherited(stage: Stage): void {
  const [a, b, c, d, f, p, q] = [1, 2, 3, 4, 5, 6, 7];
  stage.drop(letters(stage, ["prepare", "accept"], { from: [p], to: [c] }));
  stage.drop(letters(stage, ["accept"], { from: [p], to: [b] }));
  stage.ask(p);
  stage.pass(100);
  stage.drop(letters(stage, ["prepare", "accept"], { from: [p] }));
  stage.drop(letters(stage, ["prepare", "accept"], { from: [q], to: [a] }));
  stage.drop(letters(stage, ["accept"], { from: [q], to: [b] }));
  stage.ask(q);
  stage.pass(100);
  stage.drop(letters(stage, ["prepare", "accept"], { from: [q] }));
  stage.drop(letters(stage, ["slot-read"], { from: [d], to: [c] }));
  stage.drop(letters(stage, ["slot-read"], { from: [f], to: [a] }));
  stage.decidersNext([a, d, f]);
  const before = stage.epoch(a);
  stage.newRoster(b);
  stage.until(() => [a, b, c, d, f].every((node) => stage.epoch(node) > before), "new roster");
  stage.until(
    () => [d, f].every((node) => stage.node(node).machine?.status().arriving === 0),
    "arrivals",
  );
  const apart = stage.drop(letters(stage, ["get", "prepare", "accept"], { from: [b], to: [f] }));
  stage.answered(b, { kind: "get" });
  apart();
  stage.drop(letters(stage, ["get", "prepare", "accept"], { from: [c], to: [a] }));
  stage.answered(c, { kind: "get" });
}

/**
 * Two writers each have the promise of the sole decider, which then becomes one of three. Without
 * the rule, two majorities would decide both values, and the second writer never saw the first one.
 */
function solePromiseForAll(stage: Stage): void {
  const [sole, second, third, early, late] = [1, 2, 3, 4, 5];
  const unread = stage.hold(letters(stage, ["slot-read"], {}));
  stage.join(4);
  stage.pass(3_000); // a roster of their own gives them seats in the council
  stage.answered(late, { key: "k1" }); // so its next round is higher than those of the early one
  stage.drop(letters(stage, ["arriving"], {})); // both attempts last as long as possible
  const earlyAccepts = stage.hold(letters(stage, ["accept"], { from: [early] }));
  const lateAccepts = stage.hold(letters(stage, ["accept"], { from: [late] }));
  stage.ask(early);
  stage.pass(25);
  stage.ask(late);
  stage.pass(25);
  unread();
  const hasArrived = (node: number) => stage.node(node).machine?.status().arriving === 0;
  stage.until(() => hasArrived(second) && hasArrived(third), "arrivals");
  const apart = stage.drop(letters(stage, ["get", "prepare", "accept"], { to: [sole] }));
  earlyAccepts();
  stage.pass(20);
  stage.answered(second, { kind: "get" });
  apart();
  lateAccepts();
  stage.pass(5_000);
  stage.answered(second, { kind: "get" });
}

/** A late accept arrives after the key was deleted and its tombstone dropped. */
function acceptsBelowFloor(stage: Stage): void {
  const [a, b, c, writer, reader] = [1, 2, 3, 4, 5];
  stage.pass(5_000); // until the council has its last seats, and the epoch stays
  const isAccept = letters(stage, ["accept"], { from: [writer], to: [c] });
  let held = 0;
  const late = stage.hold((letter) => isAccept(letter) && held++ === 0);
  stage.answered(writer);
  stage.answered(a, { kind: "delete" });
  const isDropped = (node: number) =>
    stage.node(node).disk.open().rows.get(asSlot(0), stageKey) === undefined;
  stage.until(() => [a, b, c].every(isDropped), "dropped tombstone");
  late();
  stage.pass(100);
  stage.drop(letters(stage, ["get", "prepare", "accept"], { from: [reader], to: [a] }));
  stage.answered(reader, { kind: "get" });
}

/**
 * The old council decides a roster just when an operator forces another one. Its first member
 * consented, but stays. So the forced pool has no council, and must end. Its member comes back with
 * an empty register. Only the third one's disk still has the value.
 */
function comesBack(stage: Stage): void {
  const [stays, forces, third] = [1, 2, 3];
  const { world, node } = stage;
  const rosterOf = (number: number) => node(number).machine?.status().roster;
  stage.pass(3_000); // all three are in the council then
  const missed = stage.drop(letters(stage, ["accept"], { to: [stays] }));
  stage.answered(third);
  missed();
  const { lineage, epoch = 0 } = rosterOf(forces) ?? {};
  const votes = stage.hold(letters(stage, ["r-accepted"], { from: [forces, third] }));
  stage.newRoster(stays);
  stage.pass(500);
  const unheard = stage.drop(letters(stage, ["rosters"], { from: [forces] }));
  const [foundedAt, salt] = [Math.round(world.queue.now), "f0".repeat(16)];
  const proposal = { kind: "force", lost: [stage.id(third)], foundedAt, salt } as const;
  feed(world, node(forces), { kind: "propose", proposal });
  stage.until(() => rosterOf(forces)?.lineage !== lineage, "forced roster");
  votes();
  stage.until(() => stage.epoch(stays) > epoch, "roster of the old council");
  unheard();
  stage.drop(letters(stage, ["prepare", "accept"], { from: [forces] }));
}

/** The register's other disk may not count either, while the empty register does. */
function returnsWithoutJoining(stage: Stage): void {
  comesBack(stage);
  stage.drop(letters(stage, ["slot-rows"], { from: [2] }));
  stage.pass(6_000);
  stage.drop(letters(stage, ["have", "promise"], { from: [3] }));
  stage.answered(1, { kind: "get" });
}

/** The third one dies. The value is among the offers of a node that is not a member again yet. */
function offersOutside(stage: Stage): void {
  comesBack(stage);
  crash(stage.world, stage.node(3));
  stage.drop(({ body }) => body.kind === "want" && body.change.kind === "join");
  const members = () => stage.node(1).machine?.status().roster?.members.length;
  stage.until(() => members() === 2, "roster without the node that came back");
  stage.pass(3_000);
  stage.ask(1, { kind: "get" });
  stage.pass(3_000);
}

/** Node 1 is away while a name is deleted and its tombstone dropped. Then it decides again. */
function bringsOldRows(stage: Stage): void {
  const [old, second, third, fresh, asked] = [1, 2, 3, 4, 5];
  stage.pass(5_000); // until the council has its last seats
  stage.answered(asked);
  const back = stage.drop(({ from, to }) => [from, to].includes(stage.id(old)));
  const reach = (deciders: readonly number[], by: readonly number[]) => {
    stage.decidersNext(deciders);
    const before = Math.max(...by.map(stage.epoch));
    stage.newRoster(asked);
    stage.until(() => by.every((node) => stage.epoch(node) > before), "new roster");
    const arrived = () => by.every((node) => stage.node(node).machine?.status().arriving === 0);
    stage.until(arrived, "arrival");
  };
  reach([second, third, fresh], [second, third, fresh, asked]);
  stage.answered(asked, { kind: "delete" });
  stage.pass(4_000);
  // Its former registers are settled now, but it hears so only after it decides again.
  stage.drop(letters(stage, ["settled"], { to: [old] }));
  back();
  reach([old, second, third], [old, second, third, asked]);
  stage.drop(letters(stage, ["get", "prepare", "accept"], { to: [third] }));
  stage.answered(asked, { kind: "get" });
}

/** An edit's retry builds on a rival's value, but a third node then completes its first attempt. */
function firstAttemptWins(stage: Stage): void {
  const [a, b, c, editor, rival, third] = [1, 2, 3, 4, 5, 6];
  stage.pass(3_000);
  stage.answered(a);
  const deliverFirst = stage.hold(letters(stage, ["accept"], { from: [editor], to: [b, c] }));
  const edit = stage.ask(editor, { asEdit: true });
  stage.pass(100);
  stage.drop(letters(stage, ["prepare", "accept"], { from: [editor, rival], to: [a] }));
  stage.drop(letters(stage, ["accept"], { from: [rival], to: [c] }));
  stage.ask(rival);
  stage.pass(100);
  crash(stage.world, stage.node(rival));
  deliverFirst();
  const deliverRetry = stage.hold(letters(stage, ["accept"], { from: [editor] }));
  stage.pass(100);
  stage.drop(letters(stage, ["prepare"], { from: [third], to: [b] }));
  stage.answered(third);
  deliverRetry();
  stage.until(() => edit.outcome !== "pending", "result of the edit");
}

/** A voter still has an expired tombstone, because it missed that the name was written again. */
function deliversOutdatedTombstone(stage: Stage): void {
  const [outdated, writer] = [3, 4];
  stage.pass(5_000);
  stage.answered(writer);
  stage.answered(writer, { kind: "delete" });
  stage.drop(letters(stage, ["prepare", "accept"], { from: [writer], to: [outdated] }));
  stage.answered(writer);
  stage.pass(3_000);
  stage.answered(writer, { kind: "get" });
}

/** Two writers have prepared a new key, and its empty rows are removed before either accept. */
function acceptsAfterPromisesWent(stage: Stage): void {
  const [first, second] = [4, 5];
  stage.pass(5_000);
  // The second writer's ballot must exceed the round that the first one's accept reserves (P9).
  stage.answered(second, { key: "k1" });
  const deliveries = [first, second].map((writer) => {
    const deliver = stage.hold(letters(stage, ["accept"], { from: [writer] }));
    stage.ask(writer);
    stage.pass(100);
    return deliver;
  });
  const isRemoved = (node: number) => !stage.node(node).disk.open().rows.get(asSlot(0), stageKey);
  stage.until(() => [1, 2, 3].every(isRemoved), "removal of the promises");
  for (const deliver of deliveries) {
    deliver();
    stage.pass(100);
  }
  stage.pass(1_000);
}

/** One voter has an undecided value, which the other two have overridden with "absent". */
function revivesOverriddenValue(stage: Stage): void {
  const [a, b, c, writer, reader] = [1, 2, 3, 4, 5];
  stage.pass(5_000);
  stage.drop(letters(stage, ["accept"], { from: [writer], to: [b, c] }));
  stage.ask(writer);
  stage.pass(100);
  crash(stage.world, stage.node(writer));
  const reconnect = stage.drop(letters(stage, ["get", "prepare", "accept"], { to: [a] }));
  stage.answered(reader, { kind: "get", settle: true });
  stage.pass(1_000);
  reconnect();
  stage.drop(letters(stage, ["get", "prepare", "accept"], { to: [c] }));
  // This would be linearizable, but the collector may have deleted the value's blocks.
  if (stage.answered(reader, { kind: "get", settle: true }).version !== null) {
    stage.world.violations.push("a value was decided after a settling read had overridden it");
  }
}

/** One schedule for each of these mutants. */
export const schedules: readonly Schedule[] = [
  { mutant: "read-shares-earlier-answer", nodes: 4, play: readsBehindLateAnswers },
  { mutant: "edit-not-replayed", nodes: 6, play: firstAttemptWins },
  { mutant: "serve-older-epoch", nodes: 5, play: servesOlderEpoch },
  { mutant: "handover-before-roster", nodes: 7, play: handoverBeforeRoster },
  { mutant: "ballot-reused", nodes: 5, play: reusesBallot },
  { mutant: "ballot-without-epoch", nodes: 6, play: ballotWithoutEpoch },
  { mutant: "fast-read-inherited", nodes: 7, play: fastReadInherited },
  { mutant: "sole-promise-for-all", nodes: 1, play: solePromiseForAll },
  { mutant: "back-without-joining", nodes: 3, play: returnsWithoutJoining },
  { mutant: "offers-nobody-asks-for", nodes: 3, play: offersOutside },
  { mutant: "keep-own-rows", nodes: 5, tombstoneAgeMs: 1_000, play: bringsOldRows },
  { mutant: "tombstone-without-floor", nodes: 5, tombstoneAgeMs: 1_000, play: acceptsBelowFloor },
  {
    mutant: "delivery-without-prepare",
    nodes: 4,
    tombstoneAgeMs: 1_000,
    play: deliversOutdatedTombstone,
  },
  {
    mutant: "promise-dropped-without-floor",
    nodes: 5,
    tombstoneAgeMs: 1_000,
    play: acceptsAfterPromisesWent,
  },
  {
    mutant: "absence-dropped-alone",
    nodes: 5,
    tombstoneAgeMs: 1_000,
    play: revivesOverriddenValue,
  },
  ...revocationSchedules,
];
