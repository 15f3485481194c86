// The verdict on a pool, fault by fault.

import assert from "node:assert/strict";
import { fc } from "../../../../property.ts";
import { idEnding } from "../../../../../shared/base/ids.ts";
import type { MemberFacts, PoolFacts } from "../../../../../shared/upkeep/health/facts.ts";
import { layoutOf } from "../../../../../shared/upkeep/health/layout.ts";
import { healthOf } from "../../../../../shared/upkeep/health/health.ts";
import type { BackupReport } from "../../../../../shared/backup/backup_report.ts";
import { problemCodes, problemKinds } from "../../../../../shared/upkeep/health/problem_kinds.ts";
import type { NodeReport } from "../../../../../shared/cluster/membership/node_report.ts";
import type { Phase } from "../../../../../shared/cluster/membership/phase.ts";
import { type Changes, MiB, named, now, poolOf, withCode } from "./sample_pool.ts";
import type { SyncReport } from "../../../../../shared/team/computers/sync_report.ts";

const three = "home attic desk";
const dead = { state: "dead", lastSeenAt: now - 18_000 } as const;
const inPhase = (phase: Phase) => ({ phase: { phase, since: now, because: "" } });
const desk = (facts: Partial<MemberFacts>, more: Changes = {}) =>
  poolOf(three, { of: { desk: facts }, ...more });
const reports = (report: NodeReport) => desk({ report });
const crowded = (names: string, { used, diskCapacity }: { used: number; diskCapacity: number }) =>
  poolOf(names, { of: { desk: { capacity: 1e12, used, report: { diskCapacity } } } });
const short = { blocks: [0, 0, 10, 0], short: 10 } as const;
const wants = { blocks: { held: 0, wanted: 10, surplus: 0 } };
const expelledDesk = { expelled: [{ ...named("desk"), epoch: 7 }] };
const since = Date.UTC(2026, 11, 31, 14, 2, 10);
const hold = {
  id: "a",
  folder: "anna/",
  since,
  lastAt: since,
  until: since,
  undoneAt: null,
  by: "anna",
  files: 1_240,
  bytes: 1,
  replaced: 1_000,
  renamed: 0,
  deleted: 240,
};
const rename = { from: "a/", to: "b/", begunAt: now - 60_000, job: "1" };
const jobOn = (name: string) => ({
  id: "1",
  kind: "move",
  what: "move a/ to b/",
  node: named(name).id,
  startedAt: now,
});
const codesOf = (facts: PoolFacts) => healthOf(facts).problems.map(({ code }) => code).join(" ");

/** Attic and desk reach each other through home. They also reach the nodes with these reports. */
function homes(more: Readonly<Record<string, NodeReport | undefined>>): PoolFacts {
  const others = Object.entries({ home: {}, ...more });
  const direct = others.map(([name]) => idEnding(named(name).id));
  const through = (name: string) => ({
    report: { links: { relayed: [idEnding(named(name).id)], direct } },
  });
  const of = Object.fromEntries(others.map(([name, report]) => [name, { report }]));
  return poolOf([three, ...Object.keys(more)].join(" "), {
    of: { ...of, attic: through("desk"), desk: through("attic") },
  });
}

function purged(change: object): PoolFacts {
  const earlyPurges = [{ at: now, ageMs: 3_600_000, isFull: true, ...change }];
  return { ...poolOf(three), earlyPurges, retentionMs: 86_400_000 };
}

