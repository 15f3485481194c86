// The headline of the overview, and the words of pages.

import assert from "node:assert/strict";
import type { JobSnapshot } from "../../../shared/upkeep/admin/job.ts";
import { healthOf } from "../../../shared/upkeep/health/health.ts";
import { type BlocksByCopies, tickStates } from "../../../shared/upkeep/replication/copy_count.ts";
import {
  createSteadyHeadline,
  type Headline,
  headlineOf,
} from "../../../web/pages/pool/status/health.ts";
import type { PoolView } from "../../../web/pages/base/pool_view.ts";
import {
  cliCommand,
  percent,
  sinceText,
  sizeOf,
  whole,
  withTimes,
} from "../../../web/pages/base/words.ts";
import { node, now, status } from "../../http/app_fixture.ts";
import { type Changes, named, poolOf } from "../shared/upkeep/health/sample_pool.ts";
import {
  dead,
  fetching,
  OutageFollower,
  removed,
  short,
} from "../shared/upkeep/health/outage_follower.ts";
import { NextSteps } from "../../../web/pages/pool/overview/next_steps.tsx";
import { problem } from "../../../shared/upkeep/health/problem.ts";
import { problemCodes } from "../../../shared/upkeep/health/problem_kinds.ts";
import { Advice } from "../../../web/pages/pool/status/advice.tsx";
import { acceptCommand } from "../../../shared/jobs/undo/hold.ts";
import { plainText } from "../../../shared/upkeep/health/remedy.ts";

function view(changes: Changes = {}, rest: Partial<PoolView> = {}): PoolView {
  const pool = new OutageFollower("a b c");
  pool.see("a b c", changes);
  return viewOf(pool, rest);
}

function viewOf({ facts = poolOf("a"), outage }: OutageFollower, rest = {}): PoolView {
  return {
    now: facts.now,
    status,
    health: healthOf(facts),
    outage,
    nodes: facts.members.map((member) => ({ ...node, ...member, http: "http://10.0.0.1:7000" })),
    ring: null,
    traffic: { taken: [], given: [], copiesPerSecond: 0, peers: new Map() },
    incidents: [],
    minutes: [],
    files: null,
    jobs: [],
    settled: true,
    cluster: null,
    ...rest,
  };
}

const textOf = ({ sentence, because }: Headline) => `${sentence} ${plainText(because)}`;

/** The same pool with all nodes on loopback addresses. */
function onLoopback(pool: PoolView): PoolView {
  const local = { http: "http://127.0.0.1:8080", addresses: ["/ip4/127.0.0.1/tcp/1"], zone: "z" };
  return { ...pool, nodes: pool.nodes.map((member) => ({ ...member, ...local })) };
}

const handOver: JobSnapshot = {
  id: "1",
  kind: "leave",
  what: "c leaves",
  node: named("c").id,
  name: "c",
  state: "running",
  note: "",
  blocks: { done: 130, total: 1_901 },
  bytes: { done: 1, total: 2 },
  timeLeftMs: 14_000,
  error: null,
  cancellable: true,
  startedAt: now,
  updatedAt: now,
  endedAt: null,
};

Deno.test("headlineOf() is green only without a problem, and else tells the worst one", () => {
  const looks = [
    view(),
    view({ count: null }),
    view({ of: { c: dead } }),
    view({ of: { b: dead, c: dead } }),
  ]
    .map((one) => headlineOf(one)).map(({ tone, word, sentence }) =>
      `${tone} | ${word} | ${sentence}`
    );
  assert.deepEqual(looks, [
    "held | Healthy | Every block has 3 copies. Any one node can be offline.",
    "off | Updating | The nodes are updating their copies.",
    "wanted | Cannot heal | 2 nodes cannot hold 3 copies.",
    "risk | No quorum | Writes fail. Some files may be unreadable.",
  ]);
});

