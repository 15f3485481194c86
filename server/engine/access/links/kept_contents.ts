// Decides which of a link's fixed versions it serves: those that the pool keeps, and whose file has
// not been deleted. Blocks tell nothing about that, since they outlive their files.
//
// Mostly the link knows the name. After a rename, and for unlisted links, the file index finds
// it. That first needs the latest changes of all nodes, so the result is remembered.

import { SkyringError } from "../../../../shared/base/errors.ts";
import type { Cid } from "../../../../shared/base/ids.ts";
import { RecentMap } from "../../../../shared/base/recent_map.ts";
import { decodeEntry, type FileEntry, historyOf } from "../../../../shared/files/file_entry.ts";
import {
  type ExpiringVersion,
  fileKey,
  type FileLabels,
} from "../../../../shared/files/file_record.ts";
import { endTimeOf } from "../../../../shared/files/version_fates.ts";
import { lastFileIdOf } from "../../../../shared/files/file_ids.ts";
import { withSuccessors } from "../../../../shared/files/file_successors.ts";
import { linkedFileIds, retainedFrom } from "../../../../shared/files/linked_versions.ts";
import { FormerNames } from "../../../../shared/files/past/former_names.ts";
import { isOwnRecord } from "../../../../shared/names/own_names.ts";
import { Semaphore } from "../../../platform/work/semaphore.ts";
import type { KeptVersions } from "../../files/version_queries.ts";
import { readSubfolders } from "../../files/recorded_subfolders.ts";
import { versionPages } from "../../files/version_lists.ts";
import type { Catalog } from "../../names/catalog.ts";
import { pagedVersionsKey } from "../../names/index/record_facts.ts";
import { recordsByContent } from "../../files/indexed_reads.ts";
import { timelineOf } from "../../../../shared/files/timeline_changes.ts";
import { hasFile } from "../../../../shared/files/timeline.ts";
import { listedFile } from "../../files/rename_settlement.ts";
import type { PoolPorts } from "../../files/pool_ports.ts";

/** A content behind a link. */
export interface SoughtContent {
  readonly linkId: string;
  readonly cid: Cid;
  /** Its name when the link was created, as far as the link knows it. */
  readonly name: string;
  /** The versionKey() of each linked version, which identifies its file under any name. */
  readonly versions?: readonly string[] | undefined;
  /**
   * When the link was created. A link without file IDs accepts a file with the same content under
   * another name only if that file was written after this time.
   */
  readonly since: number;
  /** Whether a file in the trash counts too. Only a list of links may ask for that. */
  readonly includesDeleted?: boolean;
  readonly mayRead: (name: string) => boolean;
}

/**
 * Those of the contents that their links serve, each with the labels of its version.
 * @throws {SkyringError} not_ready
 */
export type FindContents = <Sought extends SoughtContent>(
  sought: readonly Sought[],
) => Promise<ReadonlyMap<Sought, FileLabels>>;

interface ContentPorts extends PoolPorts {
  readonly kept: Pick<KeptVersions, "list">;
}

/** Where a linked version is. */
interface Place {
  /** The name whose record keeps the version. */
  readonly name: string;
  /** The file's current name. It differs if a rename has left the version behind. */
  readonly fileName: string;
  /** The IDs that the file may have, or their first characters. Empty if the link lacks them. */
  readonly ids: readonly string[];
}

/** The last place where a content was found, and the time until which it counts as gone. */
interface Finding {
  readonly place: Place | undefined;
  readonly missingUntil: number;
}

/** How long a request waits for the file index, if recorded moves do not lead to the content. */
const indexWaitMs = 5_000;
const rememberedMax = 50_000;
/** How long to wait before searching again for linked content that was not found. */
const missMs = 5_000;

