// The stages of an outage, from the facts that one node has about its pool.

import assert from "node:assert/strict";
import { isGone } from "../../../../../shared/cluster/membership/status.ts";
import type { MemberFacts } from "../../../../../shared/upkeep/health/facts.ts";
import { healedMs, restartMs, stalledMs } from "../../../../../shared/upkeep/health/outage.ts";
import { fullMark } from "../../../../../shared/upkeep/replication/copy_count.ts";
import { fc } from "../../../../property.ts";
import { dead, fetching, OutageFollower, removed, short } from "./outage_follower.ts";
import { named, now, poolOf } from "./sample_pool.ts";

const phase = (name: MemberFacts["phase"]["phase"]) => ({
  phase: { phase: name, since: now, because: "" },
});

/** A pool of four that has lost d, and has healed. */
function healedPool(): OutageFollower {
  const pool = new OutageFollower("a b c d");
  pool.see("a b c d", { of: { d: dead }, count: short(8) });
  pool.see("a b c", { ...removed("d"), count: null });
  assert.match(pool.see("a b c", removed("d")), /^Healed/);
  return pool;
}

Deno.test("followOutage() goes from a kill through a fixed total to Healed", () => {
  const pool = new OutageFollower("a b c d");
  const without = removed("d");
  const lines = [
    pool.see("a b c d", { killed: { d: "" } }),
    pool.see("a b c d", { killed: { d: "" }, of: { d: { state: "suspect" } } }),
    pool.see("a b c d", { of: { d: dead }, count: short(8), removalInMs: 12_000 }),
    pool.see("a b c", {
      ...without,
      count: null,
      of: { a: phase("picking blocks"), b: fetching(1) },
    }),
    pool.see("a b c", { ...without, count: short(8), of: { a: fetching(3), b: fetching(2) } }),
    pool.see("a b c", { ...without, count: short(8), of: { a: fetching(7) } }),
    pool.see("a b c", { ...without, count: short(2) }),
    pool.see("a b c", without),
  ];
  assert.deepEqual(lines, [
    "Waiting: You killed d. Repair starts in 36 s.",
    "Waiting: You killed d. Repair starts in 35 s.",
    "Waiting: You killed d. Repair starts in 12 s.",
    "Repairing: Recreating copies: 0 of 8 blocks. You killed d.",
    "Repairing: Recreating copies: 3 of 8 blocks. You killed d.",
    "Repairing: Recreating copies: 3 of 8 blocks. You killed d.",
    "Repairing: Recreating copies: 6 of 8 blocks. You killed d.",
    "Healed: Every file has 3 copies again. You killed d. The missing copies of 8 blocks were " +
    "recreated in 4 s.",
  ]);
  assert.match(pool.see("a b c", { ...without, afterMs: healedMs - 1 }), /^Healed/);
  assert.equal(pool.see("a b c", without), "");
  assert.equal(pool.see("a b c", { ...without, count: short(1) }), "", "a later upload");
});

Deno.test("describeOutage() says 'You' only to the user who killed the node", () => {
  const says = (by: string, viewer: string | undefined) =>
    new OutageFollower("a b c d", { viewer }).see("a b c d", { killed: { d: by } });
  assert.match(says("anna", "anna"), /You killed d/);
  assert.match(says("anna", ""), /anna killed d/);
  assert.match(says("", "anna"), /An admin killed d/);
  assert.match(says("", undefined), /An admin killed d/);
});

Deno.test("followOutage() ignores a short silence, but hides Healed during it", () => {
  const silent = { of: { c: { state: "suspect" } } } as const;
  assert.equal(new OutageFollower("a b c").see("a b c", silent), "");
  const pool = healedPool();
  assert.match(pool.see("a b c", { ...removed("d"), ...silent }), /^Waiting: c is offline/);
  assert.match(pool.see("a b c", removed("d")), /^Healed: .* d was removed from the pool\. The/);
});

