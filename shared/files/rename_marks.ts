// Encodes the mark and the receipt that an atomic rename stores. docs/internals/history.md
// specifies the protocol.

import * as v from "valibot";
import type { Ballot } from "../cluster/consensus/value.ts";

/** Proves, in the target's record, that a rename has committed. */
export interface RenameReceipt {
  readonly id: string;
  readonly from: string;
  /** The version of the marked source. A later version without the mark has been cleared. */
  readonly version: Ballot;
}

/** The key under which the file index lists marked records. */
export const markedFilesKey = "marked";

const [text, flag] = [v.optional(v.string()), v.optional(v.boolean())];
const markShape = v.object({
  id: v.string(),
  to: v.string(),
  /** When the source was marked, in ms since the epoch. */
  at: v.number(),
  /** Whether the old name keeps a copy of the file with a new file ID, instead of being deleted. */
  keepsCopy: flag,
  /** Whether the file must also stay in the trash of its old name. */
  leavesTrace: flag,
  /** Whether a member moves a file that they do not own. */
  isColleague: flag,
  isVersioned: flag,
  /** The version ID of the delete marker, in a bucket with versioning. */
  versionId: text,
  /** The scope of the traces, if the file moves with its folder. */
  scope: v.optional(v.number()),
  /** The request mark by which the source recognizes a repeated deletion. */
  request: text,
  by: text,
  keyId: text,
  operation: text,
});

/** Marks the source of a rename. It has everything that any node needs to clear the source. */
export type RenameMark = Readonly<v.InferOutput<typeof markShape>>;

/** Encodes a mark, without its unset fields. */
export function wireOfMark(mark: RenameMark): unknown {
  return Object.fromEntries(Object.entries(mark).filter(([, value]) => value !== undefined));
}

/** Decodes a mark; undefined if it is damaged. */
export function markOfWire(wire: unknown): RenameMark | undefined {
  return v.is(markShape, wire) ? wire : undefined;
}

/** Encodes a receipt. */
export function wireOfReceipt({ id, from, version }: RenameReceipt): unknown {
  return [id, from, ...version];
}

/** Decodes a receipt; undefined if it is damaged. */
export function receiptOfWire(
  [id, from, ...version]: readonly unknown[],
): RenameReceipt | undefined {
  if (typeof id !== "string" || typeof from !== "string" || version.length !== 4) return undefined;
  return { id, from, version: version as unknown as Ballot };
}
