// What a node says about a file, checked. Names come from other people, so they are checked where
// they become paths.

import * as v from "valibot";
import { fileAnswer } from "../../shared/api/file_answers.ts";
import { checkedCid, type Shaped } from "../../shared/api/fields.ts";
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
    "type",
    "need",
  ]).entries,
  cid: checkedCid,
  chunkBytes: v.optional(fileAnswer.entries.chunkBytes),
});
const infoShape = v.object({ ...knownShape.entries, replicas: fileAnswer.entries.replicas });

/** A file without its copies, which nobody counted. Sizes in bytes, times in ms since the epoch. */
export interface KnownFile extends Shaped<typeof knownShape> {
  /** In a list of an earlier time: that time, with which get() opens this version. */
  readonly at?: number | undefined;
}

/** A file in the pool. Delete nothing on the basis of `replicas` that are `estimated`. */
export interface FileInfo extends KnownFile, Shaped<typeof infoShape> {}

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
