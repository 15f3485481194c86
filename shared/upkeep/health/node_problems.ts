// Problems of single nodes that answer: space, disks, clocks, versions, and work under way. Most
// come from the nodes' own reports.

import { formatDuration, formatSize } from "../../base/units.ts";
import { capital, counted, listed, percent, sinceText } from "../../base/words.ts";
import { formWords } from "../policies/form.ts";
import type { MemberFacts } from "./facts.ts";
import { type Problem, problem, type Room } from "./problem.ts";
import type { ProblemCode } from "./problem_kinds.ts";
import { capacityOf, isDiskNearlyFull, isFull } from "./room.ts";
import { namesOf, type Survey, verbFor } from "./survey.ts";
import { type Link, run, tools, type Wording } from "./remedy.ts";

const metadataLowShare = 0.8;
const diskAction = [
  "Free some space on that disk, or delete files and ",
  run(tools.emptyTrash),
  ".",
];
/** A disk that damaged blocks stays suspect for a day after their repair. */
export const badBlocksMs = 24 * 3_600_000;

/** The message, the action and any link of its own, if the node has this problem. */
type Rule = (
  node: MemberFacts,
  pool: Survey,
) => readonly [string, string | Wording, Link?] | undefined;

const rules: Partial<Record<ProblemCode, Rule>> = {
  disk_full: ({ name, report }) =>
    report?.diskFull && [
      `The disk of ${name} is full, so it accepts no new copies.`,
      diskAction,
    ],
  node_full: (node) =>
    !isFull(node) || node.report?.diskFull ? undefined : [
      `${node.name} is full, so it accepts no new copies.`,
      ["Give it more space with ", tools.resize, ", add a node, or delete files."],
      [`Resize ${node.name}…`, `/ui/node?node=${node.id}&order=resize`],
    ],
  // A node with a full disk saves files through the others.
  metadata_full: (node) =>
    metadataShare(node) < 1 || node.report?.diskFull ? undefined : [
      `${node.name} has no space left for metadata, so no file can be saved through it.`,
      metadataAction,
    ],
  metadata_low: (node) => {
    const share = metadataShare(node);
    if (share < metadataLowShare || share >= 1) return undefined;
    return [`${node.name} has used ${percent(share)} of its space for metadata.`, metadataAction];
  },
  clock_wrong: ({ name, report }) =>
    report?.clock && [
      `The clock of ${name} is ${formatDuration(Math.abs(report.clock.aheadMs))} ` +
      `${report.clock.aheadMs > 0 ? "ahead" : "behind"}, so nothing can be saved through it.`,
      clockAction,
    ],
  disk_slow: ({ name, report }) =>
    report?.slowDisk && [
      `The disk of ${name} is slow: flushing to disk takes ` +
      `${formatDuration(report.slowDisk.syncMs)}.`,
      "Look for other programs that keep the disk busy. The disk may be failing: run `smartctl`.",
    ],
  database_slow: ({ name, report }) =>
    report?.slowDatabase && [
      `The database of ${name} does not fit in memory, so requests wait for its hard disk.`,
      "Add memory, or use an SSD: stop the node, move its data folder there except for `blocks`, " +
      "and link `blocks` into the new folder. See docs/data-folder.md.",
    ],
  bad_blocks: ({ name, report }, { now }) => {
    const { found: lost = 0, emptied = 0, unrepaired = 0, lastAt = 0 } = report?.badBlocks ?? {};
    const found = lost - emptied;
    if (unrepaired === 0 && (found === 0 || now - lastAt > badBlocksMs)) return undefined;
    const state = unrepaired > 0 ? `${unrepaired} not repaired yet` : "all repaired";
    return [
      `${name} has found ${counted(found, "damaged block")} on its disk (${state}).`,
      "Check the disk with `smartctl`. To replace it, add a node and run `skyring leave` for " +
      "the affected node.",
    ];
  },
  record_damaged: ({ name, report }) => {
    const { count = 0, first = "" } = report?.damagedRecords ?? {};
    return count === 0 ? undefined : [
      `${name} cannot repair ${counted(count, "damaged record")}: ${first}` +
      `${count > 1 ? `, and ${count - 1} more` : ""}.`,
      "Start any stopped nodes, and check the disk. If no node has an intact copy, run " +
      "`skyring records` to reset the record.",
    ];
  },
  index_failed: ({ name, report }) =>
    report?.indexFailed && [
      `The file index of ${name} has failed, so folder pages and quotas may not work there.`,
      "Check that node's free disk space and its log, then run `skyring doctor --rebuild-index`.",
    ],
  collector_waits: ({ name, report }) =>
    report?.collectorWaits && [
      `${name} is not deleting unused blocks, because ${report.collectorWaits.reason}.`,
      ["Run `skyring rescue` to inspect these blocks. ", tools.collect, " deletes them."],
    ],
  // On a full disk, work fails now and then. That is the same problem, with the same remedy.
  worker_stopped: ({ name, report }) =>
    !report?.stoppedWorkers || report.diskFull ? undefined : [
      `Background work on ${name} is paused or failing: ${listed(report.stoppedWorkers)}.`,
      [
        run(tools.workers, "Run"),
        " on that node. It shows the error, and can resume a paused worker.",
      ],
    ],
  certificate_bad: ({ name, report }) =>
    !report?.certificateUnusable ? undefined : [
      `${name} cannot use its new HTTPS certificate. It keeps the old one; a restart would fail.`,
      "Fix the files given by --tls-cert and --tls-key. The node's log says what is wrong " +
      "with them.",
    ],
  certificate_failed: ({ name, report }) =>
    !report?.certificateFailure ? undefined : [
      `${name} cannot obtain or renew an HTTPS certificate (${report.certificateFailure}).`,
      "With --https, check that the name points to your server, and that port 80 is reachable from " +
      "the internet. Remove names that you no longer use. Skyring keeps retrying. Once every " +
      "name works, run `skyring certificate renew`. A failing name does not block the others: " +
      "`skyring certificate` shows which names have a certificate.",
    ],
  certificate_expired: ({ name, report: { certificateEndsAt: at = Infinity } = {} }, { now }) =>
    at > now ? undefined : [
      `HTTPS at ${name} has been failing for ${sinceText(now - at)}: its certificate has expired.`,
      "With --https, run `skyring certificate renew`. With --tls-cert, replace the files.",
    ],
  // This also applies after expiry, because existing alerts depend on its code.
  certificate_ends: ({ name, report: { certificateEndsAt: at } = {} }, { now }) =>
    at === undefined ? undefined : [
      at > now
        ? `The HTTPS certificate of ${name} expires in ${sinceText(at - now)}.`
        : `The HTTPS certificate of ${name} has expired, so browsers and programs reject it.`,
      "Renew the certificate; no restart is needed. If you already have, the node's log says " +
      "why it still uses the old one.",
    ],
  notify_failed: ({ name, report }) =>
    !report?.notify?.isFailing ? undefined : [
      `${name} cannot send notifications.`,
      "Check the address under Settings in the dashboard, or --notify. See the node's log " +
      "for the reason.",
    ],
  handover_stuck: ({ name, report }, { now, undecided }) =>
    !report?.handoverStuck || undecided.share > 0 ? undefined : [
      `${name} has been stuck fetching file metadata from other nodes for ` +
      `${sinceText(now - report.handoverStuck.since)}, so some writes may fail.`,
      "Check that all nodes are running, can reach each other and are not overloaded.",
    ],
  node_leaving: ({ name, phase }) =>
    phase.phase !== "leaving" ? undefined : [
      `${name} is moving its copies to other nodes.`,
      "Wait. The node leaves the pool when the other nodes have everything that it stores.",
    ],
};

