// Declares the engines, rules and settings that a node provides to its file operations.

import type { Relocation } from "../../../shared/files/file_ids.ts";
import type { FolderMove, Lineage } from "../../../shared/files/lineage.ts";
import type { LinkedUntil } from "../../../shared/files/linked_versions.ts";
import type { PolicyForm } from "../../../shared/upkeep/policies/policy.ts";
import type { Durations } from "../../platform/work/durations.ts";
import type { LinkPorts } from "../blocks/link.ts";
import type { Catalog } from "../names/catalog.ts";
import type { FreshCatalog } from "../names/fresh_page.ts";
import type { Records } from "../names/records.ts";
import type { Activity } from "./activity.ts";
import type { BucketRules } from "./new_versions.ts";
import type { ChangePorts } from "./write_options.ts";
import type { TrashMove } from "./version_queries.ts";
import type { VersionRetention } from "../../../shared/files/version_retention.ts";
import type { EarlyPurge } from "../../../shared/upkeep/health/early_purge.ts";
import type { Content } from "../../../shared/upkeep/replication/contents.ts";
import type { ReaderChange } from "../../../shared/access/people/past_rights.ts";

/** The engines, rules and settings on which all parts of a pool run. */
export interface PoolPorts extends LinkPorts, ChangePorts {
  readonly records: Pick<Records, "read" | "change" | "assertDecidable">;
  readonly catalog: Catalog;
  readonly freshCatalog: FreshCatalog;
  readonly buckets: BucketRules;
  readonly policies: FormRules;
  readonly holds: HoldRules;
  readonly renames: RenameRules;
  readonly activity: Pick<Activity, "countPush" | "readOn" | "imports">;
  /** Records the durations of successful transfers. */
  readonly timings: Readonly<Record<"push" | "pull" | "first_byte", Durations>>;
  /** The name of this node, which becomes the writer of files pushed here. */
  readonly nodeName: string;
  /** True for the pool that stores internal records. It can access all names. */
  readonly isOwn?: boolean;
  /** How long replaced and deleted files are kept. */
  readonly retention: VersionRetention;
  /** In ms since the epoch. */
  readonly now: () => number;
  /** How long this process has slept since its start. */
  readonly sleptMs: () => number;
  /** Protects a content from all collectors during its rename. Returns false if it cannot. */
  readonly leaseContent?: (content: Content, signal?: AbortSignal) => Promise<boolean>;
  /** Whether some user may read the first name, but not the second. Absent without users. */
  readonly losesReaders?: ((from: string, to: string) => Promise<boolean>) | undefined;
  /** Like losesReaders(), but only for users who see the first name's trash. */
  readonly losesWriters?: ((from: string, to: string) => Promise<boolean>) | undefined;
  /** Whether some member owns the second name, but not the first. Absent without users. */
  readonly gainsOwner?: ((from: string, to: string) => Promise<boolean>) | undefined;
  /** Compares who would see the versions of one name under another. Absent without users. */
  readonly compareReaders?: ((move: ReaderMove) => Promise<ReaderChange>) | undefined;
  /** The feature that versions need for an audience or a displaced ID. If absent, it is on. */
  readonly privatePast?: FeatureSwitch;
  /** The feature of data sets. Until it is on, no write looks for one. */
  readonly frozen?: FeatureSwitch;
  /** Looks up when the last share link to a file version expires. Absent if links are unused. */
  readonly linkedUntil?: LinkedUntil;
  /** Records a renamed file's new name in the share links that serve its current version. */
  readonly relocateLinks?: (catalog: Catalog, relocation: Relocation) => Promise<void>;
  /** Records a purge for the health report. It never rejects. */
  readonly reportPurge?: (purge: EarlyPurge) => Promise<void>;
}

/** A feature of the pool, which is enabled when it is first needed. */
export interface FeatureSwitch {
  isOn(): boolean;
  /** @throws {SkyringError} as Features.use() */
  enable(): Promise<void>;
}

/** The move of a file. `now` is a hybrid time in ms. */
export interface ReaderMove {
  readonly from: string;
  readonly to: string;
  readonly now: number;
  /** The rename of its folder, if the folder's permissions have already moved. */
  readonly folder?: Pick<TrashMove, "from" | "to" | "isCarried"> | undefined;
}

/** What holds ask of the pool (engine/jobs/undo/holds.ts). Times in ms since the epoch. */
export interface HoldRules {
  /** From when on the replaced versions of a name must stay; undefined without a hold. */
  since(name: string): number | undefined;
  /** The same after a look for a mass change that has no hold yet. @throws as Pool */
  check(name: string): Promise<number | undefined>;
  isAny(): boolean;
}

/** What the pool knows about the renames of folders (engine/jobs/folders/rename_records.ts). */
export interface RenameRules {
  /** The renames that are recent enough to have a past. */
  lineage(): Promise<Lineage>;
  /** Like lineage(), but omits corrupt records instead of throwing. Not for permission checks. */
  intactLineage(): Lineage;
  /** The folder renames whose trash is still under the old name, oldest first. */
  pending(): Promise<readonly FolderMove[]>;
  noteTrashMoved(move: FolderMove): Promise<void>;
}

/** What policies ask of the pool. */
export interface FormRules {
  policyFor(name: string): PolicyForm | undefined;
  /** Call it before the first shard. @throws {SkyringError} as Features.use() */
  useCodes(signal: AbortSignal | undefined): Promise<void>;
}
