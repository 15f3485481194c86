// The next roster: conditional changes (R4), standing and council (R3), deciders.

import assert from "node:assert/strict";
import { asNodeId, asSlot } from "../../../../../shared/base/ids.ts";
import { decidersOf } from "../../../../../shared/cluster/ring/placement.ts";
import {
  councilOf,
  forcedRoster,
  foundingRoster,
  isVoid,
  majority,
  nextRoster,
} from "../../../../../shared/cluster/consensus/roster_change.ts";
import {
  decodeRoster,
  encodeRoster,
} from "../../../../../shared/cluster/consensus/roster_codec.ts";
import type { Member, Roster } from "../../../../../shared/cluster/ring/roster.ts";
import type { RosterChange } from "../../../../../shared/cluster/consensus/roster_message.ts";

const id = (name: string) => asNodeId(name);
const everyone = new Set("ABCDEFGHI".split("").map(id));

function member(name: string, since: number): Member {
  return { id: id(name), since, capacity: 10 * 2 ** 30, zone: name };
}

const join = (name: string, at: number): RosterChange => ({
  kind: "join",
  id: id(name),
  at,
  capacity: 10 * 2 ** 30,
  zone: name,
});

/** The chain after each of the changes, one roster for each change. */
function chain(...changes: readonly RosterChange[]): Roster[] {
  const founding = { founder: id("A"), foundedAt: 1, salt: "0".repeat(32), capacity: 1, zone: "" };
  const history = [foundingRoster(founding)];
  for (const change of changes) {
    const next = nextRoster([change], { history, alive: everyone, followers: everyone });
    if (next !== undefined) history.push(next);
  }
  return history;
}

Deno.test("majority() is more than half", () => {
  assert.deepEqual([1, 2, 3, 4, 5, 7].map(majority), [1, 2, 2, 3, 3, 4]);
});

Deno.test("councilOf() takes the longest-standing live members, always an odd number", () => {
  const members = ["A", "B", "C", "D", "E", "F", "G", "H"].map((name, n) => member(name, n + 1));
  const sizes = members.map((_, n) => councilOf(members.slice(0, n + 1), everyone).length);
  assert.deepEqual(sizes, [1, 1, 3, 3, 5, 5, 7, 7]);
  const alive = new Set(["B", "D", "E"].map(id));
  assert.deepEqual(councilOf(members.slice(0, 5), alive), ["B", "D", "E", "A", "C"]);
  assert.deepEqual(councilOf(members.slice(0, 4), alive), ["B", "D", "A"]);
});

Deno.test("decidersOf() is the eldest alone in a roster of one or two, else three owners", () => {
  const members = ["A", "B", "C", "D"].map((name, n) => member(name, 4 - n));
  const slot = asSlot(7);
  const deciders = [1, 2, 3, 4].map((count) =>
    decidersOf({ members: members.slice(0, count) }, slot)
  );
  assert.deepEqual(deciders[0], ["A"]);
  assert.deepEqual(deciders[1], ["B"]);
  assert.deepEqual([...deciders[2] ?? []].sort(), ["A", "B", "C"]);
  assert.equal(new Set(deciders[3]).size, 3);
});

Deno.test("nextRoster() gives each joiner the epoch in which it entered", () => {
  const history = chain(join("B", 1), join("C", 2));
  const last = history[history.length - 1];
  assert.deepEqual(last?.members.map((one) => [one.id, one.since]), [["A", 1], ["B", 2], ["C", 3]]);
  assert.deepEqual(last?.council, ["A", "B", "C"]);
});

Deno.test("nextRoster() marks a joiner that brings names until all are offered", () => {
  const history = chain({ ...join("B", 1), offers: true } as RosterChange, join("C", 2));
  const marked = (roster?: Roster) =>
    roster?.members.filter(({ offers }) => offers === true).map((one) => one.id);
  assert.deepEqual(history.map(marked), [[], ["B"], ["B"]]);
  const offered = (since: number) => ({ kind: "offered", id: id("B"), since }) as const;
  const next = (since: number) =>
    nextRoster([offered(since)], { history, alive: everyone, followers: everyone });
  assert.deepEqual(marked(next(2)), []);
  assert.equal(next(1), undefined, "a late copy, from before it joined again");
});

