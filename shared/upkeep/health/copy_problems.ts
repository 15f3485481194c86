// Problems of copies: blocks that have too few, and what a single failure would lose.

import { agreeing } from "../../base/plurals.ts";
import { capital, counted, listed, percent, sinceText, whole } from "../../base/words.ts";
import { zoneWithMajority } from "../../cluster/consensus/council_zones.ts";
import { nodesOfForm } from "../policies/form.ts";
import type { MemberFacts } from "./facts.ts";
import { shareOf } from "./layout.ts";
import { type NamedNode, type Problem, problem } from "./problem.ts";
import { isFull } from "./room.ts";
import { namesOf, shortSoFar, type Survey, verbFor } from "./survey.ts";
import { withZoneNames } from "../../cluster/membership/zone_names.ts";
import { links, orAccept, run, tools, type Wording } from "./remedy.ts";
import { switchAdvice } from "./zones_first.ts";

/** Blocks that cannot be read, have too few copies, or move. */
export function copyProblems(pool: Survey): Problem[] {
  return [...unavailable(pool), ...missing(pool)];
}

/** Shards at foreign points count for nothing, but downloads and repair use them. */
export function unreadableBlocks({ copies }: Survey): number {
  return (copies?.blocks[0] ?? 0) - (copies?.foreign ?? 0);
}

function unavailable(pool: Survey): Problem[] {
  const { away, layout, unreadableFiles: files } = pool;
  const none = unreadableBlocks(pool);
  const isAway = new Set(away.map(({ id }) => id));
  // The placement gives a guess until there is a count.
  const uncovered = pool.copies !== undefined
    ? []
    : layout.owners.filter(({ nodes }) => nodes.every((id) => isAway.has(id)));
  if (none === 0 && (uncovered.length === 0 || !pool.hasFiles)) return [];
  const nodes = [...away, ...pool.expelled];
  return [problem("blocks_unavailable", {
    nodes,
    files,
    message: none > 0
      ? pool.hasShards
        ? `Some files cannot be read: ${counted(none, "block", "has")} neither a copy nor ` +
          "enough shards on the online nodes."
        : `Some files cannot be read: no online node has a copy of ${counted(none, "block")}.`
      : `Some files may be unreadable: for ${percent(shareOf(uncovered))} of all blocks, every ` +
        "node that should hold them is offline.",
    action: unavailableAction(pool, nodes),
  })];
}

/** Deleting a file is the last resort, since a seeding tab may be about to return its blocks. */
function unavailableAction({ present }: Survey, offline: readonly NamedNode[]): string | Wording {
  const tabs = present.flatMap(({ report }) => report?.tabs ?? []).filter(({ blocks }) =>
    blocks > 0
  );
  const rescuers = tabs.filter(({ lastCopies }) => lastCopies !== undefined);
  const browsers = listed([...new Set(rescuers.map(({ name }) => name))]);
  const keep = `Keep the dashboard open and seeding in ${browsers}, which ` +
    `${agreeing(rescuers.length, "has")} blocks that no online node has.`;
  if (offline.length > 0) {
    const disks = verbFor(offline, ["its disk", "their disks"]);
    return `Start ${namesOf(offline)} again, with ${disks}.${
      rescuers.length > 0 ? ` ${keep}` : ""
    }`;
  }
  if (rescuers.length > 0) return `${keep} Do not delete the files: the nodes fetch those blocks.`;
  return tabs.length > 0
    ? [
      "Keep the seeding tabs open, because they may have those blocks. ",
      run(tools.heal, "Run"),
      ". If files are still unreadable, upload them again.",
    ]
    : [
      run(tools.heal, "Run"),
      ". If files are still unreadable, upload them again or delete them.",
    ];
}

/** The members that are fetching blocks, and how many blocks they know to be missing. */
export function repairBacklog(
  members: readonly MemberFacts[],
): { readonly fetching: readonly MemberFacts[]; readonly wanted: number } {
  const fetching = members.filter((node) => node.blocks.wanted > 0 && !isFull(node));
  return { fetching, wanted: fetching.reduce((sum, { blocks }) => sum + blocks.wanted, 0) };
}

/** Whether some member has not found all the blocks that it lacks yet. */
export function isScanning({ present }: Survey): boolean {
  return present.some(({ phase }) => ["fetching metadata", "picking blocks"].includes(phase.phase));
}

function describeRepair(pool: Survey): string {
  const { fetching, wanted } = repairBacklog(pool.present);
  const subject = `${namesOf(fetching)} ${verbFor(fetching, ["is", "are"])} fetching`;
  const amount = counted(wanted, pool.hasShards ? "block" : "copy");
  const [bound, scope] = isScanning(pool) ? ["at least ", "for these"] : ["", "left"];
  const rate = pool.repairTrend?.shrinkPerSecond ?? 0;
  const time = rate > 0 ? ` (about ${sinceText(1_000 * Math.ceil(wanted / rate))} ${scope})` : "";
  return `${subject} ${bound}${amount}${time}`;
}

