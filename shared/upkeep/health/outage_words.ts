// The sentences about an outage, for the dashboard and a node's terminal.

import { agreeing } from "../../base/plurals.ts";
import { capital, counted, sinceText, whole } from "../../base/words.ts";
import {
  finishedRepairOf,
  isRestart,
  type LostNode,
  type Obstacle,
  type Outage,
} from "./outage.ts";
import { namesOf } from "./survey.ts";
import { byButton, type Wording } from "./remedy.ts";
import type { FinishedRepair } from "../../cluster/membership/pool_history.ts";

/** The name of each stage. */
export const stageWords = {
  waiting: "Waiting",
  repairing: "Repairing",
  healed: "Healed",
  stuck: "Cannot heal",
} as const;

/** The name of an outage's stage, for a headline. */
export function stageWordOf(outage: Outage): string {
  return isRestart(outage) ? "Restarting" : stageWords[outage.stage];
}

const heal = [byButton("Run `skyring heal`.")];
const dayMs = 86_400_000;

/** An outage in words. */
export interface OutageWords {
  /** The state of the pool. */
  readonly sentence: string;
  /** What else happened, in sentences; "" if `sentence` says it all. */
  readonly background: string;
  /** What an admin should do; "" if nothing. */
  readonly action: string | Wording;
}

/** Describes an outage. `viewer` is the reader's user name, or "" for the admin token. */
export function describeOutage(outage: Outage, viewer?: string): OutageWords {
  const { nodes } = outage;
  const background = describeNodes(nodes, viewer);
  switch (outage.stage) {
    case "waiting": {
      const offline = nodes.filter(({ state }) => state === "offline");
      const others = nodes.filter(({ state }) => state !== "offline");
      const hasFailed = offline.some((node) => !node.wasStopped && node.killedBy === undefined);
      const its = agreeing(offline.length, "its");
      return {
        sentence: isRestart(outage)
          ? `${namesOf(offline)} ${agreeing(offline.length, "is")} restarting.`
          : `${describeNodes(offline, viewer)} ${describeWait(outage.repairInMs)}`,
        background: describeNodes(others, viewer),
        action: hasFailed ? `Check ${its} process, power and network connection.` : "",
      };
    }
    case "repairing":
      return { sentence: describeRepair(outage), background, action: "" };
    case "healed": {
      const repair = finishedRepairOf(outage);
      return {
        sentence: `Every file has ${outage.copies ?? "all its"} copies again.`,
        background: [background, repair && `${capital(describeFinished(repair))}.`]
          .filter(Boolean).join(" "),
        action: "",
      };
    }
    case "stuck":
      return { ...describeObstacle(outage.obstacle, nodes), background };
  }
}

/** A finished repair, as a clause. */
export function describeFinished({ blocks, ms }: FinishedRepair): string {
  return `the missing copies of ${counted(blocks, "block")} were recreated in ${sinceText(ms)}`;
}

/** The time left of a countdown. A wait of a week starts at 7 days, not at 6. */
export function countdownText(ms: number): string {
  return sinceText(ms < 2 * dayMs ? ms : Math.round(ms / dayMs) * dayMs);
}

function describeWait(repairInMs: number | undefined): string {
  if (repairInMs === undefined) return "Too few nodes remain for a repair.";
  return repairInMs > 0
    ? `Repair starts in ${countdownText(repairInMs)}.`
    : "Repair is about to start.";
}

function describeRepair({ progress, wanted }: Outage): string {
  if (progress !== undefined && progress.left > 0) {
    const { total, left } = progress;
    return `Recreating copies: ${whole(total - left)} of ${counted(total, "block")}.`;
  }
  return wanted > 0
    ? `The nodes are fetching ${counted(wanted, "block")}.`
    : "The nodes are counting the copies.";
}

function describeObstacle(
  obstacle: Obstacle,
  nodes: readonly LostNode[],
): Omit<OutageWords, "background"> {
  const missing = nodes.filter(({ state, isWrittenOff }) => state !== "back" && !isWrittenOff);
  const start = `Start ${missing.length > 0 ? namesOf(missing) : "the offline nodes"} again`;
  switch (obstacle.kind) {
    case "too_few_nodes": {
      const { online, needed, isForAll } = obstacle;
      const sentence = isForAll
        ? `${counted(online, "node")} cannot hold ${needed} copies.`
        : `Some files need ${needed} nodes, and the pool has ${online}.`;
      return { sentence, action: `${start}, or add ${counted(needed - online, "node")}.` };
    }
    case "no_quorum":
      return { sentence: "Too few nodes respond to agree on a repair.", action: `${start}.` };
    case "unreadable":
      return {
        sentence: `No online node has ${counted(obstacle.blocks, "block")} that files need.`,
        action: missing.length > 0 ? `${start}.` : heal,
      };
    case "full":
      return {
        sentence: `There is no space for the repair on ${namesOf(obstacle.nodes)}.`,
        action: "Add space or a node, or delete files.",
      };
    case "stalled":
      return { sentence: "The repair is making no progress.", action: heal };
  }
}

/** One sentence for each group of nodes with the same fate. */
function describeNodes(nodes: readonly LostNode[], viewer: string | undefined): string {
  const fates = Map.groupBy(nodes, ({ state, killedBy, wasStopped }) => {
    if (state === "back") return state;
    if (killedBy !== undefined) return `killed by ${killedBy}`;
    return state === "offline" && wasStopped ? "stopped" : state;
  });
  return [...fates].map(([fate, group]) => {
    const names = namesOf(group);
    // The wait may have run out, or an admin may have forgotten or revoked the node.
    if (fate === "removed") {
      return `${names} ${group.length === 1 ? "was" : "were"} removed from the pool.`;
    }
    const by = fate === "back" ? undefined : group[0]?.killedBy;
    if (by === undefined) return `${names} ${agreeing(group.length, "is")} ${fate}.`;
    return `${by === viewer ? "You" : by || "An admin"} killed ${names}.`;
  }).join(" ");
}
