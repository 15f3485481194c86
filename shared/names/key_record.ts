// The record of a key: its content type and size, which lists show. A small content lies in the
// register beside it. A larger one is a file of blocks, and the record names its root.

import { utf8Of } from "../base/bytes.ts";
import { decodeCbor, isText, isWhole } from "../base/cbor.ts";
import { encodePlain } from "../base/plain_cbor.ts";
import { asCid, type Cid } from "../base/ids.ts";
import { keyBytesMax, replicasMax, valueBytesMax } from "../base/limits.ts";
import { controlCharacter } from "../base/visible.ts";
import { isCid } from "../blocks/cid.ts";
import type { RecordKey, Written } from "../cluster/consensus/value.ts";

/** The blocks of a large value. */
export interface KeyBlocks {
  readonly root: Cid;
  /** Copies wanted of each block. */
  readonly replicas: number;
}

/** What is known of a key's value without its bytes. */
export interface KeyRecord {
  /** The media type, as the writer gave it. */
  readonly type: string;
  /** Bytes of the value. */
  readonly size: number;
  /** undefined: the register has the bytes. */
  readonly blocks?: KeyBlocks;
}

/** Longest media type. */
export const keyTypeCharactersMax = 255;

/** The register key of a key. @throws never */
export function keyOf(name: string): RecordKey {
  return { kind: "key", name };
}

/** Why a text cannot be a key, in words; undefined when it can. @throws never */
export function keyFault(text: string): string | undefined {
  if (text === "") return "it is empty";
  if (text === "." || text === "..") return "it cannot be used in a URL";
  if (!text.isWellFormed()) return "it is not Unicode text";
  const bytes = utf8Of(text).length;
  if (bytes > keyBytesMax) return `it has ${bytes} bytes; the limit is ${keyBytesMax}`;
  const control = controlCharacter(text);
  return control === undefined ? undefined : `it has the control character ${control}`;
}

/** A key's record as the body of a value. @throws never */
export function encodeKeyRecord({ type, size, blocks }: KeyRecord): Uint8Array {
  return encodePlain({
    t: type,
    s: size,
    ...(blocks === undefined ? {} : { c: blocks.root, r: blocks.replicas }),
  });
}

/** Whether a record may name blocks: one without them is a map of two fields. @throws never */
export function namesBlocks(body: Uint8Array): boolean {
  return body.length > 0 && body[0] !== 0xa2;
}

/** The record in a value's body, or undefined when the bytes are not one. @throws never */
export function decodeKeyRecord(body: Uint8Array): KeyRecord | undefined {
  const read = decodeCbor(body);
  if (typeof read !== "object" || read === null) return undefined;
  // Each read of a key comes here, and a schema would take longer than the decoding.
  const { t: type, s: size, c: root, r: replicas = 1 } = read as Record<string, unknown>;
  if (!isText(type, keyTypeCharactersMax) || !isWhole(size, 0, valueBytesMax)) return undefined;
  if (root === undefined) return { type, size };
  const namesRoot = isText(root, 128) && isCid(root) && isWhole(replicas, 1, replicasMax);
  return namesRoot ? { type, size, blocks: { root: asCid(root), replicas } } : undefined;
}

/** Whether this is a small key without its value. Catalogs hold such copies. */
export function lacksContent(
  { key, value }: { readonly key: RecordKey; readonly value: Written },
): boolean {
  if (key.kind !== "key" || value.deleted || value.content !== undefined) return false;
  const record = decodeKeyRecord(value.body);
  return record !== undefined && record.blocks === undefined;
}
