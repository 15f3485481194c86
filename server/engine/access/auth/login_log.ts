// Logs login attempts. Operators match these lines with fail2ban (docs/keys.md), so the event
// names must not change, and the address must come before any text that a client controls.

import { hasCode, SkyringError } from "../../../../shared/base/errors.ts";
import type { Challenge, LoginFailure } from "../../../../shared/access/people/login_policy.ts";
import type { Log } from "../../../platform/work/log.ts";

/** Who tried to log in, and how. */
export interface LoggedAttempt {
  readonly address: string;
  readonly method: "password" | "code" | "token" | "sso" | "invitation" | "confirmation" | "link";
  /** The user name. An unknown name is omitted, since it may be a password in the wrong field. */
  readonly user?: string | undefined;
}

const messages = {
  wrong_password: "the name or the password is wrong",
  wrong_token: "the token is wrong, or the login URL has expired or has already been used",
  wrong_code: "the code is wrong or has already been used",
  code_required: "this account also needs a code from an authenticator app",
  expired: "this step has expired. Start again with your password",
  suspended: "this account is suspended",
} satisfies Partial<Record<LoginFailure, string>>;

/**
 * Creates the error for a refused login. If `next` is set, the error includes that challenge, and
 * the client can continue the login by sending a second-factor code.
 */
export function loginRefused(reason: keyof typeof messages, next?: Challenge): SkyringError {
  return new SkyringError("unauthorized", `Cannot log in: ${messages[reason]}`, {
    data: { reason, ...next as Readonly<Record<string, string>> | undefined },
  });
}

/** Writes the line for an attempt, which has failed if there is a `reason`. */
export function logLogin(
  log: Log,
  { address, method, user, reason }: LoggedAttempt & { readonly reason?: string },
): void {
  const fields = { address, method, user, reason };
  if (reason === undefined) log.info("login_succeeded", fields);
  // A login that still needs a second-factor code, or that expired while waiting for one, is logged
  // as incomplete. fail2ban must not count it as a failure.
  else if (reason === "code_required" || reason === "expired") log.info("login_incomplete", fields);
  else log.warn("login_failed", fields);
}

/** Runs an attempt and logs its outcome. A lost quorum is not logged as a failed login. */
export async function withLoginLog<Result>(
  { log, ...attempt }: LoggedAttempt & { readonly log: Log },
  run: () => Result | Promise<Result>,
): Promise<Result> {
  try {
    const result = await run();
    logLogin(log, attempt);
    return result;
  } catch (error) {
    const reason = hasCode(error, "unauthorized", "forbidden", "busy") && error.data["reason"];
    if (typeof reason === "string") logLogin(log, { ...attempt, reason });
    throw error;
  }
}
