// Turns the blocks of a folder into what a disk needs: its subfolders, and the leaves of its files
// with their offsets. It asks for the blocks depth first, as a CAR has them, and keeps only the
// blocks above the current one.
//
// The author of a tree is not trusted: the CID proves only that it is the tree that was cited.

import { SkyringError } from "../base/errors.ts";
import type { Cid } from "../base/ids.ts";
import { blockBytesMax, folderDepthMax } from "../base/limits.ts";
import { codecOf } from "./cid.ts";
import { type FolderNode, nameInShard, readFolderNode, totalBytesOf } from "./folder_node.ts";

/** `path` is relative to the root, which has "". */
export type TreeStep = FolderStep | LeafStep;

/** A folder. It comes before everything in it. */
export interface FolderStep {
  readonly kind: "folder";
  readonly path: string;
}

/** A part of a file. Every file has one at offset 0, even an empty file. */
export interface LeafStep {
  readonly kind: "leaf";
  readonly path: string;
  /** The CID of the whole file. */
  readonly file: Cid;
  readonly cid: Cid;
  readonly offset: number;
  /** As its parent states it. */
  readonly size: number;
}

interface TreeSource {
  /** The verified bytes of the next block that is not a leaf. */
  readonly load: (cid: Cid) => Promise<Uint8Array>;
  /** Receives the size that the root states for all blocks. The walk never exceeds it. */
  readonly onTotal?: ((bytes: number) => void) | undefined;
}

interface Walk extends TreeSource {
  bytesLeft: number;
}

/** A block, and where it belongs. */
interface Place {
  readonly cid: Cid;
  readonly totalBytes: number;
  readonly path: string;
  readonly depth: number;
  /** Set below the root of a file. */
  readonly file?: { readonly cid: Cid; offset: number };
  readonly isShard?: boolean;
}

/**
 * Lists the folder with this root.
 * @throws {SkyringError} bad_request if it is no folder; corrupt; what `load` throws
 */
export async function* walkTree(root: Cid, source: TreeSource): AsyncGenerator<TreeStep> {
  const block = codecOf(root) === "raw" ? undefined : await source.load(root);
  const node = block && readFolderNode(block);
  if (block === undefined || node === undefined || !isFolder(node)) {
    const text = "Cannot use that URL: it names a file; use the URL of a folder, with its slash";
    throw new SkyringError("bad_request", text);
  }
  const totalBytes = totalBytesOf(block);
  source.onTotal?.(totalBytes);
  const walk = { ...source, bytesLeft: totalBytes - block.length };
  yield* walkFolder(node, { cid: root, totalBytes, path: "", depth: 0 }, walk);
}

async function* walkBlock(place: Place, walk: Walk): AsyncGenerator<TreeStep> {
  const { cid, path, depth, file = { cid, offset: 0 }, isShard } = place;
  if (depth > folderDepthMax) throw invalid(path, "is nested too deeply");
  const block = codecOf(cid) === "raw" ? undefined : await walk.load(cid);
  const size = block?.length ?? place.totalBytes;
  walk.bytesLeft -= size;
  if (walk.bytesLeft < 0 || size > blockBytesMax) throw invalid(path, "exceeds the stated size");
  const node = block && readFolderNode(block);
  if (isShard && node?.kind !== "shard") throw invalid(path, "is a damaged folder");
  if (block === undefined) {
    if (size === 0 && place.file !== undefined) throw invalid(path, "has an empty block");
    yield { kind: "leaf", path, file: file.cid, cid, offset: file.offset, size };
    file.offset += size;
  } else if (node !== undefined && isFolder(node) && place.file === undefined) {
    yield* walkFolder(node, place, walk);
  } else if (node?.kind === "file" && node.links.length > 0 && !node.data?.length) {
    for (const { cid, totalBytes } of node.links) {
      if (cid === undefined) throw invalid(path, "has an unsupported CID");
      yield* walkBlock({ cid, totalBytes, path, depth: depth + 1, file }, walk);
    }
  } else throw invalid(path, "is neither a regular file nor a folder");
}

async function* walkFolder(node: FolderNode, place: Place, walk: Walk): AsyncGenerator<TreeStep> {
  if (!place.isShard) yield { kind: "folder", path: place.path };
  for (const link of node.links) {
    const { cid, totalBytes } = link;
    const name = node.kind === "shard" ? nameInShard(link) : link.name;
    const path = name === undefined ? place.path : `${place.path}${place.path && "/"}${name}`;
    if (cid === undefined) throw invalid(path, "has an unsupported CID");
    if (name !== undefined && /^\.{0,2}$|[/\0]/.test(name)) {
      throw invalid(path, "is an unsafe name");
    }
    const isShard = name === undefined;
    yield* walkBlock({ cid, totalBytes, path, depth: place.depth + 1, isShard }, walk);
  }
}

function isFolder({ kind }: FolderNode): boolean {
  return kind === "folder" || kind === "shard";
}

function invalid(path: string, fault: string): SkyringError {
  return new SkyringError("corrupt", `Cannot use the data set: "${path}" ${fault}`);
}
