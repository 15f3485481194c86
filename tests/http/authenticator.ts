// An authenticator app for tests. It shares no code with the product's library. Source: RFC 6238

import { Buffer } from "node:buffer";
import { createHmac } from "node:crypto";
import { base32upper } from "multiformats/bases/base32";

/** The code that an app with this secret shows at a time. */
export function totpCode(secret: string, at: number = Date.now()): string {
  const counter = Buffer.alloc(8);
  counter.writeBigUInt64BE(BigInt(Math.floor(at / 30_000)));
  const mac = createHmac("sha1", base32upper.baseDecode(secret)).update(counter).digest();
  const number = mac.readUInt32BE(mac.readUInt8(19) & 15) & 0x7fff_ffff;
  return String(number % 1_000_000).padStart(6, "0");
}

/** Matches a recovery code. */
export const recoveryCodePattern = /\b(?:[a-z2-7]{4}-){5}[a-z2-7]{4}\b/g;
