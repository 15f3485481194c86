// Read-only questions about users' folders, answered regardless of the caller's permissions. A
// rename must detect a target that its caller cannot list, and a key that may only upload must
// learn that its bucket exists. No answer contains a whole CID, content or headers.

import { SkyringError } from "../../../../shared/base/errors.ts";
import { kindOf } from "../../../../shared/files/file_attributes.ts";
import { foldersOf } from "../../../../shared/base/paths.ts";
import { decodeEntry } from "../../../../shared/files/file_entry.ts";
import { isImplied, moveHeader } from "../../../../shared/files/file_labels.ts";
import { isLocked } from "../../../../shared/files/object_lock.ts";
import type { NameState } from "../../../../shared/files/timeline.ts";
import { timelineOf } from "../../../../shared/files/timeline_changes.ts";
import { systemClock } from "../../../platform/work/clock.ts";
import { allPages } from "../../../../shared/base/paging.ts";
import type { FileInfo } from "../read_results.ts";
import type { TrashCursor } from "../version_queries.ts";
import type { Pool } from "../pool.ts";
import { entryPages, filePages, openIfThere, requireWhole } from "../pool_reads.ts";
import { versionPages } from "../version_lists.ts";
import type { Catalog } from "../../names/catalog.ts";
import { scanCatalog, type ScanPorts } from "../../names/catalog_scan.ts";
import type { TrustedTime } from "../../../../shared/base/trusted_time.ts";

export type FactsCatalog = ScanPorts["catalog"] & Pick<Catalog, "settled" | "clock" | "getAny">;

/** What a folder contains, as the target of a rename. */
export interface FolderUsage {
  /** An implied marker does not count: the pool keeps one for every shared folder. */
  readonly exists: boolean;
  /** True if it has more than its own marker, or is the target of an unfinished rename. */
  readonly hasFiles: boolean;
}

/** The names of files whose versions cannot move with their folder. */
export interface KeptExamples {
  readonly lockedFile: string | undefined;
  readonly fileWithVersions: string | undefined;
}

/** Folder names end with a slash. All methods throw as those of Pool. */
export class FolderFacts {
  readonly #pool: Pool;
  readonly #catalog: FactsCatalog;

  /** @param pool a pool that reaches every name */
  constructor(pool: Pool, catalog: FactsCatalog) {
    this.#pool = pool;
    this.#catalog = catalog;
  }