/** The facts, all codes in their order, and the first message. */
const table: readonly (readonly [PoolFacts, string, string])[] = [
  [poolOf(three), "", "Every block has 3 copies. Any one node can be offline."],
  [desk({ state: "suspect", lastSeenAt: now - 2_000 }), "", "Every block has 3 copies."],
  [
    { ...poolOf(three), unreadableRecords: ["bucket a", "user b", "a link", "a job"] },
    "record_unreadable",
    "The pool cannot read 4 internal records: bucket a, user b, a link, and 1 more.",
  ],
  [{ ...poolOf(three), renames: [rename] }, "rename_unfinished", "The rename of a/ to b/"],
  [{ ...poolOf(three), renames: [rename], jobs: [jobOn("desk")] }, "", "Every block has 3"],
  [{ ...poolOf(three), renames: [rename], jobs: [jobOn("gone")] }, "job_waiting", 'The job "move'],
  [desk({ state: "suspect", lastSeenAt: now - 6_000 }), "node_down", "desk has not responded"],
  [desk(dead, { count: short }), "node_down copies_missing", "desk has not responded for 18 s."],
  [
    { ...poolOf(three), holds: [hold] },
    "mass_change",
    "1,240 files in anna/ were replaced or deleted since 2026-12-31 14:02:10 UTC by anna.",
  ],
  [purged({}), "retention_shortened", "Some earlier versions or deleted files were purged after 1"],
  [purged({ at: now - 4 * 86_400_000 }), "", "Every block has 3"],
  [purged({ ageMs: 86_400_000 }), "", "Every block has 3"],
  [desk({ state: "left" }), "node_stopped", "desk is stopped."],
  [
    desk({ state: "left", refused: { version: "0.1.0", mustUpgrade: "it" } }),
    "version_refused",
    "desk runs version 0.1.0, which this pool cannot work with.",
  ],
  [
    poolOf("home attic", expelledDesk),
    "node_expelled few_copies",
    "desk was removed from the pool, so files have 2 of 3 copies.",
  ],
  [
    poolOf("home attic"),
    "few_copies",
    "Files have 2 of 3 copies, and nothing can be saved if home goes offline.",
  ],
  [
    poolOf("home attic", { replicas: 2 }),
    "",
    "Every block has all its copies. But nothing can be saved if home goes offline.",
  ],
  [poolOf("home"), "few_copies", "home is the only node: if its disk fails, all files are lost."],
  [poolOf(three, { replicas: 1 }), "few_copies", "Files have one copy: if any disk fails"],
  [
    poolOf(three, { of: { attic: { zone: "home" }, desk: { zone: "home" } } }),
    "single_zone",
    "All nodes are on one machine or in one zone: if it fails, all files are lost.",
  ],
  [
    poolOf(three, { of: { attic: { zone: "home" } } }),
    "zone_needed",
    "attic and home are on one machine or in one zone: while it is offline, nothing can be " +
    "saved.",
  ],
  [
    poolOf("a b c d e", { of: { b: { zone: "a" }, c: { zone: "a" } } }),
    "zone_needed",
    "a, b and c are on one machine or in one zone: while it is offline, nothing can be saved.",
  ],
  [
    poolOf(three, { of: { attic: dead, desk: dead } }),
    "no_quorum node_down node_down",
    "Nothing can be saved, and reads may fail, until attic or desk is back.",
  ],
  [
    poolOf("a b c d e", { of: { b: dead, c: dead, d: dead, e: dead }, hasFiles: false }),
    "no_quorum node_down node_down node_down node_down",
    "Nothing can be saved, and reads may fail, until 2 of b, c, d and e are back.",
  ],
  [
    poolOf("a b c", {
      expelled: [{ ...named("d"), epoch: 7 }, { ...named("e"), epoch: 7 }],
      undecided: { share: 0.3, waitsFor: [named("e"), named("d")] },
    }),
    "names_blocked node_expelled node_expelled",
    "30 % of all files cannot be read or changed until d or e is back.",
  ],
  [
    poolOf(three, { count: { blocks: [7, 0, 0, 93], short: 7 } }),
    "blocks_unavailable",
    "Some files cannot be read: no online node has a copy of 7 blocks.",
  ],
  [
    poolOf(three, {
      of: {
        attic: { report: { unreached: [idEnding(named("desk").id)] } },
        desk: { report: { unreached: [idEnding(named("attic").id)] } },
      },
    }),
    "link_broken",
    "attic and desk cannot reach each other",
  ],
  [homes({}), "single_relay", "home is the only relay between attic and desk."],
  [reports({ needsDns: true }), "numeric_address", "Other sites reach this pool only at"],
  [homes({ cellar: {} }), "", "Every block has 3 copies."],
  [homes({ cellar: { noRelay: true } }), "single_relay", "home is the only relay"],
  [homes({ cellar: undefined }), "single_relay", "home is the only relay"],
  [reports({ diskFull: true }), "disk_full space_low", "The disk of desk is full"],
  [
    reports({ diskFull: true, stoppedWorkers: ["catalog sync"] }),
    "disk_full space_low",
    "The disk",
  ],
  [
    desk({ ...inPhase("full"), ...wants }, { count: short }),
    "node_full copies_missing space_low",
    "desk is full",
  ],
  [
    poolOf(three, { of: { attic: inPhase("full"), desk: inPhase("full") } }),
    "pool_full node_full node_full",
    "No file can be saved: attic and desk are full.",
  ],
  [
    {
      ...desk(wants, { count: { ...short, zoneBacklog: 5e9 } }),
      backlogTrend: { shrinkPerSecond: 0, isGrowing: true },
    },
    "zone_backlog_growing copies_missing",
    "5.00 GB is waiting to be copied to another zone, and this backlog keeps growing.",
  ],
  [desk(wants, { count: short }), "copies_missing", "10 blocks have too few copies."],
  [crowded(three, { used: 1e6, diskCapacity: 2e9 }), "", "Every block has 3 copies."],
  [
    crowded("home attic desk cellar", { used: 1e6, diskCapacity: 1e9 }),
    "space_low",
    "The disk of desk is nearly full: about 999 MB is left for blocks.",
  ],
  [crowded(three, { used: 95e9, diskCapacity: 100e9 }), "space_low", "The disk of desk is nearly"],
  [
    desk(wants, { count: { ...short, blocks: [0, 30, 10, 0] } }),
    "copies_missing",
    "10 blocks have too few copies, and 30 blocks have only one.",
  ],
  [desk(wants), "moving_copies", "desk is fetching 10 copies."],
  [desk({ metadata: 85, report: { metadataMax: 100 } }), "metadata_low", "desk has used 85 %"],
  [desk({ metadata: 100, report: { metadataMax: 100 } }), "metadata_full", "desk has no space"],
  [
    desk({ metadata: 100, report: { metadataMax: 100, diskFull: true } }),
    "disk_full space_low",
    "The disk of desk",
  ],
  [reports({ clock: { aheadMs: -120_000 } }), "clock_wrong", "The clock of desk is 2 m"],
  [reports({ slowDisk: { syncMs: 2_000 } }), "disk_slow", "The disk of desk is slow"],
  [
    reports({ badBlocks: { found: 3, unrepaired: 1, lastAt: 0 } }),
    "bad_blocks",
    "desk has found 3 damaged blocks on its disk (1 not repaired yet).",
  ],
  [reports({ badBlocks: { found: 3, unrepaired: 0, lastAt: now - 1 } }), "bad_blocks", "desk"],
  [reports({ badBlocks: { found: 3, unrepaired: 0, lastAt: now - 9e7 } }), "", "Every block"],
  [reports({ slowDatabase: true }), "database_slow", "The database of desk does not fit"],
  [
    reports({ damagedRecords: { count: 3, first: "file a.jpg" } }),
    "record_damaged",
    "desk cannot repair 3 damaged records: file a.jpg, and 2 more",
  ],
  [reports({ rollback: { at: now - 120_000 } }), "rollback", "Some nodes have forgotten changes"],
  [reports({ indexFailed: true }), "index_failed", "The file index of desk has failed"],
  [
    reports({ scrub: { lastAt: now - 30 * 86_400_000, isOverdue: true } }),
    "scrub_overdue",
    "desk last checked all its blocks 30 days ago.",
  ],
  [
    reports({ overdue: [{ name: "expiry", completedAt: now - 8 * 86_400_000, reason: "no way" }] }),
    "task_overdue",
    "desk has not finished applying expiry rules for 8 days. No way.",
  ],
  [
    reports({ collectorWaits: { since: now, reason: "of x" } }),
    "collector_waits",
    "desk is not deleting",
  ],
  [
    {
      ...poolOf(three),
      revocation: { state: "finished", paused: [{}], checklist: [{ id: "sso" }] },
    },
    "revocation_open",
    "The last revocation has left 1 open step (sso) and 1 paused credential.",
  ],
  [reports({ stoppedWorkers: ["repair"] }), "worker_stopped", "Background work on desk"],
  [
    reports({ keysOfOldSecret: { count: 1, ids: ["app"] } }),
    "keys_old_secret",
    "1 access key (app) works",
  ],
  [
    reports({ certificateEndsAt: now + 9 * 86_400_000 }),
    "certificate_ends",
    "The HTTPS certificate of desk expires in 9 days.",
  ],
  [reports({ certificateFailure: "no DNS" }), "certificate_failed", "desk cannot obtain or renew"],
  [reports({ certificateUnusable: true }), "certificate_bad", "desk cannot use its new HTTPS"],
  [
    reports({ certificateEndsAt: now - 1 }),
    "certificate_expired certificate_ends",
    "HTTPS at desk has been failing",
  ],
  [reports({ notify: { target: "", posted: "", isFailing: true } }), "notify_failed", "desk"],
  [
    desk({ arriving: 9, report: { handoverStuck: { since: now - 120_000 } } }),
    "handover_stuck",
    "desk has been stuck fetching file metadata from other nodes for 2 min",
  ],
  [
    withCode(poolOf(three), "2+2"),
    "code_too_wide",
    "Erasure code 2+2, the pool's default, needs 4 nodes",
  ],
  [
    withCode(poolOf("a b c d e", { of: { b: { zone: "a" } } }), "4+1"),
    "zone_breaks_code zone_needed",
    "Erasure code 4+1, the pool's default, can lose 1 shard per block, but zone a stores more",
  ],
  [withBackup({ everyMs: 86_400_000, since: now - 1.4 * 86_400_000 }), "", "Every block"],
  [
    withBackup({ everyMs: 86_400_000, since: now - 2 * 86_400_000 }),
    "backup_overdue",
    "A backup to usb is due every 1 day. The last one was 2 days ago.",
  ],
  [withBackup({ since: 0 }), "", "Every block"],
  [
    withBackup({ runs: [{ id: "a", state: "running", startedAt: 0, seenAt: now - 3_600_000 }] }),
    "backup_failed",
    "The last backup to usb has failed. It was interrupted",
  ],
  [desk({ arriving: 9 }), "handover", "desk is taking over file metadata"],
  [
    desk({ version: "1.1.0" }),
    "version_differs",
    "The nodes run different versions: 1.0.0 on attic and home; 1.1.0 on desk.",
  ],
  [withBackup({ node: named("desk").id }), "", "Every block"],
  [
    withBackup({ node: named("gone").id, everyMs: 1, since: 0 }),
    "backup_orphaned",
    "No node runs the backup to usb",
  ],
  [
    withComputers(1, now - 60_000),
    "sync_stopped",
    "The computer lap cannot sync 2 files.",
  ],
  [withComputers(1, now - 1_000), "", "Every block"],
  [withComputers(40, 0), Array(7).fill("sync_stopped").join(" "), "The computer lap"],
  [desk(inPhase("leaving")), "node_leaving", "desk is moving its copies to other nodes."],
  [desk(inPhase("joining")), "starting", "desk is joining the pool."],
  [desk({ ready: false }), "starting", "desk is not ready"],
  [desk({ ready: false, report: { clock: { aheadMs: 9e5 } } }), "clock_wrong", "The clock of"],
  [desk(dead, { settled: false }), "starting", "home has just started."],
  [
    poolOf(three, { count: null }),
    "counting",
    "The nodes are counting how many copies each block has.",
  ],
  [
    poolOf(three, { count: { blocks: [0, 0, 0, 0], short: 0 } }),
    "counting",
    "The nodes are counting",
  ],
  [poolOf(three, { roster: undefined }), "node_read_only", "home has not found its pool"],
  [
    poolOf(three, { refusal: { code: "starting", reason: "this node is fetching the catalog" } }),
    "starting",
    "home is fetching the catalog.",
  ],
];

