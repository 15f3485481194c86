// Makes the login form safe to send twice. It needs no receipt in the pool, so it also works at a
// gateway, and a failed login stores nothing.

import { RecentMap } from "../../../shared/base/recent_map.ts";
import { hashOf } from "../../engine/access/auth/credentials.ts";
import type { Login } from "../../engine/access/people/accounts.ts";
import { openReceipt, sealReceipt } from "../../engine/access/people/form_receipts.ts";
import { cookiesIn, credentialsIn, withCookies } from "../http/session.ts";

/** Long enough for a double click on a slow connection. */
const repeatMs = 10_000;
const loginsMax = 256;
const codesCookie = "skyring-codes";
const codesShownMs = 10 * 60_000;

/** The latest logins at one server, so that a double click uses a one-time code only once. */
export class LoginRepeats {
  readonly #recent = new RecentMap<string, { login: Promise<Login>; endedAt?: number }>(loginsMax);

  /** Logs in, unless the same submission is running or has just succeeded. */
  once(
    submission: string,
    { logIn, now }: { readonly logIn: () => Promise<Login>; readonly now: () => number },
  ): Promise<Login> {
    const key = hashOf(submission);
    const known = this.#recent.get(key);
    if (known && Math.abs(now() - (known.endedAt ?? now())) <= repeatMs) return known.login;
    const entry: { login: Promise<Login>; endedAt?: number } = { login: logIn() };
    this.#recent.set(key, entry);
    entry.login.then(() => entry.endedAt = now(), () => this.#recent.delete(key));
    return entry.login;
  }
}

/**
 * The Set-Cookie value that keeps new recovery codes across a reload. They are encrypted for the
 * session that `cookies` start.
 */
export function recoveryCodesCookie(
  codes: readonly string[],
  { headers, cookies, now }: { headers: Headers; cookies: readonly string[]; now: number },
): string {
  const sealed = sealReceipt({ at: now, result: codes }, keyOf(withCookies(headers, cookies)));
  const attributes = `Max-Age=${codesShownMs / 1_000}; Path=/login; HttpOnly; SameSite=Strict`;
  return `${codesCookie}=${sealed}; ${attributes}`;
}

/** The recovery codes in a request's cookie, while they may be shown. */
export function recoveryCodesIn(headers: Headers, now: number): readonly string[] | undefined {
  const cookie = cookiesIn(headers).find(({ name }) => name === codesCookie);
  const receipt = cookie && openReceipt(cookie.value, keyOf(headers));
  return receipt && now - receipt.at <= codesShownMs ? receipt.result as string[] : undefined;
}

function keyOf(headers: Headers): { readonly secret: string } {
  return { secret: `recovery codes\n${credentialsIn(headers)}` };
}
