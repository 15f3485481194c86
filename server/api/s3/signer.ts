// Who has signed a request: the key is looked up, and the signature is checked with its secret.

import { openSecret } from "../../engine/access/auth/stored_keys.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { type LiveKey, liveKey } from "../../engine/access/auth/access_keys.ts";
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
    const { caller, secrets } = await requireKey(ports, old.id);
    const hostedBucket = place.hosted === undefined ? undefined : place.bucket;
    checkOldSignature(request, { claim: old, secrets, hostedBucket, now: ports.now() });
    return { caller };
  }
  const claim = readClaim(request);
  const { caller, secrets } = await requireKey(ports, claim.id);
  checkTime(claim, ports.now());
  return {
    caller,
    claim,
    seal: checkSignature(request, { claim, secrets, known: ports.signingKeys }),
  };
}

/** The key with an id. @throws {S3Error} InvalidAccessKeyId; {SkyringError} not_ready */
export async function requireKey(ports: SignerPorts, id: string): Promise<LiveKey> {
  // The key of this node's own settings is the only one that the pool cannot have revoked.
  if (id !== ports.rootKey?.id && !ports.isInStep()) {
    const text =
      "Cannot check this key yet: this node is still synchronizing with the pool; try again";
    throw new SkyringError("not_ready", text, { retriable: true });
  }
  const key = await liveKey(ports, id) ??
    (isUserKeyId(id) ? await userKey(ports, id) : undefined);
  if (key !== undefined) return key;
  throw new S3Error("InvalidAccessKeyId", "This access key is unknown, expired or revoked", {
    AWSAccessKeyId: id,
  });
}

async function userKey(
  { accounts, poolKeys }: SignerPorts,
  id: string,
): Promise<LiveKey | undefined> {
  const found = await accounts.findKey(id);
  const secret = found && openSecret(found.key, poolKeys());
  return found && secret !== undefined ? { caller: found.caller, secrets: [secret] } : undefined;
}