Deno.test("healthOf() names each fault, the worst first", () => {
  for (const [facts, codes, summary] of table) {
    const report = healthOf(facts);
    assert.equal(codesOf(facts), codes, report.summary);
    assert.equal(report.summary.slice(0, summary.length), summary);
    assert.equal(report.status, report.problems[0]?.severity ?? "ok");
  }
});

function withComputers(length: number, troubledAt: number): PoolFacts {
  const report = { computer: "lap", failed: 2, details: { errors: ["disk full"] } } as SyncReport;
  const value = { report, troubledAt, seenAt: now };
  return poolOf(three, {
    computers: Array.from({ length }, (_, id) => ({ id: `u.${id}`, value })),
  });
}

function withBackup(report: Partial<BackupReport>): PoolFacts {
  const backups = [{ target: "usb", since: now, hasSucceeded: true, runs: [], ...report }];
  return { ...poolOf(three), backups };
}

Deno.test("every code has a row in the table above, and in the manual", async () => {
  const manual = await Deno.readTextFile(
    new URL("../../../../../docs/problems.md", import.meta.url),
  );
  const tried = new Set(table.flatMap(([, codes]) => codes.split(" ")));
  for (const code of problemCodes) {
    assert.ok(tried.has(code), code);
    assert.match(manual, new RegExp(`^\\| \`${code}\` +\\| ${problemKinds[code].severity} `, "m"));
  }
});

