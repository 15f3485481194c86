// What a node reports about itself: its phase, its profile for the netmap, its status and the ring.

import { asSlot, lineageBeginning, type NodeId } from "../../../../shared/base/ids.ts";
import { replicasDefault, slotCount } from "../../../../shared/base/limits.ts";
import { balanceOf } from "../../../../shared/cluster/ring/balance.ts";
import { inRingOrder } from "../../../../shared/cluster/ring/token.ts";
import type { Profile } from "../../../../shared/cluster/membership/profile.ts";
import {
  isGone,
  type NodeSnapshot,
  type StatusSnapshot,
} from "../../../../shared/cluster/membership/status.ts";
import { voterCount } from "../../../../shared/cluster/ring/voters.ts";
import type { ConsensusDriver } from "../../../engine/cluster/consensus/consensus_driver.ts";
import { knownFeatures, version } from "../../../../shared/base/version.ts";
import type { Netmap } from "../../../engine/cluster/membership/netmap.ts";
import { createPhaseHolder, type PhaseFacts } from "../../../engine/cluster/membership/phases.ts";
import type { CopyCount } from "../../../../shared/upkeep/replication/copy_count.ts";
import type { Ready, RingSnapshot } from "../../../api/app/services.ts";
import { createTrafficLog, type TrafficLog } from "../../../api/rest/pool/traffic_log.ts";
import { httpForOthers } from "../../../platform/net/addresses/http_address.ts";
import {
  type OwnFacts,
  type Refusal,
  refusalOf,
  writeRefusalOf,
} from "../../../../shared/upkeep/health/readiness.ts";
import type { CommonParts } from "../base/engine_parts.ts";
import { VoteWait } from "../../../../shared/upkeep/health/vote_wait.ts";
import { sha256Text, toHex } from "../../../../shared/base/hash.ts";
import type { NodeEngines } from "../engines/node_engines.ts";
import type { Workers } from "../../../platform/work/workers.ts";

export interface NodeViewOptions extends Pick<CommonParts, "config" | "seat" | "disk" | "network"> {
  readonly workers: Pick<Workers, "snapshot">;
  readonly engines: NodeEngines;
  /** The copies that this node has counted. */
  readonly copies: () => CopyCount | undefined;
  readonly now: () => number;
  /** Whether this node has an order to leave. */
  readonly leaving: () => boolean;
  /** What is wrong with the clock or the disk. */
  readonly fault: () => Refusal | undefined;
  /** HTTP base URL for this machine and line address; null until they listen. */
  readonly http: () => string | null;
  readonly line: () => string | null;
}

export interface NodeView {
  /** Updates the phase. @returns true when its name changed */
  update(): boolean;
  profile(): Profile;
  status(): StatusSnapshot;
  nodes(): readonly NodeSnapshot[];
  /** Whether the node has joined, can write, and can vote. */
  ready(): Ready;
  /** Why it is not ready; undefined when it is. */
  refusal(): Refusal | undefined;
  /** Whether clients may try changes. A change still fails when its own deciders do not answer. */
  acceptsChanges(): Ready;
  /** Files of users in the catalog. */
  fileCount(): number;
  ring(): Omit<RingSnapshot, "chord">;
}

/** The view of one node. @throws never */
export function createNodeView(options: NodeViewOptions): NodeView {
  const { seat, disk, engines, network: { host, netmap, consensus } } = options;
  const startedAt = options.now();
  const holder = createPhaseHolder(startedAt);
  const votingRefusal = followVoting(options);
  const traffic = createTrafficLog();

  const profile = (): Profile => {
    const use = engines.store.use();
    const agreed = consensus.status();
    const { missing, surplus } = engines.repair.view;
    const unused = engines.repair.unusedBlocks();
    const tabs = engines.tabs.sketch();
    const copies = options.copies();
    const [http, addresses] = [options.http(), host.addresses()];
    return {
      name: seat.name,
      zone: seat.zone,
      bootId: disk.identity.bootId,
      version,
      features: knownFeatures,
      http: http && httpForOthers({ http, addresses }),
      line: options.line(),
      addresses,
      phase: holder.now(),
      capacity: use.capacityBytes,
      used: use.blockBytes,
      metadata: use.metadataBytes,
      blocks: { held: use.blocks, wanted: missing, surplus, ...unused > 0 && { unused } },
      epoch: agreed.roster?.epoch ?? 0,
      arriving: agreed.arriving,
      ready: ready().ready,
      ...(tabs.count === 0 ? {} : { tabs }),
      ...(copies === undefined ? {} : { copies }),
    };
  };

  const ownFacts = (): OwnFacts => {
    const { founds, member, readOnly } = consensus.status();
    return { founds, member, readOnly, paused: netmap.paused(), fault: options.fault() };
  };

  const refusal = ({ reads = true } = {}): Refusal | undefined => {
    const voting = votingRefusal();
    return refusalOf(ownFacts(), {
      voting: reads ? voting : undefined,
      synced: engines.sync.canServe,
    });
  };

  const acceptsChanges = (): Ready => asReady(writeRefusalOf(ownFacts()));
  const ready = (): Ready => asReady(refusal({ reads: !areVotersFewer(consensus) }));

  const nodes = (): readonly NodeSnapshot[] => netmap.snapshot();

  return {
    update: () => holder.update(factsOf(options), options.now()) !== undefined,
    profile,
    ready,
    refusal,
    fileCount: () => Math.max(0, engines.catalog.userFiles - engines.catalog.index.markers),
    acceptsChanges,
    nodes,
    status: () =>
      statusOf(options, {
        own: profile(),
        nodes: nodes(),
        startedAt,
        writable: acceptsChanges(),
        traffic,
      }),
    ring: () => ringOf(netmap, nodes()),
  };
}

