// The codes of a second factor: time-based ones from an authenticator app, and recovery codes.
// Source: RFC 6238, with the defaults that every app supports (SHA-1, 6 digits, 30 seconds)

import { base32, base32upper } from "multiformats/bases/base32";
import { hashOf } from "./credentials.ts";
import { randomBytes } from "../../../platform/work/random.ts";

const stepMs = 30_000;
const secretBytes = 20;
const recoveryCodeCount = 10;
/** The random bytes in a recovery code: enough to need neither a slow hash nor a guess limit. */
const recoveryCodeBytes = 15;

/** Encodes the first 160 bits of `bytes` as the secret that a user enters in an app. */
export function totpSecretOf(bytes: Uint8Array): string {
  return base32upper.baseEncode(bytes.subarray(0, secretBytes));
}

/** The `otpauth:` URI that an app reads from a QR code. Its label names the pool. */
export async function totpUri(
  { pool, name, secret }: Readonly<Record<"pool" | "name" | "secret", string>>,
): Promise<string> {
  const { TOTP } = await import("otpauth");
  return new TOTP({ issuer: `Skyring ${pool}`, label: name, secret }).toString();
}

/** The time step of a valid code, allowing one step of clock drift; undefined for a wrong code. */
export async function findTotpStep(
  code: string,
  { secret, now }: { readonly secret: string; readonly now: number },
): Promise<number | undefined> {
  const token = normalize(code);
  if (!/^\d{6}$/.test(token)) return undefined;
  const { TOTP } = await import("otpauth");
  const drift = new TOTP({ secret }).validate({ token, timestamp: now, window: 1 });
  return drift === null ? undefined : Math.floor(now / stepMs) + drift;
}

/** Generates a set of recovery codes, grouped with hyphens for copying by hand. */
export function generateRecoveryCodes(): string[] {
  return Array.from(
    { length: recoveryCodeCount },
    () => base32.baseEncode(randomBytes(recoveryCodeBytes)).replace(/.{4}(?!$)/g, "$&-"),
  );
}

/** The stored form of a recovery code. It ignores case, spaces and hyphens. */
export function hashRecoveryCode(code: string): string {
  return hashOf(normalize(code));
}

function normalize(code: string): string {
  return code.normalize("NFKC").replace(/[\s\p{Pd}]/gu, "").toLowerCase();
}
