// One entry of the catalog: a key with its decided value. The catalog only copies decided values,
// so it needs no votes. Of two entries under one key, the later version wins (CONSENSUS.md).

import { encodePlain } from "../base/plain_cbor.ts";
import { sha256 } from "../base/hash.ts";
import { compareBallots } from "../cluster/consensus/ballot.ts";
import type { RecordKey, Value } from "../cluster/consensus/value.ts";
import { digestOfKey } from "../cluster/ring/slot.ts";

/** A key with its decided value. */
export interface CatalogEntry {
  readonly key: RecordKey;
  readonly value: Value;
  /** Marks the empty stand-in for a damaged internal record in a list of names. */
  readonly isDamaged?: true;
}

/** The place of an entry in the fingerprint tree, and its identity. */
export interface EntryMark {
  /** First 48 bits of SHA-256 of the key: the same for all versions. */
  readonly point: number;
  /** 16 bytes of SHA-256 over key and version. */
  readonly id: Uint8Array;
}

/** Whether `next` replaces `held` in the catalog. @throws never */
export function entrySupersedes(next: Value, held: Value | undefined): boolean {
  return held === undefined || compareBallots(next.version, held.version) > 0;
}

/** Point and id of an entry. @throws never */
export function markOf(
  { key, value }: { readonly key: RecordKey; readonly value: Pick<Value, "version"> },
): EntryMark {
  const id = sha256(encodePlain([key.kind, key.name, value.version])).slice(0, 16);
  return { point: pointOf(key), id };
}

/** The point of all entries under a key. @throws never */
export function pointOf(key: RecordKey): number {
  const digest = digestOfKey(key);
  let point = 0;
  for (let at = 0; at < 6; at++) point = point * 256 + (digest[at] ?? 0);
  return point;
}
