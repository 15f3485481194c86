// Files as they were: earlier versions of a name, and the trash, which has all deleted files. Their
// blocks stay for `keepVersionsMs`. Pool.restore() gives one its name again.

import { tombstoneAgeMs } from "../../../shared/base/limits.ts";
import { isHeld } from "../../../shared/files/held_versions.ts";
import { foreignVersions } from "../../../shared/files/purge_rights.ts";
import { Histories, type HoldRules } from "./history_changes.ts";
import { expireVersions, notFound } from "../../../shared/files/entry_changes.ts";
import { decodeEntry, type FileEntry } from "../../../shared/files/file_entry.ts";
import type { ExpiringVersion } from "../../../shared/files/file_record.ts";
import type { FolderMove, Lineage, MayRead } from "../../../shared/files/lineage.ts";
import { labelsOfContent } from "../../../shared/files/file_labels.ts";
import { visibleVersions } from "../../../shared/files/moved_trash.ts";
import type { CatalogEntry } from "../../../shared/names/catalog_entry.ts";
import { hiddenFrom } from "../../../shared/names/own_names.ts";
import type { Catalog } from "../names/catalog.ts";
import type { FreshCatalog } from "../names/fresh_page.ts";
import { type FileRecordsPorts, readRecord } from "./file_records.ts";
import type { Clock } from "../../platform/work/clock.ts";
import type { DeletedFile, PastVersions, Pool, TrashCursor, TrashPage } from "./pool.ts";

/** What the pool knows about the renames of folders (engine/folders/rename_records.ts). */
export interface RenameRules {
  /** The renames that are recent enough to have a past. */
  lineage(): Promise<Lineage>;
  /** Those whose trash is still under the old name, the oldest first. */
  pending(): Promise<readonly FolderMove[]>;
  noteTrashMoved(move: FolderMove): Promise<void>;
}

export interface PastFilesPorts extends FileRecordsPorts {
  readonly catalog: Pick<Catalog, "deleted">;
  readonly freshCatalog: FreshCatalog;
  readonly holds: HoldRules;
  readonly renames: RenameRules;
  readonly clock: Pick<Clock, "now" | "sleep">;
  /** How long replaced and deleted files stay, in milliseconds. */
  readonly keepVersionsMs: number;
  /** Wall time in milliseconds. */
  readonly now: () => number;
}

const pageFiles = 500;

/** The part of the pool that has replaced and deleted files. */
export function createPastFiles(
  ports: PastFilesPorts & {
    readonly histories: Histories;
    /** As TrashMoves. */
    readonly trashMoves: Record<"follow" | "tryToFollow", (prefix: string) => Promise<void>>;
  },
): Pick<Pool, "versions" | "deleted" | "trashSize" | "followRenames" | "giveUp"> {
  const { clock, now, trashMoves } = ports;
  return {
    async versions(name, mayRead): Promise<PastVersions> {
      await ports.assertReadable();
      await trashMoves.tryToFollow(name);
      const { value, last, stale } = await readRecord(ports, name);
      const entry = decodeEntry(last);
      const { current: file } = entry;
      const items = (await versionsFor(ports, { name, entry, mayRead }))
        .map((one) => ({ ...shown(one), keptUntil: keptUntil(ports, one, value === undefined) }))
        .filter((version) => version.keptUntil > now());
      if (value === undefined && items.length === 0) throw notFound(name);
      const writtenAt = file?.writtenAt ?? value?.stamp[0] ?? null;
      return { cid: file?.cid ?? null, writtenAt, items, stale };
    },

    async deleted(query): Promise<TrashPage> {
      await ports.assertReadable();
      if (query.fresh && query.after === undefined) {
        await ports.freshCatalog();
        await trashMoves.tryToFollow(query.prefix ?? "");
      }
      return await listTrash(ports, query);
    },

    followRenames: (folder) => trashMoves.follow(folder),

    async trashSize(prefix, mayRead) {
      await ports.assertReadable();
      await trashMoves.tryToFollow(prefix);
      let size = { files: 0, bytes: 0 };
      let after: TrashCursor | null | undefined;
      while (after !== null) {
        const page = await listTrash(ports, { prefix, limit: pageFiles, after, mayRead });
        const bytes = page.items.reduce((sum, file) => sum + file.size, size.bytes);
        size = { files: size.files + page.items.length, bytes };
        after = page.next;
        await clock.sleep(0);
      }
      return size;
    },

    async giveUp(name, replacedUntil, keeps = [], { onlyOf, overridesHold } = {}) {
      const heldSince = await ports.holds.check(name);
      let result: "held" | "overridden" | "foreign" | undefined;
      const edit = (entry: FileEntry) => {
        const kept = [...keeps, ...onlyOf === undefined ? [] : foreignVersions(entry, onlyOf)];
        const old = entry.expiring.filter(({ replacedAt }) => replacedAt <= replacedUntil);
        const due = onlyOf === undefined ? old : old.filter(({ cid }) => !kept.includes(cid));
        const held = due.filter((version) => isHeld(version, heldSince)).length;
        if (held > 0) result = overridesHold ? "overridden" : "held";
        else result = due.length === 0 && old.length > 0 ? "foreign" : undefined;
        const isKept = held === due.length && !overridesHold;
        return isKept ? undefined : expireVersions(entry, replacedUntil, kept);
      };
      await ports.histories.change(name, { edit, overridesHold });
      return result;
    },
  };
}