Deno.test("isVoid() voids a join when a later roster had the joiner", () => {
  const late = join("B", 1);
  const left: RosterChange = { kind: "leave", id: id("B"), since: 2 };
  const history = chain(late, left);
  assert.equal(history.length, 3);
  assert.equal(isVoid(late, history), true);
  assert.equal(isVoid(join("B", 3), history), false);
});

Deno.test("isVoid() voids a leave, expel or resize of another stay", () => {
  const left: RosterChange = { kind: "leave", id: id("B"), since: 2 };
  const history = chain(join("B", 1), left, join("B", 3));
  assert.equal(history.length, 4);
  assert.equal(isVoid(left, history), true);
  assert.equal(isVoid({ kind: "expel", id: id("B"), since: 4 }, history), false);
  const resize = { kind: "resize", id: id("B"), since: 2, capacity: 1 } as const;
  assert.equal(isVoid(resize, history), true);
});

Deno.test("isVoid() voids a join whose time is older than the kept history", () => {
  const history = chain(join("B", 1), join("C", 2), join("D", 3)).slice(2);
  assert.equal(isVoid(join("E", 1), history), true);
  assert.equal(isVoid(join("E", 2), history), false);
});

Deno.test("nextRoster() lets new members into the council after their first message", () => {
  const history = chain();
  const followers = new Set([id("A")]);
  const grow = (changes: readonly RosterChange[]) => {
    const next = nextRoster(changes, { history, alive: everyone, followers });
    if (next !== undefined) history.push(next);
    return next?.council;
  };
  assert.deepEqual(grow([join("B", 1), join("C", 1)]), ["A"]);
  assert.equal(grow([]), undefined);
  followers.add(id("C"));
  assert.equal(grow([]), undefined, "two are no larger council than one");
  followers.add(id("B"));
  assert.deepEqual(grow([]), ["A", "B", "C"]);
  assert.equal(grow([]), undefined);
});

Deno.test("nextRoster() never removes the last member, nor readmits a lost one", () => {
  const alone = chain();
  const leave: RosterChange = { kind: "leave", id: id("A"), since: 1 };
  assert.equal(
    nextRoster([leave], { history: alone, alive: everyone, followers: everyone }),
    undefined,
  );
  const history = chain(join("B", 1), { kind: "lost", id: id("B") });
  assert.deepEqual(history[history.length - 1]?.lost, ["B"]);
  assert.equal(isVoid(join("B", 3), history), true);
});

Deno.test("nextRoster() lets one member leave at a time", () => {
  const turn = (name: string, since: number, leaving = true): RosterChange => ({
    kind: "turn",
    id: id(name),
    since,
    leaving,
  });
  const whoLeaves = (history: readonly Roster[]) =>
    history.at(-1)?.members.filter(({ leaving }) => leaving).map((one) => one.id);
  const begun = chain(join("B", 1), join("C", 2), turn("B", 2), turn("C", 3));
  assert.deepEqual(whoLeaves(begun), ["B"]);
  assert.equal(isVoid(turn("C", 3), begun), true);
  assert.equal(isVoid(turn("C", 3, false), begun), true);
  const next = chain(join("B", 1), join("C", 2), turn("B", 2), turn("B", 2, false), turn("C", 3));
  assert.deepEqual(whoLeaves(next), ["C"]);
});

const feature = (at: number): RosterChange => ({ kind: "feature", name: "accounts", at });

Deno.test("a feature is switched on once, and stays through later rosters and a force (R9)", () => {
  const history = chain(join("B", 1), feature(2), feature(3), join("C", 3));
  const on = [{ name: "accounts", since: 3 }];
  assert.deepEqual(history.map(({ features }) => features), [undefined, undefined, on, on]);
  assert.ok(!("features" in (history[1] as Roster)), "version 0.1.0 refuses unknown fields");
  const force = { by: id("C"), lost: [id("A")], foundedAt: 2, salt: "", alive: everyone };
  assert.deepEqual(forcedRoster(history[3] as Roster, force).features, on);
});