const metadataAction =
  "Free up space on the node's disk, or move its data folder to a larger one. " +
  "Every node keeps about 1 KB for each file of the pool.";
const clockAction = "Enable clock synchronization, for example with `timedatectl set-ntp true`.";

/** All problems of the nodes that answer. */
export function nodeProblems(pool: Survey, room: Room): Problem[] {
  const ofEach = pool.present.flatMap((node) =>
    Object.entries(rules).flatMap(([code, rule]) => {
      const [message, action, link] = rule(node, pool) ?? [];
      if (message === undefined || action === undefined) return [];
      return [problem(code as ProblemCode, { nodes: [node], message, action, link })];
    })
  );
  const ofAll = [oldKeys, versions, rollback, underWay].flatMap((find) => find(pool));
  return [...ofEach, ...space(pool, room), ...ofAll];
}

function rollback({ present, now }: Survey): Problem[] {
  const nodes = present.filter(({ report }) => report?.rollback);
  if (nodes.length === 0) return [];
  const at = Math.min(...nodes.map(({ report }) => report?.rollback?.at ?? now));
  return [problem("rollback", {
    nodes,
    message: "Some nodes have forgotten changes, probably because they were restored from " +
      `snapshots. ${namesOf(nodes)} noticed this ${sinceText(now - at)} ago.`,
    action: "Start any stopped nodes. Overwritten files are kept as earlier versions. Check " +
      "recent changes to users, keys and permissions. Run skyring nodes, and repeat any missing " +
      "forget or revoke. This warning ends after a day.",
  })];
}

