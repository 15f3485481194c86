// The value of one register: decided, stored and copied into the catalog (CONSENSUS.md). The
// tombstone of a file keeps the file's record and lists its versions, the deleted one first. So
// every node can list deleted files and bring one back, without another table.

import type { NodeId } from "../../base/ids.ts";

/** Register ballot `[epoch, round, node, boot]`, compared left to right. */
export type Ballot = readonly [epoch: number, round: number, node: NodeId, boot: number];

/** The kind is part of the key, so records of two kinds never collide. */
export type RecordKind = "file" | "set" | "member" | "key";

/** A record's key: kind and name. Its slot is that of SHA-256(`kind` NUL `name`). */
export interface RecordKey {
  readonly kind: RecordKind;
  readonly name: string;
}

/** Hybrid logical clock: [ms since the epoch, counter]. It orders changes of all keys. */
export type Stamp = readonly [wallMs: number, counter: number];

export interface Value {
  /** Ballot of the attempt that made the change: a record's ETag. Accepting again keeps it. */
  readonly version: Ballot;
  /** Number of changes so far, this one included. */
  readonly n: number;
  readonly stamp: Stamp;
  /** A delete is a value like any other (T1). */
  readonly deleted: boolean;
  /** Versions of the last 8 changes, newest last, with its own. */
  readonly recent: readonly Ballot[];
  /** Marks of the last requests that changed it, newest last. A repeated request counts once. */
  readonly requests?: readonly string[];
  /** What lists and conditions need (file_record.ts, key_record.ts). Every catalog copies it. */
  readonly body: Uint8Array;
  /** A small content. Only the deciders' registers have it, no catalog. */
  readonly content?: Uint8Array;
}

/** What a change writes; the register adds the rest. */
export type Written = Pick<Value, "stamp" | "deleted" | "body" | "content">;

/** Bytes 1 to 3 of a body with kept versions: the first field of its CBOR map, `"!": true`. */
export const versionsFlag: readonly number[] = [0x61, 0x21, 0xf5];

/** Whether a body has versions that stay until somebody deletes them (files/kept_list.ts). */
export function hasVersions(body: Uint8Array): boolean {
  // A CBOR map with over 23 fields has a longer header.
  const start = body[0] === 0xb8 ? 2 : 1;
  return versionsFlag.every((byte, at) => body[at + start] === byte);
}

/** Whether a value is a tombstone that is dropped with age. Those with versions stay (T3). */
export function expires({ deleted, body }: Pick<Value, "deleted" | "body">): boolean {
  return deleted && !hasVersions(body);
}
