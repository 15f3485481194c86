// Stories in which rosters begin, end and meet: machines that come together (F1, F2), and lineages
// that an operator forced (F3). Here the chain of versions ends with its lineage. So these runs are
// judged by what clients find once there is one pool again. Each key must have the newest
// acknowledged value of any side, or a newer one of unknown outcome.

import type { NodeId } from "../../shared/base/ids.ts";
import { consensusSettings } from "../../shared/cluster/consensus/consensus.ts";
import { ask, type Request, simKeys } from "./clients.ts";
import { historyOf, type Operation } from "./history.ts";
import { checkLatest, gather, grow, start } from "./gathering.ts";
import { calm, populate } from "./nemesis.ts";
import { runFor } from "./play.ts";
import { askForErasure } from "./points.ts";
import { profileNamed, profiles } from "./profiles.ts";
import type { Profile } from "./profiles.ts";
import { finalOperations, type RunReport, settleWithin } from "./run.ts";
import { feed, type SimNode } from "./sim_node.ts";
import { crash, createWorld, upNodes, type World } from "./world.ts";

/** Plays the story until all is calm. Then there must be one pool with every record. */
const plays = {
  "start": start,
  "growth": grow,
  "meeting": gather,
  "force": force,
  "forced while alive": forceAlive,
  "meeting with points": withErasure(gather),
  "forced while alive, with points": withErasure(forceAlive),
} as const;

export type Story = keyof typeof plays;

export const stories = Object.keys(plays) as readonly Story[];

export interface StoryOptions {
  readonly seed: number;
  readonly story: Story;
  readonly trace?: (line: string) => void;
}

const patienceMs = 40_000;

/** Plays one seed of a story. @throws never: an error in a machine is a fault of the run */
export function tell({ seed, story, trace }: StoryOptions): RunReport {
  const profile: Profile = profileNamed("lossy") ?? profiles[0] as Profile;
  const world = createWorld({
    seed,
    profile: {
      ...profile,
      nodesMax: 6,
      tombstoneMs: 1e9,
      crashEveryMs: 3_000,
      pauseEveryMs: 5_000,
      pauseMs: 2_500,
      joinEveryMs: 0,
      leaveEveryMs: 0,
      expelEveryMs: 0,
      erasureEveryMs: story.endsWith("with points") ? 5_000 : 0,
    },
    // A node without a roster waits only a few hello intervals, as in the product.
    ...(story.startsWith("force") ? {} : { settings: { helloMs: consensusSettings.helloMs } }),
    ...(trace === undefined ? {} : { trace }),
  });
  let stuck: string | null = null;
  let settledMs = 0;
  try {
    stuck = plays[story](world);
    const calmAt = world.queue.now;
    calm(world);
    stuck ??= settleWithin(world, patienceMs) ?? offersDone(world);
    settledMs = world.queue.now - calmAt;
    if (stuck === null && story.startsWith("force")) checkNewest(world);
    else if (stuck === null) checkLatest(world);
    stuck ??= finalOperations(world);
  } catch (thrown) {
    world.violations.push(`thrown: ${thrown instanceof Error ? thrown.stack : String(thrown)}`);
  }
  const { violations, counts } = world;
  return { seed, counts, violations, stuck, settledMs, gaveUp: false };
}

/** The same story, in which pools switch erasure coding on: before, while or after they meet. */
function withErasure(play: (world: World) => string | null): typeof play {
  return (world) => {
    const { prng, queue } = world;
    const askLater = () =>
      queue.put(queue.now + prng.between(0, 2 * world.profile.erasureEveryMs), () => {
        askForErasure(world, prng.pick(upNodes(world).filter(({ isPaused }) => !isPaused)));
        askLater();
      });
    askLater();
    return play(world);
  };
}

/** Most of the council is lost. An operator forces a new lineage among the rest. */
function force(world: World): string | null {
  populate(world, 5);
  const stuck = settleWithin(world, patienceMs);
  if (stuck !== null) return stuck;
  work(world, new Set(world.nodes.keys()), 3_000);
  // After this time the last change is in every catalog, so nothing may be lost (H5).
  runFor(world, 1_000);
  const dead = world.prng.shuffle([...world.nodes.keys()]).slice(0, 3);
  for (const id of dead) {
    const node = world.nodes.get(id);
    if (node === undefined) continue;
    crash(world, node);
    node.state = "gone";
  }
  runFor(world, world.prng.between(0, 3_000));
  return forceAt(world, upNodes(world)[0], dead);
}

