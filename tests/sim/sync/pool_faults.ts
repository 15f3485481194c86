// Faults of the pool in the sync simulator.

import type { LocalNode } from "../../pool/local_pool.ts";
import { corrupt } from "../../pool/years/data_folder.ts";
import { poolFolder } from "./ledger.ts";
import type { Office } from "./office.ts";

const dayMs = 86_400_000;
/** A request that was sent during an outage can take this long to fail. */
const patienceMs = 60_000;

/** Crashes a node that computers use, and restarts it later. Only one is down at a time. */
export function failNode(
  { ledger, ledger: { world }, pool }: Office,
  { node = world.prng.pick(pool.nodes.slice(1)), ms = world.prng.between(500, 25_000) } = {},
): void {
  if (node === undefined || ledger.outageUntil === Infinity) return;
  ledger.outageUntil = Infinity;
  ledger.trace(`NODE ${node.name} fails`);
  ledger.count("outage");
  if (world.prng.chance(0.5)) node.kill();
  else node.machine.cutPower();
  world.root.sleep(ms).then(async () => {
    await node.start();
    await pool.settled({ membersOnly: true });
    ledger.trace(`NODE ${node.name} is back`);
    ledger.outageUntil = world.now + patienceMs;
  }).catch((error) => ledger.violate("error", `${node.name} does not restart: ${error}`));
}

/** Suspends a node that computers use for up to a minute, unless one is down already. */
export function suspendBriefly(office: Office): void {
  const { ledger, ledger: { world: { prng, root } }, pool } = office;
  const node = prng.pick(pool.nodes.slice(1));
  if (node === undefined || ledger.outageUntil === Infinity) return;
  ledger.count("short suspension");
  void root.sleep(prng.between(500, prng.chance(0.7) ? 15_000 : 60_000))
    .then(suspendNode(office, node));
}

/** Freezes a node, whose connections stay open. @returns a function that resumes it */
export function suspendNode({ ledger, pool }: Office, node: LocalNode): () => Promise<void> {
  ledger.outageUntil = Infinity;
  ledger.trace(`NODE ${node.name} is suspended`);
  const suspension = node.machine.suspend();
  return async () => {
    ledger.trace(`NODE ${node.name} resumes`);
    suspension[Symbol.dispose]();
    await pool.settled({ membersOnly: true })
      .catch((error) => ledger.violate("error", `${node.name} does not rejoin: ${error}`));
    ledger.outageUntil = ledger.world.now + patienceMs;
  };
}

/** Lets days pass, in which the trash expires and the computers' nodes restart. */
export async function skipDays({ ledger, ledger: { world }, pool }: Office, days: number) {
  ledger.trace(`${days} DAYS pass`);
  world.epochMs += days * dayMs;
  await world.root.sleep(2_000);
  await pool.settled({ membersOnly: true });
  for (const node of pool.nodes.slice(1)) {
    await node.stop();
    await node.start();
    await pool.settled({ membersOnly: true });
  }
}

/** Corrupts a small file on these nodes, and reads it there so that they notice. */
export async function loseBlocks(
  { ledger, colleague }: Office,
  { name, nodes }: { name: string; nodes: readonly LocalNode[] },
): Promise<void> {
  ledger.trace(`${nodes.map((node) => node.name)} LOSE the blocks of ${name}`);
  ledger.count("lost blocks");
  const text = (await colleague.contents()).get(name);
  for (const node of nodes) corrupt(node, [text]);
  for (const node of nodes) await (await node.fetch(`/api/files/${poolFolder}${name}`)).bytes();
}
