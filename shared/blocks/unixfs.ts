// UnixFS file nodes in dag-pb: the inner blocks that join leaves to a file.
//
//   dag-pb node   Links[] { Hash, Name "", Tsize }   Data = UnixFS message
//   UnixFS        1 Type (file 2, raw 0) | 2 Data | 3 filesize | 4 blocksizes, one a link
//
// The UnixFS message is read here, because all sizes must agree before a byte range is planned from
// them. Invariant: a decoded node has filesize = inline data + sum of
// its children's sizes. Source: UnixFS specification (specs.ipfs.tech/unixfs), DAG-PB specification
// (ipld.io).

import type { Cid } from "../base/ids.ts";
import { blockBytesMax } from "../base/limits.ts";
import {
  cidBytes,
  type CidCodec,
  cidOfDigest,
  cidToBytes,
  codeDagPb,
  codeRaw,
  codeSha256,
  digestBytes,
} from "./cid.ts";
import {
  type Cursor,
  readBytes,
  readDagNode,
  readVarint,
  varintOf,
  writeDagNode,
} from "./dag_node.ts";

const typeRaw = 0;
const typeFile = 2;
const typeSymlink = 4;

/** One child of a file node. */
export interface FileLink {
  readonly cid: Cid;
  readonly codec: CidCodec;
  /** File bytes under this child. */
  readonly size: number;
}

/** A child to be encoded. `totalBytes` counts its block and all blocks below (dag-pb's Tsize). */
export interface EncodableLink {
  readonly cid: Cid;
  readonly size: number;
  readonly totalBytes: number;
}

/** A checked file node. */
export interface FileNode {
  /** File bytes of the whole node: inline data first, then the children in order. */
  readonly size: number;
  readonly data: Uint8Array;
  readonly links: readonly FileLink[];
}

/** Why a dag-pb block is not a file node that Skyring reads. */
export type FileNodeRefusal =
  | "too_large" // over the block limit
  | "not_dag_pb" // does not decode
  | "not_unixfs" // Data missing or malformed
  | "not_a_file" // a directory, symlink or sharded directory
  | "bad_link" // a child that is not sha2-256 with codec raw or dag-pb
  | "sizes_disagree"; // filesize, blocksizes and links contradict each other

export type FileNodeOutcome =
  | { readonly ok: true; readonly node: FileNode }
  | { readonly ok: false; readonly code: FileNodeRefusal };

/** Encodes an inner node without inline data. @returns the block's bytes. @throws never */
export function encodeFileNode(links: readonly EncodableLink[]): Uint8Array {
  const size = links.reduce((sum, link) => sum + link.size, 0);
  const fields = [0x08, typeFile, 0x18, size, ...links.flatMap((link) => [0x20, link.size])];
  const children = links.map(({ cid, totalBytes }) => ({ hash: cidToBytes(cid), totalBytes }));
  return writeDagNode(children, fields.flatMap(varintOf));
}

/** Decodes and checks a dag-pb block as a file node. @throws never */
export function decodeFileNode(bytes: Uint8Array): FileNodeOutcome {
  if (bytes.length > blockBytesMax) return { ok: false, code: "too_large" };
  const node = readDagNode(bytes);
  if (node === undefined) return { ok: false, code: "not_dag_pb" };
  if (node.data === undefined) return { ok: false, code: "not_unixfs" };
  const message = decodeMessage(node.data);
  if (message === undefined) return { ok: false, code: "not_unixfs" };
  if (message.type !== typeFile && message.type !== typeRaw) {
    return { ok: false, code: "not_a_file" };
  }
  if (message.blockSizes.length !== node.hashes.length) {
    return { ok: false, code: "sizes_disagree" };
  }
  const links: FileLink[] = [];
  let total = message.data.length;
  for (const [index, hash] of node.hashes.entries()) {
    const size = message.blockSizes[index] as number;
    const child = childOf(hash, size);
    if (child === undefined) return { ok: false, code: "bad_link" };
    links.push(child);
    total += size;
  }
  // Only a raw node without data may leave out its filesize.
  if (!Number.isSafeInteger(total) || total !== (message.fileSize ?? message.data.length)) {
    return { ok: false, code: "sizes_disagree" };
  }
  return { ok: true, node: { size: total, data: message.data, links } };
}

/** Where a symlink leads, as UTF-8; undefined for all other blocks. @throws never */
export function linkTargetOf(bytes: Uint8Array): Uint8Array | undefined {
  const message = decodeMessage(readDagNode(bytes)?.data ?? new Uint8Array());
  return message?.type === typeSymlink ? message.data : undefined;
}

/** A CIDv0 link, which is a bare hash, names the same block as the CIDv1 with dag-pb. */
function childOf(hash: Uint8Array, size: number): FileLink | undefined {
  const at = hash.length - digestBytes;
  if (hash[at - 2] !== codeSha256 || hash[at - 1] !== digestBytes) return undefined;
  const code = at === 2 ? codeDagPb : hash[0] === 1 && hash.length === cidBytes ? hash[1] : 0;
  if (code !== codeRaw && code !== codeDagPb) return undefined;
  const codec = code === codeRaw ? "raw" : "dag-pb";
  let cid: Cid | undefined;
  return {
    /** A reader needs one of many links, so the text is made when it is asked for. */
    get cid() {
      return cid ??= cidOfDigest(hash.subarray(at), codec);
    },
    codec,
    size,
  };
}

interface Message {
  type: number;
  data: Uint8Array;
  fileSize: number | undefined;
  blockSizes: number[];
}

/** Reads the protobuf message; undefined when malformed. Unknown fields are skipped. */
function decodeMessage(bytes: Uint8Array): Message | undefined {
  const message: Message = {
    type: -1,
    data: new Uint8Array(0),
    fileSize: undefined,
    blockSizes: [],
  };
  const cursor = { at: 0 };
  while (cursor.at < bytes.length) {
    const tag = readVarint(bytes, cursor);
    if (tag === undefined || !readField(message, { bytes, cursor, tag })) return undefined;
  }
  return message.type === -1 ? undefined : message;
}

interface Field {
  readonly bytes: Uint8Array;
  readonly cursor: Cursor;
  readonly tag: number;
}

function readField(message: Message, field: Field): boolean {
  const { bytes, cursor, tag } = field;
  const wireType = tag % 8;
  const number = Math.floor(tag / 8);
  if (wireType === 0) {
    const value = readVarint(bytes, cursor);
    if (value === undefined) return false;
    if (number === 1) message.type = value;
    else if (number === 3) message.fileSize = value;
    else if (number === 4) message.blockSizes.push(value);
    return true;
  }
  if (wireType === 2) {
    const part = readBytes(bytes, cursor);
    if (part === undefined) return false;
    if (number === 2) message.data = part;
    // Other writers may pack the blocksizes into one field.
    for (const inner = { at: 0 }; number === 4 && inner.at < part.length;) {
      const value = readVarint(part, inner);
      if (value === undefined) return false;
      message.blockSizes.push(value);
    }
    return true;
  }
  const skipped = wireType === 5 ? 4 : wireType === 1 ? 8 : undefined;
  if (skipped === undefined || cursor.at + skipped > bytes.length) return false;
  cursor.at += skipped;
  return true;
}