/** The problem that keeps this node from serving, unless `others` name it already. */
export function ownProblems(
  { self, refusal }: Pick<Survey, "self" | "refusal">,
  others: readonly Problem[],
): Problem[] {
  if (refusal === undefined) return [];
  const { code, reason } = refusal;
  const isOwn = (one: Problem) =>
    code === "no_quorum" || one.nodes.some(({ id }) => id === self.id);
  if (others.some((one) => one.code === code && isOwn(one))) return [];
  const message = reason.startsWith("this node")
    ? `${reason.replace("this node", self.name)}.`
    : `${self.name} is not accepting writes. ${capital(reason)}.`;
  const action = code === "clock_wrong"
    ? clockAction
    : code === "node_read_only"
    ? "Use another node, and check this node's log."
    : "Wait. If this lasts more than a few minutes, check that the node can reach the others.";
  return [problem(code, { nodes: [self], message, action })];
}

/** Other members that say that they do not serve, unless `others` give the reason. */
export function unreadyProblems(pool: Survey, others: readonly Problem[]): Problem[] {
  if (pool.lacksQuorum) return [];
  const explains = ({ code }: Problem) => ["starting", "handover", "clock_wrong"].includes(code);
  const told = new Set(others.filter(explains).flatMap(({ nodes }) => nodes.map(({ id }) => id)));
  return pool.present
    .filter(({ id, ready }) => ready === false && id !== pool.self.id && !told.has(id))
    .map((node) =>
      problem("starting", {
        nodes: [node],
        message: `${node.name} is not ready, so requests through it may fail.`,
        action: [
          "Wait. If this lasts more than a few minutes, ",
          run(tools.health),
          " on that node.",
        ],
      })
    );
}

function metadataShare({ metadata, report }: MemberFacts): number {
  return metadata / (report?.metadataMax ?? Infinity);
}

