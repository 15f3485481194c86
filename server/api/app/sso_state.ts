// The cookie of a login that has begun at the provider. It is signed with a key of the pool, so any
// node can finish that login. The nonce and the PKCE verifier follow from its state by the same
// key, and so never lie in the browser.
//
// The provider's redirect comes from another site, which would not bring a `Strict` cookie along.

import { Buffer } from "node:buffer";
import * as v from "valibot";
import { isSame, sign } from "../../engine/access/auth/signing.ts";
import type { StoredSso } from "../../engine/access/people/account_records.ts";
import { ssoPath } from "../../../shared/access/people/sso.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import type { Checks } from "../../engine/team/sso/provider.ts";
import { cookiesIn } from "../http/session.ts";

const shape = v.object({
  state: v.string(),
  endsAt: v.number(),
  /** Where the visitor wanted to go. */
  next: v.string(),
  /** A test shows what comes back, and logs nobody in. */
  isTest: v.optional(v.boolean()),
  /** The second attempt, after the provider has refused the scope `groups`. */
  lacksGroups: v.optional(v.boolean()),
  /** The user who wants to be linked, and their session, which must still hold then. */
  link: v.optional(v.object({ name: v.string(), sessions: v.array(v.string()) })),
});

/** A login that has begun. */
export type Begun = v.InferOutput<typeof shape>;

/** The time for a password and a second factor. */
export const begunSeconds = 900;

const logoutName = "skyring-sso-logout";
/** Longer than the sessions of providers usually last. */
const logoutSeconds = 90 * 86_400;

/**
 * The Set-Cookie value that makes the next login ask who it is for, or with `false` ends that. The
 * provider would otherwise log the person who has logged out straight in again.
 */
export function logoutCookie(isSet: boolean): string {
  const seconds = isSet ? logoutSeconds : 0;
  return `${logoutName}=1; Max-Age=${seconds}; Path=${ssoPath}; HttpOnly; SameSite=Lax`;
}

/** Whether a user has logged out in this browser since its last single sign-on. */
export function hasLoggedOut(headers: Headers): boolean {
  return cookiesIn(headers).some(({ name }) => name === logoutName);
}

/** Each login has a cookie of its own, so that two tabs do not spoil each other. */
function nameOf(state: string): string {
  return `skyring-sso-${state.replace(/[^\w-]/g, "").slice(0, 8)}`;
}

function attributes({ url }: StoredSso): string {
  return `Path=${ssoPath}; HttpOnly; SameSite=Lax${url.startsWith("https:") ? "; Secure" : ""}`;
}

/** The Set-Cookie value that begins a login. */
export function begunCookie(begun: Begun, sso: StoredSso): string {
  const text = Buffer.from(JSON.stringify(begun)).toString("base64url");
  const value = `${text}.${sign(`cookie\n${text}`, sso.stateKey)}`;
  return `${nameOf(begun.state)}=${value}; Max-Age=${begunSeconds}; ${attributes(sso)}`;
}

/** The Set-Cookie value that ends it. */
export function endOfBegun({ state }: Begun, sso: StoredSso): string {
  return `${nameOf(state)}=; Max-Age=0; ${attributes(sso)}`;
}

/** The login that a callback belongs to. @throws {SkyringError} unauthorized */
export function begunOf(
  headers: Headers,
  { state, sso, now }: { readonly state: string; readonly sso: StoredSso; readonly now: number },
): Begun {
  const cookie = cookiesIn(headers).find(({ name }) => name === nameOf(state));
  const [text = "", signature = ""] = cookie?.value.split(".") ?? [];
  if (isSame(signature, sign(`cookie\n${text}`, sso.stateKey))) {
    const begun = v.parse(shape, JSON.parse(Buffer.from(text, "base64url").toString()));
    if (isSame(state, begun.state) && now < begun.endsAt) return begun;
  }
  const why =
    "the login took too long, has already finished, or was started in another browser. Try again";
  throw new SkyringError("unauthorized", `Cannot log in: ${why}`);
}

/** What the provider must echo or check. */
export function checksOf({ state }: Begun, { stateKey }: StoredSso): Checks {
  return {
    state,
    nonce: sign(`nonce\n${state}`, stateKey),
    verifier: sign(`verifier\n${state}`, stateKey),
  };
}