/** The operator was wrong: the nodes declared lost were only cut off, and went on. */
function forceAlive(world: World): string | null {
  populate(world, 5);
  const stuck = settleWithin(world, patienceMs);
  if (stuck !== null) return stuck;
  work(world, new Set(world.nodes.keys()), 2_000);
  const cut = world.prng.shuffle([...world.nodes.keys()]).slice(0, 3);
  world.network.far = new Set(cut);
  runFor(world, world.prng.between(100, 4_000));
  const near = new Set([...world.nodes.keys()].filter((id) => !cut.includes(id)));
  const forcer = upNodes(world).find(({ id, machine }) =>
    near.has(id) && machine?.status().member === true
  );
  const failed = forceAt(world, forcer, cut);
  if (failed !== null) return failed;
  runFor(world, 6_000);
  work(world, new Set(cut), 2_000);
  work(world, near, 2_000);
  return null;
}

function forceAt(world: World, node: SimNode | undefined, lost: readonly NodeId[]): string | null {
  if (node === undefined) return "nobody is left to force";
  world.trace?.(`${Math.round(world.queue.now)} force at ${node.id}`);
  feed(world, node, {
    kind: "propose",
    proposal: {
      kind: "force",
      lost,
      foundedAt: Math.round(world.queue.now),
      salt: "f0".repeat(16),
    },
  });
  return null;
}

/** One client works on one side for a while. It puts and deletes all keys in turn. */
function work(world: World, side: ReadonlySet<NodeId>, ms: number): void {
  const end = world.queue.now + ms;
  while (world.queue.now < end) {
    const node = world.prng.pick(upNodes(world).filter(({ id }) => side.has(id)));
    if (node === undefined) return;
    const key = world.prng.pick(simKeys) ?? "k0";
    const kind: Request["kind"] = world.prng.chance(0.25) ? "delete" : "put";
    let answered = false;
    ask(world, {
      node,
      request: { key, kind, condition: { kind: "none" } },
      then: () => {
        answered = true;
      },
    });
    const patience = world.queue.now + 4_000;
    while (!answered && world.queue.runNext(patience));
    runFor(world, world.prng.int(200));
  }
}

/** Whether all records of old lineages were brought over, and the roster says so. */
function offersDone(world: World): string | null {
  const isMarked = ({ id, machine }: SimNode) =>
    machine?.status().roster?.members.find((one) => one.id === id)?.offers === true;
  const open = () => upNodes(world).find((node) => node.disk.offers.size > 0 || isMarked(node));
  for (let waited = 0; waited < patienceMs && open() !== undefined; waited += 250) {
    runFor(world, 250);
  }
  const last = open();
  return last === undefined ? null : `${last.id} still offers records of an old lineage`;
}

/** Each key must show the newest acknowledged change, or a newer one of unknown outcome. */
function checkNewest(world: World): void {
  for (const key of simKeys) {
    const operations = historyOf(world.history, key).operations.filter(({ kind }) =>
      kind !== "get"
    );
    const newest = operations.findLast(({ outcome }) => outcome === "ok");
    const allowed = operations.filter((one) =>
      one === newest ||
      ((one.outcome === "unknown" || one.outcome === "pending") && one.id > (newest?.id ?? 0))
    );
    const texts = allowed.map((one) => one.kind === "delete" ? null : one.body);
    const read = readOnce(world, key);
    if (read?.outcome !== "ok") {
      world.violations.push(`${key}: cannot be read after the meeting: ${read?.outcome}`);
    } else if (operations.length > 0 && newest !== undefined && !texts.includes(read.seen)) {
      world.violations.push(`${key}: read ${read.seen}, acknowledged was ${texts.join(" or ")}`);
    }
  }
}

function readOnce(world: World, key: string): Operation | undefined {
  const node = world.prng.pick(upNodes(world));
  if (node === undefined) return undefined;
  let told: Operation | undefined;
  // Read outside the history, since its versions belong to another lineage.
  const { operations } = historyOf(world.history, key);
  ask(world, {
    node,
    request: { key, kind: "get", condition: { kind: "none" } },
    then: (operation) => told = operation,
  });
  operations.pop();
  const end = world.queue.now + 6_000;
  while (told === undefined && world.queue.runNext(end));
  return told;
}
