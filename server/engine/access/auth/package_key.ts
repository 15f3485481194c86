// The key with which a pool signs its own program. It follows from the pool secret, so it changes
// when a lost machine is revoked.

import type { PrivateKey } from "@libp2p/interface";
import { sha256Text, toHex } from "../../../../shared/base/hash.ts";
import { keyFromSeed } from "../../../platform/disk/identity.ts";
import { sign } from "./signing.ts";

/** The Ed25519 key, and its public half as hex. */
export function packageKeyOf(shareKey: Uint8Array): { privateKey: PrivateKey; publicKey: string } {
  const privateKey = keyFromSeed(sha256Text(sign("package signing key", shareKey)));
  return { privateKey, publicKey: toHex(privateKey.publicKey.raw) };
}
