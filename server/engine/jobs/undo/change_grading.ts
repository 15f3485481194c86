// Decides whether an author's changes look like ransomware, and when that began. It samples
// a few files before and after the change (shared/jobs/undo/file_evidence.ts).
//
// Invariant: the start of an attack is placed only after changes that are known to be harmless. A
// restore to an earlier time reverts a little too much, but one to a later time leaves damage.

import { joined } from "../../../../shared/base/bytes.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { RecentMap } from "../../../../shared/base/recent_map.ts";
import { folderOf } from "../../../../shared/base/paths.ts";
import { decodeCurrent, decodeEntry } from "../../../../shared/files/file_entry.ts";
import { fileKey } from "../../../../shared/files/file_record.ts";
import { timelineOf } from "../../../../shared/files/timeline_changes.ts";
import type { CatalogEntry } from "../../../../shared/names/catalog_entry.ts";
import {
  type Evidence,
  evidenceOf,
  overheadBytesMax,
} from "../../../../shared/jobs/undo/file_evidence.ts";
import { type Sample, takeSample } from "../../../../shared/jobs/undo/file_formats.ts";
import {
  extensionOf,
  type Overwrite,
  pauseMs,
  type StoredFile,
} from "../../../../shared/jobs/undo/mass_change.ts";
import { openDag, type PullPorts } from "../../blocks/pull.ts";
import type { Catalog } from "../../names/catalog.ts";
import { readRange } from "../../names/catalog_scan.ts";
import type { AuthorCount } from "./folder_losses.ts";

/** What grading reads. */
export interface GradingPorts {
  readonly catalog: Pick<Catalog, "page" | "get">;
  /** Reads samples from the start, middle and end of a file, to check it for encryption. */
  readonly sample: (file: StoredFile) => Promise<Sample>;
}

/** The result for one author. Times in ms since the epoch. */
export interface Grade {
  /** Present if files look encrypted. */
  readonly attack?: {
    /** Earlier changes are harmless; undefined if the attack includes the first one. */
    readonly from: number | undefined;
    /** When the first encrypted copy was stored, which may precede the first deletion. */
    readonly copiedAt: number;
  };
  /** True if some files could not be read, so that a later attempt may find more. */
  readonly isPartial: boolean;
}

/** The result of examining one changed file for signs of encryption. */
export interface Finding {
  readonly change: Overwrite;
  /** `deleted`: no file that may be its encrypted copy has taken its place. */
  readonly evidence: Evidence | "deleted" | "unread";
  /** The encrypted file that was stored in the place of a deleted one. */
  readonly copy?: Successor;
  /** True if the content is unchanged, as after a plain rename. */
  readonly hasSameContent?: boolean;
}

type NamedFile = StoredFile & { readonly name: string };
type Successor = NamedFile & { readonly writtenAt: number };

/** A deleted file and its encrypted copy may reach the pool this far apart. */
export const copiesApartMs = 600_000;

/** Fewer encrypted samples, or fewer changes since the first one, may be someone's own work. */
const [encryptedSamplesMin, attackChangesMin] = [3, 10];
const samplesPerRange = 8;
/** A harmless change may be an ordinary save during an attack, so this many before it are read. */
const precedingSamples = 4;
/** The newest changes get samples of their own, since an attack may follow a large job. */
const newestRanges = [128, 4];
const readMsMax = 10_000;
const cachedPairsMax = 2_000;

/** Samples a stored file. @throws {SkyringError} unavailable, corrupt, timeout */
export async function sampleFile(ports: PullPorts, file: StoredFile): Promise<Sample> {
  if (file.size === 0) return { size: 0, head: "", middle: "", tail: "" };
  const signal = AbortSignal.timeout(readMsMax);
  try {
    const { replicas, need = 1 } = file;
    const dag = await openDag(ports, file.cid, { replicas, need, signal });
    return await takeSample(
      dag.size,
      async (range) =>
        joined(await Array.fromAsync(dag.read(range, signal), (piece) => piece.slice())),
    );
  } catch (error) {
    if (!signal.aborted) throw error;
    throw new SkyringError("timeout", `Cannot read ${file.cid}: no node responded in time`);
  }
}

/** The first page of each prefix, shared by changes that are examined at the same moment. */
type Listings = Map<string, readonly CatalogEntry[]>;