function missing(pool: Survey): Problem[] {
  const { copies, present, away } = pool;
  const { fetching, wanted } = repairBacklog(present);
  const fetch = describeRepair(pool);
  const parts = pool.hasShards ? "copies or shards" : "copies";
  if (copies === undefined) {
    // Without a majority, a node may not get as far as counting.
    if (pool.lacksQuorum) return [];
    const counting = problem("counting", {
      message: wanted > 0
        ? `${fetch}, and the nodes are recounting.`
        : "The nodes are counting how many copies each block has.",
      action: "Wait. In a large pool this takes a few minutes.",
    });
    // A new node counts only after it has received all names, but the others already see the gap.
    const isCatchingUp = wanted > 0 || isScanning(pool) ||
      present.some(({ phase }) => ["joining", "read-only"].includes(phase.phase));
    const known = isCatchingUp ? shortSoFar(pool) : 0;
    if (known === 0) return [counting];
    const message = `At least ${counted(known, "block")} had too few ${parts} at the last count.`;
    const action = "Wait for the repair. The nodes are still counting.";
    return [problem("copies_missing", { nodes: fetching, message, action }), counting];
  }
  const full = present.filter(isFull);
  // A count can be minutes old. If repair covers every missing copy, its backlog is an upper bound.
  const coversAll = wanted > 0 && away.length + full.length === 0 && !isScanning(pool);
  const short = Math.min(copies.short - unreadableBlocks(pool), coversAll ? wanted : Infinity);
  if (short <= 0) {
    if (wanted === 0 || copies.short > 0) return [];
    const action = `Wait. Every block keeps all its ${parts} while they are being moved.`;
    return [problem("moving_copies", { nodes: fetching, message: `${fetch}.`, action })];
  }
  const widest = Math.max(pool.replicas, ...pool.codes.map(nodesOfForm));
  const isBlocked = full.length > 0 && present.length - full.length < widest;
  const last = Math.min(short, copies.blocks[1] + (copies.foreign ?? 0));
  const bare = pool.hasShards ? "none to spare" : "only one";
  const some = `, and ${whole(last)} of them ${agreeing(last, "has")} ${bare}`;
  // Files that were stored with one copy are among these blocks, but are not short.
  const worst = copies.blocks[1] > copies.short
    ? `, and ${counted(copies.blocks[1], "block", "has")} ${bare}`
    : last === 0
    ? ""
    : last === short
    ? `: ${bare}`
    : some;
  const [nodes, action] = isBlocked
    ? [
      full,
      `There is no space for the repair on ${namesOf(full)}. Add space or a node, or delete ` +
      "files.",
    ]
    : away.length > 0
    ? [away, `Start ${namesOf(away)} again.`]
    : wanted > 0
    ? [fetching, `Wait for the repair: ${fetch}.`]
    : [[], ["Wait for the repair, or start it now with ", tools.heal, "."]];
  const have = short === 1 ? "has" : "have";
  const message = `${counted(short, "block")} ${have} too few ${parts}${worst}.`;
  return [problem("copies_missing", { nodes, message, action })];
}

/** What one failure would lose, because of how the pool is built. */
export function designProblems(pool: Survey): Problem[] {
  const lost = singleZone(pool);
  // The loss of files says enough about a zone.
  const isTold = ({ nodes }: Problem) => lost.some((one) => one.nodes[0]?.id === nodes[0]?.id);
  return [
    ...fewCopies(pool),
    ...lost,
    ...confined(pool),
    ...neededZones(pool).filter((one) => !isTold(one)),
  ];
}

function fewCopies(pool: Survey): Problem[] {
  const { members, replicas } = pool;
  if (members.length >= replicas && replicas > 1) return [];
  const more = counted(Math.max(1, replicas - members.length), "more node");
  const action = replicas === 1 && members.length > 1
    ? pool.hasShards
      ? ["Choose more copies with ", tools.policy, ".", orAccept]
      : ["Run `skyring settings set replicas 3`.", orAccept]
    : [`Add ${more} (see `, tools.invite, ").", orAccept];
  // With enough nodes, only the setting keeps files at one copy.
  const link = members.length > replicas ? links.copies : undefined;
  const elder = elderWords(pool);
  const message = members.length === 1
    ? `${namesOf(members)} is the only node: if its disk fails, all files are lost.`
    : replicas === 1
    ? "Files have one copy: if any disk fails, some files are lost."
    : `Files have ${members.length} of ${replicas} copies${elder ? `, and ${elder}` : ""}.`;
  return [problem("few_copies", { nodes: members, message, action, link })];
}

/** What a pool of two cannot do without its elder. */
function elderWords({ members, layout }: Survey): string | undefined {
  const sole = members.find(({ id }) => id === layout.soleDecider);
  return sole && members.length > 1
    ? `nothing can be saved if ${sole.name} goes offline`
    : undefined;
}

