// The cursor of the change feed: a position in one node's log, signed together with the part of the
// pool that its caller could list. The signature detects changed permissions. It also prevents a
// caller from rewinding to names that were deleted before they first had access.

import { SkyringError } from "../../../../shared/base/errors.ts";
import type { NodeId } from "../../../../shared/base/ids.ts";
import { isSame, sign } from "../../access/auth/signing.ts";
import type { CursorKey, CursorKeys } from "../../cluster/membership/cursor_keys.ts";
import type { LogPosition } from "../../names/change_log.ts";
import type { RenameEvent } from "../../jobs/folders/rename_records.ts";

export interface ChangeCursor extends LogPosition {
  readonly node: NodeId;
}

/**
 * The inputs for signing a cursor. `scope` encodes which paths the caller may list, so that a
 * change in those permissions invalidates the cursor.
 */
export interface CursorSigner extends Pick<CursorKey, "key" | "idKey"> {
  readonly scope: string;
}

/** The verified parts of a request. */
interface OpenedCursor {
  readonly cursor: ChangeCursor | undefined;
  /** The time of its checkpoint; undefined if it has no valid one. */
  readonly replaySince: number | undefined;
  /** Signs the response. */
  readonly signer: CursorSigner;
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
 * Verifies a request's cursor and checkpoint. The checkpoint chooses the response's keys before the
 * cursor does, because the client compares the replayed rename IDs with those of its checkpoint.
 * @throws {SkyringError} cursor_expired
 */
export function openCursor(
  { cursor: text, replay }: {
    readonly cursor: string | undefined;
    readonly replay?: string | undefined;
  },
  { keys, scope }: { readonly keys: CursorKeys; readonly scope: string },
): OpenedCursor {
  const keyOf = (given: string, encode: (signer: CursorSigner) => string) =>
    keys.find(({ accepted, idKey }) => isSame(given, encode({ key: accepted, idKey, scope })));
  const cursor = text === undefined ? undefined : parseChangeCursor(text);
  const ofCursor = cursor ? keyOf(text ?? "", (one) => encodeChangeCursor(cursor, one)) : keys[0];
  if (ofCursor === undefined) throw cursorExpired("scope");
  const since = parseInt(replay ?? "");
  const ofCheckpoint = replay ? keyOf(replay, (one) => encodeCheckpoint(since, one)) : undefined;
  const { key, idKey } = ofCheckpoint ?? ofCursor;
  return { cursor, replaySince: ofCheckpoint && since, signer: { key, idKey, scope } };
}

/** Encodes the time from which renames can be replayed. Any node accepts the result. */
export function encodeCheckpoint(since: number, { key, scope }: CursorSigner): string {
  return `${since}.${sign(`renames\n${since}\n${scope}`, key).slice(0, signatureLength)}`;
}

/** A rename's ID on every node. It is keyed, because the caller may see only one of the names. */
export function renameIdOf(
  { from, to, previousAt }: Omit<RenameEvent, "movedAt">,
  { idKey }: CursorSigner,
): string {
  return sign(`rename\n${JSON.stringify([from, to, previousAt])}`, idKey).slice(0, signatureLength);
}

/** The error that tells a client to start over. */
export function cursorExpired(reason: keyof typeof reasons): SkyringError {
  const text = `Cannot use this cursor: ${reasons[reason]}. Get a new cursor, then list again`;
  return new SkyringError("cursor_expired", text, { data: { reason } });
}