/** The earlier versions of a name that a caller sees. Without `mayRead`, they see all. */
export async function versionsFor(
  { renames }: Pick<PastFilesPorts, "renames">,
  { name, entry, mayRead }: {
    readonly name: string;
    readonly entry: FileEntry;
    readonly mayRead: MayRead | undefined;
  },
): Promise<readonly ExpiringVersion[]> {
  if (mayRead === undefined || entry.expiring.length === 0) return entry.expiring;
  return visibleVersions(entry, { name, mayRead, lineage: await renames.lineage() });
}

/** A fresh page ends at one of its files, since clients get its cursor, which contains a name. */
async function listTrash(
  ports: PastFilesPorts,
  { prefix = "", after, limit, fresh = false, mayRead }: Parameters<Pool["deleted"]>[0],
): Promise<TrashPage> {
  const range = { prefix, afterMs: ports.now() - ports.keepVersionsMs, hidden: hiddenFrom(prefix) };
  const items: DeletedFile[] = [];
  for (let scanned = limit;; scanned = pageFiles) {
    const entries = ports.catalog.deleted("file", { ...range, after, limit: scanned });
    for (const entry of entries) {
      after = [entry.value.stamp[0], entry.key.name];
      const file = await deletedFileOf(ports, entry, mayRead);
      if (file !== undefined && items.push(file) === limit) return { items, next: after };
    }
    if (entries.length < scanned || after === undefined) return { items, next: null };
    if (!fresh) return { items, next: after };
    await ports.clock.sleep(0);
  }
}

/** undefined if the file was moved or purged. */
async function deletedFileOf(
  ports: PastFilesPorts,
  { key: { name }, value }: CatalogEntry,
  mayRead: MayRead | undefined,
): Promise<DeletedFile | undefined> {
  const entry = decodeEntry(value);
  const all = (await versionsFor(ports, { name, entry, mayRead }))
    .filter((one) => keptUntil(ports, one, true) > ports.now());
  const [first] = all;
  if (first === undefined) return undefined;
  // An older version that was deleted by its id comes first, and is not the deleted file.
  const file = all.find(({ cid }) => cid === entry.gone?.cid) ?? first;
  const deletedAt = first.replacedAt;
  return { ...shown(file), name, deletedAt, keptUntil: keptUntil(ports, file, true) };
}

/** A version without the headers that only the pool reads. */
function shown(version: ExpiringVersion): ExpiringVersion {
  return version.headers === undefined ? version : { ...version, ...labelsOfContent(version) };
}

function keptUntil(
  { keepVersionsMs }: PastFilesPorts,
  { replacedAt }: ExpiringVersion,
  isDeleted: boolean,
): number {
  return replacedAt + (isDeleted ? Math.min(keepVersionsMs, tombstoneAgeMs) : keepVersionsMs);
}
