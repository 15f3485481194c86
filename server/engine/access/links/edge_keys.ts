// Edge keys. With one, an edge node can report the IP address of a link's visitor, so that each
// visitor has their own limits on password guesses and crowd downloads. A key grants no access.
//
// The pool stores only a key's hash, so a disk or a backup does not reveal the key.

import { createHash } from "node:crypto";
import * as v from "valibot";
import type { EdgeKey } from "../../../../shared/api/edge_answers.ts";
import { toHex } from "../../../../shared/base/hash.ts";
import { edgeKeyFolder } from "../../../../shared/names/own_names.ts";
import type { OwnRecords } from "../../files/own/own_records.ts";
import { isSame } from "../auth/signing.ts";

/** The records, by key ID. An unreadable key is invalid. */
export const edgeKeyRecords = {
  folder: edgeKeyFolder,
  shape: v.object({ name: v.string(), hash: v.string() }),
  isUrgent: true,
  endsForGood: true,
} as const;

/** Stores a new key. This is the only time that the key itself is known. */
export async function addEdgeKey(
  own: OwnRecords,
  name: string,
): Promise<{ readonly id: string; readonly key: string }> {
  const id = randomHex(6);
  const key = `edge-${id}-${randomHex(24)}`;
  const edit = () => ({ name, hash: hashOf(key) });
  await own.change(edgeKeyRecords, { id, edit, isLikelyNew: true });
  return { id, key };
}

/** Lists all keys, oldest first. @throws {SkyringError} no_quorum */
export async function listEdgeKeys(own: OwnRecords): Promise<EdgeKey[]> {
  const records = await Array.fromAsync(own.all(edgeKeyRecords, { fresh: true, tolerate: true }));
  return records.map(({ id, value, madeAt }) => ({ id, name: value.name, createdAt: madeAt }))
    .sort((one, other) => one.createdAt - other.createdAt);
}

/** Deletes a key permanently: restoring a backup does not bring it back. */
export function removeEdgeKey(own: OwnRecords, id: string): Promise<void> {
  return own.remove(edgeKeyRecords, id);
}

/** Whether a key is valid. The check needs no quorum. */
export async function isEdgeKey(own: OwnRecords, key: string): Promise<boolean> {
  const id = edgeKeyIdIn(key);
  if (id === undefined) return false;
  const record = await own.peek(edgeKeyRecords, id, { tolerate: true });
  return record !== undefined && isSame(hashOf(key), record.value.hash);
}

/** The part of a key that is not secret. */
export function edgeKeyIdIn(key: string): string | undefined {
  return /^edge-([0-9a-f]{12})-/.exec(key)?.[1];
}

function hashOf(key: string): string {
  return createHash("sha256").update(key).digest("hex");
}

function randomHex(bytes: number): string {
  return toHex(crypto.getRandomValues(new Uint8Array(bytes)));
}
