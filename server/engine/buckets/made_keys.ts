// Makes, lists and revokes access keys. A key works by its id alone (access_keys.ts), unless a
// record says that it is revoked. The record of a made key only shows people what they gave away.

import * as v from "valibot";
import { SkyringError } from "../../../shared/base/errors.ts";
import { ownFolders } from "../../../shared/names/own_names.ts";
import type { OwnRecords } from "../own/own_records.ts";
import { type AccessKey, type AccessRights, makeAccessKey, rightsOf } from "./access_keys.ts";

/** A key without its secret. Times in ms since the epoch. */
export interface MadeKey extends AccessRights {
  readonly id: string;
  readonly madeAt: number;
}

const madeKeys = { folder: ownFolders.access, shape: v.object({}) };
const revokedKeys = { folder: ownFolders.revoked, shape: v.object({}) };

export interface KeyPorts {
  readonly own: OwnRecords;
  /** The pool's keys for access keys, the newest first. */
  readonly poolKeys: () => readonly Uint8Array[];
  readonly now: () => number;
}

/** @throws {SkyringError} bad_setting, and as Pool.push() */
export async function makeKey(
  { own, poolKeys, now }: KeyPorts,
  rights: AccessRights,
): Promise<AccessKey> {
  if (rights.expiresAt !== undefined && rights.expiresAt <= now()) {
    throw new SkyringError("bad_setting", "Cannot use expires: expected a time in the future");
  }
  const [poolKey = new Uint8Array(0)] = poolKeys();
  const key = makeAccessKey(rights, poolKey);
  if (rightsOf(key.id) === undefined) {
    const rule = "expected 3 to 255 of A-Z a-z 0-9 . _ -";
    throw new SkyringError("bad_setting", `Cannot use bucket: ${rule}`);
  }
  await own.change(madeKeys, { id: key.id, edit: () => ({}) });
  return key;
}

/** The keys that work now, in order of their ids. @throws as Pool.entries() */
export async function listKeys(
  ports: KeyPorts,
  { after, limit }: { readonly after: string | undefined; readonly limit: number },
): Promise<{
  readonly items: readonly MadeKey[];
  readonly next: string | null;
  readonly stale: boolean;
}> {
  const { items, next, stale } = await ports.own.list(madeKeys, { after, limit });
  const made: MadeKey[] = [];
  for (const { id, madeAt } of items) {
    const rights = await liveRights(ports, id);
    if (rights !== undefined) made.push({ id, madeAt, ...rights });
  }
  return { items: made, next, stale };
}

/** What a key may do now; undefined when it is unknown, expired or revoked. It needs no quorum. */
export async function liveRights(
  { own, now }: Pick<KeyPorts, "own" | "now">,
  id: string,
): Promise<AccessRights | undefined> {
  const rights = rightsOf(id);
  if (rights === undefined || now() >= (rights.expiresAt ?? Infinity)) return undefined;
  return await own.peek(revokedKeys, id) === undefined ? rights : undefined;
}

/** Ends a key at once, on every node. @throws {SkyringError} not_found, and as Pool.push() */
export async function revokeKey({ own }: Pick<KeyPorts, "own">, id: string): Promise<void> {
  if (rightsOf(id) === undefined) {
    throw new SkyringError("not_found", `Cannot revoke ${id}: it is no access key`);
  }
  await own.change(revokedKeys, { id, edit: () => ({}) });
  await own.remove(madeKeys, id);
}
