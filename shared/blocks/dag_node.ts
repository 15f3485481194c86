// Reads and writes dag-pb nodes, without the names of their links. A proof from a large file set
// reads ten of them with 174 links each, and the library's CID objects would take most of that
// time. They would also add 4 KB to the client library's download.
//
//   node   Links (2) { Hash (1), Name (2), Tsize (3) } ... | Data (1)
//
// Source: DAG-PB specification (ipld.io).

const delimited = 2;
/** The third field of a link is a number. */
const tsizeTag = 3 << 3;

/** What a file needs of a node. */
export interface DagNode {
  readonly data: Uint8Array | undefined;
  /** The binary CID of each link. */
  readonly hashes: readonly Uint8Array[];
}

/** A place in the bytes that a reader has come to. */
export interface Cursor {
  at: number;
}

/** Reads a node; undefined when the bytes are none. @throws never */
export function readDagNode(bytes: Uint8Array): DagNode | undefined {
  const cursor = { at: 0 };
  const hashes: Uint8Array[] = [];
  let data: Uint8Array | undefined;
  let isOver = false;
  while (cursor.at < bytes.length) {
    const tag = readVarint(bytes, cursor);
    const part = readBytes(bytes, cursor);
    if (part === undefined || (tag !== tagOf(1) && tag !== tagOf(2))) return undefined;
    if (tag === tagOf(1)) {
      if (data !== undefined) return undefined;
      data = part;
      // Links stand together, before or after the data.
      isOver = hashes.length > 0;
    } else {
      const hash = hashIn(part);
      if (isOver || hash === undefined) return undefined;
      hashes.push(hash);
    }
  }
  return { data, hashes };
}

/** Writes a node in the canonical form. Its links get empty names, as in IPFS's own files. */
export function writeDagNode(
  links: readonly { readonly hash: Uint8Array; readonly totalBytes: number }[],
  data: readonly number[],
): Uint8Array {
  const field = (number: number, bytes: Uint8Array | readonly number[]) => [
    tagOf(number),
    ...varintOf(bytes.length),
    ...bytes,
  ];
  const written = links.flatMap(({ hash, totalBytes }) =>
    field(2, [...field(1, hash), ...field(2, []), tsizeTag, ...varintOf(totalBytes)])
  );
  return Uint8Array.from([...written, ...field(1, data)]);
}

/** The bytes that readVarint() reads as this number. */
export function varintOf(value: number): number[] {
  return value < 0x80 ? [value] : [value % 0x80 + 0x80, ...varintOf(Math.floor(value / 0x80))];
}

/** An unsigned number within the safe integers; undefined when cut short or larger. */
export function readVarint(bytes: Uint8Array, cursor: Cursor): number | undefined {
  let value = 0;
  let scale = 1;
  for (let count = 0; count < 8; count++) {
    const byte = bytes[cursor.at++];
    if (byte === undefined) return undefined;
    value += (byte & 0x7f) * scale;
    if (byte < 0x80) return Number.isSafeInteger(value) ? value : undefined;
    scale *= 128;
  }
  return undefined;
}

/** Bytes after their length; undefined when cut short. */
export function readBytes(bytes: Uint8Array, cursor: Cursor): Uint8Array | undefined {
  const length = readVarint(bytes, cursor);
  if (length === undefined || cursor.at + length > bytes.length) return undefined;
  cursor.at += length;
  return bytes.subarray(cursor.at - length, cursor.at);
}

/** The hash of a link whose fields come once and in order. */
function hashIn(link: Uint8Array): Uint8Array | undefined {
  const cursor = { at: 0 };
  let hash: Uint8Array | undefined;
  for (let last = 0; cursor.at < link.length;) {
    const tag = readVarint(link, cursor);
    if (tag === undefined || tag <= last) return undefined;
    last = tag;
    const isRead = tag === tagOf(1)
      ? (hash = readBytes(link, cursor)) !== undefined
      : tag === tagOf(2)
      ? readBytes(link, cursor) !== undefined
      : tag === tsizeTag && readVarint(link, cursor) !== undefined;
    if (!isRead) return undefined;
  }
  return hash;
}

function tagOf(field: number): number {
  return field << 3 | delimited;
}
