// Totals the space that purging earlier versions and deleted files could free. Equal content is
// stored once, so a version counts only if no current file or object version has its content, and
// only under the name that needs that content longest. The trash outlasts earlier versions.

import type { Cid } from "../base/ids.ts";
import { topFolderOf } from "../base/paths.ts";
import { displacedFiles, ownVersions } from "./displaced_files.ts";
import type { FileEntry } from "./file_entry.ts";
import type { ExpiringVersion, FileContent } from "./file_record.ts";
import { deletedVersionOf, spareVersions } from "./file_versions.ts";
import { retainedFrom } from "./linked_versions.ts";

/** Which versions count, and with how many bytes. */
export interface VersionMeasure {
  /** Records still list expired versions: those whose retention began at or before this time. */
  readonly cutoff: number;
  /** The time up to which deleted files have left the trash, if expired versions count too. */
  readonly trashCutoff?: number;
  readonly bytesOf: (content: FileContent) => number;
}

export interface ContentTotals {
  /** The bytes of current files and object versions. */
  permanentBytes: number;
  /** The bytes that only earlier versions and deleted files use, by top-level folder. */
  readonly spareBytes: Map<string | undefined, number>;
}

interface ContentUse {
  readonly name: string;
  readonly bytes: number;
  /** The start of the retention; Infinity if the content does not expire. */
  readonly neededAt: number;
  /** Whether it is the last version of a file, current or deleted. */
  readonly isLast: boolean;
  /** During a rename, two names list the same versions, so these are compared at any size. */
  readonly isRenamed: boolean;
}

/** Bounds the memory. Beyond this many contents, the smaller ones are assumed to be distinct. */
const comparedMax = 100_000;

/** The contents of the entries that were added. */
export class ContentTally {
  readonly measure: VersionMeasure;
  readonly #uses = new Map<Cid, ContentUse>();
  readonly #uncompared: ContentTotals = { permanentBytes: 0, spareBytes: new Map() };
  #smallBytesMax = 0;
  #shrinkAtCount = comparedMax;

  constructor(measure: VersionMeasure) {
    this.measure = measure;
  }

  add(name: string, entry: FileEntry): void {
    const { cutoff, bytesOf } = this.measure;
    for (const file of permanentFiles(entry)) {
      const bytes = bytesOf(file);
      this.#use(file.cid, { name, bytes, neededAt: Infinity, isLast: true, isRenamed: false });
    }
    const isRenamed = entry.current?.isRenamed === true;
    const trash = trashOf(entry, this.measure);
    for (const version of spareVersions(entry)) {
      const neededAt = retainedFrom(version);
      if (neededAt <= cutoff) continue;
      const isLast = trash.includes(version);
      this.#use(version.cid, { name, bytes: bytesOf(version), neededAt, isLast, isRenamed });
    }
  }

  /** The bytes that an unexpired version of `name` adds to the totals. */
  bytesOf(name: string, version: FileContent): number {
    const isCountedHere = (this.#uses.get(version.cid)?.name ?? name) === name;
    return isCountedHere ? this.measure.bytesOf(version) : 0;
  }

  totals(): ContentTotals {
    const totals = { ...this.#uncompared, spareBytes: new Map(this.#uncompared.spareBytes) };
    for (const use of this.#uses.values()) addTo(totals, use);
    return totals;
  }

  #use(cid: Cid, use: ContentUse): void {
    const known = this.#uses.get(cid);
    if (known === undefined && this.#isSmall(use)) return addTo(this.#uncompared, use);
    if (known === undefined || outlasts(use, known)) this.#uses.set(cid, use);
    if (this.#uses.size >= this.#shrinkAtCount) this.#forgetSmallerHalf();
  }

  #isSmall({ bytes, isRenamed }: ContentUse): boolean {
    return bytes <= this.#smallBytesMax && !isRenamed;
  }

  #forgetSmallerHalf(): void {
    const sizes = Float64Array.from(this.#uses.values(), ({ bytes }) => bytes).sort();
    this.#smallBytesMax = Math.max(this.#smallBytesMax, sizes.at(-comparedMax / 2) ?? 0);
    for (const [cid, use] of this.#uses) {
      if (!this.#isSmall(use)) continue;
      addTo(this.#uncompared, use);
      this.#uses.delete(cid);
    }
    this.#shrinkAtCount = this.#uses.size + comparedMax / 2;
  }
}

/** The current file, and the object versions that the record itself lists. */
export function permanentFiles({ current, objectVersions }: FileEntry): readonly FileContent[] {
  const versions = objectVersions.filter((item) => item.kind === "file");
  return current === undefined ? versions : [current, ...versions];
}

/** The last version of each deleted file that a record has in the trash. */
export function trashOf(
  entry: FileEntry,
  { cutoff, trashCutoff = cutoff }: VersionMeasure,
): ExpiringVersion[] {
  if (entry.expiring.length === 0) return [];
  const kept = entry.expiring.filter((version) => retainedFrom(version) > trashCutoff);
  const own = entry.current === undefined ? deletedVersionOf(entry, ownVersions(kept)) : undefined;
  const displaced = displacedFiles(kept).flatMap((versions) => versions.slice(0, 1));
  return own === undefined ? displaced : [own.file, ...displaced];
}

function outlasts(one: ContentUse, other: ContentUse): boolean {
  return one.isLast === other.isLast ? one.neededAt > other.neededAt : one.isLast;
}

function addTo(totals: ContentTotals, { name, bytes, neededAt }: ContentUse): void {
  if (neededAt === Infinity) {
    totals.permanentBytes += bytes;
  } else if (bytes > 0) {
    const folder = topFolderOf(name);
    totals.spareBytes.set(folder, (totals.spareBytes.get(folder) ?? 0) + bytes);
  }
}