  /** Whether this node's catalog has the folder. With `isSure`, a quorum must confirm it. */
  async existsLocally(folder: string, { isSure }: { readonly isSure: boolean }): Promise<boolean> {
    // Every upload asks this. The marker is in memory, whereas a listing queries the database.
    const first = await this.#pool.peek(folder) ?? await this.#firstIn(folder, { fresh: false });
    if (first === undefined) return false;
    // One name without a quorum must not block uploads to the rest of its folder.
    return !isSure || await openIfThere(first.name, this.#pool, { stale: true }) !== undefined;
  }

  /** Whether the folder exists, even if another node has only just created it. */
  async exists(folder: string): Promise<boolean> {
    return await this.#firstIn(folder, { fresh: true }) !== undefined;
  }

  /** Whether the local catalog shows the markers of both folders with the ID of one move. */
  async haveSameMove({ from, to }: Readonly<Record<"from" | "to", string>>): Promise<boolean> {
    const idOf = async (folder: string) => (await this.#pool.peek(folder))?.headers?.[moveHeader];
    const id = await idOf(from);
    return id !== undefined && id === await idOf(to);
  }

  /** Whether the local catalog shows the file with this ID under this name. */
  async hasFile(name: string, { id }: { readonly id: string }): Promise<boolean> {
    return (await this.#pool.peek(name))?.id === id;
  }

  /** The states of a name in the local catalog, the present one first. */
  timelineOf(name: string): readonly NameState[] {
    const value = this.#catalog.getAny({ kind: "file", name })?.value;
    return value === undefined ? [] : timelineOf(decodeEntry(value));
  }

  /** Whether a file or a folder has this name, which is given without a trailing slash. */
  async isTaken(name: string): Promise<boolean> {
    return await this.isFile(name) ||
      (await this.#pool.entries({ prefix: `${name}/`, limit: 1 })).items.length > 0;
  }

  /** Whether a file has this name. */
  async isFile(name: string): Promise<boolean> {
    return (await this.#pool.find([name])).items.length > 0;
  }

  /**
   * The file that has the name of one of a name's new folders, or the folder that has the name of
   * this new file. Reads only the local catalog.
   */
  async findTwin(name: string): Promise<string | undefined> {
    for (const folder of foldersOf(name)) {
      const file = await this.#pool.peek(folder.slice(0, -1));
      // Earlier releases stored an empty folder under its name without a slash.
      if (file && kindOf(file) !== "folder" && !await this.#isUsed(folder)) return file.name;
    }
    const isNewFile = !name.endsWith("/") && await this.#pool.peek(name) === undefined;
    return isNewFile && await this.#isUsed(`${name}/`) ? `${name}/` : undefined;
  }

  /** As findTwin(), for all names that the folder `from` would bring into the folder `to`. */
  async findMergedTwin(
    { from, to }: Readonly<Record<"from" | "to", string>>,
  ): Promise<string | undefined> {
    if (!await this.#isUsed(to)) return undefined;
    for await (const page of entryPages(this.#pool, { prefix: from, delimiter: "/" })) {
      for (const entry of page) {
        const source = entry.kind === "file" ? entry.info.name : entry.prefix;
        const target = to + source.slice(from.length);
        const twin = await this.findTwin(target) ??
          (entry.kind === "prefix"
            ? await this.findMergedTwin({ from: source, to: target })
            : undefined);
        if (twin !== undefined) return twin;
      }
    }
    return undefined;
  }

  async #isUsed(prefix: string): Promise<boolean> {
    return (await this.#pool.entries({ prefix, limit: 1 })).items.length > 0;
  }

  /** Whether the folder exists and has files. */
  async usageOf(folder: string): Promise<FolderUsage> {
    let exists = false;
    for await (const page of filePages(this.#pool, { prefix: folder })) {
      for (const file of page) {
        const isAwaitingFiles = file.headers?.[moveHeader] !== undefined;
        if (isImplied(file) && !isAwaitingFiles) continue;
        exists = true;
        if (file.name !== folder || isAwaitingFiles) return { exists, hasFiles: true };
      }
    }
    return { exists, hasFiles: false };
  }

  /** The total size of the current files below the folder. */
  async bytesIn(folder: string): Promise<number> {
    let bytes = 0;
    for await (const page of filePages(this.#pool, { prefix: folder })) {
      for (const { size } of page) bytes += size;
    }
    return bytes;
  }

  /** Whether it is certain that nothing in the folder exists or can be restored. */
  async isPurged(folder: string): Promise<boolean> {
    const isUnused = async (): Promise<boolean> =>
      !(await this.usageOf(folder)).exists && await this.lastDeletedAt(folder) === undefined;
    // Check the local catalog first, which is cheap. Only if the folder looks unused, fetch the
    // other nodes' changes and check again.
    return await isUnused() && !await this.hasVersions(folder, { isSure: true }) &&
      await isUnused();
  }

  /** The bytes that replacing a file frees; undefined if it is absent or its version is kept. */
  async bytesFreedByReplacing(name: string): Promise<number | undefined> {
    const file = await this.#pool.peek(name);
    return file?.versionId === undefined ? file?.size : undefined;
  }

  /** When the newest file in the folder's trash was deleted, in ms; undefined without trash. */
  async lastDeletedAt(folder: string): Promise<number | undefined> {
    const { items: [last] } = await this.#pool.deleted({ prefix: folder, limit: 1 });
    return last?.deletedAt;
  }

  /** Whether the folder's trash has a file that was stored after a time in ms. */
  async hasTrashWrittenAfter(prefix: string, time: number): Promise<boolean> {
    const read = (after: TrashCursor | undefined) =>
      this.#pool.deleted({ prefix, limit: 1_000, after, fresh: true });
    for await (const { items } of allPages(read)) {
      if (items.some(({ writtenAt }) => writtenAt > time)) return true;
      if (items.some(({ deletedAt }) => deletedAt <= time)) break;
    }
    return false;
  }

  /** Whether a user who can read only this folder sees any of its trash; true if unknown. */
  async hasVisibleTrash(folder: string): Promise<boolean> {
    const mayRead = (name: string): boolean => name.startsWith(folder);
    const page = await this.#pool.deleted({ prefix: folder, limit: 1, fresh: true, mayRead });
    return page.items.length > 0 || page.stale === true;
  }

  /**
   * Whether a file in the folder has taken the name of a deleted file. If that happened without the
   * feature `private-past`, the trash does not list the deleted file. Scans the local catalog.
   */
  async hasCoveredTrash(folder: string): Promise<boolean> {
    await this.#catalog.settled();
    const ports = { catalog: this.#catalog, clock: systemClock };
    for await (const page of scanCatalog(ports, { kind: "file", prefix: folder })) {
      for (const { key, value } of page) {
        if (value.deleted || key.name.endsWith("/")) continue;
        if (decodeEntry(value).expiring.some(({ fate }) => fate !== "replaced")) return true;
      }
    }
    return false;
  }

  /**
   * Whether any name below the folder has a version or a delete marker.
   * @throws {SkyringError} no_quorum with `isSure`, if a node that may know more does not answer
   */
  async hasVersions(folder: string, { isSure }: { readonly isSure: boolean }): Promise<boolean> {
    const query = { prefix: folder, after: { name: folder }, limit: 1, fresh: isSure };
    const page = await this.#pool.kept.list(query);
    if (isSure) requireWhole(page);
    return page.items.length > 0;
  }

  /** Finds a file with a version that is locked at `now`, and one with a noncurrent version. */
  async findKeptVersions(folder: string, now: TrustedTime): Promise<KeptExamples> {
    let fileWithVersions: string | undefined;
    for await (const page of versionPages(this.#pool.kept, { prefix: folder })) {
      for (const { name, file, isLatest } of page) {
        if (file === undefined) continue;
        if (isLocked(file, now)) return { lockedFile: name, fileWithVersions };
        if (!isLatest && !name.endsWith("/")) fileWithVersions ??= name;
      }
    }
    return { lockedFile: undefined, fileWithVersions };
  }

  async #firstIn(
    folder: string,
    { fresh }: { readonly fresh: boolean },
  ): Promise<FileInfo | undefined> {
    const { items: [first], stale } = await this.#pool.entries({ prefix: folder, limit: 1, fresh });
    if (first === undefined && stale) {
      throw new SkyringError(
        "no_quorum",
        "Cannot tell whether this bucket exists: too few nodes responded; try again",
      );
    }
    return first?.kind === "file" ? first.info : undefined;
  }
}