/** Creates the search. A node needs one. */
export function createFindContents(ports: ContentPorts): FindContents {
  const known = new RecentMap<string, Finding>(rememberedMax);
  const keyOf = ({ linkId, cid, name, includesDeleted = false }: SoughtContent) =>
    `${linkId} ${cid} ${includesDeleted} ${name}`;
  /** false if it is gone, and undefined when only a search can tell. */
  const versionOf = async (one: SoughtContent): Promise<FileLabels | false | undefined> => {
    const named = await versionAt(ports, { ...one, since: 0 }, placeAt(one.name, one));
    if (named) return named;
    const { place, missingUntil = 0 } = known.get(keyOf(one)) ?? {};
    const moved = place && await versionAt(ports, one, place);
    return moved ?? (ports.now() < missingUntil ? false : undefined);
  };
  const search = async (sought: readonly SoughtContent[]): Promise<void> => {
    // The file may have been stored or renamed through another node a moment ago.
    const isFresh = await ports.freshCatalog();
    const open: SoughtContent[] = [];
    for (const one of sought) if (await versionOf(one) === undefined) open.push(one);
    const found = new Map<SoughtContent, Place>();
    for (const one of open) {
      const place = await findPlace(ports, one);
      if (place !== undefined) found.set(one, place);
    }
    if (found.size < open.length && ports.catalog.rebuilding) {
      const text = "Cannot open link now: this node is still reading the list of files";
      throw new SkyringError("not_ready", text, { retriable: true });
    }
    const waitMs = isFresh ? missMs : 1_000;
    for (const one of open) {
      // A deleted file keeps its last place, so that its link works as soon as it is restored.
      const place = found.get(one) ?? known.get(keyOf(one))?.place;
      known.set(keyOf(one), { place, missingUntil: found.has(one) ? 0 : ports.now() + waitMs });
    }
  };
  /** One search at a time, so that many visits of one link cost one. */
  const searches = new Semaphore(() => 1);
  return async (sought) => {
    await ports.assertReadable();
    let states = await Promise.all(sought.map(versionOf));
    const open = sought.filter((_, at) => states[at] === undefined);
    if (open.length > 0) {
      await searches.run(() => search(open));
      // A file that was found before the search may have been renamed since, and still counts.
      states = await Promise.all(sought.map((one, at) => states[at] ?? versionOf(one)));
    }
    return new Map(sought.flatMap((one, at) => states[at] ? [[one, states[at]] as const] : []));
  };
}

function placeAt(name: string, { versions = [], cid }: SoughtContent): Place {
  return { name, fileName: name, ids: linkedFileIds(versions, cid) };
}

async function versionAt(
  ports: ContentPorts,
  sought: SoughtContent,
  { name, fileName, ids }: Place,
): Promise<FileLabels | undefined> {
  if (![name, fileName].every((one) => !isOwnRecord(one) && sought.mayRead(one))) return undefined;
  const file = await readEntry(ports.catalog, fileName);
  if (file.current === undefined && !sought.includesDeleted) return undefined;
  const isIdentified = ids.length > 0;
  // The trash keeps a deleted file even if another file has taken its name.
  const isCovered = sought.includesDeleted && name === sought.name;
  const isLinkedFile = isIdentified
    ? hasId(fileName, { entry: file, ids }) || isCovered
    : file.changedAt >= sought.since;
  if (!isLinkedFile) return undefined;
  const entry = name === fileName ? file : await readEntry(ports.catalog, name);
  const expiring = isIdentified || sought.includesDeleted ? entry.expiring : ownVersions(entry);
  return await keptVersion(ports, { name, cid: sought.cid, entry: { ...entry, expiring } });
}

/** The earlier versions of a name's current file, without those of its deleted namesakes. */
function ownVersions(entry: FileEntry): ExpiringVersion[] {
  // A restored file keeps versions that ended with its deletion, which was after its first state.
  const fileId = entry.current?.fileId;
  const first = timelineOf(entry).findLast((state) => fileId && state.fileId === fileId);
  return entry.expiring.filter((version) => {
    const endedAt = version.fate && endTimeOf(version);
    return endedAt === undefined || endedAt >= (first?.from ?? Infinity);
  });
}

