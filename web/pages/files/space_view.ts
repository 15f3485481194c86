// The data for the "Space" page.

import type { FolderSpace, FreeSpace, SpaceBytes } from "../../../shared/files/space_usage.ts";
import type { People } from "../base/words.ts";
import type { Room } from "../../../shared/upkeep/health/problem.ts";
import type { HeldView } from "./holds.tsx";

/** The space on the nodes' disks. `used`, `capacity` and `room` are the overview's figures. */
export interface DiskUsage {
  readonly used: number;
  readonly capacity: number;
  readonly room: Room;
  /** Each category with all its copies. */
  readonly bytes: SpaceBytes;
  readonly unusedBytes: number;
  /** Whether `unusedBytes` comes from a sample. */
  readonly isEstimate: boolean;
  /** When the last unused block is due for deletion. */
  readonly dueAt: number;
  /** Whether a conversion is running, which ends by deleting the unused blocks. */
  readonly isConverting: boolean;
  /** The nodes that have not reported their unused blocks. */
  readonly uncountedNodes: readonly string[];
}

export interface SpaceView extends FolderSpace, HeldView {
  readonly now: number;
  /** The pool's clock when the space was measured. A purge keeps later changes. */
  readonly until: number;
  readonly folder: string;
  /** A member's home folder; undefined for an admin. */
  readonly home: string | undefined;
  readonly people: People;
  /** The folders that a member has inherited from removed users. */
  readonly inherited: readonly string[];
  /** The pool's retention, or that of the folder's bucket if it is shorter. */
  readonly retentionMs: number;
  /** Undefined while the index is incomplete. */
  readonly free: FreeSpace | undefined;
  /** Set only for the whole pool. */
  readonly disks: DiskUsage | undefined;
}