Deno.test("headlineOf() calls files available only after a recount without the failed node", () => {
  const copies = { blocks: [0, 0, 9, 0], short: 9, at: now } as const;
  const ring = { epoch: 1, slotCount: 1, arcs: [], uncovered: 0, replicas: 3, copies };
  const says = (changes: Changes, rest: Partial<PoolView> = {}) =>
    textOf(headlineOf(view({ of: { c: dead }, ...changes }, { ring, ...rest })));
  assert.match(says({}), /All files are still readable and writable\./);
  assert.match(says({ count: null }), /not known/);
  assert.match(says({ of: { c: { ...dead, state: "suspect" } } }), /readable at the last count/);
  const processes = [{ name: "b", state: "paused" as const, port: 7_000 }];
  assert.match(says({}, { cluster: { processes, refusal: null } }), /^All files were readable at/);
  assert.match(says({}, { status: { ...status, writable: false } }), /readable\. Some writes fail/);
  assert.match(says({ count: { blocks: [1, 0, 8, 0], short: 9 } }), /^Some files are unreadable/);
});

Deno.test("headlineOf() does not describe availability during a ransomware alarm", () => {
  const processes = [{ name: "c", state: "paused" as const, port: 7_000 }];
  const paused = view({ of: { c: dead } }, { cluster: { processes, refusal: null } });
  const problems = paused.health.problems.map((one) => ({ ...one, code: "mass_change" as const }));
  const { sentence } = headlineOf({ ...paused, health: { ...paused.health, problems } });
  assert.equal(sentence, "c is paused.");
});

Deno.test("headlineOf() welcomes to an empty pool, unless something is broken", () => {
  const health = healthOf(poolOf("a"));
  const empty = headlineOf(view({}, { health, files: 0 }));
  assert.match(empty.sentence, /^Welcome/);
  assert.deepEqual(empty.others.map(({ code }) => code), ["few_copies"]);
  assert.equal(headlineOf(view({}, { health, files: 1 })).word, "Few copies");
  assert.equal(headlineOf(view({ of: { c: dead } }, { files: 0 })).word, "Cannot heal");
});

Deno.test("tickStates() shows no more whole ticks than the pool has whole blocks", () => {
  const ticks = new Uint8Array(100).fill(3).fill(2, 0, 10);
  const states = (blocks: BlocksByCopies, short: number) =>
    Object.fromEntries(tickStates({ ticks, blocks, short }, { from: 0, to: 100 }));
  assert.deepEqual(states([0, 0, 10, 0], 10), { 2: 100 });
  assert.deepEqual(states([0, 0, 10, 10], 10), { 2: 50, 3: 50 });
  assert.deepEqual(states([0, 0, 10, 9_000], 10), { 2: 10, 3: 90 });
});

Deno.test("headlineOf() says paused where the cluster says so, before anybody misses it", () => {
  const processes = [{ name: "c", state: "paused" as const, port: 7_000 }];
  for (const state of ["alive", "suspect", "dead"] as const) {
    const cluster = { processes, refusal: null };
    const headline = headlineOf(view({ of: { c: { ...dead, state } } }, { cluster }));
    assert.deepEqual([headline.word, headline.sign], ["Paused: c", "paused"], state);
    assert.deepEqual(headline.others, []);
  }
});

Deno.test("headlineOf() tells how far a leave has come", () => {
  const phase = { phase: "leaving" as const, since: now, because: "" };
  const headline = headlineOf(view({ of: { c: { phase } } }, { jobs: [handOver] }));
  assert.equal(headline.sentence, "c is moving its copies to other nodes.");
  assert.match(plainText(headline.because), /So far 130 of 1,901 blocks checked, 14 s left\.$/);
});