async function readEntry(catalog: ContentPorts["catalog"], name: string): Promise<FileEntry> {
  return decodeEntry((await catalog.whenCached(() => catalog.getAny(fileKey(name))))?.value);
}

function hasId(
  name: string,
  { entry, ids }: { readonly entry: FileEntry; readonly ids: readonly string[] },
): boolean {
  const fileId = lastFileIdOf(name, entry);
  return ids.some((id) => fileId?.startsWith(id));
}

async function keptVersion(
  { kept, retention, now }: ContentPorts,
  { name, cid, entry }: { readonly name: string; readonly cid: Cid; readonly entry: FileEntry },
): Promise<FileLabels | undefined> {
  const history = historyOf(entry);
  const earlier = entry.expiring.filter((one) => retention.keptUntil(retainedFrom(one)) > now());
  const version = [...history.filter((item) => item.kind === "file"), ...earlier]
    .find((one) => one.cid === cid);
  if (version !== undefined || !history.some(({ kind }) => kind === "page")) return version;
  for await (const page of versionPages(kept, { prefix: name, isExact: true })) {
    const paged = page.find(({ file }) => file?.cid === cid)?.file;
    if (paged !== undefined) return paged;
  }
  return undefined;
}

async function findPlace(ports: ContentPorts, sought: SoughtContent): Promise<Place | undefined> {
  // Also follow moves from the paths that the file had before its folders were renamed. A move is
  // recorded under the path that the file had at the time.
  const lineage = (await ports.renames.lineage()).concerning(sought.name, 0);
  const formerNames = new FormerNames(lineage, await readSubfolders(ports.catalog, lineage));
  const visited = await Array.fromAsync(followMoves(ports.catalog, formerNames.of(sought.name)));
  const timelines = new Map(visited.map(({ name, entry }) => [name, timelineOf(entry)]));
  const ids = withSuccessors(placeAt(sought.name, sought).ids, timelines);
  const live = visited.find(({ name, entry }) => entry.current && hasId(name, { entry, ids }));
  for (const { name } of visited) {
    const place = { name, fileName: live?.name ?? name, ids };
    if (await versionAt(ports, sought, place)) return place;
  }
  // Search the index by CID, and then by base name. A file in a versioned bucket can store its
  // older versions outside its record, and the index lacks the CIDs of those versions.
  for (const key of [sought.cid, pagedVersionsKey(sought.name)]) {
    const records = recordsByContent(ports.catalog.index, { prefixes: [""], key }, indexWaitMs);
    for await (const { name } of records) {
      const place = { name, fileName: name, ids };
      if (await versionAt(ports, sought, place)) return place;
    }
  }
  return undefined;
}

/**
 * Yields the names that a moved file may have now: first the `start` names, then every name that
 * files were moved to from those. Unlike the file index, this works right after an upgrade.
 */
export async function* followMoves(
  catalog: Pick<Catalog, "getAny" | "whenCached">,
  start: readonly string[],
  namesMax = 16,
): AsyncGenerator<{ readonly name: string; readonly entry: FileEntry }> {
  const names = new Set(start);
  for (const name of names.values().take(namesMax)) {
    const value = (await catalog.whenCached(() => catalog.getAny(fileKey(name))))?.value;
    const entry = decodeEntry(value);
    const current = value && entry.current && listedFile(catalog, { name, body: value.body });
    if (current || !entry.current) yield { name, entry: { ...entry, current } };
    const moves = timelineOf(entry).filter((state) => !hasFile(state))
      .map(({ other, keptAt }) => other ?? keptAt);
    for (const next of [entry.mark?.to, entry.current?.copyOf?.name, ...moves]) {
      if (next !== undefined) names.add(next);
    }
  }
}
