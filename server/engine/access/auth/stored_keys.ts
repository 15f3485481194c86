// The records of access keys. Their secrets are encrypted with the pool's key, as are those of
// users' keys and of single sign-on.

import { Buffer } from "node:buffer";
import { createHmac } from "node:crypto";
import { xchacha20poly1305 } from "@noble/ciphers/chacha.js";
import { managedNonce } from "@noble/ciphers/utils.js";
import { ownFolders } from "../../../../shared/names/own_names.ts";
import type { OwnRecords } from "../../files/own/own_records.ts";
import { type AccessKey, rememberedSecret } from "./derived_keys.ts";
import { accessKeyFormat } from "../../../../shared/formats/records/access_key.ts";

/** The kind of these records. The id of one is that of its key. */
export const chosenKeys = {
  folder: `${ownFolders.secret}keys/`,
  shape: accessKeyFormat,
  isUrgent: true,
  endsForGood: true,
} as const;

/** The secret of a key, sealed with each of the pool's keys. */
export function sealSecret({ id, secret }: AccessKey, poolKeys: readonly Uint8Array[]): string[] {
  return poolKeys.map((poolKey) => {
    const sealed = Buffer.from(cipherOf(id, poolKey).encrypt(Buffer.from(secret)));
    return `${markOf(poolKey)}.${sealed.toString("base64url")}`;
  });
}

/** The secret of a stored key; undefined if it was sealed with a key that this node lacks. */
export function openSecret(
  { id, sealed }: { readonly id: string; readonly sealed: readonly string[] },
  poolKeys: readonly Uint8Array[],
): string | undefined {
  for (const poolKey of poolKeys) {
    const make = () => {
      const [, text] = sealed.find((one) => one.startsWith(`${markOf(poolKey)}.`))?.split(".") ??
        [];
      if (text === undefined) return "";
      return Buffer.from(cipherOf(id, poolKey).decrypt(Buffer.from(text, "base64url"))).toString();
    };
    const secret = rememberedSecret(poolKey, { from: `${id} ${sealed}`, make });
    if (secret !== "") return secret;
  }
  return undefined;
}

/** The seals that a secret should have now; undefined if it keeps those that it has. */
export function resealed(
  { id, sealed }: { readonly id: string; readonly sealed: readonly string[] },
  poolKeys: readonly Uint8Array[],
): string[] | undefined {
  const marks = poolKeys.map(markOf);
  const has = marksIn(sealed);
  const at = has.indexOf(marks[0] ?? "");
  const isDue = at === -1 || (at === 0 && has.some((mark) => !marks.includes(mark)));
  const secret = isDue ? openSecret({ id, sealed }, poolKeys) : undefined;
  return secret === undefined ? undefined : sealSecret({ id, secret }, poolKeys);
}

/** The ids of the keys that none of these pool keys opens. */
export async function keysOfOldSecrets(
  own: OwnRecords,
  poolKeys: readonly Uint8Array[],
): Promise<string[]> {
  const all = await Array.fromAsync(own.all(chosenKeys, { tolerate: true }));
  return all.filter(({ value }) => !hasMarkOf(marksIn(value.sealed), poolKeys)).map(({ id }) => id);
}

/** The fingerprints of the pool keys with which a secret is sealed. */
export function marksIn(sealed: readonly string[]): string[] {
  return sealed.map((one) => one.split(".")[0] ?? "");
}

/** Whether one of the fingerprints belongs to one of the keys. */
export function hasMarkOf(marks: readonly string[], poolKeys: readonly Uint8Array[]): boolean {
  return poolKeys.some((key) => marks.includes(markOf(key)));
}

function derived(poolKey: Uint8Array, purpose: string): Buffer {
  return createHmac("sha256", poolKey).update(`skyring chosen key\n${purpose}`).digest();
}

/** The fingerprint of a pool key. It may be public. */
export function markOf(poolKey: Uint8Array): string {
  const make = (): string => derived(poolKey, "mark").toString("hex", 0, 8);
  return rememberedSecret(poolKey, { from: "", make });
}

function cipherOf(id: string, poolKey: Uint8Array) {
  return managedNonce(xchacha20poly1305)(derived(poolKey, `secret of ${id}`));
}
