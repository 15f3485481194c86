// Encrypts a pool secret to the identities of nodes. A revocation is stored in the roster
// (CONSENSUS.md V1): its contents are encrypted with the new pool key, and that key with each
// survivor's identity. A revoked node may see the roster, but can decrypt neither. A pool's first
// secret is instead offered to one member at a time (V8).
//
// A node ID contains an Ed25519 public key, which is converted to X25519, as age does for SSH keys.

import { Buffer } from "node:buffer";
import { createHmac } from "node:crypto";
import { peerIdFromString } from "@libp2p/peer-id";
import { chacha20poly1305 } from "@noble/ciphers/chacha.js";
import { ed25519, x25519 } from "@noble/curves/ed25519.js";
import * as v from "valibot";
import { assert } from "../../../../shared/base/assert.ts";
import { toHex } from "../../../../shared/base/hash.ts";
import type { NodeId } from "../../../../shared/base/ids.ts";
import {
  type GeneratedSecret,
  generatedSecretShape,
} from "../../../../shared/cluster/membership/secret_rank.ts";
import type { SecretOffer } from "../../../../shared/peer/speech.ts";
import type { Revocation } from "../../../../shared/cluster/ring/roster.ts";
import { parseJsonAs } from "../../../platform/work/json.ts";
import { randomBytes } from "../../../platform/work/random.ts";

const contentsShape = v.object({
  secret: v.string(),
  token: v.string(),
  /** Hashes of the admin tokens that the revoked nodes may know. */
  endedTokens: v.array(v.string()),
  /** Earlier pool keys in base64, newest first. */
  retired: v.array(v.string()),
  /** How many of them were in use until this revocation: two during a manual rotation. */
  replacedCount: v.number(),
  keepsAccess: v.boolean(),
});

export type RevocationContents = v.InferOutput<typeof contentsShape>;

/** A node's ID and its raw Ed25519 private key. */
export interface Recipient {
  readonly id: NodeId;
  readonly privateKey: Uint8Array;
}

/** Encrypts `contents` for the survivors. `key` is the pool key of the new secret. */
export function sealRevocation(
  contents: RevocationContents,
  { key, generation, survivors }: {
    readonly key: Uint8Array;
    readonly generation: number;
    readonly survivors: readonly NodeId[];
  },
): Revocation {
  const oneTimeKey = randomBytes(32);
  const publicKey = toHex(x25519.getPublicKey(oneTimeKey));
  const encrypt = (plain: Uint8Array, secret: Uint8Array): string =>
    Buffer.from(cipherOf(secret, publicKey).encrypt(plain)).toString("base64");
  return {
    generation,
    publicKey,
    survivors: survivors.map((id) => ({ id, sealedKey: encrypt(key, senderKey(oneTimeKey, id)) })),
    contents: encrypt(Buffer.from(JSON.stringify(contents)), key),
  };
}

/** Decrypts a revocation as a survivor, or with one of `keys`. Undefined if neither works. */
export function openRevocation(
  revocation: Revocation,
  { self, keys }: { readonly self: Recipient; readonly keys: readonly Uint8Array[] },
): { readonly key: Uint8Array; readonly contents: RevocationContents } | undefined {
  const own = openOwnKey(revocation, self);
  for (const key of own === undefined ? keys : [own]) {
    const plain = decrypt(revocation.contents, () => cipherOf(key, revocation.publicKey));
    const contents = plain && parseJsonAs(contentsShape, plain);
    if (contents) return { key, contents };
  }
  return undefined;
}

/** Encrypts a pool's first secret for one node. */
export function sealOffer({ secret, madeAt, isSettled }: GeneratedSecret, to: NodeId): SecretOffer {
  const oneTimeKey = randomBytes(32);
  const publicKey = toHex(x25519.getPublicKey(oneTimeKey));
  const sealed = cipherOf(senderKey(oneTimeKey, to), publicKey, "first secret")
    .encrypt(Buffer.from(JSON.stringify({ secret, madeAt, isSettled })));
  return { publicKey, sealed: Buffer.from(sealed).toString("base64") };
}

/** Decrypts an offer. Undefined if it is for another node, or damaged. */
export function openOffer(
  { publicKey, sealed }: SecretOffer,
  self: Recipient,
): GeneratedSecret | undefined {
  const plain = decrypt(
    sealed,
    () => cipherOf(recipientKey(self, publicKey), publicKey, "first secret"),
  );
  return parseJsonAs(generatedSecretShape, plain);
}

function openOwnKey({ survivors, publicKey }: Revocation, self: Recipient): Uint8Array | undefined {
  const entry = survivors.find(({ id }) => id === self.id);
  return entry &&
    decrypt(entry.sealedKey, () => cipherOf(recipientKey(self, publicKey), publicKey));
}

/** The key that a one-time key shares with a node. */
function senderKey(oneTimeKey: Uint8Array, to: NodeId): Uint8Array {
  const identity = peerIdFromString(to).publicKey;
  assert(identity?.type === "Ed25519", "a node ID contains an Ed25519 key");
  return x25519.getSharedSecret(oneTimeKey, ed25519.utils.toMontgomery(identity.raw));
}

/** The same key, as that node derives it from the one-time key's public half. */
function recipientKey(self: Recipient, publicKey: string): Uint8Array {
  const privateKey = ed25519.utils.toMontgomerySecret(self.privateKey.subarray(0, 32));
  return x25519.getSharedSecret(privateKey, Buffer.from(publicKey, "hex"));
}

type Cipher = ReturnType<typeof chacha20poly1305>;

/** Each derived key encrypts only one message, so the nonce can be fixed. */
function cipherOf(secret: Uint8Array, publicKey: string, purpose = "revocation"): Cipher {
  const key = createHmac("sha256", secret).update(`skyring ${purpose}\n${publicKey}`).digest();
  return chacha20poly1305(key, new Uint8Array(12));
}

function decrypt(text: string, makeCipher: () => Cipher): Uint8Array | undefined {
  try {
    return makeCipher().decrypt(Buffer.from(text, "base64"));
  } catch {
    return undefined; // The libraries report a wrong or invalid key only by throwing.
  }
}
