// The catalogs of simulated nodes, by the rules of the real ones (catalog_sync.ts, T4). A node
// notes a decided value before the client's answer, names it to the others, and compares its
// catalog with random ones. Each operation takes the catalog's value along. So every run also shows
// that no catalog brings back an old value or a deleted name. Registers whose disks were lost are
// read from here (H5). A catalog is too old at half the age of tombstones, as in the product.

import type { Lineage } from "../../shared/base/ids.ts";
import type { ConsensusOutput } from "../../shared/cluster/consensus/consensus_port.ts";
import { isOf } from "../../shared/cluster/consensus/chain.ts";
import type { Value } from "../../shared/cluster/consensus/value.ts";
import { simKeys } from "./clients.ts";
import { compareVersions } from "./history.ts";
import { noteUnseen } from "./operator.ts";
import { feed, plan, type SimNode } from "./sim_node.ts";
import { outlivesCopies } from "./sim_settings.ts";
import { upNodes, type World } from "./world.ts";

/** How long a living member without an answer is waited for. */
const compareMsMax = 3_000;

/** Gives the nodes of a world their catalogs, if tombstones live long enough for them. */
export function useCatalogs(world: World): void {
  if (!outlivesCopies(world.profile)) return;
  world.catalogs = {
    decided: (node, { key, value }) => noteDecided(world, node, [[key, value]]),
    known: (node, key) => {
      const isOurs = followChain(node) !== undefined;
      return isOurs && !isOld(world, node) ? node.disk.catalog.values.get(key) : undefined;
    },
    read: (node, output) =>
      answerRead(world, node, { output, until: world.queue.now + compareMsMax }),
    compare: (node) => {
      compareOnce(world, node);
      copyContents(world, node);
    },
  };
}

type Entries = Iterable<readonly [string, Value]>;

/** Takes a decided value, and names it to all nodes within reach. Some messages are lost. */
function noteDecided(world: World, node: SimNode, entries: Entries): void {
  const lineage = followChain(node);
  take(node, entries);
  world.queue.put(world.queue.now + world.prng.between(50, 200), () => {
    for (const other of withinReach(world, node)) {
      if (followChain(other) !== lineage || isOld(world, other)) continue;
      if (world.prng.chance(0.8)) take(other, entries);
    }
  });
}

/** Drops the copies of an ended chain, which are offers now. @returns whose values it copies */
function followChain({ disk, machine }: SimNode): Lineage | undefined {
  const { catalog, isEnding } = disk;
  // A real node's writes are ordered, so it empties its catalog only after the offers are stored.
  const roster = isEnding ? undefined : machine?.status().roster;
  if (roster === undefined || roster.lineage === catalog.lineage) return roster?.lineage;
  if (catalog.lineage !== undefined && !isOf(roster, { lineage: catalog.lineage, epoch: 0 })) {
    catalog.values.clear();
  }
  return catalog.lineage = roster.lineage;
}

/** Compares with all living members, then gives the catalog's entries of these slots. */
function answerRead(
  world: World,
  node: SimNode,
  { output, until }: {
    readonly output: Extract<ConsensusOutput, { kind: "catalog read" }>;
    readonly until: number;
  },
): void {
  const { ask, slots } = output;
  plan(world, node, world.queue.now + world.prng.between(5, 250), () => {
    const lineage = followChain(node);
    const members = node.machine?.status().roster?.members ?? [];
    const living = withinReach(world, node).filter(({ id }) =>
      members.some((one) => one.id === id)
    );
    const following = living.filter((other) => followChain(other) === lineage);
    for (const other of following) take(node, other.disk.catalog.values);
    if (following.length < living.length && world.queue.now < until) {
      return answerRead(world, node, { output, until });
    }
    for (const key of simKeys) {
      const isAsked = slots.some(({ slot }) => world.placement.slotOf(key) === slot);
      if (isAsked) noteUnseen(world, key, [node, ...living]);
    }
    const rowsOf = (slot: number) =>
      simKeys.filter((key) => world.placement.slotOf(key) === slot).flatMap((key) => {
        const value = node.disk.catalog.values.get(key);
        if (value === undefined) return [];
        return [{ key, accepted: value.version, value: withContent(world, { key, value }, node) }];
      });
    const answers = slots.map((one) => ({ ...one, yes: true, rows: rowsOf(one.slot), next: null }));
    feed(world, node, { kind: "catalog rows", ask, slots: answers });
  });
}