Deno.test("followOutage() hides Healed during a recount, and while a copy is missing", () => {
  const pool = healedPool();
  for (const doubt of [{ count: null }, { count: short(1) }, { of: { b: fetching(1) } }]) {
    assert.equal(pool.see("a b c", { ...removed("d"), ...doubt }), "");
    assert.match(pool.see("a b c", removed("d")), /^Healed/);
  }
  assert.match(pool.see("a b c d"), /^Healed: .* d is back\./);
});

Deno.test("followOutage() starts a new outage when a node fails after Healed", () => {
  const pool = healedPool();
  assert.equal(
    pool.see("a b c", { ...removed("d"), killed: { c: "" } }),
    "Cannot heal: 2 nodes cannot hold 3 copies. You killed c. Start c again, or add 1 node.",
  );
});

Deno.test("followOutage() makes one outage of overlapping failures, with a new total", () => {
  const pool = new OutageFollower("a b c d e");
  pool.see("a b c d e", { of: { e: dead }, count: short(6) });
  assert.match(pool.see("a b c d", { ...removed("e"), count: short(4) }), /2 of 6 blocks/);
  assert.match(
    pool.see("a b c d", { ...removed("e"), of: { d: dead }, count: short(9) }),
    /^Waiting: d is offline\. Repair starts in 30 s\. e was removed from the pool\./,
  );
  assert.match(pool.see("a b c", { ...removed("d e"), count: short(5) }), /4 of 9 blocks/);
  assert.match(pool.see("a b c", removed("d e")), /^Healed: .* e and d were removed/);
});

Deno.test("followOutage() trusts no old count, and claims no repair, when a node returns", () => {
  const pool = new OutageFollower("a b c d");
  pool.see("a b c d", { of: { d: dead }, count: short(8) });
  assert.equal(
    pool.see("a b c d", { of: { d: phase("fetching metadata") } }),
    "Repairing: The nodes are counting the copies. d is back.",
  );
  assert.match(pool.see("a b c d", { of: { d: fetching(2) } }), /fetching 2 blocks/);
  assert.equal(pool.see("a b c d"), "Healed: Every file has 3 copies again. d is back.");
});

Deno.test("followOutage() says that two nodes cannot heal, until a third one joins", () => {
  const pool = new OutageFollower("a b c");
  const stuck = /^Cannot heal: 2 nodes cannot hold 3 copies\..* Start c again, or add 1 node\.$/;
  assert.match(pool.see("a b c", { of: { c: dead }, count: short(10) }), stuck);
  assert.match(pool.see("a b", removed("c")), stuck, "although the count misses no copy");
  assert.match(new OutageFollower().see("a b", removed("c")), stuck, "after a restart");
  assert.match(pool.see("a b x", { count: short(10) }), /0 of 10 blocks/);
  assert.match(pool.see("a b x"), /^Healed/);
});

Deno.test("followOutage() waits for a stopped node, and never calls a pool of two healed", () => {
  const pool = new OutageFollower("a b");
  assert.equal(
    pool.see("a b", { of: { b: { state: "left" } }, count: short(10) }),
    "Waiting: b is stopped. Too few nodes remain for a repair.",
  );
  assert.equal(pool.see("a b"), "");
});

Deno.test("followOutage() ends without Healed when the lost node is forgotten", () => {
  const pool = new OutageFollower("a b c");
  pool.see("a b c", { of: { c: dead } });
  assert.equal(pool.see("a b"), "");
});

Deno.test("describeOutage() does not blame the wait when an admin removes the node", () => {
  const pool = new OutageFollower("a b c d");
  pool.see("a b c d", { of: { d: dead }, removalInMs: 600_000 });
  assert.equal(
    pool.see("a b c"),
    "Healed: Every file has 3 copies again. d was removed from the pool.",
  );
});

Deno.test("followOutage() repairs what it can when some files need more nodes", () => {
  const pool = new OutageFollower("a b c d");
  const wide = { a: { report: { widest: 4 } } };
  assert.match(pool.see("a b c d", { of: { ...wide, d: dead } }), /^Waiting/);
  assert.match(pool.see("a b c", { ...removed("d"), of: wide, count: short(3) }), /^Repairing/);
  const stuck = /^Cannot heal: Some files need 4 nodes, and the pool has 3\./;
  assert.match(pool.see("a b c", { ...removed("d"), of: wide }), stuck);
  assert.match(pool.see("a b c", { ...removed("d"), of: wide, count: short(1) }), stuck);
});