/** Grades changes. It remembers results, since a change in progress is graded repeatedly. */
export class Grader {
  readonly #ports: GradingPorts;
  readonly #known = new RecentMap<string, Evidence>(cachedPairsMax);

  constructor(ports: GradingPorts) {
    this.#ports = ports;
  }

  /** @param reportedUntil the end of a change of this author that was reported as ordinary */
  async grade(author: AuthorCount, reportedUntil = 0): Promise<Grade> {
    const changes = author.overwrites.toSorted((one, other) => one.at - other.at);
    // Sample each access key's changes separately. Otherwise many normal changes from one computer
    // could crowd out the few from a computer with ransomware.
    const ranges = [
      ...Map.groupBy(changes, ({ keyId }) => keyId).values(),
      ...newestRanges.map((count) => changes.slice(-count)),
    ];
    const picks = new Set(ranges.flatMap((range) => evenSample(range, samplesPerRange)));
    const findings = await this.examineAll(changes.filter((change) => picks.has(change)));
    const isPartial = findings.some(({ evidence }) => evidence === "unread");
    const encrypted = findings.filter(({ evidence }) => evidence === "encrypted");
    const [first] = encrypted;
    if (first === undefined || encrypted.length < encryptedSamplesMin) return { isPartial };

    const copies = encrypted.flatMap(({ change, copy }) => copy ? [{ change, copy }] : []);
    // The encrypted copy of a deleted file may not have arrived yet.
    const isHarmless = ({ change: { at }, evidence }: Finding) =>
      evidence === "intact" || evidence === "deleted" &&
        (first.change.at - at > pauseMs || copies.length === 0 && at <= reportedUntil);
    const isBeforeAttack = async (change: Overwrite) => {
      const preceding = changes.slice(0, changes.indexOf(change))
        .filter(({ at, keyId }) => keyId === first.change.keyId && change.at - at <= pauseMs);
      const samples = [change, ...preceding.slice(-precedingSamples)];
      return (await this.examineAll(samples)).every(isHarmless);
    };
    let start = 0;
    for (
      const { change } of findings.slice(0, findings.indexOf(first)).filter(isHarmless).reverse()
    ) {
      if (!await isBeforeAttack(change)) continue;
      const [from, end] = [changes.indexOf(change), changes.indexOf(first.change)];
      start = await this.#findStart(changes, { from, end, isBeforeAttack });
      break;
    }
    if (changes.length - start < attackChangesMin) return { isPartial };
    const [last, next] = [changes[start - 1], changes[start]];
    const firstCreated = copies.length > 0 ? await author.readFirstCreated() : undefined;
    const copiedAt = Math.min(...copies.map(({ change, copy: { name, writtenAt } }) => {
      const isTagged = extensionOf(name) !== extensionOf(change.name);
      return isTagged && firstCreated?.get(extensionOf(name)) || writtenAt;
    }));
    const from = last && next && Math.min(last.at + 1, next.at);
    return { attack: { from, copiedAt }, isPartial };
  }