Deno.test("healthOf() says which part of the blocks one zone would lose", () => {
  const large = { zone: "cellar", capacity: 3_000 * MiB };
  const of = { a: large, b: large, c: large };
  const pool = poolOf("a b c d", { of });
  assert.equal(codesOf(pool), "zone_needed");
  const pendingSwitch = { shortages: [{ name: "d", bytes: 2e9 }] };
  const [two] = healthOf(poolOf("a b c d", { of, replicas: 2, pendingSwitch })).problems;
  assert.match(
    `${two?.message} ${two?.action}`,
    /every copy in zone cellar.* at least 2.00 GB to d/,
  );

  const layout = layoutOf({ members: pool.members, placement: 1 }, 3);
  const { problems } = healthOf({ ...pool, layout });
  assert.equal(problems.length, 1);
  assert.match(problems[0]?.action ?? "", /once all nodes are upgraded and online/);
  assert.match(problems[0]?.message ?? "", /^\d\d % of all blocks have every copy in zone cellar/);
  assert.deepEqual(problems[0]?.nodes.map(({ name }) => name), ["a", "b", "c"]);
});

Deno.test("a node that is too old asks for its own upgrade, and for no forget", () => {
  const newer = { state: "left", refused: { version: "9.0.0", mustUpgrade: "this node" } } as const;
  const { problems } = healthOf(poolOf(three, { of: { attic: newer, desk: newer } }));
  assert.deepEqual(problems.map(({ action }) => action.split(".")[0]), [
    "Upgrade the nodes that run the older version",
    "Upgrade home to that version",
    "Upgrade home to that version",
  ]);
  const off = { state: "left" } as const;
  const stopped = healthOf(poolOf(three, { of: { attic: off, desk: off } })).problems;
  assert.equal(stopped[0]?.code, "no_quorum");
  for (const { action } of [...problems, ...stopped]) assert.doesNotMatch(action, /forget/);
});