Deno.test("a feature and a node that was not asked about it never meet in a roster (R9)", () => {
  const before = chain(join("B", 1));
  const context = { history: before, alive: everyone, followers: everyone };
  const orders = [[feature(2), join("C", 2)], [join("C", 2), feature(2)]];
  const outcomes = orders.flatMap((changes) => [
    nextRoster(changes, context),
    chain(join("B", 1), ...changes).at(-1),
  ]).map((roster) => [roster?.members.length, roster?.features?.length]);
  assert.deepEqual(outcomes, [[2, 1], [2, 1], [3, undefined], [3, undefined]]);
});

const erasure = (at: number): RosterChange => ({ kind: "feature", name: "erasure", at });

Deno.test("members have no point before erasure is on, whatever a join asks for (R10)", () => {
  const asking = { ...join("C", 3), point: 7 };
  const history = chain(join("B", 1), feature(2), asking, erasure(4));
  const pointed = history.map(({ members }) => members.filter((one) => "point" in one).length);
  assert.deepEqual(pointed, [0, 0, 0, 0, 3]);
});

Deno.test("a full roster uses all 256 points, and one more node stays outside (R10)", () => {
  const joins = Array.from({ length: 300 }, (_, index) => join(`node${index}`, 2));
  const context = { history: chain(erasure(1)), alive: everyone, followers: everyone };
  const points = nextRoster(joins, context)?.members.map(({ point = -1 }) => point);
  assert.deepEqual(points?.sort((one, other) => one - other), [...Array(256).keys()]);
});

Deno.test("decodeRoster() refuses a shared point, a missing one, and one too early (R10)", () => {
  const { features = [], ...plain } = chain(join("B", 1), erasure(2)).at(-1) as Roster;
  const withPoints = (...points: number[]) => ({
    ...plain,
    members: ["A", "B"].map((name, at) => ({
      ...member(name, 1),
      ...(at < points.length ? { point: points[at] as number } : {}),
    })),
  });
  const sound = { ...withPoints(0, 255), features };
  assert.deepEqual(decodeRoster(encodeRoster(sound)), sound);
  for (const points of [[3, 3], [3], []]) {
    const roster = { ...withPoints(...points), features };
    assert.throws(() => decodeRoster(encodeRoster(roster)), /does not assign shards/);
  }
  assert.throws(() => decodeRoster(encodeRoster(withPoints(0, 1))), /does not assign shards/);
  assert.throws(() => decodeRoster(encodeRoster({ ...withPoints(0, 256), features })), /255/);
});

/** A roster of members A, B, C ... in these zones, with the council of the first `seats`. */
function zoned(zones: string, seats: number): Roster {
  const members = [...zones].map((zone, n) => ({ ...member("ABCDEFGHI"[n] ?? "", n + 1), zone }));
  const council = members.slice(0, seats).map((one) => one.id);
  return { ...chain()[0] as Roster, epoch: 10, members, council };
}

Deno.test("councilOf() gives no zone most seats, if three zones have live members", () => {
  const councilIn = (zones: string, alive = everyone) =>
    councilOf(zoned(zones, 1).members, alive).join("");
  assert.equal(councilIn("xxxyz"), "ADE");
  assert.equal(councilIn("xxxyyz"), "ABDEF");
  assert.equal(councilIn("xxxxyyyzz"), "ABCEFGH");
  assert.equal(councilIn("xxxyy"), "ABCDE", "two zones cannot outlive either");
  assert.equal(councilIn("xxxyz", new Set([id("D"), id("E")])), "DEA");
  assert.equal(councilIn("xxxyz", new Set(["A", "B", "C"].map(id))), "ABCDE", "most must live");
});

Deno.test("nextRoster() spreads the council once", () => {
  const context = { alive: everyone, followers: everyone };
  const after = (roster: Roster, changed: Partial<typeof context> = {}) =>
    nextRoster([], { history: [roster], ...context, ...changed });
  const spread = after(zoned("xxxyz", 5)) as Roster;
  assert.deepEqual(spread.council, ["A", "D", "E"]);
  for (const alive of ["ABCDE", "DE", "ABCD", "ABC"]) {
    assert.equal(after(spread, { alive: new Set([...alive].map(id)) }), undefined, alive);
  }
  assert.deepEqual(after(zoned("xxxyz", 3))?.council, ["A", "D", "E"]);
});
