// The blocks of a file or folder with their bytes, for a CAR. They come depth first. The export
// fetches a window of blocks ahead, so that it does not wait for each one, and reads neighboring
// small leaves together.

import type { Cid } from "../../../shared/base/ids.ts";
import { blockBytesMax, KiB, MiB } from "../../../shared/base/limits.ts";
import { codecOf } from "../../../shared/blocks/cid.ts";
import { blocksBelow, type DagBlock } from "./dag_blocks.ts";

/** What one export has in flight or ready. */
const ahead = { bytesMax: 8 * MiB, blocksMax: 128 } as const;
/** A leaf up to this size costs more for its query and its read than for its bytes. */
export const smallLeafBytesMax = 64 * KiB;
const groupBlocksMax = 64;

/** Where an export gets verified bytes. */
export interface ExportSource {
  readonly block: (cid: Cid) => Promise<Uint8Array>;
  /** A large leaf that is sent once, after which its buffer may be reused. */
  readonly leaf: (cid: Cid) => Promise<Uint8Array>;
  /** As Pool.smallBlocks(): it may omit any of them. */
  readonly smallBlocks: (
    cids: readonly Cid[],
    bytesMax: number,
  ) => Promise<ReadonlyMap<Cid, Uint8Array>>;
}

export interface ExportOptions {
  /** Blocks that lead to the root. They come first. */
  readonly trail: readonly Cid[];
  /**
   * "block": the root's block alone. "entity": a whole file, or the names of a folder. "all":
   * everything below.
   */
  readonly scope: "block" | "entity" | "all";
  /** The part of a file, from its size. */
  readonly range?: (size: number) => { readonly start: number; readonly end: number };
  /** Whether a block comes again where a file repeats it. */
  readonly repeats: boolean;
  /** How many of the first leaves to omit, because the client has them. */
  readonly skippedLeaves: number;
  readonly source: ExportSource;
}

export interface ExportedBlock {
  readonly cid: Cid;
  readonly bytes: Uint8Array;
}

type Listed = Pick<DagBlock, "cid" | "size">;

/** Gives the blocks in order, some at a time. @throws as `source`; {SkyringError} corrupt */
export async function* exportBlocks(
  root: Cid,
  options: ExportOptions,
): AsyncGenerator<readonly ExportedBlock[], void, void> {
  const { source } = options;
  // An inner block is read for its links right after it is listed.
  let last: { readonly cid: Cid; readonly bytes: Promise<Uint8Array> } | undefined;
  const inner = (cid: Cid): Promise<Uint8Array> =>
    (last = last?.cid === cid ? last : { cid, bytes: source.block(cid) }).bytes;
  const window: { blocks: Promise<ExportedBlock[]>; count: number; bytes: number }[] = [];
  let [count, bytes] = [0, 0];
  for await (const group of grouped(wanted(listed(root, options, inner), options))) {
    const blocks = readGroup(group, { ...source, inner });
    blocks.catch(() => undefined); // thrown below, where the bytes are due
    const size = group.reduce((sum, { size }) => sum + Math.min(size, blockBytesMax), 0);
    window.push({ blocks, count: group.length, bytes: size });
    [count, bytes] = [count + group.length, bytes + size];
    while (count >= ahead.blocksMax || bytes >= ahead.bytesMax) {
      const first = window.shift() as typeof window[number];
      [count, bytes] = [count - first.count, bytes - first.bytes];
      yield await first.blocks;
    }
  }
  for (const { blocks } of window) yield await blocks;
}

async function* listed(
  root: Cid,
  { trail, scope, range, repeats }: ExportOptions,
  load: (cid: Cid) => Promise<Uint8Array>,
): AsyncGenerator<Listed, void, void> {
  for (const cid of [...trail, root]) yield { cid, size: blockBytesMax };
  if (scope === "block" || codecOf(root) === "raw") return;
  const node = { root, bytes: await load(root), ...(range === undefined ? {} : { range }) };
  yield* blocksBelow(node, { loadInner: load, once: !repeats, folderAlone: scope === "entity" });
}

async function* wanted(
  blocks: AsyncIterable<Listed>,
  { repeats, skippedLeaves }: ExportOptions,
): AsyncGenerator<Listed, void, void> {
  const seen = new Set<Cid>();
  for await (const block of blocks) {
    if (!repeats && seen.has(block.cid)) continue;
    if (!repeats) seen.add(block.cid);
    if (codecOf(block.cid) !== "raw" || skippedLeaves-- <= 0) yield block;
  }
}

/** Runs of small leaves, and every other block alone. */
async function* grouped(blocks: AsyncIterable<Listed>): AsyncGenerator<Listed[], void, void> {
  let run: Listed[] = [];
  for await (const block of blocks) {
    if (run.length === groupBlocksMax || run.length > 0 && !isSmallLeaf(block)) {
      yield run;
      run = [];
    }
    if (isSmallLeaf(block)) run.push(block);
    else yield [block];
  }
  if (run.length > 0) yield run;
}

async function readGroup(
  group: readonly Listed[],
  source: ExportSource & { readonly inner: ExportSource["block"] },
): Promise<ExportedBlock[]> {
  const [first] = group;
  if (first !== undefined && !isSmallLeaf(first)) {
    const { cid } = first;
    return [{ cid, bytes: await (codecOf(cid) === "raw" ? source.leaf(cid) : source.inner(cid)) }];
  }
  const local = await source.smallBlocks(group.map(({ cid }) => cid), smallLeafBytesMax);
  return await Promise.all(
    group.map(async ({ cid }) => ({ cid, bytes: local.get(cid) ?? await source.block(cid) })),
  );
}

function isSmallLeaf({ cid, size }: Listed): boolean {
  return codecOf(cid) === "raw" && size <= smallLeafBytesMax;
}