function singleZone(pool: Survey): Problem[] {
  const { members, pairLayout, pendingSwitch, replicas } = pool;
  const isOneZone = members.every(({ zone }) => zone === members[0]?.zone);
  if (members.length < 2 || (replicas < 2 && !pairLayout)) return [];
  const layout = pairLayout ?? pool.layout;
  const blocks = pairLayout ? "the blocks with two copies" : "all blocks";
  const zoneOf = new Map(members.map(({ id, zone }) => [id, zone]));
  const alone = layout.owners.filter(({ nodes }) =>
    nodes.every((id) => zoneOf.get(id) === zoneOf.get(nodes[0] ?? ""))
  );
  return [...Map.groupBy(alone, ({ nodes }) => zoneOf.get(nodes[0] ?? ""))].map(
    ([zone, groups]) => {
      const nodes = members.filter((one) => one.zone === zone);
      const place = withZoneNames(`zone ${zone}`, nodes);
      return problem("single_zone", {
        nodes,
        message: isOneZone
          ? "All nodes are on one machine or in one zone: if it fails, all files are lost."
          : `${capital(percent(shareOf(groups)))} of ${blocks} have every copy in ${place}: ` +
            "if it fails, the affected files are lost.",
        link: isOneZone ? undefined : links.capacities,
        action: [
          isOneZone
            ? "Start a node on another machine."
            : pendingSwitch
            ? switchAdvice(pendingSwitch)
            : "Copies move to another machine once all nodes are upgraded and online.",
          orAccept,
        ],
      });
    },
  );
}

/** Blocks that have all their copies only through stand-ins in one zone. */
function confined({ copies, members }: Survey): Problem[] {
  const full = members.filter(isFull);
  if (copies?.confined === undefined || full.length === 0) return [];
  const { files } = copies.confined;
  return [problem("single_zone", {
    nodes: full,
    message: `At least ${counted(files, "file")} would be lost with one machine or zone, because ` +
      `${namesOf(full)} ${verbFor(full, ["has", "have"])} no space for a copy.`,
    link: full.length < members.length ? links.capacities : undefined,
    action: [
      `Enlarge ${namesOf(full, "or")}, start a node on another machine, or delete files.`,
      orAccept,
    ],
  })];
}

/** Zones that have most of the council, or most deciders of some names. */
function neededZones({ members, layout, roster }: Survey): Problem[] {
  const zones = Map.groupBy(members, ({ zone }) => zone);
  if (zones.size < 2 || layout.soleDecider !== undefined) return [];
  const council = roster?.council ?? [];
  // A council of one grows within seconds of the third member's entry.
  const ruling = council.length > 1 ? zoneWithMajority(council, members) : undefined;
  const zoneOf = new Map(members.map(({ id, zone }) => [id, zone]));
  // One pass, since a large pool has thousands of groups. Only one zone can have most votes.
  const byMajority = Map.groupBy(layout.deciders, ({ nodes }) => {
    const theirs = nodes.map((id) => zoneOf.get(id));
    return theirs.find((zone) => theirs.filter((one) => one === zone).length * 2 > nodes.length);
  });
  return [...zones].filter(([, nodes]) => nodes.length > 1).flatMap(([zone, nodes]) => {
    const share = zone === ruling ? 1 : shareOf(byMajority.get(zone) ?? []);
    if (share === 0) return [];
    const what = share === 1 ? "nothing can" : `${percent(share)} of all files cannot`;
    const advice = zones.size < 3
      ? "Start a node on a third machine, or in a third zone if you use --zone."
      : zone === ruling
      ? "Upgrade and start all nodes: the pool then stops depending on one machine."
      : "Run `skyring voters 3` to spread the voters across different machines.";
    return [problem("zone_needed", {
      nodes,
      message:
        `${namesOf(nodes)} are on one machine or in one zone: while it is offline, ${what} be ` +
        "saved.",
      action: [advice, orAccept],
    })];
  });
}

/** What a pool without problems can bear. `accepted` are its accepted problems. */
export function wellSummary(pool: Survey, accepted: readonly Problem[]): string {
  const least = pool.copies?.blocks.findIndex((count) => count > 0) ?? -1;
  const stored = least < 0
    ? "Nothing is stored yet."
    : pool.hasShards
    ? "Every block has all its copies or shards."
    : `Every block has ${least >= 3 ? "3" : "all its"} copies.`;
  if (accepted.length > 0) return stored;
  if (least === 1) {
    return `${stored} Some files were stored with only one copy.`;
  }
  const elder = elderWords(pool);
  if (elder !== undefined) return `${stored} But ${elder}.`;
  const hasFive = (pool.layout.deciders[0]?.nodes.length ?? 0) >= 5;
  if (!hasFive && pool.roster?.voters?.count === 5) {
    return `${stored} Only one node can be offline at a time: this pool has three ` +
      "voters instead of five.";
  }
  const bearsTwo = hasFive && (pool.roster?.council.length ?? 0) >= 5 &&
    (least < 0 ? pool.replicas : least) >= 3;
  return `${stored} Any ${bearsTwo ? "two nodes" : "one node"} can be offline.`;
}
