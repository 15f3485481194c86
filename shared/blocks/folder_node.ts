// UnixFS nodes as readers of folders see them: folders, the shards of large ones, symlinks and
// files. Skyring's names need no folders. They come with imported content, and IPFS programs read
// them.
//
//   folder   Links[] { Hash, Name, Tsize }             one link for each entry
//   shard    Links[] { Hash, Name "0A" + name }        two digits alone lead to the next shard
//
// Source: UnixFS specification (specs.ipfs.tech/unixfs).

import { decode, encode } from "@ipld/dag-pb";
import { murmur3128 } from "@multiformats/murmur3";
import { UnixFS } from "ipfs-unixfs";
import { fromString } from "uint8arrays/from-string";
import type { Cid } from "../base/ids.ts";
import type { CID } from "multiformats/cid";
import { parseCidBytes } from "./cid.ts";

/** Places in a shard. Their numbers stand in front of the names, as hex digits. */
export const shardPlaces = 256;
const shardDigits = 2;
/** Of the 128 bits of a name's hash, only the first 64 count. */
export const nameHashBytes = 8;

/** What a dag-pb block is to a reader. */
export type FolderNodeKind = "file" | "folder" | "shard" | "symlink" | "other";

export interface FolderLink {
  readonly name: string;
  /** Undefined when Skyring stores no blocks of that kind. */
  readonly cid: Cid | undefined;
  /** Bytes of the linked block and of all blocks below it, as the writer says. */
  readonly totalBytes: number;
}

export interface FolderNode {
  readonly kind: FolderNodeKind;
  readonly links: readonly FolderLink[];
  /** A symlink's target, or the bytes of a small file. */
  readonly data: Uint8Array | undefined;
}

/** Reads a dag-pb block; undefined when it is none. @throws never */
export function readFolderNode(bytes: Uint8Array): FolderNode | undefined {
  try {
    const node = decode(bytes);
    const entry = node.Data === undefined ? undefined : UnixFS.unmarshal(node.Data);
    const links = node.Links.map(({ Name = "", Hash, Tsize = 0 }) => ({
      name: Name,
      cid: storedCid(Hash),
      totalBytes: Tsize,
    }));
    return { kind: kindOf(entry?.type), links, data: entry?.data };
  } catch {
    return undefined; // both libraries throw plain errors for foreign bytes
  }
}

/** The bytes of a dag-pb block and of all blocks below it, as its links say. @throws never */
export function totalBytesOf(block: Uint8Array): number {
  const links = readFolderNode(block)?.links ?? [];
  return links.reduce((sum, link) => sum + link.totalBytes, block.length);
}

/** The block of a symlink. @throws never */
export function encodeSymlinkNode(target: Uint8Array): Uint8Array {
  return encode({ Data: new UnixFS({ type: "symlink", data: target }).marshal(), Links: [] });
}

/** An entry of a shard without its digits; undefined for the way to the next shard. */
export function nameInShard(link: FolderLink): string | undefined {
  return link.name.length > shardDigits ? link.name.slice(shardDigits) : undefined;
}

/**
 * The way to a name in a shard: the link of the entry itself, or of the next shard. `depth` counts
 * the shards above this one. Undefined when the folder lacks the name. @throws never
 */
export async function linkInShard(
  { links }: FolderNode,
  { name, depth }: { readonly name: string; readonly depth: number },
): Promise<FolderLink | undefined> {
  const place = (await hashOfName(fromString(name)))[depth];
  if (place === undefined) return undefined;
  const digits = digitsOf(place);
  return links.find((link) => link.name === digits + name || link.name === digits);
}

/** The hash whose bytes lead to a name in UTF-8, shard by shard. @throws never */
export async function hashOfName(name: Uint8Array): Promise<Uint8Array> {
  return (await murmur3128.encode(name)).subarray(0, nameHashBytes);
}

/** A place of a shard in the names of its links. @throws never */
export function digitsOf(place: number): string {
  return place.toString(16).toUpperCase().padStart(shardDigits, "0");
}

/**
 * The linked block as Skyring names it; undefined for kinds that it does not store. A CIDv0 link
 * names the same block as the CIDv1 with dag-pb.
 */
function storedCid(link: CID): Cid | undefined {
  const parsed = parseCidBytes(link.toV1().bytes);
  return parsed.ok ? parsed.cid : undefined;
}

function kindOf(type: string | undefined): FolderNodeKind {
  if (type === "file" || type === "raw") return "file";
  if (type === "directory") return "folder";
  if (type === "hamt-sharded-directory") return "shard";
  return type === "symlink" ? type : "other";
}
