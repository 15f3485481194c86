// Reads the folder behind a folder link. While the folder is being renamed, it reads both names.
//
// Invariant: a listing is complete or refused, unless the node serves stale reads.

import { compareAsListed } from "../../../../shared/access/people/rights.ts";
import { coversOtherName, folderIsSplit } from "../../../../shared/jobs/folders/folder_split.ts";
import type { OpenFile } from "../../files/read_results.ts";
import { openIfThere, requireWhole } from "../../files/pool_reads.ts";
import type { LinkPorts, MakerRights } from "./link_records.ts";
import { archiveFilesMax, filesUnder, type PickedFile } from "./picked_files.ts";

/** A file or folder that a visitor asks for. */
export interface LinkedPath {
  readonly ports: Pick<LinkPorts, "findSplit" | "staleReads">;
  readonly maker: MakerRights;
  /** The link's folder. */
  readonly top: string;
  /** The path below `top`. */
  readonly name: string;
}

/** One page of a folder, with names relative to it. Subfolders have no size. */
export interface LinkedPage {
  readonly rows: readonly { readonly name: string; readonly size: number | null }[];
  readonly next: string | null;
  readonly isSplit: boolean;
}

/** Opens a file. @returns undefined if the folder has no such file */
export async function openLinkedFile(path: LinkedPath): Promise<OpenFile | undefined> {
  const { top, name, maker: { pool } } = path;
  const file = await openIfThere(top + name, pool);
  const other = file === undefined ? await otherNameOf(path) : undefined;
  return other === undefined ? file : await openIfThere(other, pool);
}

/** Lists one page of a folder. @throws {SkyringError} not_ready, no_quorum */
export async function listLinkedFolder(
  path: LinkedPath,
  { after, limit }: { readonly after: string | undefined; readonly limit: number },
): Promise<LinkedPage> {
  const pages = await readAllNames(path, async (prefix) => {
    const range = { prefix, delimiter: "/", after: after && prefix + after, limit };
    const page = await path.maker.pool.entries({ ...range, fresh: after === undefined });
    requireWhole(page, { stale: path.ports.staleReads });
    const { items, next } = page;
    const rows = items.map((one) =>
      one.kind === "file"
        ? { name: one.info.name.slice(prefix.length), size: one.info.size }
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
    filesUnder(path.maker.pool, { picks: [folder], folder, limit: archiveFilesMax, stale });
  return distinct((await readAllNames(path, read)).flat());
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
