// Lists and opens the files of an earlier time, with the permissions of a caller.

import { nothing } from "../../../../shared/base/bytes.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { decodeEntry } from "../../../../shared/files/file_entry.ts";
import { allowedBelow, type Caller } from "../../../../shared/access/people/rights.ts";
import { utcText } from "../../../../shared/jobs/undo/hold.ts";
import type { PastFile } from "../../../../shared/jobs/undo/past_state.ts";
import { infoOf, ownersUsable } from "../../files/file_info.ts";
import { readRecord } from "../../files/file_records.ts";
import type { FileInfo, FilePage, OpenFile, ReadOptions } from "../../files/read_results.ts";
import { requireCurrent } from "../../files/pool_reads.ts";
import { type FolderViewpoint, PastFolder, type PastPorts } from "./past_folder.ts";

/** A page of the files of a time. */
export interface PastPage extends FilePage {
  /** Names that may have had a file then, which the pool no longer knows or keeps. */
  readonly unknown: readonly string[];
  /** How many more such names there are, which the caller may not learn. */
  readonly withheld: number;
}

/** Who looks at which time, in ms since the epoch. */
export interface Looking {
  readonly caller: Caller;
  readonly at: number;
}

/** A page of a list ends after so many names, even if few of them had a file. */
const scannedMax = 20_000;

/** How a caller sees a folder. A pattern of buckets counts for the bucket of that folder. */
export function viewpointOf({ caller, at }: Looking, folder: string): FolderViewpoint {
  const topFolders = [folder.slice(0, folder.indexOf("/") + 1)];
  const readable = allowedBelow(caller, { action: "read", prefix: "", topFolders });
  const homes = caller.name === undefined ? [] : [`${caller.name}/`, ...caller.inherited ?? []];
  const owned = caller.role === "admin" ? [""] : homes;
  return { folder, at, readable, owned, permissions: caller.permissions };
}

/**
 * A file as it was. If its folder has taken the name of another one, two files may have this name.
 * `cid` then chooses between them. @throws {SkyringError} not_found
 */
export async function openPast(
  ports: PastPorts,
  { name, cid, stale: mayBeStale, ...looking }: Looking & ReadOptions & {
    readonly name: string;
    readonly cid: string | undefined;
  },
): Promise<OpenFile> {
  // A quorum cannot tell a renamed file's new name, so the catalog must be up to date.
  const [{ last, stale }] = await Promise.all([readRecord(ports, name), ports.freshCatalog()]);
  requireCurrent({ name, stale }, { stale: mayBeStale });
  const files: PastFile[] = [];
  let why = "it did not exist then";
  for (const isLiteral of [false, true]) {
    const past = await PastFolder.open(ports, { ...viewpointOf(looking, name), isLiteral });
    const named = past.named(name, decodeEntry(last));
    const state = await past.stateOf(named);
    if (state.kind === "file") files.push(state);
    if (state.kind === "unknown" && !past.isSecret(named)) {
      why = "its history has a gap at that time";
    }
    if (state.kind === "file" && (cid ?? state.file.cid) === state.file.cid) break;
  }
  const found = files.find(({ file }) => file.cid === cid) ?? files[0];
  if (found === undefined) {
    const text = `Cannot find file ${name} as of ${utcText(looking.at)}: ${why}`;
    throw new SkyringError("not_found", text, { data: { name } });
  }
  const info = { ...pastInfo(ports, name, found), stale };
  if (info.size === 0) return { info, load: () => Promise.resolve(), read: nothing };
  let opened: Promise<OpenFile> | undefined;
  const content = (signal?: AbortSignal) => opened ??= ports.pool.openCid(info.cid, signal);
  return {
    info,
    load: async (signal) => await (await content(signal)).load(signal),
    async *read(range, signal) {
      yield* (await content(signal)).read(range, signal);
    },
  };
}

/** A page of the files below some prefixes, which are in the order of lists. @throws as Pool */
export async function listPast(
  ports: PastPorts,
  { prefixes, after, limit, ...looking }: Looking & {
    readonly prefixes: readonly string[];
    readonly after: string | undefined;
    readonly limit: number;
  },
): Promise<PastPage> {
  await ports.assertReadable();
  const stale = after === undefined && !await ports.freshCatalog();
  const page = { items: new Array<FileInfo>(), unknown: new Array<string>(), withheld: 0, stale };
  let scanned = 0;
  for (const prefix of prefixes) {
    const past = await PastFolder.open(ports, viewpointOf(looking, prefix));
    for await (const named of past.names(prefix, { after })) {
      const state = await past.stateOf(named);
      const isSecret = state.kind !== "file" && past.isSecret(named);
      if (state.kind === "file") page.items.push(pastInfo(ports, named.name, state));
      else if (state.kind === "unknown" && isSecret) page.withheld++;
      else if (state.kind === "unknown") page.unknown.push(named.name);
      const isFull = page.items.length + page.unknown.length >= limit || ++scanned >= scannedMax;
      // The cursor contains the name.
      if (isFull && !isSecret) return { ...page, next: named.name };
    }
  }
  return { ...page, next: null };
}

/** A past file as callers see it. */
export function pastInfo(ports: PastPorts, name: string, { file, from }: PastFile): FileInfo {
  const copies = ownersUsable(ports, file);
  return infoOf(name, { file, value: { stamp: [from, 0] }, stale: false, copies });
}
