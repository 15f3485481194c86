// Makes the engines of a node over its disk and network, and the pool that the API uses.

import { createLinkedFiles } from "../../../engine/access/links/linked_files.ts";
import type { Cid } from "../../../../shared/base/ids.ts";
import type { VerifiableStore } from "../../../../shared/blocks/block_store.ts";
import { createPoolRecords, type PoolRecords } from "../../../engine/upkeep/rescue/pool_records.ts";
import { Activity } from "../../../engine/files/activity.ts";
import { Imports } from "../../../engine/files/imports.ts";
import { type Holders, sourcesOf } from "../../../engine/blocks/holders.ts";
import { blocksFolder } from "../../../platform/disk/disk_space.ts";
import { openTimeFile } from "../../../platform/disk/time_file.ts";
import { createKeys, type Keys } from "../../../engine/files/keys/keys.ts";
import { Mesh } from "../../../engine/cluster/membership/mesh.ts";
import type { Pool } from "../../../engine/files/pool.ts";
import { createPool } from "../../../engine/files/pool_service.ts";
import { createFindContents } from "../../../engine/access/links/kept_contents.ts";
import type { LinkEngine } from "../../../engine/access/links/link_records.ts";
import { accessRules } from "../../../engine/access/people/directory.ts";
import { OwnRecords } from "../../../engine/files/own/own_records.ts";
import { Converter } from "../../../engine/upkeep/policies/converter.ts";
import type { KnownPolicies } from "../../../engine/upkeep/policies/policy_table.ts";
import type { RepairService } from "../../../engine/upkeep/replication/repair_service.ts";
import type { Buckets } from "../../../engine/files/buckets/bucket_rules.ts";
import { type WantedBuckets, wantedBuckets } from "../../../engine/files/buckets/wanted_buckets.ts";
import { createSets, type Sets } from "../../../engine/files/sets/set_service.ts";
import { setChannelLimits } from "../../../engine/files/sets/set_talk.ts";
import type { TabBlocks } from "../../../engine/blocks/tabs/tab_blocks.ts";
import { makeRing } from "./node_ring.ts";
import type { ChordNode } from "../../../engine/cluster/chord/chord_node.ts";
import { makeCatalog, type NodeCatalog } from "./node_catalog.ts";
import { makeBlocks, type NodeBlocks } from "./node_blocks.ts";
import type { EngineParts } from "../base/engine_parts.ts";
import type { Accounts } from "../../../engine/access/people/accounts.ts";
import { makeAccounts } from "./node_accounts.ts";
import { ChangeFeed } from "../../../engine/team/changes/change_feed.ts";
import { Presence } from "../../../engine/team/computers/presence.ts";
import type { PoolPorts } from "../../../engine/files/pool_ports.ts";
import { makeFiles, type NodeFiles } from "./node_files.ts";
import { makeMesh } from "./node_mesh.ts";
import { makeRepair } from "./node_repair.ts";
import { makeChangeFeed, makePresence } from "./node_team.ts";

export interface NodeEngines extends Omit<NodeCatalog, "spread"> {
  readonly store: VerifiableStore;
  /** The same blocks without verification. It reports those that it quarantines to repair. */
  readonly blockFiles: NodeBlocks["watched"];
  readonly activity: Activity;
  readonly exchange: NodeBlocks["ports"]["exchange"];
  /** Whether a peer has recently sent or fetched a block. */
  readonly isServingBlocks: NodeBlocks["isServing"];
  readonly tabs: TabBlocks;
  readonly directTabs: NodeBlocks["directTabs"];
  readonly mesh: Mesh;
  readonly chord: ChordNode;
  readonly repair: RepairService;
  readonly pool: Pool;
  /** Also reaches the pool's own records. It must not become part of `Services`. */
  readonly wholePool: Pool;
  readonly files: NodeFiles;
  readonly buckets: Buckets;
  readonly own: OwnRecords;
  readonly policies: KnownPolicies;
  readonly converter: Converter;
  readonly wantedBuckets: WantedBuckets;
  readonly accounts: Accounts;
  readonly links: LinkEngine;
  readonly poolRecords: PoolRecords;
  readonly sets: Sets;
  readonly keys: Keys;
  readonly changes: ChangeFeed;
  readonly presence: Presence;
  /** The answering nodes that hold each block. */
  readonly holdersOf: (cids: readonly Cid[]) => Promise<Holders>;
}

/** Makes the engines. @throws as Catalog.open() */
export async function makeEngines(options: EngineParts): Promise<NodeEngines> {
  const { config, network: { host, netmap, features }, conditions } = options;
  const useFeature = (name: string, signal: AbortSignal) => features.use(name, signal);
  const activity = await makeActivity(options);
  const names = await makeCatalog(options);
  const { catalog, recovery, sync, offers, records, settle, freshCatalog, spread } = names;
  const blocks = makeBlocks(options, () => repair);
  const repair = await makeRepair(options, { names, blocks, activity });
  const files = makeFiles(options, {
    names,
    blocks: blocks.ports,
    repair,
    activity,
    own: () => own,
    accounts: () => accounts,
  });
  const wholePool = createPool({ ...files, isOwn: true });
  const own: OwnRecords = new OwnRecords(wholePool, {
    catalog,
    spread,
    useFeature,
  });
  const accounts: Accounts = makeAccounts(options, { catalog, sync, own });
  const pool = createPool({ ...files, ...accessRules(accounts) });
  return {
    catalog,
    recovery,
    recordUpkeep: names.recordUpkeep,
    rollbacks: names.rollbacks,
    sync,
    offers,
    records,
    settle,
    freshCatalog,
    store: blocks.ports.store,
    blockFiles: blocks.watched,
    exchange: blocks.ports.exchange,
    isServingBlocks: blocks.isServing,
    tabs: blocks.tabs,
    directTabs: blocks.directTabs,
    holdersOf: (cids) => sourcesOf(blocks.ports, cids),
    activity,
    repair,
    mesh: makeMesh(options),
    chord: makeRing(options),
    files,
    pool,
    wholePool,
    own,
    accounts,
    buckets: files.buckets,
    policies: files.policies,
    converter: new Converter(files),
    wantedBuckets: wantedBuckets(config.buckets, { pool, own, now: Date.now, conditions }),
    links: makeLinks(files, wholePool),
    poolRecords: createPoolRecords({ ...files, offers, pool, useFeature }),
    sets: createSets({ ...files, channel: host.channel("sets", setChannelLimits) }),
    keys: createKeys({ ...files, members: () => netmap.roster()?.members.length ?? 0 }),
    changes: await makeChangeFeed(options, { ...names, own, assertReadable: files.assertReadable }),
    presence: makePresence(options, catalog),
  };
}

function makeLinks(files: PoolPorts, wholePool: NodeEngines["wholePool"]): LinkEngine {
  const findContents = createFindContents({ ...files, kept: wholePool.kept });
  return {
    findContents,
    files: createLinkedFiles(files),
    openContent: wholePool.openCid,
    readSmallContent: wholePool.smallBlocks,
  };
}

async function makeActivity({ config: { keepMs }, seat }: EngineParts): Promise<Activity> {
  const mark = await openTimeFile(`${blocksFolder(seat.lock.folder)}/imported`);
  return new Activity(() => performance.now(), new Imports({ now: Date.now, keepMs, mark }));
}