Deno.test("createSteadyHeadline() hides a moment of counting, but no bad news", () => {
  const steady = createSteadyHeadline();
  const word = (changes: Changes, at: number) => steady(headlineOf(view(changes)), at).word;
  assert.equal(word({}, 1_000), "Healthy");
  assert.equal(word({ count: null }, 2_900), "Healthy");
  assert.equal(word({ count: null }, 5_900), "Updating");
  assert.equal(word({}, 6_000), "Healthy");
  assert.equal(word({ of: { c: dead } }, 6_100), "Cannot heal");
  assert.equal(word({ count: null }, 6_200), "Updating");
  assert.equal(word({}, 6_300), "Healthy");
  assert.equal(word({ count: null }, 60_000), "Updating");
});

Deno.test("headlineOf() gives the last verdict with its age during a recount", () => {
  const pool = new OutageFollower("a b c d");
  pool.see("a b c d", { of: { d: dead }, count: short(8) });
  pool.see("a b c", { ...removed("d"), count: null, afterMs: 12_000 });
  assert.match(textOf(headlineOf(viewOf(pool))), /readable at the last count, 12 s ago/);
  const ring = { copies: { ...short(0), at: now - 18_000 } } as PoolView["ring"];
  assert.match(textOf(headlineOf(view({ count: null }, { ring }))), /20 s ago, no block lacked/);
  const joining = view(
    { count: null },
    { ring, incidents: [{ kind: "joined", name: "c", from: now }] },
  );
  const missing = problem("copies_missing", { nodes: [], message: "At least 15.", action: "" });
  const health = { ...joining.health, problems: [missing, ...joining.health.problems] };
  assert.match(textOf(headlineOf({ ...joining, health })), /^The nodes are updating.*15\. *$/);
});

Deno.test("headlineOf() shows Healed unless a problem puts copies at risk", () => {
  const pool = new OutageFollower("a b c d");
  pool.see("a b c d", { of: { d: dead } });
  const word = (report = {}) => {
    pool.see("a b c", { ...removed("d"), of: { b: { report } } });
    const { word, others } = headlineOf(viewOf(pool));
    return [word, ...others.map(({ code }) => code)].join(" ");
  };
  assert.equal(word(), "Healed node_expelled");
  assert.equal(word({ slowDatabase: true }), "Healed node_expelled database_slow");
  assert.doesNotMatch(word({ diskFull: true }), /Healed/);
  assert.match(word({ clock: { aheadMs: 9e6 } }), /^Wrong clock/);
});

Deno.test("one machine is a step in a loopback pool, and the headline in any other", () => {
  const of = { a: { zone: "z" }, b: { zone: "z" }, c: { zone: "z" } };
  assert.match(headlineOf(view({ of })).sentence, /all files are lost/);
  const trial = onLoopback(view({ of }));
  const headline = headlineOf(trial);
  assert.deepEqual([headline.tone, headline.word], ["held", "Healthy"]);
  assert.match(headlineOf(trial, { linkReach: "anyone" }).sentence, /lost/, "behind a proxy");
  const steps = String(NextSteps({ view: trial, headline }));
  assert.match(steps, /data-problem="single_zone".*href="\/ui\/network">Open to my network/s);
  assert.doesNotMatch(steps + textOf(headline), /lost/);
  assert.equal(headlineOf(onLoopback(view({ of, count: short(1) }))).word, "Copies missing");
});

Deno.test("an empty trial shows one step, and no warning to accept", () => {
  const stepsWith = (files: number) => {
    const pool = onLoopback(viewOf({ facts: poolOf("a"), outage: undefined }, { files }));
    const html = String(NextSteps({ view: pool, headline: headlineOf(pool) }));
    return html.replace(/<details.*/s, "").match(/<li.*?<\/li>/gs) ?? [];
  };
  const [first, ...others] = stepsWith(0);
  assert.match(first, /Start another node/);
  assert.doesNotMatch(first, /Accept|wanted/);
  assert.deepEqual(others, []);
  assert.match(stepsWith(1).join(), /wanted.*Start another node.*Accept.*Add a second machine/s);
});

