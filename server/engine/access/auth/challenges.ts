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

/** What challenges need from the node. */
export interface ChallengeContext {
  readonly now: () => number;
  /** Names the pool in authenticator apps, some of which overwrite an entry with the same label. */
  readonly poolLabel: () => string;
}

/**
 * Creates the signed token for the second step of a login. `purpose` says whether the user must
 * enter a code from their authenticator app, or set up such an app. With the `setupId` of an
 * unexpired setup, it returns that setup's challenge and secret again.
 */
export function createChallenge(
  user: SessionOwner,
  { purpose, setupId = "", now, poolLabel }: ChallengeContext & {
    readonly purpose: "code" | "setup";
    readonly setupId?: string | undefined;
  },
): Promise<Challenge> {
  const leftMs = Number(/^(\d+)~[\w-]{22}$/.exec(setupId)?.[1]) - now();
  // The client could forge the expiry. The limit allows for a node with a faster clock.
  const resumes = purpose === "setup" && leftMs > 0 && leftMs < 2 * lifetimeMs;
  const id = resumes ? setupId : `${now() + lifetimeMs}~${randomId()}`;
  return signChallenge(user, { text: `${user.name}~${purpose}~${id}`, pool: poolLabel() });
}

/**
 * The part of a challenge that a browser keeps to resume a setup. It is useless without the
 * password. A fixed secret per user would let a password thief read it before the user's setup.
 */
export function setupIdOf({ challenge }: Challenge): string {
  return challenge.split("~").slice(2, 4).join("~");
}

/** Whether a challenge is for setting up a second factor. This does not verify it. */
export function isSetupChallenge(challenge: string): boolean {
  return challenge.split("~")[1] === "setup";
}

/** Verifies a challenge. @returns undefined if it is forged, expired or for another user */
export async function openChallenge(
  user: SessionOwner,
  { challenge, now, poolLabel }: ChallengeContext & { readonly challenge: string },
): Promise<Challenge | undefined> {
  const fields = challenge.split("~", 4);
  const expected = await signChallenge(user, { text: fields.join("~"), pool: poolLabel() });
  return isSame(challenge, expected.challenge) && now() < Number(fields[2]) ? expected : undefined;
}

async function signChallenge(
  { name, stored }: SessionOwner,
  { text, pool }: Readonly<Record<"text" | "pool", string>>,
): Promise<Challenge> {
  const challenge = `${text}~${sign(`challenge\n${text}`, stored.sessionKey)}`;
  if (!isSetupChallenge(text)) return { challenge };
  // Derive the TOTP secret from the challenge, so that a client cannot choose a weak one.
  const secret = totpSecretOf(Buffer.from(sign(`totp\n${text}`, stored.sessionKey), "base64url"));
  return { challenge, secret, uri: await totpUri({ pool, name, secret }) };
}
