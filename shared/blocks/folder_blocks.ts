// The blocks of a folder, as IPFS programs write it. A large folder is cut into shards of 256
// places: the first byte of a name's hash says which place an entry takes. Entries with the same
// place go into a shard below it, where the next byte counts.
//
// Source: UnixFS specification (specs.ipfs.tech/unixfs), and the profile unixfs-v1-2025 of
// ipfs-unixfs-importer.

import { encode, prepare } from "@ipld/dag-pb";
import { UnixFS } from "ipfs-unixfs";
import { CID } from "multiformats/cid";
import { SkyringError } from "../base/errors.ts";
import { sha256 } from "../base/hash.ts";
import type { Cid } from "../base/ids.ts";
import { cidOfDigest, cidToBytes } from "./cid.ts";
import { InnerBlock } from "./dag_builder.ts";
import { digitsOf, type FolderLink, hashOfName, shardPlaces } from "./folder_node.ts";

/** A larger folder is cut into shards. Other programs do the same, so that CIDs are equal. */
const wholeBytesMax = 256 * 1_024;
/** The code of murmur3-x64-64 in the table of multihashes. */
const murmurCode = 0x22n;

type Entry = FolderLink & { readonly cid: Cid };

/** The root comes first. */
type FolderBlocks = readonly [InnerBlock, ...InnerBlock[]];

/**
 * The blocks of a folder with these entries, in any order. Each shard comes before those below
 * it. @throws {SkyringError} conflict when two names have one hash
 */
export async function encodeFolder(entries: readonly Entry[]): Promise<FolderBlocks> {
  const whole = blockOf(new UnixFS({ type: "directory" }), entries);
  if (whole.bytes.length <= wholeBytesMax) return [whole];
  const hashed = entries.map(async (entry) => ({ entry, hash: await hashOfName(entry.name) }));
  return encodeShard(await Promise.all(hashed), 0);
}

function encodeShard(
  entries: readonly { readonly entry: Entry; readonly hash: Uint8Array }[],
  depth: number,
): FolderBlocks {
  const taken = new Uint8Array(shardPlaces / 8);
  const links: Entry[] = [];
  const below: InnerBlock[] = [];
  for (const [place, sharing] of Map.groupBy(entries, ({ hash }) => hash[depth])) {
    if (place === undefined) {
      throw new SkyringError("conflict", "Cannot write folder: two names have the same hash");
    }
    // The field is one large number, so the first place is the last bit.
    const at = taken.length - 1 - (place >> 3);
    taken[at] = (taken[at] ?? 0) | 1 << (place & 7);
    const [first, second] = sharing;
    if (first !== undefined && second === undefined) {
      links.push({ ...first.entry, name: digitsOf(place) + first.entry.name });
      continue;
    }
    const blocks = encodeShard(sharing, depth + 1);
    const totalBytes = sharing.reduce((sum, { entry }) => sum + entry.totalBytes, 0) +
      blocks.reduce((sum, { bytes }) => sum + bytes.length, 0);
    links.push({ name: digitsOf(place), cid: blocks[0].cid, totalBytes });
    below.push(...blocks);
  }
  const data = taken.subarray(taken.findIndex((byte) => byte !== 0));
  const node = { type: "hamt-sharded-directory", data, hashType: murmurCode } as const;
  return [blockOf(new UnixFS({ ...node, fanout: BigInt(shardPlaces) }), links), ...below];
}

function blockOf(data: UnixFS, entries: readonly Entry[]): InnerBlock {
  const Links = entries.map(({ name, cid, totalBytes }) => ({
    Name: name,
    Hash: CID.decode(cidToBytes(cid)),
    Tsize: totalBytes,
  }));
  const bytes = encode(prepare({ Data: data.marshal(), Links }));
  return { cid: cidOfDigest(sha256(bytes), "dag-pb"), bytes };
}
