// A challenge proves that its holder has just entered a user's password, so the second step of a
// login can reach any node. It is signed with the user's session key and is not stored. Changing
// the password or the second factor replaces that key, which invalidates all open challenges.
//
//   NAME "~" PURPOSE "~" EXPIRY "~" RANDOM "~" SIGNATURE

import { Buffer } from "node:buffer";
import type { Challenge } from "../../../../shared/access/people/login_policy.ts";
import { randomId, type SessionOwner } from "./credentials.ts";
import { isSame, sign } from "./signing.ts";
import { totpSecretOf, totpUri } from "./totp.ts";

/** How long a login challenge is valid: long enough to install an authenticator app. */
const lifetimeMs = 15 * 60_000;

/**
 * Creates the signed token for the second step of a login. `purpose` says whether the user must
 * enter a code from their authenticator app, or set up such an app.
 */
export function createChallenge(
  user: SessionOwner,
  { purpose, now }: { readonly purpose: "code" | "setup"; readonly now: number },
): Promise<Challenge> {
  return signChallenge(user, [user.name, purpose, now + lifetimeMs, randomId()].join("~"));
}

/** Verifies a challenge. @returns undefined if it is forged, expired or for another user */
export async function openChallenge(
  user: SessionOwner,
  { challenge, now }: { readonly challenge: string; readonly now: number },
): Promise<Challenge | undefined> {
  const fields = challenge.split("~", 4);
  const expected = await signChallenge(user, fields.join("~"));
  return isSame(challenge, expected.challenge) && now < Number(fields[2]) ? expected : undefined;
}

async function signChallenge({ name, stored }: SessionOwner, text: string): Promise<Challenge> {
  const challenge = `${text}~${sign(`challenge\n${text}`, stored.sessionKey)}`;
  if (text.split("~")[1] !== "setup") return { challenge };
  // Derive the TOTP secret from the challenge, so that a client cannot choose a weak one.
  const secret = totpSecretOf(Buffer.from(sign(`totp\n${text}`, stored.sessionKey), "base64url"));
  return { challenge, secret, uri: await totpUri({ name, secret }) };
}
