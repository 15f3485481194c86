// Who has signed a request: the key is looked up, and the signature is checked with its secret.

import { openSecret } from "../../engine/access/auth/stored_keys.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { type LiveKey, liveKey } from "../../engine/access/auth/access_keys.ts";
import { openingKeys } from "../../engine/access/auth/former_keys.ts";
import type { RawRequest } from "../http/raw_request.ts";
import { S3Error } from "./s3_error.ts";
import type { Place } from "./s3_place.ts";
import type { Signer, SignerPorts } from "./s3_request.ts";
import { checkSignature, checkTime, readClaim, type SigningKeys } from "./signature.ts";
import { checkOldSignature, readOldClaim } from "./signature_v2.ts";
import { isUserKeyId } from "../../../shared/access/people/account_forms.ts";

/** The verified signer of a request. @throws {S3Error} when the signature is not right */
export async function signerOf(
  request: RawRequest,
  { place, ports }: {
    readonly place: Place;
    readonly ports: SignerPorts & { readonly signingKeys: SigningKeys };
  },
): Promise<Signer> {
  const old = readOldClaim(request);
  if (old !== undefined) {
    const hostedBucket = place.hosted === undefined ? undefined : place.bucket;
    return await checkWithKey(ports, old.id, ({ caller, secrets }) => {
      checkOldSignature(request, { claim: old, secrets, hostedBucket, now: ports.now() });
      return { caller };
    });
  }
  const claim = readClaim(request);
  return await checkWithKey(ports, claim.id, ({ caller, secrets }) => {
    checkTime(claim, ports.now());
    const seal = checkSignature(request, { claim, secrets, known: ports.signingKeys });
    return { caller, claim, seal };
  });
}

/**
 * Looks up a key, and runs `check` on a signature with it.
 * @throws {S3Error} InvalidAccessKeyId, and as `check`; {SkyringError} not_ready
 */
export async function checkWithKey<Result>(
  ports: SignerPorts,
  id: string,
  check: (key: LiveKey) => Result,
): Promise<Result> {
  // The key of this node's own settings is the only one that the pool cannot have revoked.
  if (id !== ports.rootKey?.id && !ports.isInStep()) {
    const text =
      "Cannot check this key yet: this node is still synchronizing with the pool; try again";
    throw new SkyringError("not_ready", text, { retriable: true });
  }
  const key = await liveKey(ports, id) ??
    (isUserKeyId(id) ? await userKey(ports, id) : undefined);
  const refusal = (text: string) => new S3Error("InvalidAccessKeyId", text, { AWSAccessKeyId: id });
  if (key === undefined) throw refusal("This access key is unknown, expired, paused or revoked");
  try {
    return check(key);
  } catch (error) {
    const isMismatch = error instanceof S3Error && error.code === "SignatureDoesNotMatch";
    if (!isMismatch || !key.isOutdated) throw error;
    throw refusal(
      "This access key is paused or outdated, because the pool's secret has changed: ask an " +
        "admin to resume or replace it",
    );
  }
}

async function userKey(
  { accounts, poolKeys, formerKeys }: SignerPorts,
  id: string,
): Promise<LiveKey | undefined> {
  const keys = openingKeys({ current: poolKeys(), former: formerKeys() });
  const found = await accounts.findKey(id);
  const secret = found && openSecret(found.key, keys);
  return found && secret !== undefined ? { caller: found.caller, secrets: [secret] } : undefined;
}
