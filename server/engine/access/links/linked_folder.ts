// Reads the folder behind a folder link. While the folder is being renamed, it reads both names.
//
// Invariant: a listing is complete or refused, unless the node serves stale reads.

import { compareAsListed } from "../../../../shared/access/people/rights.ts";
import { coversOtherName, folderIsSplit } from "../../../../shared/jobs/folders/folder_split.ts";
import type { EntryPage, FileInfo, OpenFile } from "../../files/read_results.ts";
import { openIfThere, requireWhole } from "../../files/pool_reads.ts";
import type { LinkPorts, MakerRights } from "./link_records.ts";
import { archiveFilesMax, filesUnder, type PickedFile } from "./picked_files.ts";
import type { Cid } from "../../../../shared/base/ids.ts";
import { allPages } from "../../../../shared/base/paging.ts";
import { labelOf } from "../../../../shared/files/frozen.ts";

/** A file or folder that a visitor asks for. */
export interface LinkedPath {
  readonly ports: Pick<LinkPorts, "findSplit" | "staleReads">;
  readonly maker: MakerRights;
  /** The link's folder. */
  readonly top: string;
  /** The path below `top`. */
  readonly name: string;
  /** The ID of the link's data set. A file without it does not belong to the link. */
  readonly frozenId?: string | undefined;
}

/** One page of a folder, with names relative to it. Subfolders have no size. */
export interface LinkedPage {
  readonly rows: readonly {
    readonly name: string;
    readonly size: number | null;
    readonly cid?: Cid;
  }[];
  readonly next: string | null;
  readonly isSplit: boolean;
}

/** Opens a file. @returns undefined if the folder has no such file */
export async function openLinkedFile(path: LinkedPath): Promise<OpenFile | undefined> {
  const { top, name, maker: { pool } } = path;
  const file = await openIfThere(top + name, pool);
  const other = file === undefined ? await otherNameOf(path) : undefined;
  const found = other === undefined ? file : await openIfThere(other, pool);
  return found && belongs(found.info, path) ? found : undefined;
}

/**
 * Lists one page of a folder, or with `isRecursive` of everything below it.
 * @throws {SkyringError} not_ready, no_quorum
 */
export async function listLinkedFolder(
  path: LinkedPath,
  { after, limit, isRecursive }: {
    readonly after: string | undefined;
    readonly limit: number;
    readonly isRecursive?: boolean;
  },
): Promise<LinkedPage> {
  const pages = await readAllNames(path, async (prefix) => {
    const range = {
      prefix,
      ...!isRecursive && { delimiter: "/" },
      after: after === undefined ? undefined : prefix + after,
      limit,
    };
    const page = await path.maker.pool.entries({ ...range, fresh: after === undefined });
    requireWhole(page, { stale: path.ports.staleReads });
    const { items, next } = page;
    const rows = (await belonging(items, path)).map((one) =>
      one.kind === "file"
        ? { name: one.info.name.slice(prefix.length), size: one.info.size, cid: one.info.cid }
        : { name: one.prefix.slice(prefix.length), size: null }
    );
    return { rows, next: next?.slice(prefix.length) };
  });
  const [next = null] = pages.flatMap((page) => page.next ?? []).sort(compareAsListed);
  const rows = distinct(pages.flatMap((page) => page.rows))
    .filter(({ name }) => next === null || compareAsListed(name, next) <= 0);
  return { rows, next, isSplit: pages.length > 1 };
}

/** All files in and below a folder. @throws {SkyringError} not_ready, no_quorum, too_large */
export async function allLinkedFiles(path: LinkedPath): Promise<PickedFile[]> {
  const stale = path.ports.staleReads;
  const read = (folder: string) =>
    filesUnder(path.maker.pool, {
      picks: [folder],
      folder,
      limit: archiveFilesMax,
      stale,
      includes: (file) => belongs(file, path),
    });
  return distinct((await readAllNames(path, read)).flat());
}

/** A node that was cut off during a freeze can add a file, which the CID does not cover. */
function belongs(file: FileInfo, { frozenId }: LinkedPath): boolean {
  return frozenId === undefined || labelOf(file)?.id === frozenId;
}

/** Omits such files, and the folders that have nothing else. */
async function belonging(items: EntryPage["items"], path: LinkedPath): Promise<EntryPage["items"]> {
  if (path.frozenId === undefined) return items;
  const hasOwnFile = async (prefix: string): Promise<boolean> => {
    const read = (after: string | undefined) =>
      path.maker.pool.entries({ prefix, after, limit: 2 });
    for await (const { items } of allPages(read)) {
      if (items.some((one) => one.kind === "file" && belongs(one.info, path))) return true;
    }
    return false;
  };
  const kept: EntryPage["items"][number][] = [];
  for (const one of items) {
    if (one.kind === "file" ? belongs(one.info, path) : await hasOwnFile(one.prefix)) {
      kept.push(one);
    }
  }
  return kept;
}

async function readAllNames<Result>(
  path: LinkedPath,
  read: (folder: string) => Promise<Result>,
): Promise<Result[]> {
  const folder = path.top + path.name;
  // The rename may start or end during the first read.
  const before = await otherNameOf(path);
  const first = await read(folder);
  const other = before ?? await otherNameOf(path);
  // Files move in either direction. Reading one name before and after the other misses none.
  return other === undefined ? [first] : [first, await read(other), await read(folder)];
}

/** @throws {SkyringError} not_ready if the path has another name, which the link must not open */
async function otherNameOf({ ports, maker, top, name }: LinkedPath): Promise<string | undefined> {
  const split = await ports.findSplit(top + name);
  if (split === undefined) return undefined;
  if (!coversOtherName(top, split) || !maker.may("read", split.other)) throw folderIsSplit();
  return split.other;
}

function distinct<Item extends { readonly name: string }>(items: readonly Item[]): Item[] {
  return [...new Map(items.map((item) => [item.name, item])).values()];
}