Deno.test("followOutage() names each obstacle", () => {
  const pool = new OutageFollower("a b c d");
  assert.match(pool.see("a b c d", { of: { b: dead, c: dead } }), /^Cannot heal: Too few nodes/);
  const lost = { blocks: [2, 0, 8, 0], short: 10 } as const;
  assert.match(
    pool.see("a b c d", { of: { d: dead }, count: lost }),
    /No online node has 2 blocks/,
  );
  const rest = { ...removed("d"), count: short(4) };
  assert.match(pool.see("a b c", { ...rest, of: { b: phase("full") } }), /no space .* on b\./);
  assert.match(pool.see("a b c", { ...rest, afterMs: 2 * stalledMs }), /^Repairing/, "a sleep");
  for (let ms = 0; ms < stalledMs; ms += 10_000) pool.see("a b c", { ...rest, afterMs: 10_000 });
  assert.match(pool.see("a b c", rest), /^Cannot heal: The repair is making no progress/);
  assert.match(pool.see("a b c", { ...rest, count: short(3) }), /^Repairing/);
});

Deno.test("followOutage() joins an outage after a restart, but revives no old one", () => {
  assert.equal(new OutageFollower().see("a b c d", { of: { d: dead }, settled: false }), "");
  const late = new OutageFollower();
  assert.match(late.see("a b c d", { of: { d: dead } }), /^Waiting/);
  assert.equal(late.outage?.nodes[0]?.since, undefined);
  const later = new OutageFollower();
  assert.equal(later.see("a b c", { ...removed("d"), count: null }), "");
  assert.match(later.see("a b c", { ...removed("d"), count: short(4) }), /0 of 4 blocks/);
  assert.equal(new OutageFollower().see("a b c", removed("d")), "");
});

Deno.test("followOutage() keeps the last verdict with its time during a recount", () => {
  const pool = new OutageFollower("a b c d");
  pool.see("a b c d", { of: { d: dead }, count: short(8) });
  const { at } = pool.outage ?? {};
  pool.see("a b c", { ...removed("d"), count: null, afterMs: 9_000 });
  assert.deepEqual(pool.outage?.lastCount, { at, isCurrent: false, isReadable: true });
});

const member = fc.record({
  state: fc.constantFrom(
    ...Array(12).fill("alive"),
    "suspect",
    "dead",
    "left",
    "removed",
    "killed",
  ),
  wanted: fc.constantFrom(0, 0, 0, 0, 0, 3),
});
const moment = fc.record({
  members: fc.array(member, { minLength: 4, maxLength: 4 }),
  short: fc.constantFrom(0, 0, 0, 2, 5, 9, null),
  afterMs: fc.constantFrom(1_000, 1_000, 6_000, stalledMs, -60_000),
});

