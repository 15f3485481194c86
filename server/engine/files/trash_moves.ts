// Takes the trash of a renamed folder to its new name (past/moved_trash.ts). A rename
// does that as its last step. For a rename by release 0.5.0, the first look at that trash does.
//
// Invariants: the new record has a version before the old one loses it, so each step can be
// repeated. Renames are followed in their order, since a trash may pass through several names.

import { isRefusal, SkyringError } from "../../../shared/base/errors.ts";
import { decodeEntry, type FileEntry } from "../../../shared/files/file_entry.ts";
import { moveHeader } from "../../../shared/files/file_labels.ts";
import { fileKey } from "../../../shared/files/file_record.ts";
import { type FolderMove, type Lineage, movedName } from "../../../shared/files/lineage.ts";
import {
  versionsToMove,
  withMovedVersions,
  withoutMovedVersions,
} from "../../../shared/files/past/moved_trash.ts";
import { checkOldName } from "../../../shared/base/name.ts";
import { forEachConcurrent } from "../../platform/work/semaphore.ts";
import { scanCatalog, type ScanPorts } from "../names/catalog_scan.ts";
import type { FreshCatalog } from "../names/fresh_page.ts";
import type { Activity } from "./activity.ts";
import { readRecord } from "./file_records.ts";
import type { RemovalPorts } from "./file_removal.ts";
import type { RenameRules } from "./past_files.ts";

interface Ports extends Omit<RemovalPorts, "clock">, Pick<ScanPorts, "clock"> {
  readonly renames: RenameRules;
  readonly freshCatalog: FreshCatalog;
  readonly activity: Pick<Activity, "countPush">;
}

const namesAtOnce = 32;

/** The moves of trashes on one node. */
export class TrashMoves {
  readonly #ports: Ports;
  #running: Promise<void> | undefined;

  constructor(ports: Ports) {
    this.#ports = ports;
  }

  /** Finishes the renames that concern a prefix. @throws {SkyringError} as Pool.remove() */
  async follow(prefix: string): Promise<void> {
    const concerns = (name: string) => name.startsWith(prefix) || prefix.startsWith(name);
    // A run that is under way may have begun before the rename ended, so one more may be needed.
    for (let turn = 0; turn < 2; turn++) {
      if (!(await this.#due()).some(({ from, to }) => concerns(from) || concerns(to))) return;
      await (this.#running ??= this.#moveAll().finally(() => this.#running = undefined));
    }
  }

  /** The same before a read, which must also work while the pool cannot write. */
  async tryToFollow(prefix: string): Promise<void> {
    await this.follow(prefix).catch((error) => {
      if (!isRefusal(error)) throw error;
    });
  }

  /** While both markers have the id of a move, its job still needs the old records. */
  async #due(): Promise<readonly FolderMove[]> {
    const idOf = (folder: string) => this.#entryOf(folder).current?.headers?.[moveHeader];
    return (await this.#ports.renames.pending())
      .filter(({ from, to }) => idOf(from) === undefined || idOf(from) !== idOf(to));
  }

  async #moveAll(): Promise<void> {
    const ports = this.#ports;
    ports.assertWritable();
    if (!await ports.freshCatalog()) {
      const text = "Cannot move the trash of a renamed folder: too few nodes responded";
      throw new SkyringError("no_quorum", text, { retriable: true });
    }
    const lineage = await ports.renames.lineage();
    for (const move of await this.#due()) {
      for await (const page of scanCatalog(ports, { kind: "file", prefix: move.from })) {
        const names = page.filter(({ key: { name }, value }) =>
          versionsToMove(decodeEntry(value), { name, lineage, move, now: ports.now() }).length >
            0 &&
          checkOldName(movedName(name, move).replace(/\/$/, "")).ok
        );
        await forEachConcurrent(
          names,
          namesAtOnce,
          ({ key }) => ports.activity.countPush(() => this.#moveName(key.name, { lineage, move })),
        );
      }
      await ports.renames.noteTrashMoved(move);
    }
  }

  async #moveName(
    name: string,
    { lineage, move }: { readonly lineage: Lineage; readonly move: FolderMove },
  ): Promise<void> {
    const { histories, holds, losesReaders, gainsOwner, now } = this.#ports;
    const source = decodeEntry((await readRecord(this.#ports, name)).last);
    const to = movedName(name, move);
    const versions = versionsToMove(source, { name, lineage, move, now: now() });
    if (versions.length === 0) return;
    await holds.check(name);
    const deleted = versions.filter(({ fate }) => fate !== "moved");
    if (deleted.length > 0) {
      await histories.change(to, {
        edit: (target) =>
          withMovedVersions(target, { source, versions: deleted, move, now: now() }),
        cause: () => ({ isRoutine: true }),
      });
      // A link must move with its deleted file, so that it works again after a restore.
      const { fileId } = source.gone ?? {};
      if (fileId !== undefined && fileId === this.#entryOf(to).gone?.fileId) {
        await this.#ports.relocateLinks?.(this.#ports.catalog, { fileId, name: to, from: name });
      }
    }
    // Otherwise a member could take a folder home, and purge what others had deleted in it.
    const leavesTrace = await losesReaders?.(move.from.replace(/[^/]*\/$/, ""), to) === true ||
      await gainsOwner?.(name, to) === true;
    const moved = { name, move, versions, leavesTrace };
    const edit = (entry: FileEntry) => withoutMovedVersions(entry, moved);
    await histories.change(name, { edit, keepsTime: true });
  }

  #entryOf(name: string): FileEntry {
    return decodeEntry(this.#ports.catalog.getAny(fileKey(name))?.value);
  }
}
