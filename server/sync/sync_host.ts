// The interface between the sync engine and the program that runs it. One engine syncs one local
// folder with one pool folder, and a process can run several.

import { sha256Text, toHex } from "../../shared/base/hash.ts";
import type { Flow } from "../../shared/sync/direction.ts";
import type { SyncDetails } from "../../shared/team/computers/sync_report.ts";
import type { FailedFile } from "../command/command.ts";
import type { WatchThread } from "../platform/disk/watch_thread.ts";
import type { SpaceBudget } from "../transfer/local/space_budget.ts";
import type { FolderChoice } from "../../shared/team/computers/sync_settings.ts";
import type { SyncControls } from "./sync_controls.ts";
import type { SyncContext } from "./sync_context.ts";

/** The error message for a local change in a folder that is read-only for the user. */
export const readOnlyReason =
  "this folder is read-only for you, so your change stays on this computer; undo the change, " +
  "or move your copy elsewhere";

/** A confirmation that sync needs from the user. The affected changes wait for the answer. */
export interface SyncQuestion {
  readonly kind: "deletion" | "pool" | "restore" | "rename" | "rollback" | "space" | "upload";
  /** The question's ID: a hash of the affected paths, so an answer never applies to other files. */
  readonly id: string;
  readonly text: string;
  readonly choices: readonly { readonly value: string; readonly label: string }[];
  /** The number of files that are not uploaded because ransomware may have written them. */
  readonly suspicious?: number;
}

/** How much of the current batch of changes is done. */
export type SyncProgress = Readonly<NonNullable<SyncDetails["progress"]>>;

/**
 * The status of one synced folder. While a pass runs, the failures, conflicts, questions and
 * remarks are still those of the previous pass.
 */
export interface SyncStatus {
  readonly phase: "scanning" | "transferring" | "idle" | "error";
  /** The pool folder's current name. */
  readonly folder: string;
  readonly flow?: Flow | undefined;
  readonly progress?: SyncProgress | undefined;
  readonly failed: readonly FailedFile[];
  /** The paths of the first few existing conflict copies, relative to the synced folder. */
  readonly conflicts: readonly string[];
  readonly questions: readonly SyncQuestion[];
  /** Messages about files that were skipped on purpose. */
  readonly remarks: readonly string[];
  /** Whether a pattern excludes previously synced files, or a deselected folder has edits. */
  readonly hasStoppedFiles?: boolean;
  /** How many files that are still being written, or folder renames, wait for a later pass. */
  readonly postponed?: number;
  /** Why the whole pass failed. */
  readonly error?: unknown;
}

/** The status of a folder before its first pass. */
export function firstStatus(folder: string, options: SyncContext["options"]): SyncStatus {
  const lists = { failed: [], conflicts: [], questions: [], remarks: [] };
  return { phase: "scanning", folder, flow: options.flow ?? options.savedFlow, ...lists };
}

/** What the shares of `sync --all` inherit from the home folder. */
export interface HomeBinding extends Flow {
  readonly pool: string;
  readonly excludes?: readonly string[] | undefined;
}

/** Optional services that the calling program provides to the engine. */
export interface SyncHost {
  readonly controls?: SyncControls;
  /** The ID by which this computer takes locks. Without it, sync ignores all locks. */
  readonly lockHolder?: string;
  /** Returns the pending choices that this engine must apply. */
  choices?(): readonly FolderChoice[];
  /** Receives the deselected subfolders, and those of them that the pool does not have. */
  onSelection?(deselected: readonly string[], localOnly: readonly string[]): void;
  /** A saved request to deselect all but one subfolder. The engine clears it once it is stored. */
  readonly onlyFolder?: { read(): { id: string; name: string } | undefined; clear(): void };
  /** Stops syncing this share. Only with it does sync ask before downloads that do not fit. */
  deselect?(): void;
  /** The disk space that the engines of one process share. */
  readonly space?: SpaceBudget;
  /** The thread in which the engines of one process watch their folders. */
  readonly watchThread?: WatchThread;
  /** If true, nudged() also reports changes in the pool, so the engine does not poll for them. */
  readonly watchesPool?: boolean;
  /** Returns the user's answer to a question, or undefined, in which case the next pass re-asks. */
  ask?(question: SyncQuestion): string | undefined;
  /** Receives frequent status updates. The engine awaits only the last call of a pass. */
  onStatus?(status: SyncStatus): Promise<void> | void;
  /** Resolves when sync should run again, as after a new login or an answer, or on abort. */
  nudged?(signal: AbortSignal): Promise<void>;
  /** Whether a pool path is read-only. Local changes to it are kept and reported, not uploaded. */
  isReadOnly?(name: string): boolean;
  /**
   * Whether the local folder is still the one to sync. The engine checks before each pass and each
   * deletion, and changes nothing while the result is false.
   */
  isPresent?(): boolean;
  /** Awaited before each batch of deletions in the pool. A rejection fails the pass. */
  beforeDeleting?(signal: AbortSignal): Promise<void>;
  /** Called before each deletion in the pool. Returns an operation ID by which it can be undone. */
  tagDeletion?(): string | undefined;
  /** Called after each upload of a file, with its local modification time. */
  onUploaded?(mtime: number): void;
  /** Returns the ID of the logged-in user, which is saved with the folder's state. */
  userId?(): Promise<string>;
  /** Receives the folder's pool, exclusions and direction at the start of each pass. */
  onBound?(binding: HomeBinding): void;
  /** Only for a share: returns what onBound() has last reported for the home folder. */
  homeBinding?(): HomeBinding | undefined;
  /** Makes the first pass download missing files instead of deleting them in the pool. */
  readonly restoresMissing?: boolean;
  /**
   * A time when the pool folder was known to have the path given to sync. Sync asks the pool for
   * renames since this time, which works even if the folder has no files.
   */
  readonly namedAt?: number;
}

/** Passes questions to the host, and collects those that remain unanswered. */
export class Questions {
  readonly #declined = new Set<string>();
  readonly #open = new Map<string, SyncQuestion>();
  readonly #host: SyncHost;

  constructor(host: SyncHost) {
    this.#host = host;
  }

  get open(): SyncQuestion[] {
    return [...this.#open.values()];
  }

  /** Returns the host's answer, or else the result of `prompt`, which asks the user directly. */
  async ask(
    { names, ...rest }: Omit<SyncQuestion, "id"> & { readonly names: readonly string[] },
    prompt: () => Promise<string | undefined>,
  ): Promise<string | undefined> {
    const id = toHex(sha256Text([rest.kind, ...names.toSorted()].join("\n"))).slice(0, 32);
    const given = this.#host.ask?.({ ...rest, id });
    const answer = rest.choices.some(({ value }) => value === given) ? given : await prompt();
    if (answer === undefined) this.#open.set(id, { ...rest, id });
    return answer;
  }

  /** Asks the user a yes-or-no question, unless they have declined it before. */
  async confirms({ confirm, signal }: SyncContext, question: string): Promise<boolean> {
    if (this.#declined.has(question)) return false;
    const answer = await confirm(question, signal);
    if (answer === false) this.#declined.add(question);
    return answer === true;
  }

  /** Discards unanswered questions of these kinds. Sync asks again if they still apply. */
  clear(...kinds: readonly SyncQuestion["kind"][]): void {
    for (const [id, { kind }] of this.#open) if (kinds.includes(kind)) this.#open.delete(id);
  }
}
