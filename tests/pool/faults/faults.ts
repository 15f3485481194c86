// The faults that a simulated pool must survive. Each ends by itself, and several may overlap.

import { waitFor } from "../../../shared/peer/wait.ts";
import { stall, stallRepeatedly } from "../../sim/world/stalls.ts";
import { Killed } from "../../sim/world/world.ts";
import type { LocalNode, LocalPool } from "../local_pool.ts";

type Fault = (node: LocalNode, pool: LocalPool) => Promise<void>;

/** A start passes about this many crash points, so a crash can hit any part of a recovery. */
const pointsPerStart = 120;
/** Long enough for requests to time out, and for other nodes to suspect the stalled one. */
const stallMsMax = 15_000;

export const faults: Record<string, Fault> = {
  "kill at a write": (node) => crashAtWrite(node, () => node.kill()),
  "power failure at a write": (node) => crashAtWrite(node, () => node.machine.cutPower()),
  async "power failure of all nodes"(node, { nodes }) {
    await untilWrite(node, () => nodes.forEach(({ machine }) => machine.cutPower()));
    await Promise.all(nodes.map((one) => pause(one).then(() => revive(one))));
  },
  async partition(node, { nodes }) {
    const { network, prng } = node.machine.world;
    const others = prng.shuffle(nodes.filter((one) => one !== node)).map((one) => one.machine);
    using _partition = network.partition([node.machine], others.slice(prng.int(others.length)));
    await pause(node);
  },
  async "slow connection"(node) {
    const { uplinks } = node.machine.world.network;
    uplinks.set(node.machine, { delayMs: 50, megabits: 10 });
    await pause(node);
    uplinks.delete(node.machine);
  },
  async "slow disk"(node) {
    const { disk, world } = node.machine;
    disk.fsyncMs = world.prng.between(30, 2_000);
    await pause(node);
    disk.fsyncMs = 1;
  },
  async "full disk"(node) {
    node.machine.disk.isFull = true;
    await pause(node);
    node.machine.disk.isFull = false;
  },
  async "long stalls"({ machine }) {
    for (let count = 0; count < 3; count++) await stall(machine, stallMsMax);
  },
  async "overload of all nodes"(node, { nodes }) {
    using stalls = new DisposableStack();
    for (const { machine } of nodes) {
      stalls.use(stallRepeatedly(machine, { msMax: 1_500, gapMsMax: 100 }));
    }
    await pause(node);
  },
  async "clock step"(node) {
    node.machine.skewMs = node.machine.world.prng.int(25_000);
    await waitFor(1_000);
  },
};

/** Starts a node unless it has a process. Only a full disk or another crash may prevent that. */
export async function revive(node: LocalNode): Promise<void> {
  if (node.machine.processes.size > 0) return;
  await node.start().catch((error) => {
    if (!(error instanceof Killed) && !/full|space/.test(String(error))) throw error;
  });
}

async function crashAtWrite(node: LocalNode, crash: () => void): Promise<void> {
  const { disk, world: { prng } } = node.machine;
  await untilWrite(node, crash);
  await pause(node);
  if (prng.chance(0.4)) {
    disk.crashAt(prng.int(pointsPerStart), crash);
    await revive(node);
    disk.onWrite = undefined;
  }
  await revive(node);
}

/** Crashes at one of the node's next writes, or after a while if it writes too little. */
async function untilWrite({ machine: { disk, world } }: LocalNode, crash: () => void) {
  disk.crashAt(world.prng.int(40), crash);
  await waitFor(1_000);
  if (disk.onWrite !== undefined) crash();
  disk.onWrite = undefined;
}

/** Most faults are shorter than the failure detector's patience, and some are longer. */
function pause({ machine: { world: { prng } } }: LocalNode): Promise<void> {
  return waitFor(prng.between(100, prng.chance(0.15) ? 35_000 : 3_000));
}
