// The faults of a run, at random times by the profile's rates, and what an operator would do about
// them. Each node also gets a liveness opinion (often wrong), asks to join while it is outside,
// expels the dead, and exits when it may.

import type { NodeId } from "../../shared/base/ids.ts";
import { useCatalogs } from "./catalogs.ts";
import { damageRow, repairRows } from "./damage.ts";
import { feed, pauseNode, plan, resumeNode, type SimNode, startNode } from "./sim_node.ts";
import { offerRecords } from "./offering.ts";
import { calmNetwork } from "./sim_network.ts";
import { operateOnce } from "./operator.ts";
import { askForErasure } from "./points.ts";
import { sweepRegisters } from "./sweeps.ts";
import { followRule } from "./upgrade.ts";
import { askForVoters, zoneOf } from "./voters.ts";
import { addNode, crash, upNodes, type World } from "./world.ts";

const capacity = 10 * 2 ** 30;
const hourMs = 3_600_000;
/** A member that was dead for this long is to be expelled. */
const graceMs = 2_000;

/** Starts a node, its liveness opinions and its exit. */
export function launch(world: World, node: SimNode): void {
  startNode(world, node);
  if (!node.leaving) {
    feed(world, node, {
      kind: "begin",
      capacity,
      zone: zoneOf(world, node),
      founds: node.founds,
      wallMs: Math.round(world.queue.now),
      salt: "00".repeat(16),
    });
  }
  care(world, node);
}

/** Founds a lineage at a node that was never started. */
export function found(world: World, founder: SimNode): void {
  founder.founds = "at once";
  launch(world, founder);
}

/** Founds the pool at a new node, and lets the others join it. */
export function populate(world: World, count: number): void {
  useCatalogs(world);
  found(world, addNode(world));
  for (let index = 1; index < count; index++) launch(world, addNode(world));
}

/** Makes faults of all kinds until `until`. */
export function startNemesis(world: World, until: number): void {
  const { profile } = world;
  world.network.faults = profile.network;
  const every = (meanMs: number, fault: (world: World) => unknown) => {
    if (meanMs === 0) return;
    const next = () => {
      const wait = -Math.log(1 - world.prng.next()) * meanMs;
      world.queue.put(world.queue.now + wait, () => {
        if (world.queue.now >= until) return;
        fault(world);
        next();
      });
    };
    next();
  };
  every(profile.crashEveryMs, crashOne);
  every(profile.splitEveryMs, splitOnce);
  every(profile.fullEveryMs, fillDisk);
  every(profile.pauseEveryMs, pauseOne);
  every(profile.clockEveryMs, setClock);
  every(profile.wipeEveryMs, wipeOne);
  every(profile.damageEveryMs, () => damageRow(world, world.prng.pick(running(world))));
  every(profile.joinEveryMs, joinOne);
  every(profile.leaveEveryMs, leaveOne);
  every(profile.expelEveryMs, expelOne);
  every(profile.rivalEveryMs, rivalsAtOnce);
  every(profile.operatorEveryMs, operateOnce);
  every(profile.upgradeEveryMs, upgradeOne);
  every(profile.erasureEveryMs, () => askForErasure(world, world.prng.pick(running(world))));
  every(profile.votersEveryMs, () => askForVoters(world, world.prng.pick(running(world))));
}

/** Ends all faults: the network is whole, and every node runs that can. */
export function calm(world: World): void {
  world.network.faults = calmNetwork;
  world.network.far = new Set();
  world.network.apart = () => false;
  for (const node of world.nodes.values()) {
    node.clockOffMs = 0;
    node.isOld = false;
    node.disk.isFull = false;
    node.disk.damaged.clear();
    node.delayMs = node.fsyncMs = 0;
    if (node.isPaused) resumeNode(node);
    if (node.state === "down") launch(world, node);
  }
}

const running = (world: World) => upNodes(world).filter(({ isPaused }) => !isPaused);

function care(world: World, node: SimNode): void {
  const { machine } = node;
  if (machine === undefined) return;
  const { prng, queue } = world;
  feed(world, node, { kind: "liveness", alive: opinion(world, node) });
  const { roster, member, mayExit, forgotten } = machine.status();
  if (forgotten) return beginAnew(world, node);
  // The last member may leave too. Then the pool is gone, and there is nothing to judge.
  if (mayExit && node.leaving && !member) {
    world.counts.exits += 1;
    crash(world, node);
    node.state = "gone";
    return;
  }
  if (member && node.leaving) {
    feed(world, node, { kind: "propose", proposal: { kind: "leave" } });
  }
  if (member && roster !== undefined) expelDead(world, { node, ids: roster.members });
  repairRows(world, node);
  if (member) offerRecords(world, node);
  if (member && roster && world.profile.upgradeEveryMs > 0) followRule(world, node, roster);
  if (prng.chance(0.5)) report(world, node);
  if (world.catalogs === undefined) {
    feed(world, node, { kind: "copied", epoch: roster?.epoch ?? 0 });
  } else {
    world.catalogs.compare(node);
    if (member && prng.chance(0.3)) sweepRegisters(world, node);
  }
  plan(world, node, queue.now + prng.between(150, 350), () => care(world, node));
}

/** A node that was declared lost returns as a new one, with its old catalog. */
function beginAnew(world: World, node: SimNode): void {
  crash(world, node);
  node.state = "gone";
  // Its registers went with its identity. Others may wait for them until it is declared lost.
  world.wiped.add(node.id);
  world.counts.returned += 1;
  const next = addNode(world);
  Object.assign(next.disk.catalog, node.disk.catalog);
  launch(world, next);
}

