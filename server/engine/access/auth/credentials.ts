// What users show instead of their password: keys, sessions and invitations.
//
//   key          "sky_" ID RANDOM             stored as a hash, and sealed for S3
//   session      NAME "~" EXPIRY "~" SEAL     signed with the user's session key (logins.ts)
//   device       NAME "~" SEAL                marks a browser in which this user has logged in
//   invitation   NAME "~" RANDOM              stored as a hash

import { createHash } from "node:crypto";
import { isSame, sign } from "./signing.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import type { AccessKey } from "./derived_keys.ts";
import { randomBytes, randomText } from "../../../platform/work/random.ts";

/** What the sessions of a user depend on. */
export interface SessionOwner {
  readonly name: string;
  readonly stored: { readonly id: string; readonly sessionKey: string };
}

/** A session lasts this long after its login. */
export const sessionMs = 7 * 24 * 3_600_000;

const capitals = "ABCDEFGHIJKLMNOPQRSTUVWXYZ";

/** 128 random bits as text. */
export function randomId(): string {
  return randomBytes(16).toString("base64url");
}

/** A new key. Its secret has 40 characters, as many as S3 clients expect. */
export function randomKey(): AccessKey {
  const id = randomText(`${capitals}234567`, 14);
  const rest = randomText(`${capitals}${capitals.toLowerCase()}0123456789`, 22);
  return { id: `SKY${id}`, secret: `sky_${id}${rest}` };
}

/** A secret for the key with this ID that only the holder of `seed` can reproduce. */
export function derivedKeySecret(id: string, seed: string): string {
  const rest = sign(`key secret\n${id}`, seed).replace(/[-_]/g, "0").slice(0, 22);
  return `sky_${id.replace(/^SKY/, "")}${rest}`;
}

/** The label of a key without the spaces around it. @throws {SkyringError} bad_setting */
export function checkedLabel(text: string): string {
  if (/^[^\p{Cc}\p{Bidi_Control}]{1,64}$/u.test(text.trim())) return text.trim();
  throw new SkyringError("bad_setting", "Cannot use label: expected 1 to 64 characters");
}

/** How a random secret is stored. It cannot be guessed, so a quick hash is enough. */
export function hashOf(secret: string): string {
  return createHash("sha256").update(secret).digest("base64url");
}

/** Identifies an admin token without disclosing it. */
export function hashOfToken(token: string): string {
  return createHash("sha256").update(token).digest("hex");
}

/** The user that a session, device or invitation claims to be of. */
export function nameIn(credential: string): string {
  return credential.split("~", 1)[0] ?? "";
}

/** What tells a session from the others of its user. It is no secret. */
export function sessionIdIn(session: string): string {
  return session.split("~")[1] ?? "";
}

/** When a session expires, in ms since the epoch. Its ID begins with that time. */
export function expiryOfSession(id: string): number {
  return parseInt(id, 36) * 1_000;
}

/** A session that lasts until a time in ms. */
export function sessionOf({ name, stored }: SessionOwner, endsAt: number): string {
  const text = `${name}~${Math.floor(endsAt / 1_000).toString(36)}`;
  return `${text}~${sign(text, stored.sessionKey)}`;
}

/** Whether a session is this user's and has not ended. */
export function isSessionOf(
  user: SessionOwner,
  { session, now }: { readonly session: string; readonly now: number },
): boolean {
  const endsAt = expiryOfSession(sessionIdIn(session));
  return now < endsAt && isSame(session, sessionOf(user, endsAt));
}

/** The mark of this user's browsers. It opens nothing, and ends with the password. */
export function deviceOf({ name, stored }: SessionOwner): string {
  return `${name}~${sign("device", stored.sessionKey)}`;
}

/** A fingerprint of a user's session key, for records that must expire when that key changes. */
export function sessionKeyMark({ sessionKey }: SessionOwner["stored"]): string {
  return sign("logins", sessionKey).slice(0, 8);
}
