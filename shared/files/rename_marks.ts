// Encodes the mark and the receipt that an atomic rename stores. docs/internals/history.md
// specifies the protocol.

import * as v from "valibot";
import type { Ballot } from "../cluster/consensus/value.ts";

/** Marks the source of a rename. It has everything that any node needs to clear the source. */
export interface RenameMark {
  readonly id: string;
  readonly to: string;
  /** When the source was marked, in ms since the epoch. */
  readonly at: number;
  /** Whether the old name keeps a copy of the file with a new file ID, instead of being deleted. */
  readonly keepsCopy?: boolean | undefined;
  /** Whether the file must also stay in the trash of its old name. */
  readonly leavesTrace?: boolean | undefined;
  /** Whether a member moves a file that they do not own. */
  readonly isColleague?: boolean | undefined;
  readonly isVersioned?: boolean | undefined;
  /** The version ID of the delete marker, in a bucket with versioning. */
  readonly versionId?: string | undefined;
  /** The scope of the traces, if the file moves with its folder. */
  readonly scope?: number | undefined;
  /** The request mark by which the source recognizes a repeated deletion. */
  readonly request?: string | undefined;
  readonly by?: string | undefined;
  readonly keyId?: string | undefined;
  readonly operation?: string | undefined;
}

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
  at: v.number(),
  keepsCopy: flag,
  leavesTrace: flag,
  isColleague: flag,
  isVersioned: flag,
  versionId: text,
  scope: v.optional(v.number()),
  request: text,
  by: text,
  keyId: text,
  operation: text,
});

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
