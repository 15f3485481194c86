// Finds the name under which the pool keeps a content: as a file, as an earlier version, or in the
// trash. A link to fixed versions works only while there is one. Blocks tell nothing about that,
// since they outlive their files by a day or more.
//
// Mostly the link knows the name. After a rename, and for links of 0.1.0, the file index finds
// it. That first needs the latest changes of all nodes, so the result is remembered.

import { SkyringError } from "../../../../shared/base/errors.ts";
import type { Cid } from "../../../../shared/base/ids.ts";
import { RecentMap } from "../../../../shared/base/recent_map.ts";
import { decodeEntry, type FileEntry, historyOf } from "../../../../shared/files/file_entry.ts";
import { fileKey } from "../../../../shared/files/file_record.ts";
import { retainedFrom, versionKey } from "../../../../shared/files/linked_versions.ts";
import { FormerNames } from "../../../../shared/files/past/former_names.ts";
import { isOwnRecord } from "../../../../shared/names/own_names.ts";
import { Semaphore } from "../../../platform/work/semaphore.ts";
import type { KeptVersions } from "../../files/pool.ts";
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
   * When the link was created. A different file with the same content keeps the link working only
   * if that file was written after this time.
   */
  readonly since: number;
  readonly mayRead: (name: string) => boolean;
}

/** Those of the contents that the pool keeps. @throws {SkyringError} not_ready */
export type FindContents = <Sought extends SoughtContent>(
  sought: readonly Sought[],
) => Promise<readonly Sought[]>;

interface ContentPorts extends PoolPorts {
  readonly kept: Pick<KeptVersions, "list">;
}

/** How long a request waits for the file index, if recorded moves do not lead to the content. */
const indexWaitMs = 5_000;
const rememberedMax = 50_000;
/** How long to wait before searching again for linked content that was not found. */
const missMs = 5_000;

/** Creates the search. A node needs one. */
export function createFindContents(ports: ContentPorts): FindContents {
  /** The name that was found, or the time until which the content counts as gone. */
  const known = new RecentMap<string, string | number>(rememberedMax);
  const keyOf = ({ linkId, cid }: SoughtContent) => `${linkId} ${cid}`;
  /** undefined when only a search can tell. */
  const isKept = async (one: SoughtContent): Promise<boolean | undefined> => {
    if (await keeps(ports, { ...one, since: 0 })) return true;
    const last = known.get(keyOf(one));
    if (typeof last === "string") return await keeps(ports, { ...one, name: last }) || undefined;
    return last !== undefined && ports.now() < last ? false : undefined;
  };
  const search = async (sought: readonly SoughtContent[]): Promise<void> => {
    // The file may have been stored or renamed through another node a moment ago.
    const isFresh = await ports.freshCatalog();
    const open: SoughtContent[] = [];
    for (const one of sought) if (await isKept(one) === undefined) open.push(one);
    const found = new Map<SoughtContent, string>();
    for (const one of open) {
      const name = await findName(ports, one);
      if (name !== undefined) found.set(one, name);
    }
    if (found.size < open.length && ports.catalog.rebuilding) {
      const text = "Cannot open link now: this node is still reading the list of files";
      throw new SkyringError("not_ready", text, { retriable: true });
    }
    const waitMs = isFresh ? missMs : 1_000;
    for (const one of open) known.set(keyOf(one), found.get(one) ?? ports.now() + waitMs);
  };
  /** One search at a time, so that many visits of one link cost one. */
  const searches = new Semaphore(() => 1);
  return async (sought) => {
    await ports.assertReadable();
    const states = await Promise.all(sought.map(isKept));
    const open = sought.filter((_, at) => states[at] === undefined);
    if (open.length === 0) return sought.filter((_, at) => states[at]);
    await searches.run(() => search(open));
    // A file that was found before the search may have been renamed since, and still counts.
    const after = await Promise.all(sought.map((one, at) => states[at] ?? isKept(one)));
    return sought.filter((_, at) => after[at]);
  };
}

async function keeps(
  { catalog, kept, retention, now }: ContentPorts,
  { name, cid, versions, since, mayRead }: SoughtContent,
): Promise<boolean> {
  const value = (await catalog.whenCached(() => catalog.getAny(fileKey(name))))?.value;
  if (value === undefined || isOwnRecord(name) || !mayRead(name)) return false;
  const entry = decodeEntry(value);
  const { fileId } = entry.current ?? entry.gone ?? {};
  const isLinkedFile = fileId !== undefined && versions?.includes(versionKey(fileId, cid));
  const counts = (version: { readonly cid: Cid }) =>
    version.cid === cid && (isLinkedFile || value.stamp[0] >= since);
  const history = historyOf(entry);
  if (history.some((item) => item.kind === "file" && counts(item))) return true;
  const earlier = entry.expiring.filter((one) => retention.keptUntil(retainedFrom(one)) > now());
  if (earlier.some(counts)) return true;
  if (!history.some(({ kind }) => kind === "page")) return false;
  for await (const page of versionPages(kept, { prefix: name, isExact: true })) {
    if (page.some(({ file }) => file !== undefined && counts(file))) return true;
  }
  return false;
}

async function findName(ports: ContentPorts, sought: SoughtContent): Promise<string | undefined> {
  // Also follow moves from the paths that the file had before its folders were renamed. A move is
  // recorded under the path that the file had at the time.
  const lineage = (await ports.renames.lineage()).concerning(sought.name, 0);
  const formerNames = new FormerNames(lineage, await readSubfolders(ports.catalog, lineage));
  for await (const { name } of followMoves(ports.catalog, formerNames.of(sought.name))) {
    if (await keeps(ports, { ...sought, name })) return name;
  }
  // Search the index by CID, and then by base name. A file in a versioned bucket can store its
  // older versions outside its record, and the index lacks the CIDs of those versions.
  for (const key of [sought.cid, pagedVersionsKey(sought.name)]) {
    const records = recordsByContent(ports.catalog.index, { prefixes: [""], key }, indexWaitMs);
    for await (const { name } of records) {
      if (await keeps(ports, { ...sought, name })) return name;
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
