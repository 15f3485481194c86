// What happens to a pool while clients use it: kill -9, pauses, wiped disks, and cuts of the
// network, at random and partly at once. Each fault ends by itself. A disk is wiped only when all
// that an earlier one held has its copies again: so nothing acknowledged may be lost.

import { createPrng, type Prng } from "../../shared/base/prng.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import type { NodeChild } from "../e2e/node_child.ts";
import { councilOf } from "../settled.ts";
import { until } from "../e2e/until.ts";
import type { Lan } from "../lab/lan.ts";

const downMsMax = 8_000;
const pauseMs = [3_000, 20_000] as const;
const cutMs = [5_000, 20_000] as const;
/** Between two wipes the other faults have their time. */
const wipeRestMs = [10_000, 30_000] as const;
const restMsMax = 6_000;
/** Of a node's log, where it ended by itself. */
const lastLines = 40;
const calmPollMs = 200;
const settledWithinMs = 60_000;

/** Faults and how often each happened. */
export type FaultCounts = Map<"kill" | "pause" | "wipe" | "cut", number>;

interface Field {
  readonly nodes: readonly NodeChild[];
  /** Cuts nodes by their index. The first side is the smaller one. */
  readonly network: Pick<Lan, "cut" | "heal">;
  /** One fault after the other, and no wipes: a pool of three could else hardly ever write. */
  readonly isGentle: boolean;
  readonly stop: AbortSignal;
  readonly counts: FaultCounts;
  /** Nodes that suffer now. */
  readonly hurt: Set<NodeChild>;
  /** A disk is to be wiped soon: no other fault begins. */
  isCalm: boolean;
  readonly say: (line: string) => void;
}

/** Hurts a pool until `stop`; all faults have ended when it resolves. */
export async function hurtPool(
  options: Omit<Field, "counts" | "hurt" | "isCalm"> & { readonly seed: number },
): Promise<FaultCounts> {
  const field: Field = { ...options, counts: new Map(), hurt: new Set(), isCalm: false };
  const lanes = field.isGentle ? [oneByOne] : [wipe, killOrPause, killOrPause, cut];
  const ends = await Promise.allSettled(lanes.map(async (fault, lane) => {
    const prng = createPrng(options.seed + lane);
    while (!options.stop.aborted) {
      await waitFor(prng.between(0, restMsMax), options.stop);
      while (field.isCalm && fault !== wipe) await waitFor(calmPollMs);
      if (!options.stop.aborted) await fault(field, prng);
    }
  }));
  for (const end of ends) if (end.status === "rejected") throw end.reason;
  return field.counts;
}

async function oneByOne(field: Field, prng: Prng): Promise<void> {
  for (const fault of [killOrPause, cut]) {
    await waitFor(restMsMax, field.stop);
    if (!field.stop.aborted) await fault(field, prng);
  }
}

/** Runs a fault on a node that suffers from no other. */
async function withVictim(
  { nodes, hurt }: Field,
  { prng, fault }: { readonly prng: Prng; readonly fault: (node: NodeChild) => Promise<void> },
): Promise<void> {
  const victim = prng.pick(nodes.filter((node) => !hurt.has(node)));
  if (victim === undefined) return;
  hurt.add(victim);
  try {
    await fault(victim);
  } finally {
    hurt.delete(victim);
  }
}

async function killOrPause(field: Field, prng: Prng): Promise<void> {
  await withVictim(field, {
    prng,
    fault: async (victim) => {
      if (prng.chance(0.5)) {
        const ms = prng.between(0, downMsMax);
        note(field, "kill", `${victim.name} for ${Math.round(ms)} ms`);
        await kill(victim);
        await waitFor(ms);
        await victim.start();
        return;
      }
      const ms = prng.between(...pauseMs);
      note(field, "pause", `${victim.name} for ${Math.round(ms)} ms`);
      signal(victim, "SIGSTOP");
      await waitFor(ms);
      signal(victim, "SIGCONT");
    },
  });
}

async function kill(node: NodeChild): Promise<void> {
  signal(node, "SIGKILL");
  await node.ended();
}

/** Sends a signal. @throws with its last words when the node has ended by itself */
function signal(node: NodeChild, name: Deno.Signal): void {
  try {
    node.signal(name);
  } catch (cause) {
    if (!(cause instanceof Deno.errors.NotFound)) throw cause;
    const lines = node.output().trimEnd().split("\n").slice(-lastLines);
    throw new Error(`${node.name} ended by itself:\n${lines.join("\n")}`, { cause });
  }
}

/** Takes a node's disk. A new node begins in its place and is filled by the others. */
async function wipe(field: Field, prng: Prng): Promise<void> {
  const { nodes, stop } = field;
  await waitFor(prng.between(...wipeRestMs), stop);
  field.isCalm = true;
  const isSafe = await isSettled(nodes, stop);
  field.isCalm = false;
  if (!isSafe) return;
  await withVictim(field, {
    prng,
    fault: async (victim) => {
      note(field, "wipe", victim.name);
      await kill(victim);
      await Deno.remove(victim.data, { recursive: true });
      const others = nodes.filter((node) => node !== victim).map(({ url }) => url);
      await victim.start([`--join=${others.join(",")}`]);
    },
  });
}

/**
 * Waits until every node has all that it should hold, under one roster of all. The council has its
 * full size: after many faults, one node alone may decide for a moment.
 */
async function isSettled(nodes: readonly NodeChild[], stop: AbortSignal): Promise<boolean> {
  const members = nodes.length;
  const seen = async () => {
    if (stop.aborted) return "stopped" as const;
    const all = await Promise.all(nodes.map((node) => node.json("/api/status")));
    const epochs = new Set(all.map(({ roster }) => roster?.epoch));
    return epochs.size === 1 &&
      all.every(({ roster, arriving, blocks, phase }) =>
        roster?.members === members && roster.council.length === councilOf(members) &&
        arriving === 0 && blocks.wanted === 0 && phase.phase === "seeding"
      );
  };
  const result = await until("a settled pool", seen, { withinMs: settledWithinMs, everyMs: 500 })
    .catch(() => "never" as const); // the pool was not whole in time: this disk stays
  return result === true;
}

async function cut(field: Field, prng: Prng): Promise<void> {
  const { nodes, network } = field;
  const all = prng.shuffle(nodes.map((_, index) => index));
  const size = 1 + prng.int(Math.floor(all.length / 2));
  const [left, right] = [all.slice(0, size), all.slice(size)];
  const ms = prng.between(...cutMs);
  note(field, "cut", `${left.map((index) => nodes[index]?.name)} for ${Math.round(ms)} ms`);
  await network.cut(left, right);
  await waitFor(ms);
  await network.heal(left, right);
}

function note({ counts, say }: Field, fault: "kill" | "pause" | "wipe" | "cut", what: string) {
  counts.set(fault, (counts.get(fault) ?? 0) + 1);
  say(`${fault} ${what}`);
}