Deno.test("advice gives the id where a living node has the name of a lost one", () => {
  const lost = { id: "12D3KooWLostDisk", name: "attic" };
  const undecided = { share: 0.5, waitsFor: [lost] };
  const [blocked] = healthOf(poolOf(three, { expelled: [{ ...lost, epoch: 7 }], undecided }))
    .problems;
  assert.match(blocked?.action ?? "", /`skyring forget LostDisk`/);
});

Deno.test("no advice names a node for forget that may run, and ok means that all answer", () => {
  const state = fc.constantFrom("alive", "alive", "suspect", "dead", "left", "refused");
  const states = fc.array(state, { minLength: 4, maxLength: 4 });
  fc.assert(fc.property(states, fc.boolean(), (others, isBack) => {
    const of = Object.fromEntries(others.map((is, index) => {
      const facts = is === "refused"
        ? { ...dead, refused: { version: "" } }
        : { ...dead, state: is };
      return ["bcde"[index], facts];
    }));
    const facts = poolOf("a b c d e", {
      of,
      expelled: isBack ? [{ ...named("f"), epoch: 7 }] : [],
      connected: [named("f").id],
      undecided: {
        share: 0.3,
        waitsFor: isBack ? [..."bcdef"].map(named).filter((_, at) => others[at] !== "alive") : [],
      },
    });
    const { status, problems } = healthOf(facts);
    const answering = 1 + others.filter((is) => is === "alive").length;
    assert.equal(status === "ok", answering === 5 && !isBack);
    const advised = problems.flatMap(({ action, forget }) => [
      ...forget.map(({ name }) => name),
      ...[...action.matchAll(/forget (\w+)`/g)].map(([, name]) => name ?? ""),
    ]);
    for (const name of advised) {
      assert.equal(others["bcde".indexOf(name)], "dead");
      assert.ok(answering >= 3, "a node without a majority cannot know who is dead");
    }
  }));
});

Deno.test("a full disk is not also called nearly full", () => {
  const { problems } = healthOf(reports({ diskFull: true, diskCapacity: 0 }));
  assert.deepEqual(problems.filter(({ message }) => /disk/.test(message)).map(({ code }) => code), [
    "disk_full",
  ]);
});

Deno.test("healthOf() calls names blocked once too few of their deciders have space to vote", () => {
  const full = { report: { diskFull: true, cannotVote: true } } as const;
  const blocked = (of: NonNullable<Parameters<typeof poolOf>[1]>["of"] = {}) =>
    healthOf(poolOf("a b c", { of })).problems.find(({ code }) => code === "names_blocked")
      ?.message;
  assert.equal(blocked({ c: full }), undefined);
  const text = "No file can be saved or deleted: b and c have no disk space left at all.";
  assert.equal(blocked({ b: full, c: full }), text);
  assert.match(blocked({ b: { state: "dead" }, c: full }) ?? "", /c has no disk space/);
});

Deno.test("healthOf() keeps the room of a member that is only silent", () => {
  const suspected = healthOf(poolOf("a b c", { of: { c: { state: "suspect" } } }));
  assert.deepEqual(suspected.room, healthOf(poolOf("a b c")).room);
});

Deno.test("healthOf() gives the amount and duration of a repair, or a lower bound", () => {
  const repairTrend = { shrinkPerSecond: 0.5, isGrowing: false };
  const count = { blocks: [0, 0, 900, 0], short: 900 } as const;
  const [known] = healthOf(desk(wants, { count, repairTrend })).problems;
  assert.equal(known?.message, "10 blocks have too few copies.", "the count is outdated");
  assert.equal(known?.action, "Wait for the repair: desk is fetching 10 copies (about 20 s left).");

  const beforeDeskCounts = (facts: Partial<MemberFacts>) => {
    const pool = desk(facts, { count, repairTrend });
    const members = pool.members.map((one) =>
      one.name === "desk" ? { ...one, copies: undefined } : one
    );
    return healthOf({ ...pool, members });
  };
  const scanning = { ...wants, ...inPhase("picking blocks") };
  for (const facts of [inPhase("joining"), inPhase("read-only"), scanning, wants]) {
    const { status, summary } = beforeDeskCounts(facts);
    assert.equal(status, "warning");
    assert.equal(summary, "At least 900 blocks had too few copies at the last count.");
  }
  assert.deepEqual(beforeDeskCounts(scanning).problems.slice(1).map(({ message }) => message), [
    "desk is checking for more blocks to fetch.",
    "desk is fetching at least 10 copies (about 20 s for these), and the nodes are recounting.",
  ]);
});
