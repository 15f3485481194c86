// Ids of shards. A leaf of a coded file is stored as shards, of which any `need` give it back. All
// shards of one leaf and one `need` have the same id: the leaf's CID with `need` in the place of
// the hash code. So a shard has its leaf's slot, and is asked for, leased and collected as a block.
//
//   binary   01 | 55 | need | 20 | digest[32]         text   "bafkq" + one character for need + ...
//
// An id has the type Cid, but parseCid() refuses it: ids never leave the pool.

import { assert } from "../base/assert.ts";
import { codedBytesMin, needMax, needMin } from "../base/code_limits.ts";
import { asCid, type Cid } from "../base/ids.ts";
import { cidBytes, codecOf, codeSha256, isCid, parseCidBytes } from "./cid.ts";

const leafPrefix = "bafkre";
const shardPrefix = "bafkq";
/** The character after the prefix, by `need`. */
const needCharacters = "acegikmoq";
const hashCodeAt = 2;

/** Whether an id names the shards of a leaf, and not a whole block. */
export function isShardId(id: Cid): boolean {
  return id.startsWith(shardPrefix);
}

/** How many holders of this id it takes to read the block: k for shards, 1 for copies. */
export function needOf(id: Cid): number {
  return isShardId(id) ? needCharacters.indexOf(id.charAt(shardPrefix.length)) : 1;
}

/** The id under which a file with this `need` stores a block. Only raw leaves become shards. */
export function storedIdOf(cid: Cid, need: number): Cid {
  assert(Number.isInteger(need) && need >= 1 && need <= needMax, "need was checked at the door");
  if (need === 1 || codecOf(cid) !== "raw") return wholeCidOf(cid);
  return asCid(shardPrefix + needCharacters.charAt(need) + cid.slice(leafPrefix.length));
}

/** The CID of the leaf of a shard id. The CID of a whole block stays as it is. */
export function wholeCidOf(id: Cid): Cid {
  return isShardId(id) ? asCid(leafPrefix + id.slice(leafPrefix.length)) : id;
}

/** The ids of a leaf under every code; none for an inner block. */
export function shardIdsOf(cid: Cid): Cid[] {
  if (codecOf(cid) !== "raw") return [];
  return Array.from({ length: needMax - needMin + 1 }, (_, at) => storedIdOf(cid, needMin + at));
}

/** The `need` that a file of this size gets when `need` is asked for: small files are copied. */
export function needForSize(size: number, need: number): number {
  return size < codedBytesMin ? 1 : need;
}

/** How many nodes should hold an id: k+m for shards, since `replicas` is m+1. */
export function holdersWanted(id: Cid, replicas: number): number {
  return replicas + needOf(id) - 1;
}

/** What so many holders of an id are worth in copies: k shards are the last copy. */
export function copiesWorth(id: Cid, holders: number): number {
  return Math.max(0, holders - needOf(id) + 1);
}

/** Whether a text is a CID or a shard id. */
export function isBlockId(text: string): text is Cid {
  const id = asCid(text);
  return isShardId(id) ? needOf(id) >= needMin && isCid(wholeCidOf(id)) : isCid(text);
}

/** A CID or a shard id from its 36 bytes on a line or a disk; undefined for other bytes. */
export function parseBlockId(bytes: Uint8Array): Cid | undefined {
  const need = bytes[hashCodeAt] ?? 0;
  if (bytes.length !== cidBytes || need < needMin || need > needMax) {
    const parsed = parseCidBytes(bytes);
    return parsed.ok ? parsed.cid : undefined;
  }
  const whole = Uint8Array.from(bytes);
  whole[hashCodeAt] = codeSha256;
  const parsed = parseCidBytes(whole);
  return parsed.ok && parsed.codec === "raw" ? storedIdOf(parsed.cid, need) : undefined;
}
