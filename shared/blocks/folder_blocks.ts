// The blocks of one folder, as IPFS programs write it. A large folder is cut into shards of 256
// places: the first byte of a name's hash says which place an entry takes. Entries with the same
// place go into a shard below it, where the next byte counts.
//
// A folder can have a million entries. As objects they would take several KiB each while they are
// encoded, so they are packed into one array, and the blocks are written directly from it:
//
//   entry   CID[36] | name in UTF-8 | 0x18 | varint Tsize
//
// Source: UnixFS specification (specs.ipfs.tech/unixfs), and the profile unixfs-v1-2025 (IPIP-499).

import { toString } from "uint8arrays/to-string";
import { utf8Of } from "../base/bytes.ts";
import { SkyringError } from "../base/errors.ts";
import type { Cid } from "../base/ids.ts";
import { KiB } from "../base/limits.ts";
import { cidBytes, cidOfDigest, cidToBytes } from "./cid.ts";
import type { InnerBlock } from "./dag_builder.ts";
import { readVarint, varintOf } from "./dag_node.ts";
import { digitsOf, hashOfName, nameHashBytes, shardPlaces } from "./folder_node.ts";

/** A larger folder is cut into shards. Other programs do the same, so that CIDs are equal. */
const wholeBytesMax = 256 * KiB;
/** So many names are hashed or encoded between two pauses, in about 10 ms. */
const entriesPerTurn = 1_024;

/** The protobuf tags of a dag-pb node and of its links. */
const tags = { data: 0x0a, link: 0x12, hash: 0x0a, name: 0x12, totalBytes: 0x18 } as const;
/** UnixFS data: Type Directory. */
const folderData = [0x08, 1];
/** UnixFS data around a shard's bit field: Type HAMTShard; hashType murmur3-x64-64, and fanout. */
const shardData = { before: [0x08, 5, 0x12], after: [0x28, 0x22, 0x30, ...varintOf(shardPlaces)] };

/** The root block of a file or folder, as its parent links to it. */
export interface TreeLink {
  readonly cid: Cid;
  /** The bytes of that block and of all blocks below it, with repetitions. */
  readonly totalBytes: number;
}

/** The effects that encoding a folder needs. */
export interface FolderPorts {
  /** SHA-256 of a block: 32 bytes. */
  readonly hash: (bytes: Uint8Array) => Uint8Array;
  /** Lets other work run. It is called about every 10 ms. */
  readonly pause: () => Promise<void>;
  /** Receives each block after all blocks that it links to. It may keep the bytes. */
  readonly onBlock?: ((block: InnerBlock) => Promise<void> | void) | undefined;
}

/** A link in a block: a packed entry, and the digits before its name. */
interface BlockLink {
  readonly packed: Uint8Array;
  readonly nameBytes: number;
  readonly digits: string;
}

/** Collects the entries of one folder, in any order, and encodes them once. */
export class FolderEntries {
  readonly #path: string;
  readonly #ports: FolderPorts;
  #packed = new Uint8Array(512);
  /** Where each entry begins, and where the last one ends. */
  readonly #starts: number[] = [0];
  readonly #nameBytes: number[] = [];
  /** The size of the folder as a single block. */
  #wholeBytes = fieldBytes(folderData.length);
  #sincePause = 0;

