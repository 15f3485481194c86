// Produces a range of a file from the cache, and fills the cache with what is missing.
//
//   file    | page 0                                | page 1 ...   one block list each
//           | slice         | slice         | ...                  one cache entry each
//           | block | block | block | block | ...                  one hash each
//
// Invariant: a listed block is verified before any visitor or the cache gets a byte of it.

import {
  type BlockPage,
  blockPageBytes,
  type ListedBlock,
  type Span,
} from "../../shared/api/edge_protocol.ts";
import { hasCode } from "../../shared/base/errors.ts";
import { MiB } from "../../shared/base/limits.ts";
import { cidOfDigest, codecOf } from "../../shared/blocks/cid.ts";
import { type Bytes, type EdgeCache, type Part, yieldAndFree } from "./edge_cache.ts";
import type { FileSource, FileVersion } from "./file_source.ts";
import type { SliceFill, SliceFills } from "./slice_fills.ts";
import type { CallBudget } from "./upstream.ts";
import { type Digest, readVerified } from "./verified_blocks.ts";

/** Keeps the connection to the pool busy between one slice and the next. */
const readAheadBytes = 4 * MiB;
/** Looking up, fetching and storing a page's block list, and then streaming its content. */
const callsPerPage = 4;
const callsForRetries = 25;

/** One visitor's download, which a node has authorized. */
export interface Download {
  readonly file: FileVersion;
  readonly range: Span;
  readonly source: FileSource;
  readonly cache: EdgeCache;
  readonly fills: SliceFills;
  readonly digest: Digest;
  readonly calls: CallBudget;
  /** Asks the platform to finish this work even if the visitor leaves. */
  readonly waitUntil: (work: Promise<unknown>) => void;
}

interface Slice extends Span {
  readonly key: string;
  readonly blocks: readonly ListedBlock[];
}

/** Yields the download's range. @throws {SkyringError} conflict, corrupt, unavailable */
export async function* readContent(download: Download): AsyncGenerator<Part> {
  const { file, range, source, cache } = download;
  const firstPage = Math.floor(range.start / blockPageBytes);
  for (let page = firstPage; page * blockPageBytes < range.end; page++) {
    const span = clip({ start: page * blockPageBytes, end: (page + 1) * blockPageBytes }, range);
    const blocks = await loadBlockList(download, page);
    if (blocks === null) {
      // Content that cannot be verified is not cached.
      for await (const chunk of source.read(span, new Set())) {
        yield* yieldAndFree(new Uint8Array(chunk));
      }
      continue;
    }
    try {
      yield* readPage(download, { span, blocks });
    } catch (error) {
      // The list itself may have been damaged on its way.
      if (hasCode(error, "corrupt")) await cache.delete(listKey(file, page));
      throw error;
    }
  }
}

async function loadBlockList(
  { file, source, cache, calls }: Download,
  page: number,
): Promise<BlockPage["blocks"]> {
  if (codecOf(file.cid) === "raw") return [{ cid: file.cid, start: 0, end: file.size }];
  const key = listKey(file, page);
  calls.left--;
  let json = "";
  for await (const chunk of cache.read(key, { start: 0, end: Infinity })) {
    if (chunk instanceof Uint8Array) json += new TextDecoder().decode(chunk);
  }
  // A read from the cache can end early.
  if (json === "null" || json.endsWith("]")) return JSON.parse(json);
  const blocks = (await source.list(page))?.blocks;
  if (blocks === undefined) return null;
  calls.left--;
  await cache.put(key, { bytes: new TextEncoder().encode(JSON.stringify(blocks)), position: 0 });
  return blocks;
}

async function* readPage(
  download: Download,
  { span, blocks }: { readonly span: Span; readonly blocks: readonly ListedBlock[] },
): AsyncGenerator<Part> {
  const slices = await groupIntoSlices(download, { span, blocks });
  let requestedUntil = 0;
  for (const slice of slices) {
    const part = clip(slice, span);
    const pagesLeft = Math.ceil((download.range.end - part.start) / blockPageBytes);
    if (download.calls.left < callsForRetries + pagesLeft * callsPerPage) {
      return yield* readUncached(download, { blocks, start: part.start, end: span.end });
    }
    for await (const chunk of readSlice(download, { slice, ...part })) {
      yield chunk;
      // Reading ahead starts only now, so that it does not compete with the first block.
      if (download.fills.get(slice.key) === undefined) continue;
      const ahead = { start: Math.max(requestedUntil, slice.end), end: slice.end + readAheadBytes };
      if (requestedUntil === ahead.end) continue;
      requestedUntil = ahead.end;
      for (const next of slices) if (overlaps(next, ahead)) await prefetch(download, next);
    }
  }
}

