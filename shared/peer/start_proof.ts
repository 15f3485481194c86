// What a node signs about its starts, with its identity key. A node ends when its disk was restored
// or its data folder runs twice. It believes neither without its own signature.
//
//   a start   "I have started `starts` times, and called this start `boot`": members keep it, and
//             show it to a node that comes back with fewer starts
//   a twin    "I, started as `boot`, run beside the start `beside`": `beside` is the random name of
//             the other start, so only a process that runs at the same time can sign this
//
// This file is pure: the keys are in server/platform/net/admission/start_proofs.ts.

import { encode } from "cborg";
import { bytesOf } from "../base/cbor.ts";
import * as v from "valibot";

const signatureBytes = 64;
const signature = bytesOf(signatureBytes);

/** Name of one start: eight random bytes as hex. */
export const bootShape = v.pipe(v.string(), v.regex(/^[0-9a-f]{16}$/));
const startsShape = v.pipe(v.number(), v.safeInteger(), v.minValue(1));

/** The count of a start and its signature. A peer sends them with its boot. */
export const startShape = v.strictObject({ starts: startsShape, signature });

/** Proves a refusal that makes a node end: a later start, or a twin without `starts`. */
export const proofShape = v.strictObject({
  boot: bootShape,
  starts: v.optional(startsShape),
  signature,
});
export type StartProof = v.InferOutput<typeof proofShape>;

/** One start of a node: its number and its random name. */
export interface StartMark {
  readonly starts: number;
  readonly boot: string;
}

/** A start that its node has signed. */
export interface SignedStart extends StartMark {
  readonly signature: Uint8Array;
}

/** The bytes that a node signs at each start. @throws never */
export function startStatement({ starts, boot }: StartMark): Uint8Array {
  return encode(["skyring start", starts, boot]);
}

/** The bytes that a node signs for a member that met its id in another start. @throws never */
export function twinStatement({ boot, beside }: { boot: string; beside: string }): Uint8Array {
  return encode(["skyring twin", boot, beside]);
}

/** Whether a start is older than the last known one: the disk is an older copy. @throws never */
export function isRestored(now: StartMark, last: StartMark | undefined): boolean {
  if (last === undefined) return false;
  return now.starts < last.starts || (now.starts === last.starts && now.boot !== last.boot);
}