Deno.test("followOutage() keeps its invariants in any sequence of facts", () => {
  const stages = new Set<string>();
  fc.assert(
    fc.property(fc.array(moment, { minLength: 8, maxLength: 30 }), (moments) => {
      const pool = new OutageFollower("a b c d e");
      for (const { members, short: count, afterMs } of moments) {
        const rows = members.map((row, index) => ({ ...row, name: "bcde"[index] }));
        const names = (test: (state: string) => boolean) =>
          rows.filter(({ state }) => test(state)).map(({ name }) => name);
        const present = rows.filter(({ state }) => state !== "removed");
        const before = pool.outage;
        const text = pool.see(["a", ...names((state) => state !== "removed")].join(" "), {
          expelled: names((state) => state === "removed").map((one) => ({
            ...named(one),
            epoch: 7,
          })),
          of: Object.fromEntries(present.map(({ name, state, wanted }) => [name, {
            ...wanted > 0 && fetching(wanted),
            state: state === "killed" ? "alive" : state,
          }])),
          killed: Object.fromEntries(names((state) => state === "killed").map((one) => [one, ""])),
          count: count === null ? null : count > 0 ? short(count) : undefined,
          afterMs,
        });
        const { outage } = pool;
        stages.add(outage?.stage ?? "none");
        assert.doesNotMatch(text, /NaN|undefined|Infinity|-\d| {2}/);
        if (outage?.stage === "healed") {
          assert.equal(count, 0);
          assert.ok(present.length >= 2);
          assert.ok(present.every(({ state, wanted }) => state === "alive" && wanted === 0));
        }
        if (present.some(({ state }) => isGone(state) || state === "killed")) {
          assert.match(text, /^(Waiting|Cannot heal)/);
        }
        const [old, progress] = [before?.progress, outage?.progress];
        if (progress) assert.ok(progress.left >= 0 && progress.left <= progress.total);
        const fates = [before, outage].map((one) => one?.nodes.map(({ state }) => state).join());
        if (
          old && before?.stage === "repairing" && text.startsWith("Rep") && fates[0] === fates[1]
        ) {
          assert.equal(progress?.total, old.total);
          assert.ok(progress.left <= old.left);
        }
      }
    }),
  );
  assert.equal(stages.size, 5, [...stages].join());
});

Deno.test("followOutage() finds no obstacle in a planned restart", () => {
  const left = { state: "left" } as const;
  const three = new OutageFollower("a b c");
  assert.match(three.see("a b c", { ...removed("d"), of: { c: left } }), /^Waiting: c is stopped/);
  const two = new OutageFollower("a b");
  const elderStopped = { of: { a: left }, count: { blocks: [2, 8, 0, 0], short: 10 } } as const;
  assert.match(two.see("a b", elderStopped), /^Waiting/);
  assert.match(two.see("a b", { ...elderStopped, afterMs: restartMs }), /^Cannot heal/);
});

Deno.test("describeOutage() does not advise starting a revoked node", () => {
  const pool = new OutageFollower("a b c d");
  pool.see("a b c d", { of: { d: dead } });
  const roster = { ...poolOf("a b c").roster, lost: [named("d").id] };
  assert.match(pool.see("a b c", { roster, of: { c: dead } }), /Start c again, or add 1 node\.$/);
});

Deno.test("followOutage() waits for a new count when a full node returns", () => {
  const pool = new OutageFollower("a b c d");
  pool.see("a b c d", { of: { d: dead }, count: null });
  const of = { d: phase("full") };
  assert.match(pool.see("a b c d", { of }), /^Repairing/, "the count is from before its absence");
  const members = poolOf("a b c d", { of }).members.map((one) => {
    const full = fullMark(one.name === "d" ? [] : [named("d").id]);
    return { ...one, copies: { ...one.copies, full } };
  });
  assert.match(pool.see("a b c d", { members }), /^Healed/);
});

Deno.test("followOutage() counts every block that a replacement fetches, if it is counted late", () => {
  const pool = new OutageFollower("a b c");
  pool.see("a b", { ...removed("c"), count: { blocks: [0, 0, 10, 0], short: 0 } });
  assert.match(pool.see("a b x", { count: short(1) }), /9 of 10 blocks/);
  assert.match(pool.see("a b x"), /copies of 10 blocks were recreated/);
});

Deno.test("followOutage() remembers a removal, and ends its report when a node is retired", () => {
  const pool = healedPool();
  assert.match(pool.see("a b c d"), /d is back/);
  assert.equal(pool.outage?.nodes[0]?.wasRemoved, true);
  pool.see("a b c");
  assert.equal(pool.outage, undefined);
});

Deno.test("followOutage() shows no countdown for a requested restart, unless it takes long", () => {
  const pool = new OutageFollower("a b c d");
  const of = { d: { state: "left", report: { restarts: true } } } as const;
  assert.equal(pool.see("a b c d", { of }), "Restarting: d is restarting.");
  assert.match(pool.see("a b c d", { of, afterMs: restartMs }), /^Waiting: d is stopped\. Repair/);
});