  /** Whether any of a few sampled changes made with this key or session looks encrypted. */
  async isInfected({ overwrites }: AuthorCount, credential: string): Promise<boolean> {
    const changes = overwrites.filter(({ keyId }) => keyId === credential).sort((one, other) =>
      other.at - one.at
    );
    for (const change of evenSample(changes, samplesPerRange)) {
      if ((await this.#examine(change)).evidence === "encrypted") return true;
    }
    return false;
  }

  /** Bisects between a harmless change and an encrypted one. @returns the attack's first index */
  async #findStart(
    changes: readonly Overwrite[],
    { from, end, isBeforeAttack }: {
      readonly from: number;
      readonly end: number;
      readonly isBeforeAttack: (change: Overwrite) => Promise<boolean>;
    },
  ): Promise<number> {
    let start = end;
    for (let good = from; start - good > 1;) {
      const middle = (good + start) >> 1;
      const change = changes[middle];
      if (change && await isBeforeAttack(change)) good = middle;
      else start = middle;
    }
    // An ordinary edit in the middle of the attack may have misled the bisection.
    for (let at = start - 1; at >= Math.max(0, start - samplesPerRange); at--) {
      const change = changes[at];
      if (change && (await this.#examine(change)).evidence === "encrypted") start = at;
    }
    return start;
  }

  /** Examines changes at once, and lists each of their folders only once. */
  examineAll(changes: readonly Overwrite[]): Promise<Finding[]> {
    const listings: Listings = new Map();
    return Promise.all(changes.map((change) => this.#examine(change, listings)));
  }

  /**
   * Checks a change for signs of encryption, by comparing the file's old content with its
   * replacement. The replacement may be stored under a different name.
   */
  async #examine(change: Overwrite, listings: Listings = new Map()): Promise<Finding> {
    const { name, renamedTo } = change;
    const before = change.before && { ...change.before, name };
    try {
      if (before === undefined) return { change, evidence: "opaque" };
      if (change.after !== undefined || renamedTo !== undefined) {
        const moved = renamedTo && this.#ports.catalog.get(fileKey(renamedTo));
        const after = moved ? decodeCurrent(moved.value.body) : change.after;
        const isChanged = after !== undefined && after.cid !== before.cid;
        if (!isChanged) return { change, evidence: "opaque", hasSameContent: after !== undefined };
        return {
          change,
          evidence: await this.#compare(before, { ...after, name: renamedTo ?? name }),
        };
      }
      let mayBeEncrypted = false;
      for (const copy of this.#successorsOf({ ...change, size: before.size }, listings)) {
        const evidence = await this.#compare(before, copy, { isGuess: true });
        if (evidence === "encrypted") return { change, evidence, copy };
        mayBeEncrypted ||= evidence === "opaque";
      }
      return { change, evidence: mayBeEncrypted ? "opaque" : "deleted" };
    } catch (error) {
      if (error instanceof SkyringError) return { change, evidence: "unread" };
      throw error;
    }
  }

  async #compare(old: NamedFile, next: NamedFile, { isGuess = false } = {}): Promise<Evidence> {
    if (old.cid === next.cid) return "intact";
    // The S3 encryption clients store their wrapped key in these headers.
    if (Object.keys(next.headers ?? {}).some((name) => name.startsWith("x-amz-meta-x-amz-key"))) {
      return "opaque";
    }
    const key = `${old.cid} ${next.cid} ${isGuess} ${extensionOf(next.name)}`;
    const read = async (file: NamedFile) => ({
      ...await this.#ports.sample(file),
      name: file.name,
    });
    const evidence = this.#known.get(key) ??
      evidenceOf({ before: await read(old), after: await read(next), isGuess });
    this.#known.set(key, evidence);
    return evidence;
  }

  /** The most likely encrypted copies of a deleted file: recent, beside it, and similar to it. */
  #successorsOf(
    { name, at, by, size }: Overwrite & Pick<StoredFile, "size">,
    listings: Listings,
  ): Successor[] {
    const folder = folderOf(name);
    const stem = name.slice(0, name.length - extensionOf(name).length);
    const list = (prefix: string) => {
      const entries = listings.get(prefix) ??
        readRange(this.#ports.catalog, { kind: "file", prefix }).entries;
      listings.set(prefix, entries);
      return entries;
    };
    const filesAt = (prefix: string): Successor[] =>
      list(prefix).flatMap(({ key, value }) => {
        const isNear = !value.deleted && value.stamp[0] > at - copiesApartMs &&
          !key.name.includes("/", folder.length);
        const entry = isNear ? decodeEntry(value) : undefined;
        const [state] = entry ? timelineOf(entry) : [];
        if (!entry?.current || !state || state.by !== by) return [];
        return [{ ...entry.current, name: key.name, writtenAt: state.from }];
      });
    const hasItsSize = (file: Successor) =>
      file.size >= size && file.size <= size + overheadBytesMax;
    const named = filesAt(stem).filter((file) => file.name.startsWith(`${stem}.`));
    const [exact] = named.filter((file) => file.name.startsWith(name));
    return exact ? [exact] : [...named, ...filesAt(folder).filter(hasItsSize)].slice(0, 2);
  }
}

/** About `count` items at equal distances, starting with the first. */
export function evenSample<Item>(items: readonly Item[], count: number): Item[] {
  const step = Math.max(1, items.length / count);
  return items.filter((_, at) => at % step < 1);
}
