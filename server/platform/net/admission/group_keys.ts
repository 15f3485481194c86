// Derives the keys of a group from its secrets with scrypt.

import nodeCrypto, { createHmac, timingSafeEqual } from "node:crypto";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { groupKeyBytes, secretsMax } from "../../../../shared/peer/admission.ts";

/** About 60 ms and 32 MiB: cheap once, expensive for many guesses. Source: RFC 7914 */
const cost = { N: 2 ** 15, r: 8, p: 1, maxmem: 64 * 1024 * 1024 };

/** Keys of one group, newest first. */
export interface GroupKeys {
  readonly proofs: readonly Uint8Array[];
  readonly tickets: readonly Uint8Array[];
}

/**
 * Derives the keys of `group` from its secrets, newest first.
 * @throws {SkyringError} bad_setting when there are more than two, or an empty one
 */
export async function deriveGroupKeys(
  group: string,
  secrets: readonly string[],
): Promise<GroupKeys> {
  if (secrets.length > secretsMax || secrets.some((secret) => secret === "")) {
    const message = secrets.length > secretsMax
      ? `Cannot use ${secrets.length} secrets: give one, or two in the form NEW,OLD`
      : "Cannot use an empty secret";
    throw new SkyringError("bad_setting", message, {
      data: { given: secrets.length, max: secretsMax },
    });
  }
  const proofs = await Promise.all(secrets.map((secret) => stretch(secret, `skyring/${group}`)));
  return { proofs, tickets: proofs };
}

/** The keys that one pool secret yields, equal on all nodes. */
export interface CredentialKeys {
  /** Signs links. Many people see a link, but each guess at the secret costs them a stretch(). */
  readonly share: Uint8Array;
  /** Derives and encrypts the secrets of access keys. */
  readonly access: Uint8Array;
}

/** Derives them from one of `proofs` or, for the time before a pool's secret, from its lineage. */
export function credentialKeysOf(source: Uint8Array | string): CredentialKeys {
  return {
    share: createHmac("sha256", source).update("skyring share").digest(),
    access: createHmac("sha256", source).update("skyring access").digest(),
  };
}

/** Whether a list contains a key with these bytes. */
export function includesKey(keys: readonly Uint8Array[], key: Uint8Array): boolean {
  return keys.some((one) => equalInConstantTime(one, key));
}

/** A key of 32 bytes that is expensive to guess, even for a weak secret. @throws never */
export function stretch(secret: string, salt: string): Promise<Uint8Array> {
  const { promise, resolve, reject } = Promise.withResolvers<Uint8Array>();
  nodeCrypto.scrypt(secret.normalize("NFC"), salt, groupKeyBytes, cost, (error, key) => {
    if (error) reject(error);
    else resolve(key);
  });
  return promise;
}

/** Compares two arrays in constant time. */
export function equalInConstantTime(left: Uint8Array, right: Uint8Array): boolean {
  return left.length === right.length && timingSafeEqual(left, right);
}