Deno.test("a full second machine gets one remedy, with the number of files that it lacks", () => {
  const [first, second] = ["vm", "attic"].map((zone) => ({ zone, capacity: 10 * 2 ** 30 }));
  const of = { a: first, b: first, c: first, d: { ...second, report: { diskFull: true } } };
  const count = { blocks: [0, 0, 0, 10], confined: { blocks: 9, lastLeaves: 2, files: 3 } };
  const pool = viewOf({ facts: poolOf("a b c d", { of, count }), outage: null });
  assert.deepEqual(pool.health.advice ?? [], []);
  const steps = String(NextSteps({ view: pool, headline: { others: pool.health.problems } }));
  const [step = ""] = /data-problem="single_zone".*?<\/li>/s.exec(steps) ?? [];
  assert.match(step, /At least 3 files would be lost .* because d has no space/);
  assert.match(step, /href="\/ui\/nodes">Review capacities/);
});

Deno.test("headlineOf() keeps one sentence while a new node fetches its copies", () => {
  const incidents = [{ kind: "joined", name: "c", from: now }] as const;
  const filling = { of: { c: fetching(4) } };
  const stages = [{ count: null }, { ...filling, count: short(4) }, filling];
  const sentences = stages.map((changes) => headlineOf(view(changes, { incidents })).sentence);
  assert.equal(new Set(sentences).size, 1, sentences.join());
  assert.equal(headlineOf(view({ ...filling, count: short(4) })).word, "Copies missing");
  const wordAfter = (ms: number) =>
    headlineOf(view({ count: short(4) }, { incidents, now: now + ms })).word;
  assert.deepEqual([wordAfter(5_000), wordAfter(60_000)], ["Updating", "Copies missing"]);
});

Deno.test("NextSteps gives every problem a button that does not just dismiss it", () => {
  const pool = view();
  for (const code of problemCodes) {
    const others = [problem(code, { message: "M.", action: "A.", nodes: [named("b")] })];
    const html = String(NextSteps({ view: pool, headline: { ...headlineOf(pool), others } }));
    assert.match(html, /<li data-problem.*<a class="btn( btn-main)?" href="\/ui\//s, code);
  }
});

Deno.test("words are coarse, have their units and never round to none or all", () => {
  assert.equal(sinceText(100), "1 s");
  assert.equal(sinceText(61_000), "1 min");
  assert.equal(sinceText(86_400_000), "1 day");
  assert.equal(sinceText(3 * 86_400_000 + 5_000), "3 days");
  assert.equal(percent(.0001), "under 1 %");
  assert.equal(percent(.9999), "99 %");
  assert.equal(percent(1), "100 %");
  assert.equal(sizeOf(3.2e9, 30e9), "3.20 of 30.0 GB");
  assert.equal(sizeOf(312e6, 30e9), "312 MB of 30.0 GB");
  assert.equal(whole(1234567), "1,234,567");
});

Deno.test("withTimes() writes times as people read them, and leaves all else", () => {
  assert.equal(
    withTimes("all verified since 2026-11-21T09:52:30.290Z; 0 blocks read back"),
    "all verified since 21 Nov 2026, 09:52:30 UTC; 0 blocks read back",
  );
  assert.equal(
    withTimes("9999-99-99T99:99:99Z and 2026-11-21"),
    "9999-99-99T99:99:99Z and 2026-11-21",
  );
});

Deno.test("cliCommand() quotes what a shell would read", () => {
  assert.equal(cliCommand("rm", ["a/b.txt"]), "deno task cli rm a/b.txt");
  assert.equal(
    cliCommand("rm", ["it's; rm -rf $HOME"]),
    `deno task cli rm 'it'\\''s; rm -rf $HOME'`,
  );
  assert.equal(cliCommand("download", ["--force"]), "deno task cli download -- --force");
});

Deno.test("Advice does not let a folder's name end the command around it", () => {
  const text = `Check it. Run \`${acceptCommand({ folder: "a`. Run `it's $(x)" })}\`. Done.`;
  assert.match(
    String(Advice({ text })),
    /^Check it\. Run <code>[^<]*\$\(x\)[^<]*<\/code>\. Done\.$/,
  );
});