/** One comparison with a random node. Every node makes them again and again. */
function compareOnce(world: World, node: SimNode): void {
  const { now } = world.queue;
  const { catalog } = node.disk;
  const lineage = followChain(node);
  if (lineage === undefined) return;
  const others = withinReach(world, node).filter((other) => followChain(other) === lineage);
  const inTouch = isInTouch(node);
  const comparedAt = (one: SimNode) => one.disk.catalog.comparedAt ?? 0;
  if (isOld(world, node)) {
    const isBehind = others.some((other) => !isOld(world, other) && comparedAt(other) > 0);
    if (isBehind) catalog.values.clear();
    else if (!inTouch || others.some((other) => comparedAt(other) > comparedAt(node))) return;
    catalog.comparedAt = now;
  }
  dropOldTombstones(world, node);
  const peer = world.prng.pick(others.filter((other) => !isOld(world, other)));
  const isAlone = node.machine?.status().roster?.members.length === 1;
  if (inTouch && (isAlone || peer !== undefined)) catalog.comparedAt = now;
  if (peer === undefined) return;
  take(node, peer.disk.catalog.values);
  take(peer, catalog.values);
}

/**
 * In a pool of two, the catalog of the member that does not decide is the second copy of all
 * contents (second_contents.ts).
 */
function copyContents(world: World, node: SimNode): void {
  const roster = node.machine?.status().roster;
  const [elder, second, ...others] = roster?.members ?? [];
  if (second?.id !== node.id || others.length > 0) return;
  const decider = withinReach(world, node).find(({ id }) => id === elder?.id);
  const status = decider?.machine?.status();
  const { lineage, epoch = 0 } = roster ?? {};
  if (status?.roster?.lineage !== lineage || status?.roster?.epoch !== epoch) return;
  if (decider === undefined || status.arriving > 0) return;
  const { values } = node.disk.catalog;
  take(node, decider.disk.catalog.values);
  for (const [key, value] of values) {
    values.set(key, withContent(world, { key, value }, node, decider));
  }
  feed(world, node, { kind: "copied", epoch });
}

/** A value with its content, if it has one here or in a register of these nodes. */
function withContent(
  { placement }: World,
  { key, value }: { readonly key: string; readonly value: Value },
  ...nodes: readonly SimNode[]
): Value {
  if (value.content !== undefined) return value;
  const held = nodes.map(({ disk }) => disk.open().rows.get(placement.slotOf(key), key)?.value);
  const same = held.find((one) =>
    one?.content !== undefined && compareVersions(one.version, value.version) === 0
  );
  return same ?? value;
}

function take(node: SimNode, entries: Entries): void {
  const { values } = node.disk.catalog;
  for (const [key, { content: _, ...value }] of entries) {
    const held = values.get(key);
    if (held === undefined || compareVersions(value.version, held.version) > 0) {
      values.set(key, value);
    }
  }
}

function isOld(world: World, { disk: { catalog } }: SimNode): boolean {
  const { now } = world.queue;
  return now - (catalog.comparedAt ?? now) > world.settings.tombstoneAgeMs / 2;
}

function dropOldTombstones(world: World, { disk: { catalog }, startedAt }: SimNode): void {
  if (world.queue.now - startedAt < world.settings.tombstoneRestMs) return;
  const oldest = world.queue.now - world.settings.tombstoneAgeMs;
  for (const [key, { deleted, stamp }] of catalog.values) {
    if (deleted && stamp[0] < oldest) catalog.values.delete(key);
  }
}

function isInTouch({ machine }: SimNode): boolean {
  const status = machine?.status();
  return status?.member === true && !status.readOnly;
}

function withinReach(world: World, { id }: SimNode): SimNode[] {
  return upNodes(world).filter((other) =>
    other.id !== id && !other.isPaused && !world.network.isCut(id, other.id)
  );
}
