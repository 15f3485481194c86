// The sentence about the pool's health: the worst problem comes first, and nothing is guessed.

import assert from "node:assert/strict";
import type { JobSnapshot } from "../../../shared/admin/job.ts";
import type { Phase } from "../../../shared/membership/phase.ts";
import { createSteadyHealth, healthOf } from "../../../web/pages/health.ts";
import type { CopiesView, PoolView } from "../../../web/pages/pool_view.ts";
import {
  cliCommand,
  percent,
  sinceText,
  sizeOf,
  whole,
  withTimes,
} from "../../../web/pages/words.ts";
import { node, now, status } from "../../http/app_fixture.ts";

const quiet = { held: 10, wanted: 0, surplus: 0 };

const allWhole = { blocks: [0, 0, 0, 10], short: 0, at: now } as const;

function view(rest: Partial<PoolView> = {}): PoolView {
  const nodes = ["a", "b", "c"].map((name) => ({
    ...node,
    id: name,
    name,
    zone: name,
    blocks: quiet,
  }));
  return {
    now,
    status: { ...status, blocks: quiet },
    nodes,
    ring: { epoch: 4, slotCount: 16_384, arcs: [], uncovered: 0, copies: allWhole, replicas: 3 },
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

const handOver: JobSnapshot = {
  id: "1",
  kind: "leave",
  what: "c leaves",
  node: "c",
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

const inPhase = (phase: Phase) => ({
  status: { ...status, phase: { phase, since: now - 5_000, because: "of something" } },
});

Deno.test("healthOf() says that all is well when it is", () => {
  const health = healthOf(view());
  assert.equal(health.word, "All well");
  assert.equal(health.tone, "held");
  assert.equal(health.sentence, "Every block has 3 copies.");
});

Deno.test("healthOf() says that copies on one computer end with its disk", () => {
  const nodes = view().nodes.map((one) => ({ ...one, zone: "here" }));
  const health = healthOf(view({ nodes }));
  assert.equal(health.sentence, "Every block has 3 copies, all on one computer.");
  assert.match(health.because, /If the disk of this computer breaks, all files are lost/);
});

Deno.test("healthOf() warns a node that is alone", () => {
  const health = healthOf(view({ nodes: [{ ...node, blocks: quiet }] }));
  assert.match(health.sentence, /is the only node/);
  assert.match(health.because, /second and a third/);
});

Deno.test("healthOf() names who is waited for", () => {
  const [a, b, c] = view().nodes;
  assert.ok(a && b && c);
  const nodes = [a, b, { ...c, state: "dead" as const, lastSeenAt: now - 18_000 }];
  const health = healthOf(view({ nodes }));
  assert.equal(health.word, "Waiting for c");
  assert.match(health.sentence, /^Every file can be read\. 2 of 3 nodes answer\./);
  assert.match(health.because, /c has not answered for 18 s\./);
});

Deno.test("healthOf() says paused where the cluster says so, before anybody misses it", () => {
  const [a, b, c] = view().nodes;
  assert.ok(a && b && c);
  const http = "http://127.0.0.1:7004";
  const processes = [{ name: "c", state: "paused" as const, port: 7_004 }];
  for (const state of ["alive", "suspect", "dead"] as const) {
    const nodes = [a, b, { ...c, http, state, lastSeenAt: now - 8_000 }];
    const health = healthOf(view({ nodes, cluster: { processes, refusal: null } }));
    assert.equal(health.word, "Paused: c", state);
    assert.equal(health.sign, "paused");
    assert.match(health.because, /^c is paused\. Resume it to continue\./);
  }
});

Deno.test("healthOf() believes nobody dead while this node has only just started", () => {
  const nodes = view().nodes.map((each, index) =>
    index === 0 ? each : { ...each, state: "dead" as const, lastSeenAt: 0 }
  );
  const ring = { ...view().ring, uncovered: 99, copies: null };
  const health = healthOf(
    view({ nodes, ring, settled: false, ...inPhase("picking blocks") } as Partial<PoolView>),
  );
  assert.equal(health.word, "Starting");
  assert.match(health.because, /In a few seconds it knows/);
});

/** The view with these counts of copies. */
function counting(copies: CopiesView | null, rest: Partial<PoolView> = {}): PoolView {
  const { ring } = view();
  assert.ok(ring !== null);
  return view({ ring: { ...ring, copies }, ...rest });
}

Deno.test("healthOf() puts blocks without a copy before all other news of nodes", () => {
  const copies = { blocks: [7, 0, 0, 93], short: 7, at: now } as const;
  const health = healthOf(counting(copies));
  assert.equal(health.tone, "risk");
  assert.equal(health.sentence, "No copy of 7 of 100 blocks answers.");
});

Deno.test("healthOf() claims nothing about copies until they are counted", () => {
  for (const copies of [null, { ...allWhole, at: now - 60_000 }]) {
    const health = healthOf(counting(copies));
    assert.equal(health.word, "Counting");
    assert.match(health.sentence, /^3 nodes answer\. The copies are being counted\.$/);
    const [a, b, c] = view().nodes;
    assert.ok(a && b && c);
    const nodes = [a, b, { ...c, state: "dead" as const, lastSeenAt: now - 18_000 }];
    assert.doesNotMatch(healthOf(counting(copies, { nodes })).sentence, /can be read/);
  }
});

Deno.test("healthOf() tells a repair from a move, with time left once a rate is known", () => {
  const nodes = view().nodes.map((each) => ({ ...each, blocks: { ...quiet, wanted: 100 } }));
  const move = healthOf(view({ nodes }));
  assert.equal(move.word, "Moving copies");
  assert.equal(move.sentence, "a, b and c fetch 300 copies.");
  assert.match(move.because, /^Nothing is at risk/);
  const short = { blocks: [0, 0, 300, 10], short: 300, at: now } as const;
  const traffic = { ...view().traffic, copiesPerSecond: 10 };
  const repair = healthOf(counting(short, { nodes, traffic }));
  assert.equal(repair.word, "Repairing");
  assert.equal(repair.sentence, "a, b and c fetch 300 copies, about 30 s left.");
  assert.match(repair.because, /300 blocks have too few copies, and each of them still has two/);
});

Deno.test("healthOf() makes no headline of a short silence", () => {
  const [a, b, c] = view().nodes;
  assert.ok(a && b && c);
  const silentFor = (ms: number) =>
    healthOf(view({ nodes: [a, b, { ...c, state: "suspect", lastSeenAt: now - ms }] })).word;
  assert.equal(silentFor(2_000), "All well");
  assert.equal(silentFor(6_000), "Waiting for c");
});

Deno.test("createSteadyHealth() keeps the headline while it is not old, but tells bad news", () => {
  const steady = createSteadyHealth();
  const [calm, moving] = [healthOf(view()), { ...healthOf(view()), word: "Moving copies" }];
  const risk = { ...moving, word: "At risk", tone: "risk" as const };
  assert.equal(steady(calm, 0).word, "All well");
  assert.equal(steady(moving, 500).word, "All well");
  assert.equal(steady(calm, 1_000).word, "All well");
  assert.equal(steady(moving, 2_900).word, "All well");
  assert.equal(steady(moving, 3_000).word, "Moving copies");
  assert.equal(steady(risk, 3_100).word, "At risk");
});

Deno.test("healthOf() never says that all is well while a node leaves", () => {
  const [a, b, c] = view().nodes;
  assert.ok(a && b && c);
  const phase = { phase: "leaving" as const, since: now, because: "130 of 1,901 copies are sent" };
  const health = healthOf(view({ nodes: [a, b, { ...c, phase }] }));
  assert.equal(health.sentence, "c is handing over its copies.");
  const jobs = [{ ...handOver, node: "c" }];
  assert.equal(
    healthOf(view({ jobs, nodes: [a, b, { ...c, phase }] })).sentence,
    "c is handing over its copies: 130 of 1,901, 14 s left.",
  );
});

Deno.test("healthOf() waits for the last other node, and does not call itself starting", () => {
  const [a, b] = view().nodes;
  assert.ok(a && b);
  const nodes = [a, { ...b, state: "left" as const }];
  assert.equal(healthOf(view({ nodes, ...inPhase("looking for peers") })).word, "Waiting for b");
});

Deno.test("healthOf() tells of this node's own state first", () => {
  assert.equal(healthOf(view(inPhase("read-only"))).word, "Read-only");
  assert.equal(healthOf(view(inPhase("joining"))).word, "Starting");
  assert.equal(healthOf(view(inPhase("looking for peers"))).word, "Starting");
  assert.equal(healthOf(view(inPhase("leaving"))).word, "Leaving");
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
  assert.equal(cliCommand("trash", ["--restore"]), "deno task cli trash --restore");
});
