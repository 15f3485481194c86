// Lists all blocks of a file or folder by reading its inner blocks. Leaves are listed but not
// fetched. Callers count copies, show the block map, or find what this node should store.

import { SkyringError } from "../../../shared/base/errors.ts";
import type { Cid } from "../../../shared/base/ids.ts";
import { folderDepthMax, haveCidsMax } from "../../../shared/base/limits.ts";
import type { BlockKind } from "../../../shared/blocks/block_store.ts";
import { codecOf } from "../../../shared/blocks/cid.ts";
import { DagWalk, fileSizeOf } from "../../../shared/blocks/dag_reader.ts";
import {
  type FolderNode,
  nameInShard,
  readFolderNode,
} from "../../../shared/blocks/folder_node.ts";

/** A block of a DAG. `size` is the file bytes below it; of a leaf, its own bytes. */
export interface DagBlock {
  readonly cid: Cid;
  readonly size: number;
  readonly kind: BlockKind;
}

/** The part of a file that a listing is for: bytes [start, end). */
export interface DagPart {
  readonly root: Cid;
  readonly size: number;
  readonly start?: number;
  readonly end?: number;
}

type LoadInner = (cid: Cid) => Promise<Uint8Array> | Uint8Array;

/**
 * Lists blocks in file order, each inner block before its children. `loadInner` returns the
 * verified bytes of an inner block. @throws {SkyringError} corrupt, and what `loadInner` throws
 */
export function piecesOf(part: DagPart, loadInner: LoadInner): AsyncGenerator<DagBlock> {
  return walk(part, { loadInner, once: false });
}

/**
 * Lists the blocks of a file like piecesOf(), but visits a repeated block only once. Otherwise a
 * few blocks could claim to be a file of millions of pieces.
 */
export function blocksOf(file: DagPart, loadInner: LoadInner): AsyncGenerator<DagBlock> {
  return walk(file, { loadInner, once: true });
}

/** The same blocks in lists that fit one question to their holders. */
export async function* batchesOf<Block>(blocks: AsyncIterable<Block>): AsyncGenerator<Block[]> {
  let batch: Block[] = [];
  for await (const block of blocks) {
    batch.push(block);
    if (batch.length < haveCidsMax) continue;
    yield batch;
    batch = [];
  }
  if (batch.length > 0) yield batch;
}

export interface Walking {
  readonly loadInner: LoadInner;
  /** Whether a repeated block is listed only once. */
  readonly once: boolean;
  /** Whether to list the blocks of a folder's names, and not its entries. */
  readonly folderAlone?: boolean;
  /** Inner blocks of folders and the roots of their files, if they are listed only once. */
  readonly seen?: Set<Cid>;
  /** Folders above this one. */
  readonly depth?: number;
}

async function* walk(part: DagPart, walking: Walking): AsyncGenerator<DagBlock, void, void> {
  const { root, size, start = 0, end = size } = part;
  if (codecOf(root) === "raw") {
    // A file of one block, even an empty one. The walk would not list a leaf of size 0.
    yield { cid: root, size, kind: "leaf" };
    return;
  }
  const steps = new DagWalk({ root, size, start, end, once: walking.once });
  let first: Uint8Array | undefined;
  for (let step = steps.next(); step.kind !== "end"; step = steps.next()) {
    switch (step.kind) {
      case "inner": {
        yield { cid: step.cid, size, kind: "inner" };
        const bytes = await walking.loadInner(step.cid);
        first ??= bytes;
        steps.supply(step.cid, bytes);
        break;
      }
      case "leaf":
        yield { cid: step.cid, size: step.size, kind: "leaf" };
        break;
      case "data":
        break; // inline bytes are part of an inner block
      case "refused":
        if (step.code === "not_a_file" && step.cid === root && first !== undefined) {
          return yield* blocksBelow({ root, bytes: first }, walking);
        }
        throw unsound(step.cid, step.code);
      default:
        step satisfies never;
    }
  }
}

/** Lists everything below a node whose own block is known. @throws as blocksOf() */
export async function* blocksBelow(
  { root, bytes, range = wholeRange }: {
    readonly root: Cid;
    readonly bytes: Uint8Array;
    /** The part of a file, from its size. */
    readonly range?: (size: number) => { readonly start: number; readonly end: number };
  },
  walking: Walking,
): AsyncGenerator<DagBlock, void, void> {
  if (codecOf(root) === "raw") return;
  const sized = fileSizeOf(root, bytes);
  if (!sized.ok) {
    const node = readFolderNode(bytes);
    if (node === undefined || node.kind === "file") throw unsound(root, sized.code);
    return yield* belowFolder({ root, node }, { seen: new Set([root]), ...walking });
  }
  const loadInner = (cid: Cid) => cid === root ? bytes : walking.loadInner(cid);
  const part = { root, size: sized.size, ...range(sized.size) };
  for await (const block of walk(part, { ...walking, loadInner })) {
    if (block.cid !== root) yield block;
  }
}

/** Each child of a folder before everything below it. */
async function* belowFolder(
  { root, node }: { readonly root: Cid; readonly node: FolderNode },
  walking: Walking & { readonly seen: Set<Cid> },
): AsyncGenerator<DagBlock, void, void> {
  const { seen, loadInner, once, folderAlone = false, depth = 0 } = walking;
  if (depth >= folderDepthMax) throw unsound(root, "too_deep");
  for (const link of node.links) {
    const isEntry = node.kind !== "shard" || nameInShard(link) !== undefined;
    if (isEntry && folderAlone) continue;
    if (link.cid === undefined) throw unsound(root, "bad_link");
    const kind = codecOf(link.cid) === "raw" ? "leaf" : "inner";
    // Folders inside each other could repeat a few blocks without end.
    if (once && kind === "inner" && seen.has(link.cid)) continue;
    yield { cid: link.cid, size: link.totalBytes, kind };
    if (kind === "leaf") continue;
    if (once) seen.add(link.cid);
    const child = { root: link.cid, bytes: await loadInner(link.cid) };
    yield* blocksBelow(child, { ...walking, depth: depth + 1 });
  }
}

function wholeRange(size: number) {
  return { start: 0, end: size };
}

function unsound(root: Cid, fault: string): SkyringError {
  return new SkyringError("corrupt", `Cannot read ${root}: its DAG is invalid (${fault})`, {
    data: { root, fault },
  });
}
