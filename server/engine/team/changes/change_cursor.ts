// The cursor of the change feed: a position in one node's log, signed together with the part of the
// pool that its caller could list. The signature detects changed permissions. It also prevents a
// caller from rewinding to names that were deleted before they first had access.

import { SkyringError } from "../../../../shared/base/errors.ts";
import type { NodeId } from "../../../../shared/base/ids.ts";
import { isSame, sign } from "../../access/auth/signing.ts";
import type { LogPosition } from "../../names/change_log.ts";
import type { RenameEvent } from "../../jobs/folders/rename_records.ts";

export interface ChangeCursor extends LogPosition {
  readonly node: NodeId;
}

/**
 * The inputs for signing a cursor. `key` is one of the pool's signing keys. `scope` encodes which
 * paths the caller may list, so that a change in those permissions invalidates the cursor.
 */
export interface CursorSigner {
  readonly key: Uint8Array;
  readonly scope: string;
}

/** The length of a cursor's signature in base64url characters, which gives 132 bits. */
const signatureLength = 22;

const reasons = {
  scope: "it is malformed, or was issued for another prefix, other permissions or another pool",
  history: "the changes since then are no longer recorded",
  node: "the node that issued it is offline",
} as const;

/** Encodes a cursor as URL-safe text. */
export function encodeChangeCursor(
  { node, epoch, seq }: ChangeCursor,
  { key, scope }: CursorSigner,
): string {
  const position = `${node}.${epoch}.${seq}`;
  return `${position}.${sign(`changes\n${position}\n${scope}`, key).slice(0, signatureLength)}`;
}

/** Decodes a cursor without verifying it, so the result must not be used to reveal any name. */
export function parseChangeCursor(text: string): ChangeCursor {
  const [node = "", epoch = "", seq = ""] = text.split(".");
  if (!/^\d{1,15}$/.test(seq)) throw cursorExpired("scope");
  return { node: node as NodeId, epoch, seq: Number(seq) };
}

/**
 * Verifies a request's cursor with one of `signers`, and chooses the signer of the response. A
 * client keeps the key of its checkpoint or cursor, on which its known rename IDs depend.
 * @throws {SkyringError} cursor_expired
 */
export function openCursor(
  { cursor: text, replay }: {
    readonly cursor: string | undefined;
    readonly replay?: string | undefined;
  },
  signers: readonly [CursorSigner, ...CursorSigner[]],
): { readonly cursor: ChangeCursor | undefined; readonly signer: CursorSigner } {
  const ofCheckpoint = signers.find((one) => replay && decodeCheckpoint(replay, one) !== undefined);
  if (text === undefined) return { cursor: undefined, signer: ofCheckpoint ?? signers[0] };
  const cursor = parseChangeCursor(text);
  const ofCursor = signers.find((one) => isSame(text, encodeChangeCursor(cursor, one)));
  if (ofCursor === undefined) throw cursorExpired("scope");
  return { cursor, signer: ofCheckpoint ?? ofCursor };
}

/** Encodes the time from which renames can be replayed. Any node accepts the result. */
export function encodeCheckpoint(since: number, { key, scope }: CursorSigner): string {
  return `${since}.${sign(`renames\n${since}\n${scope}`, key).slice(0, signatureLength)}`;
}

/** Returns a checkpoint's time, or undefined if it was issued for other permissions. */
export function decodeCheckpoint(text: string, signer: CursorSigner): number | undefined {
  const since = parseInt(text);
  return isSame(text, encodeCheckpoint(since, signer)) ? since : undefined;
}

/** A rename's ID on every node. It is keyed, because the caller may see only one of the names. */
export function renameIdOf(
  { from, to, previousAt }: Omit<RenameEvent, "movedAt">,
  { key }: CursorSigner,
): string {
  return sign(`rename\n${JSON.stringify([from, to, previousAt])}`, key).slice(0, signatureLength);
}

/** The error that tells a client to start over. */
export function cursorExpired(reason: keyof typeof reasons): SkyringError {
  const text = `Cannot use this cursor: ${reasons[reason]}. Get a new cursor, then list again`;
  return new SkyringError("cursor_expired", text, { data: { reason } });
}