  /** `path` is the folder's name in errors: "" or a path that ends with a slash. */
  constructor(path: string, ports: FolderPorts) {
    [this.#path, this.#ports] = [path, ports];
  }

  /** Adds a file or subfolder. @throws never */
  add(name: string, link: TreeLink): void {
    const text = utf8Of(name);
    const entry = packedEntry(text, link);
    const start = this.#starts.at(-1) ?? 0;
    if (start + entry.length > this.#packed.length) {
      const larger = new Uint8Array(Math.ceil(1.5 * (start + entry.length)));
      larger.set(this.#packed);
      this.#packed = larger;
    }
    this.#packed.set(entry, start);
    this.#starts.push(start + entry.length);
    this.#nameBytes.push(text.length);
    this.#wholeBytes += fieldBytes(
      linkBytes({ packed: entry, nameBytes: text.length, digits: "" }),
    );
  }

  /** Encodes the folder. @throws {SkyringError} conflict if two entries have one name or hash */
  async encode(): Promise<TreeLink> {
    const all = Array.from(this.#nameBytes, (_, index) => index);
    if (this.#wholeBytes <= wholeBytesMax) {
      const links = this.#sorted(all).map((index) => this.#linkAt(index, ""));
      return await this.#emit(links, folderData);
    }
    const hashes = new Uint8Array(all.length * nameHashBytes);
    for (const index of all) {
      hashes.set(await hashOfName(this.#nameAt(index)), index * nameHashBytes);
      if (index % entriesPerTurn === 0) await this.#ports.pause();
    }
    return await this.#encodeShard(all, { hashes, depth: 0 });
  }

  async #encodeShard(
    entries: readonly number[],
    { hashes, depth }: { readonly hashes: Uint8Array; readonly depth: number },
  ): Promise<TreeLink> {
    if (depth === nameHashBytes) {
      const names = this.#sorted(entries).map((index) => this.#pathAt(index));
      const text = `Cannot compute the CID: ${names.join(" and ")} have the same hash`;
      throw new SkyringError("conflict", text);
    }
    const places = Map.groupBy(entries, (index) => hashes[index * nameHashBytes + depth] ?? 0);
    const taken = new Uint8Array(shardPlaces / 8);
    const links: BlockLink[] = [];
    for (const [place, sharing] of [...places].sort(([one], [other]) => one - other)) {
      // The field is one large number, so the first place is the last bit.
      const at = taken.length - 1 - (place >> 3);
      taken[at] = (taken[at] ?? 0) | 1 << (place & 7);
      const [digits, [first = 0]] = [digitsOf(place), sharing];
      if (sharing.length === 1) links.push(this.#linkAt(first, digits));
      else {
        const below = await this.#encodeShard(sharing, { hashes, depth: depth + 1 });
        links.push({ packed: packedEntry([], below), nameBytes: 0, digits });
      }
    }
    const field = taken.subarray(taken.findIndex((byte) => byte !== 0));
    const data = [...shardData.before, field.length, ...field, ...shardData.after];
    return await this.#emit(links, data);
  }

  async #emit(links: readonly BlockLink[], data: readonly number[]): Promise<TreeLink> {
    const bytes = encodeBlock(links, data);
    const cid = cidOfDigest(this.#ports.hash(bytes), "dag-pb");
    await this.#ports.onBlock?.({ cid, bytes });
    this.#sincePause += links.length;
    if (this.#sincePause >= entriesPerTurn) {
      this.#sincePause = 0;
      await this.#ports.pause();
    }
    const totalBytes = links.reduce(
      (sum, { packed, nameBytes }) =>
        sum + (readVarint(packed, { at: cidBytes + nameBytes + 1 }) ?? 0),
      bytes.length,
    );
    return { cid, totalBytes };
  }

  /** Sorts entries by the bytes of their names. @throws {SkyringError} conflict */
  #sorted(entries: readonly number[]): number[] {
    return entries.toSorted((one, other) => {
      const order = this.#compare(one, other);
      if (order !== 0) return order;
      const name = this.#pathAt(one);
      const text = `Cannot compute the CID: two files or folders have the name ${name}`;
      throw new SkyringError("conflict", text, { data: { name } });
    });
  }

  #compare(one: number, other: number): number {
    const [left, right] = [this.#nameAt(one), this.#nameAt(other)];
    let at = 0;
    while (at < left.length && left[at] === right[at]) at++;
    return (left[at] ?? -1) - (right[at] ?? -1);
  }

  #linkAt(index: number, digits: string): BlockLink {
    const packed = this.#packed.subarray(this.#starts[index], this.#starts[index + 1]);
    return { packed, nameBytes: this.#nameBytes[index] ?? 0, digits };
  }

  #nameAt(index: number): Uint8Array {
    const start = (this.#starts[index] ?? 0) + cidBytes;
    return this.#packed.subarray(start, start + (this.#nameBytes[index] ?? 0));
  }

  #pathAt(index: number): string {
    return this.#path + toString(this.#nameAt(index));
  }
}

function packedEntry(name: ArrayLike<number>, { cid, totalBytes }: TreeLink): Uint8Array {
  const size = [tags.totalBytes, ...varintOf(totalBytes)];
  const entry = new Uint8Array(cidBytes + name.length + size.length);
  entry.set(cidToBytes(cid));
  entry.set(name, cidBytes);
  entry.set(size, cidBytes + name.length);
  return entry;
}

function encodeBlock(links: readonly BlockLink[], data: readonly number[]): Uint8Array {
  const length = links.reduce((sum, link) => sum + fieldBytes(linkBytes(link)), 0);
  const bytes = new Uint8Array(length + fieldBytes(data.length));
  let at = 0;
  const write = (part: ArrayLike<number>): void => {
    bytes.set(part, at);
    at += part.length;
  };
  for (const link of links) {
    const { packed, nameBytes, digits } = link;
    write([tags.link, ...varintOf(linkBytes(link)), tags.hash, cidBytes]);
    write(packed.subarray(0, cidBytes));
    write([tags.name, ...varintOf(digits.length + nameBytes), ...utf8Of(digits)]);
    write(packed.subarray(cidBytes));
  }
  write([tags.data, ...varintOf(data.length), ...data]);
  return bytes;
}

/** The size of a link's three fields. */
function linkBytes({ packed, nameBytes, digits }: BlockLink): number {
  const sizeField = packed.length - cidBytes - nameBytes;
  return fieldBytes(cidBytes) + fieldBytes(digits.length + nameBytes) + sizeField;
}

/** The size of a protobuf field with this much content: its tag, its length, and the content. */
function fieldBytes(contentBytes: number): number {
  return 1 + varintOf(contentBytes).length + contentBytes;
}