function opinion(world: World, node: SimNode): NodeId[] {
  const mistakes = world.network.faults === calmNetwork ? 0 : world.profile.mistakes;
  return [...world.nodes.values()]
    .filter((other) =>
      other === node ||
      (other.state === "up" && !other.isPaused && !world.network.isCut(node.id, other.id) &&
        !world.prng.chance(mistakes))
    )
    .map(({ id }) => id);
}

function expelDead(
  world: World,
  { node, ids }: { node: SimNode; ids: readonly { readonly id: NodeId }[] },
): void {
  for (const { id } of ids) {
    const silentSince = world.nodes.get(id)?.silentSince ?? 0;
    if (world.queue.now - silentSince > graceMs) {
      feed(world, node, { kind: "propose", proposal: { kind: "expel", id } });
    }
  }
}

/** The netmap's reports as this node has them: from all nodes that it reaches. */
function report(world: World, node: SimNode): void {
  const reports = upNodes(world)
    .filter((other) => !world.network.isCut(node.id, other.id))
    .flatMap(({ id, machine }) => {
      const status = machine?.status();
      if (status?.roster === undefined) return [];
      return { id, epoch: status.roster.epoch, arriving: status.arriving };
    });
  const late = world.prng.int(800);
  plan(world, node, world.queue.now + late, () => feed(world, node, { kind: "reports", reports }));
}

function crashOne(world: World): void {
  const node = world.prng.pick(running(world));
  if (node === undefined) return;
  world.counts.crashes += 1;
  crash(world, node);
  const { incarnation } = node;
  world.queue.put(world.queue.now + world.prng.between(10, world.profile.downMs), () => {
    if (node.state === "down" && node.incarnation === incarnation) launch(world, node);
  });
}

function upgradeOne(world: World): void {
  const node = world.prng.pick(running(world).filter(({ isOld }) => isOld));
  if (node === undefined) return;
  crash(world, node);
  node.isOld = false;
  launch(world, node);
}

function splitOnce(world: World): void {
  if (world.network.far.size > 0) return;
  const ids = world.prng.shuffle([...world.nodes.keys()]);
  const far = new Set(ids.slice(0, 1 + world.prng.int(Math.max(1, ids.length - 1))));
  world.counts.splits += 1;
  world.network.far = far;
  world.network.isOneWay = world.prng.chance(world.profile.oneWay);
  world.queue.put(world.queue.now + world.prng.between(100, world.profile.splitMs), () => {
    if (world.network.far === far) world.network.far = new Set();
  });
}

/** A disk is full for a while. A crash does not change that. */
function fillDisk(world: World): void {
  const disk = world.prng.pick(running(world))?.disk;
  if (disk === undefined || disk.isFull) return;
  disk.isFull = true;
  world.queue.put(world.queue.now + world.prng.between(50, world.profile.fullMs), () => {
    disk.isFull = false;
  });
}

function pauseOne(world: World): void {
  const node = world.prng.pick(running(world));
  if (node === undefined) return;
  world.counts.pauses += 1;
  pauseNode(world, node);
  const { incarnation } = node;
  world.queue.put(world.queue.now + world.prng.between(50, world.profile.pauseMs), () => {
    if (node.isPaused && node.incarnation === incarnation) resumeNode(node);
  });
}

/** One wall clock at a time is wrong. A node that differs from most others stamps nothing. */
function setClock(world: World): void {
  for (const node of world.nodes.values()) node.clockOffMs = 0;
  const node = world.prng.pick(running(world));
  if (node !== undefined) node.clockOffMs = world.prng.between(-hourMs, hourMs);
}

/** A disk is lost. Its node comes back as a new one. */
function wipeOne(world: World): void {
  const node = world.prng.pick(running(world));
  if (node === undefined || running(world).length < 2) return;
  world.counts.wipes += 1;
  crash(world, node);
  node.state = "gone";
  world.wiped.add(node.id);
  launch(world, addNode(world));
}

function joinOne(world: World): void {
  const staying = [...world.nodes.values()].filter((one) => one.state !== "gone" && !one.leaving);
  if (staying.length < world.profile.nodesMax) launch(world, addNode(world));
}

function leaveOne(world: World): void {
  const staying = [...world.nodes.values()].filter((one) => one.state !== "gone" && !one.leaving);
  if (staying.length <= Math.max(1, world.profile.nodesMin)) return;
  const node = world.prng.pick(staying.filter((one) => one.state === "up" && !one.isPaused));
  if (node?.machine?.status().member !== true) return;
  node.leaving = true;
  feed(world, node, { kind: "propose", proposal: { kind: "leave" } });
}

function expelOne(world: World): void {
  const node = world.prng.pick(running(world));
  const members = node?.machine?.status().roster?.members ?? [];
  const victim = world.prng.pick(members);
  if (node === undefined || victim === undefined || members.length < 2) return;
  feed(world, node, { kind: "propose", proposal: { kind: "expel", id: victim.id } });
}

function rivalsAtOnce(world: World): void {
  for (const node of running(world)) {
    const { prng } = world;
    const proposal = prng.chance(0.7)
      ? { kind: "resize", capacity: capacity + prng.int(1_000) } as const
      : { kind: "expel", id: prng.pick([...world.nodes.keys()]) ?? node.id } as const;
    if (prng.chance(0.6)) feed(world, node, { kind: "propose", proposal });
  }
}