function asReady(refusal: Refusal | undefined): Ready {
  return refusal === undefined ? { ready: true } : { ready: false, reason: refusal.reason };
}

/** @returns a function that says why the node cannot vote yet, unless waiting would not help */
function followVoting({ disk, network }: NodeViewOptions): () => Refusal | undefined {
  const { self, netmap, consensus } = network;
  const wait = new VoteWait();
  const countServedSlots = (): number => {
    let count = 0;
    for (let slot = 0; slot < slotCount; slot++) if (consensus.answers(asSlot(slot))) count++;
    return count;
  };
  return () => {
    const { roster, arriving, awaited } = consensus.status();
    return wait.refusal({
      self,
      council: roster?.council ?? [],
      livingMembers: roster?.members.filter(({ id }) => !isGone(netmap.stateOf(id))).length ?? 0,
      arriving,
      needsOfflineNodes: awaited.size > 0,
      countServedSlots,
    }, disk.awake.now());
  };
}

function factsOf(options: NodeViewOptions): PhaseFacts {
  const { engines, network: { host, netmap, consensus } } = options;
  const agreed = consensus.status();
  const use = engines.store.use();
  return {
    peers: host.connected().length,
    members: agreed.roster?.members.length ?? 0,
    isMember: agreed.member,
    founds: agreed.founds,
    leaving: options.leaving(),
    council: { answering: agreed.livingCouncil, size: agreed.roster?.council.length ?? 0 },
    paused: netmap.paused(),
    catalog: { complete: engines.sync.synced, records: engines.catalog.count("file") },
    wantedKnown: engines.repair.view.known,
    wanted: engines.repair.view.missing,
    held: use.blocks,
    full: use.full,
  };
}

function statusOf(
  options: NodeViewOptions,
  parts: {
    readonly own: Profile;
    readonly nodes: readonly NodeSnapshot[];
    readonly startedAt: number;
    readonly writable: Ready;
    readonly traffic: TrafficLog;
  },
): StatusSnapshot {
  const { own } = parts;
  const { host, netmap, consensus } = options.network;
  const agreed = consensus.status();
  const row = parts.nodes.find((node) => node.id === host.self);
  const { share, waitsFor } = netmap.undecided();
  const { taken, given } = parts.traffic.sample(options.now(), {
    wanted: own.blocks.wanted,
    peers: host.peers(),
  });
  return {
    ...own,
    name: row?.name ?? own.name,
    id: host.self,
    state: "alive",
    tokens: row?.tokens ?? 0,
    share: row?.share ?? 0,
    roundTripMs: 0,
    lastSeenAt: options.now(),
    group: options.config.group,
    startedAt: parts.startedAt,
    roster: {
      epoch: own.epoch,
      lineage: agreed.roster?.lineage ?? "",
      foundedAt: agreed.roster?.foundedAt ?? 0,
      formerLineages: [agreed.roster?.parent ?? [], agreed.roster?.older ?? []].flat()
        .map(({ lineage }) => lineageBeginning(lineage)),
      members: agreed.roster?.members.length ?? 0,
      council: agreed.roster?.council ?? [],
      features: agreed.roster?.features?.map(({ name }) => name) ?? [],
    },
    catalogDigest: digestOf(options.engines.catalog),
    writable: parts.writable.ready,
    undecided: { share, waitsFor: waitsFor.map(netmap.nameOf) },
    rates: { bytesIn: taken.at(-1) ?? 0, bytesOut: given.at(-1) ?? 0 },
    workers: options.workers.snapshot(),
  };
}

/**
 * Hashes the catalog's fingerprint. Every user may read the status, and the difference between two
 * plain fingerprints would confirm a guess at the name of another user's file.
 */
function digestOf(catalog: NodeEngines["catalog"]): string {
  return toHex(sha256Text(toHex(catalog.fingerprint({ depth: 0, index: 0 }).sum)));
}

/** Members in ring order with their neighbours, and runs of slots with the same owners. */
function ringOf(
  netmap: Netmap,
  nodes: readonly NodeSnapshot[],
): Omit<RingSnapshot, "chord"> {
  const roster = netmap.roster();
  if (roster === undefined) return { epoch: 0, slotCount, nodes: [], slots: [], zones: [] };
  const placed = netmap.placement();
  const around = inRingOrder(nodes);
  const at = (index: number): NodeId | null =>
    around.length < 2
      ? null
      : (around[(index + around.length) % around.length]?.id ?? null) as NodeId | null;
  const runs: { from: number; to: number; owners: readonly string[] }[] = [];
  for (let slot = 0; slot < slotCount; slot++) {
    const owners = placed.ownersOf(asSlot(slot), replicasDefault);
    const last = runs.at(-1);
    if (last?.owners.every((id, place) => id === owners[place])) last.to = slot;
    else runs.push({ from: slot, to: slot, owners });
  }
  return {
    epoch: roster.epoch,
    slotCount,
    nodes: around.map((node, index) => ({
      id: node.id,
      name: node.name,
      position: node.position,
      tokens: node.tokens,
      predecessor: at(index - 1),
      successor: at(index + 1),
    })),
    slots: runs,
    zones: [...balanceOf(placed, replicasDefault).zones].map(([zone, part]) => ({ zone, ...part })),
  };
}

/**
 * Whether the pool is going from five voters to three. All members then read their slots at once,
 * and those of waiting clients first. If none were ready, a load balancer would use none.
 */
function areVotersFewer(consensus: ConsensusDriver): boolean {
  const { roster, arriving, settledEpoch } = consensus.status();
  if (arriving === 0 || roster === undefined || voterCount(roster) === 5) return false;
  return consensus.history().some((past) =>
    settledEpoch > 0 && past.epoch >= settledEpoch && voterCount(past) === 5
  );
}
