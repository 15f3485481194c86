// What a node says about a file, checked. Names come from other people, so they are checked where
// they become paths.

import * as v from "valibot";
import type { FileAttributes } from "../../shared/files/file_attributes.ts";
import { fileAnswer } from "../../shared/api/file_answers.ts";
import { checkedCid } from "../../shared/api/fields.ts";
import { readShape } from "./answer_shape.ts";

const knownShape = v.object({
  ...v.pick(fileAnswer, [
    "name",
    "id",
    "size",
    "blocks",
    "modifiedAt",
    "writer",
    "by",
    "mtime",
    "mode",
    "need",
  ]).entries,
  cid: checkedCid,
  chunkBytes: v.optional(fileAnswer.entries.chunkBytes),
});
const infoShape = v.object({ ...knownShape.entries, replicas: fileAnswer.entries.replicas });

/** A file in the pool. */
export interface FileInfo extends KnownFile {
  /** Copies of the block with the fewest copies, copies wanted, and zones that have copies. */
  readonly replicas: {
    readonly wanted: number;
    readonly least: number;
    readonly zones: number;
    /** True if the numbers follow from the states of the nodes. Delete nothing on that basis. */
    readonly estimated?: boolean;
  };
}

/** The same without its copies, which nobody counted. */
export interface KnownFile extends FileAttributes {
  readonly name: string;
  /** Identifies the file across overwrites and renames. */
  readonly id?: string | undefined;
  /** Names the content: the same bytes have the same CID. */
  readonly cid: string;
  /** Bytes. */
  readonly size: number;
  readonly blocks: number;
  /** Bytes of each block but the last. */
  readonly chunkBytes?: number | undefined;
  /** The k of its erasure code k+m; m is `replicas.wanted` - 1. Absent for whole copies. */
  readonly need?: number | undefined;
  /** When the pool got this version, in ms since the epoch. */
  readonly modifiedAt: number;
  /** The node that took the file. */
  readonly writer: string;
  /** The user who stored it, or `key ID` for an access key. Tokens leave no name. */
  readonly by?: string | undefined;
  /** In a list of an earlier time: that time, with which get() opens this version. */
  readonly at?: number | undefined;
}

/** What the node did not know for sure when it answered. */
export interface Doubts {
  /** The version may be old, or the list may lack names. */
  readonly stale: boolean;
  /** The copies are not counted yet. */
  readonly copiesUnknown: boolean;
}

/** Reads a description of a file. @throws {SkyringError} bad_message */
export function readFileInfo(value: unknown): FileInfo {
  return readShape(infoShape, value);
}

/** Reads a description without copies. @throws {SkyringError} bad_message */
export function readKnownFile(value: unknown): KnownFile {
  return readShape(knownShape, value);
}

/** The doubts in an answer's headers. @throws never */
export function doubtsOf(headers: Headers): Doubts {
  return {
    stale: headers.get("skyring-stale") === "1",
    copiesUnknown: headers.get("skyring-copies") === "unknown",
  };
}
