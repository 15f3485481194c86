// What a simulated machine and its process consist of.

import type { NodeId } from "../../../shared/base/ids.ts";
import type { VerifiableStore } from "../../../shared/blocks/block_store.ts";
import type { Roster } from "../../../shared/cluster/ring/roster.ts";
import type { Jobs } from "../../../server/engine/upkeep/admin/jobs.ts";
import type { BlockDriver } from "../../../server/engine/blocks/block_driver.ts";
import type { PullPorts } from "../../../server/engine/blocks/pull.ts";
import type { Pool } from "../../../server/engine/files/pool.ts";
import type { Netmap } from "../../../server/engine/cluster/membership/netmap.ts";
import type { Catalog } from "../../../server/engine/names/catalog.ts";
import type { OwnRecords } from "../../../server/engine/files/own/own_records.ts";
import type { Converter } from "../../../server/engine/upkeep/policies/converter.ts";
import type { Policies } from "../../../server/engine/upkeep/policies/policy_service.ts";
import type { KnownPolicies } from "../../../server/engine/upkeep/policies/policy_table.ts";
import type { ReferenceFile } from "../../../server/engine/upkeep/replication/references/reference_file.ts";
import type { RepairService } from "../../../server/engine/upkeep/replication/repair_service.ts";
import type { Database } from "../../../server/platform/disk/database.ts";
import type { Workers } from "../../../server/platform/work/workers.ts";
import type { Disk } from "./disk.ts";

/** A node with its disks. */
export interface Machine {
  readonly id: NodeId;
  readonly disk: Disk;
  readonly database: Database;
  readonly references: ReferenceFile;
  boot: number;
  /** Undefined while it is dead. */
  process: Process | undefined;
  diedAt: number;
}

/** The engines of one start. */
export interface Engines {
  readonly netmap: SimNetmap;
  readonly catalog: Catalog;
  readonly blocks: PullPorts & {
    readonly exchange: BlockDriver;
    readonly unchecked: VerifiableStore;
  };
  readonly repair: RepairService;
  readonly pool: Pool;
  readonly own: OwnRecords;
  readonly policies: KnownPolicies;
  readonly converter: Converter;
  readonly workers: Workers;
  readonly killed: AbortSignal;
  readonly state: { handsOff: boolean };
  /** Brings all decided records into the catalog. */
  catchUp(): Promise<boolean>;
}

/** One start of a machine. */
export interface Process extends Engines {
  readonly orders: Orders;
  adopt(roster: Roster): void;
  kill(): void;
}

/** What an operator can order at a process. */
export interface Orders {
  readonly jobs: Jobs;
  readonly policies: Policies;
  start(): void;
}

/** The part of a netmap that the engines of blocks use. */
export type SimNetmap =
  & Pick<Netmap, "self" | "placement" | "isUsable" | "missedMembers" | "fullMembers">
  & Pick<Netmap, "stateOf" | "lacksNothing" | "nameOf">
  & { readonly roster: () => Roster };