function space({ present, members, replicas }: Survey, room: Room): Problem[] {
  const full = present.filter(isFull);
  const action = [
    "Add a node, enlarge a node with ",
    tools.resize,
    ", or delete files and ",
    run(tools.emptyTrash),
    ".",
  ];
  const copiesMin = Math.min(replicas, members.length <= 2 ? 1 : 2);
  if (full.length > 0 && present.length - full.length < copiesMin) {
    const message = `No file can be saved: ${namesOf(full)} ${verbFor(full, ["is", "are"])} full.`;
    return [problem("pool_full", { nodes: full, message, action })];
  }
  const crowded = present.filter(isDiskNearlyFull);
  if (crowded.length > 0) {
    return crowded.map((node) => {
      const left = formatSize(Math.max(0, capacityOf(node) - node.used));
      const message = `The disk of ${node.name} is nearly full: about ${left} is left for blocks.`;
      return problem("space_low", { nodes: [node], message, action: diskAction });
    });
  }
  if (room.free > 0 || present.length === 0) return [];
  const nodes = present.filter(({ name }) => name === room.limitedBy);
  const [small] = nodes;
  const message = small === undefined
    ? "More than 90 % of the pool's space is used."
    : "There is no space for more files stored as " +
      `${formWords({ need: room.need, replicas: room.copies })}: ${small.name} stores ` +
      `${formatSize(small.used)} of ${formatSize(small.capacity)}, which limits the whole pool.`;
  return [problem("space_low", { nodes, message, action })];
}

function oldKeys({ present }: Survey): Problem[] {
  const nodes = present.filter(({ report }) => report?.keysOfOldSecret !== undefined);
  const { count = 0, ids = [] } = nodes[0]?.report?.keysOfOldSecret ?? {};
  if (count === 0) return [];
  const named = ids.length === 0 ? "" : ` (${ids.join(", ")}${count > ids.length ? ", ..." : ""})`;
  return [problem("keys_old_secret", {
    nodes,
    message:
      `${counted(count, "access key")}${named} ${count === 1 ? "works" : "work"} only with an ` +
      "earlier pool secret.",
    action:
      "Run a node with both secrets (`--secret NEW,OLD`) until this warning clears. Or store " +
      "each key again with `skyring access --id`, or revoke it.",
  })];
}

function versions({ present }: Survey): Problem[] {
  const told = Map.groupBy(present.filter(({ version }) => version !== ""), (one) => one.version);
  if (told.size < 2) return [];
  const parts = [...told].map(([version, nodes]) => `${version} on ${namesOf(nodes)}`);
  return [problem("version_differs", {
    nodes: [...told.values()].flat(),
    message: `The nodes run different versions: ${parts.join("; ")}.`,
    action: "Finish the upgrade, one node at a time.",
  })];
}

/** What nodes do that cannot serve everything yet. */
const doing: Partial<Record<MemberFacts["phase"]["phase"], string>> = {
  "looking for peers": "is looking for the other nodes",
  "joining": "is joining the pool",
  "fetching metadata": "is fetching the list of files",
  "read-only": "is not accepting writes yet",
  "picking blocks": "is determining which blocks to fetch",
};

function underWay({ present, roster, lacksQuorum, away, undecided }: Survey): Problem[] {
  if (lacksQuorum) return [];
  const action = "Wait. If this lasts more than a few minutes, check the node's log.";
  const starting = present.flatMap((node) => {
    const { phase } = node.phase;
    // Long after its start, a node without peers only misses those that are away.
    const isAlone = phase === "looking for peers" && away.length > 0 && present.length === 1;
    if (doing[phase] === undefined || isAlone) return [];
    const isFetching = phase === "picking blocks" && node.blocks.wanted > 0;
    const activity = isFetching ? "is checking for more blocks to fetch" : doing[phase];
    const message = `${node.name} ${activity}.`;
    return [problem("starting", { nodes: [node], message, action })];
  });
  const nodes = present.filter(({ arriving, epoch, report }) =>
    (arriving > 0 || epoch !== roster?.epoch) && !report?.handoverStuck &&
    !(report?.awaited && undecided.share > 0)
  );
  if (nodes.length === 0) return starting;
  const message =
    `${namesOf(nodes)} ${verbFor(nodes, ["is", "are"])} taking over file metadata after a ` +
    "membership change, so some writes are delayed.";
  return [...starting, problem("handover", { nodes, message, action })];
}
