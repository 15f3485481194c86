// Takes the trash of a renamed folder to its new name, and gives scopes to the traces that stay. A
// rename does this before it frees the old name, so all trash under that name is the folder's own.
//
// Invariant: the new record has a version before the old one loses it, so steps can be repeated.

import { isRefusal, SkyringError, undefinedIf } from "../../../shared/base/errors.ts";
import { decodeEntry, type FileEntry } from "../../../shared/files/file_entry.ts";
import { moveHeader } from "../../../shared/files/file_labels.ts";
import { type ExpiringVersion, fileKey } from "../../../shared/files/file_record.ts";
import { movedName, overlaps } from "../../../shared/base/paths.ts";
import type { FolderMove } from "../../../shared/files/lineage.ts";
import {
  departingVersions,
  withMovedVersions,
  withoutMovedVersions,
} from "../../../shared/files/past/moved_trash.ts";
import { checkOldName } from "../../../shared/base/name.ts";
import { forEachConcurrent } from "../../platform/work/semaphore.ts";
import { scanCatalog } from "../names/catalog_scan.ts";
import { entryOf, readRecord } from "./file_records.ts";
import { unmovedTrash, upgradeEntry } from "../../../shared/formats/v0_7/timed_traces.ts";
import type { TrashMove } from "./version_queries.ts";
import { isHeld } from "../../../shared/files/held_versions.ts";
import type { FilePorts } from "./history_changes.ts";
import { withAudiences } from "./audiences.ts";

const namesAtOnce = 128;

/** The moves of trashes on one node. */
export class TrashMoves {
  readonly #ports: FilePorts;
  #running: Promise<void> | undefined;

  constructor(ports: FilePorts) {
    this.#ports = ports;
  }

  /** As Pool.followRenames(). The oldest goes first, since trash may pass through several names. */
  async follow(prefix: string): Promise<void> {
    const concerns = (name: string) => overlaps(name, prefix);
    // A run that is under way may have begun before the rename ended, so one more may be needed.
    for (let turn = 0; turn < 2; turn++) {
      if (!(await this.#due()).some(({ from, to }) => concerns(from) || concerns(to))) return;
      await (this.#running ??= this.#moveAll().finally(() => this.#running = undefined));
    }
  }

  /** The same before a read, which must also work while the pool cannot write. */
  async tryToFollow(prefix: string): Promise<void> {
    await undefinedIf(isRefusal, this.follow(prefix));
  }

  /** While both markers have the id of a move, its job still needs the old records. */
  async #due(): Promise<readonly FolderMove[]> {
    const idOf = (folder: string) => entryOf(this.#ports, folder).current?.headers?.[moveHeader];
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
      const versionsIn = (entry: FileEntry, name: string) =>
        unmovedTrash(entry, { name, lineage, move, now: ports.now() });
      let after: string | null | undefined;
      while (after !== null) after = await this.movePage({ ...move, versionsIn }, after);
      await ports.renames.noteTrashMoved(move);
    }
  }

  /** As Pool.moveTrash(). The catalog must be fresh. */
  async movePage(given: TrashMove, cursor?: string): Promise<string | null> {
    const [ports, lineage] = [this.#ports, await this.#ports.renames.lineage()];
    const move = { movedAt: ports.now(), ...given };
    const { versionsIn = (entry) => departingVersions(entry, move.from) } = given;
    const departingFrom = (name: string, entry: FileEntry) =>
      versionsIn(upgradeEntry(entry, { name, lineage, isForWrite: true }), name);
    const names: string[] = [];
    const after = cursor === undefined ? undefined : fileKey(cursor);
    for await (const page of scanCatalog(ports, { kind: "file", prefix: move.from, after })) {
      for (const { key: { name }, value } of page) {
        if (departingFrom(name, decodeEntry(value)).length > 0) names.push(name);
      }
      if (names.length >= namesAtOnce) break;
    }
    await forEachConcurrent(names, namesAtOnce, (name) =>
      ports.activity.countPush(async () => {
        const source = decodeEntry((await readRecord(ports, name)).last);
        await this.#moveName(name, { move, source, departing: departingFrom(name, source) });
      }));
    return names.length < namesAtOnce ? null : names.at(-1) ?? null;
  }

  async #moveName(
    name: string,
    { move, source, departing }: {
      readonly move: FolderMove & TrashMove;
      readonly source: FileEntry;
      readonly departing: readonly ExpiringVersion[];
    },
  ): Promise<void> {
    const { histories, holds, losesWriters, gainsOwner, now } = this.#ports;
    await holds.check(name);
    const to = movedName(name, move);
    // An upward move can lead back into the old folder, where a version would move a second time.
    const canMove = !to.startsWith(move.from) && checkOldName(to.replace(/\/$/, "")).ok;
    const paths = { from: name, to, folder: move };
    const readers = await this.#ports.compareReaders?.({ ...paths, now: now() });
    const movable = departing.filter(({ fate, scope }) =>
      canMove && fate !== "moved" && scope === undefined
    );
    // A restore at the new name would show the file to people who never saw it, without a warning.
    const lastOfFile = (version: ExpiringVersion) =>
      movable.find(({ displacedId }) => displacedId === version.displacedId);
    const moved = movable.filter((version) => !readers?.exposes(lastOfFile(version) ?? version));
    if (moved.length > 0) {
      // The undo of a deletion selects its files by the operation.
      const hasLastFile = moved.some(({ cid }) => cid === source.gone?.cid);
      const operation = hasLastFile ? source.timeline?.[0]?.operation : undefined;
      const versions = await withAudiences(this.#ports, moved, paths);
      await histories.change(to, {
        edit: (target) => withMovedVersions(target, { source, versions, move, now: now() }),
        cause: () => ({ isRoutine: true, operation }),
      });
      // A link must move with its deleted file, so that it works again after a restore.
      const { gone, expiring } = entryOf(this.#ports, to);
      const arrived = [gone?.fileId, ...expiring.map(({ displacedId }) => displacedId)];
      const ids = new Set([source.gone?.fileId, ...moved.map(({ displacedId }) => displacedId)]);
      for (const fileId of ids) {
        if (fileId === undefined || !arrived.includes(fileId)) continue;
        await this.#ports.relocateLinks?.(this.#ports.catalog, { fileId, name: to, from: name });
      }
    }
    // Otherwise a member could take a folder home, and purge what others had deleted in it.
    const changesAccess = await losesWriters?.(move.from.replace(/[^/]*\/$/, ""), to) === true ||
      await gainsOwner?.(name, to) === true;
    const leavesTrace = (one: ExpiringVersion) => changesAccess || isHeld(one, holds.since(name));
    const edit = (entry: FileEntry) =>
      withoutMovedVersions(entry, { name, move, departing, moved, leavesTrace });
    await histories.change(name, { edit, keepsTime: true });
  }
}