/** Returns the slices that overlap `span`. Their boundaries are the same for every range. */
async function groupIntoSlices(
  { cache, digest }: Download,
  { span, blocks: all }: { readonly span: Span; readonly blocks: readonly ListedBlock[] },
): Promise<Slice[]> {
  const groups = Map.groupBy(all, ({ start }) => Math.floor(start / cache.sliceBytes));
  const slices: Slice[] = [];
  for (const blocks of groups.values()) {
    const extent = { start: blocks[0]?.start ?? 0, end: blocks.at(-1)?.end ?? 0 };
    if (!overlaps(extent, span)) continue;
    const cids = blocks.map(({ cid }) => cid).join();
    const key = blocks.length === 1
      ? cids
      : `slices/${cidOfDigest(await digest(new TextEncoder().encode(cids)), "raw")}`;
    slices.push({ ...extent, key, blocks });
  }
  return slices;
}

/** Tries the cheapest place first. Each may stop early, and the next continues from there. */
async function* readSlice(
  download: Download,
  { slice, start, end }: Span & { readonly slice: Slice },
): AsyncGenerator<Part> {
  const { cache, fills, calls } = download;
  let ownFill: SliceFill | undefined;
  const fromMemory = () => fills.get(slice.key)?.read(start - slice.start) ?? [];
  const fromCache = () => {
    calls.left--;
    return cache.read(slice.key, { start: start - slice.start, end: end - slice.start });
  };
  const fromNewFill = () => {
    ownFill = startFill(download, { slice, from: start });
    return fromMemory();
  };
  const fromPool = () => readUncached(download, { blocks: slice.blocks, start, end });
  for (const read of [fromMemory, fromCache, fromNewFill, fromCache, fromPool]) {
    for await (const chunk of read()) {
      const wanted = chunk instanceof Uint8Array ? chunk.subarray(0, end - start) : chunk;
      start += wanted.length;
      yield wanted;
      if (start === end) return;
    }
    // The failure of another visitor's fill may be due to their credentials, so it is ignored.
    if (ownFill?.error !== undefined) throw ownFill.error;
  }
}

async function prefetch(download: Download, slice: Slice): Promise<void> {
  if (download.fills.get(slice.key) !== undefined) return;
  download.calls.left--;
  if (!await download.cache.has(slice.key)) startFill(download, { slice, from: slice.start });
}

/** Fetches the block at `from` first, because a visitor is waiting for it. */
function startFill(
  download: Download,
  { slice, from }: { readonly slice: Slice; readonly from: number },
): SliceFill | undefined {
  const { fills, cache, calls, range } = download;
  if (fills.get(slice.key) !== undefined) return undefined;
  const first = slice.blocks.findIndex(({ end }) => end > from);
  const started = fills.start(slice, async (fill) => {
    for (const blocks of [slice.blocks.slice(first), slice.blocks.slice(0, first)]) {
      for await (const block of readVerified(blocks, download)) {
        fill.add(block, block.start - slice.start);
      }
    }
    calls.left--;
    await cache.put(slice.key, { bytes: fill.bytes, position: from - range.start });
  });
  if (started !== undefined) download.waitUntil(started.settled);
  return started;
}

async function* readUncached(
  download: Download,
  { blocks, ...span }: Span & { readonly blocks: readonly ListedBlock[] },
): AsyncGenerator<Bytes> {
  for await (const block of readVerified(blocks.filter((one) => overlaps(one, span)), download)) {
    const { start, end } = clip(block, span);
    yield* yieldAndFree(block.bytes.slice(start - block.start, end - block.start));
  }
}

function listKey({ cid }: FileVersion, page: number): string {
  return `lists/${cid}/${page}`;
}

function clip(span: Span, limits: Span): Span {
  return { start: Math.max(span.start, limits.start), end: Math.min(span.end, limits.end) };
}

function overlaps(one: Span, other: Span): boolean {
  return Math.max(one.start, other.start) < Math.min(one.end, other.end);
}
