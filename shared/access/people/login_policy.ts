// The pool-wide rules for dashboard logins, and who needs a second factor under them.

import * as v from "valibot";
import type { Role } from "./rights.ts";

/** The policy's choices for which users need a second factor when they log in with a password. */
export const secondFactorRules = ["optional", "admins", "all"] as const;

/** The allowed range of the session inactivity timeout. The maximum is a session's lifetime. */
export const idleMinutesRange = { min: 5, max: 7 * 24 * 60 } as const;

/** The policy as the API returns it. */
export const loginPolicyShape = v.object({
  secondFactor: v.pipe(
    v.picklist(secondFactorRules),
    v.description("Whose password logins need a second factor"),
  ),
  idleMinutes: v.pipe(
    v.nullable(v.pipe(
      v.number(),
      v.integer(),
      v.minValue(idleMinutesRange.min),
      v.maxValue(idleMinutesRange.max),
    )),
    v.description("A session expires after this many minutes without activity; null for no limit"),
  ),
});
export type LoginPolicy = v.InferOutput<typeof loginPolicyShape>;

/** Whether the policy, or an admin's setting for this user, requires a second factor. */
export function requiresSecondFactor(
  user: { readonly role: Role; readonly requiresSecondFactor?: boolean | undefined },
  { secondFactor }: LoginPolicy,
): boolean {
  return user.requiresSecondFactor === true || secondFactor === "all" ||
    (secondFactor === "admins" && user.role === "admin");
}

/**
 * The challenge that asks for a second-factor code during login. It includes `secret` and `uri` if
 * the user must first set up an authenticator app.
 */
export const challengeShape = v.object({
  challenge: v.pipe(v.string(), v.description("Send this back together with the code")),
  secret: v.optional(v.string()),
  uri: v.optional(v.string()),
});
export type Challenge = v.InferOutput<typeof challengeShape>;

/** The `reason` of a refused login, in its error and in the log. */
export type LoginFailure =
  | "wrong_password"
  | "wrong_token"
  | "wrong_code"
  | "code_required"
  | "expired"
  | "suspended"
  | "throttled"
  | "locked";
