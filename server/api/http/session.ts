// Sessions of the dashboard: a cookie that proves for a week that the browser had the token. It
// holds a signed id that begins with its expiry. So every node and gateway with the same token
// accepts it until its logout, on any port: browsers send cookies to all ports of a host.
//
// The session of a user lies in the same cookie. It has a `~` (engine/access/auth/credentials.ts).

import { hash } from "node:crypto";
import { isSame } from "../../engine/access/auth/signing.ts";
import type { Login } from "../../engine/access/people/accounts.ts";
import { expiryOfSession, nameIn, sessionMs } from "../../engine/access/auth/credentials.ts";
import { sealOf } from "./token_seal.ts";
import { randomBytes } from "../../platform/work/random.ts";

const cookiesMax = 50;
const deviceSeconds = 365 * 86_400;
const cookieName = /^skyring-\d{1,5}$/;
const cookieNumberMax = 99_999;

/**
 * The cookie that marks a browser as trusting the pool CA. A browser that sends it is redirected to
 * HTTPS. HSTS cannot do this, because it does not apply to IP addresses.
 */
export const trustCookie = "skyring-https=1";

/** The request that logs in, and the server's port. */
interface CookieOptions {
  readonly headers?: Headers;
  readonly port: number;
  readonly secure: boolean;
}

/** The Set-Cookie value that logs in. `now` in ms since the epoch. @throws never */
export function sessionCookie(
  token: string,
  options: CookieOptions & { readonly now: number },
): string {
  const expiry = Math.floor((options.now + sessionMs) / 1_000).toString(36);
  // The random part lets a logout end this session alone.
  const id = `${expiry}-${randomBytes(6).toString("hex")}`;
  const value = `${id}.${sealOf(id, { purpose: "session", token })}`;
  return `${sessionName(options)}=${value}; Max-Age=${sessionMs / 1_000}; ${attributes(options)}`;
}

/** The ids of the sessions of these tokens that a request carries, unless they have expired. */
export function tokenSessionsIn(
  headers: Headers,
  { tokens, now }: { readonly tokens: readonly string[]; readonly now: number },
): string[] {
  return sessionsIn(headers).flatMap(({ value }) => {
    const [id = "", seal = "", ...rest] = value.split(".");
    const isSigned = rest.length === 0 &&
      tokens.some((token) => isSame(seal, sealOf(id, { purpose: "session", token })));
    return isSigned && now < expiryOfSession(id) ? [id] : [];
  });
}

/** The Set-Cookie values that log out of everything on this host. @throws never */
export function endOfSessions(headers: Headers, options: { readonly secure: boolean }): string[] {
  return sessionsIn(headers).map(({ name }) => `${name}=; Max-Age=0; ${attributes(options)}`);
}

/** The Set-Cookie values that log a user in, and everybody else out. */
export function userCookies(
  { session, device }: Login,
  options: Required<CookieOptions>,
): string[] {
  const name = sessionName(options);
  const rest = attributes(options);
  return [
    ...endOfSessions(options.headers, options).filter((end) => !end.startsWith(`${name}=`)),
    `${name}=${session}; Max-Age=${sessionMs / 1_000}; ${rest}`,
    `skyring-device-${nameIn(device)}=${device}; Max-Age=${deviceSeconds}; ${rest}`,
  ];
}

/** The Set-Cookie values that stop a browser from sending this port's session over HTTP. */
export function securedSessionCookies(headers: Headers, port: number): string[] {
  const options = { port, secure: true };
  return sessionsIn(headers).filter(({ name }) => name === sessionName(options)).map((
    { name, value },
  ) => `${name}=${value}; Max-Age=${sessionMs / 1_000}; ${attributes(options)}`);
}

/** A hash that changes whenever a browser logs in or out. It is no credential. @throws never */
export function loginMarkOf(headers: Headers): string {
  const sessions = sessionsIn(headers).map(({ value }) => value).sort();
  return hash("sha256", `login mark ${sessions.join(" ")}`).slice(0, 16);
}

/** Everything with which a request identifies its sender, as one text. */
export function credentialsIn(headers: Headers): string {
  const sessions = sessionsIn(headers).map(({ value }) => value).filter(Boolean).sort();
  return [headers.get("authorization") ?? "", ...sessions].join(" ");
}

/** The headers of a browser's next request, after it has received these Set-Cookie values. */
export function withCookies(headers: Headers, cookies: readonly string[]): Headers {
  const jar = new Map(cookiesIn(headers).map(({ name, value }) => [name, value]));
  for (const cookie of cookies) {
    const [, name = "", value = ""] = /^([^=]*)=([^;]*)/.exec(cookie) ?? [];
    jar.set(name, value);
  }
  const next = new Headers([...headers]);
  next.set("cookie", [...jar].map((pair) => pair.join("=")).join("; "));
  return next;
}

/** The sessions of users that a request carries. Nothing about them is checked. */
export function userSessionsIn(headers: Headers): string[] {
  return sessionsIn(headers).map(({ value }) => value).filter((value) => value.includes("~"));
}

/** What this browser got when a user last logged in with it. */
export function deviceIn(headers: Headers, user: string): string | undefined {
  return cookiesIn(headers).find(({ name }) => name === `skyring-device-${user}`)?.value;
}

/** The Set-Cookie value that lets a browser resume the setup of a second factor. */
export function setupCookie(setupId: string, options: { readonly secure: boolean }): string {
  return `skyring-setup=${setupId}; ${attributes(options)}`;
}

/** The second-factor setup that this browser last started. */
export function setupIdIn(headers: Headers): string | undefined {
  return cookiesIn(headers).find(({ name }) => name === "skyring-setup")?.value;
}

/** The name depends on the port, so nodes with different tokens keep separate cookies. */
function sessionName({ headers, port, secure }: CookieOptions): string {
  // After --https-lan is removed, the browser may still have a Secure cookie, which HTTP cannot
  // overwrite. The other name is a number too, because `cookieName` accepts only those.
  const mayBeTaken = !secure && headers?.get("cookie")?.includes(trustCookie);
  return `skyring-${mayBeTaken ? cookieNumberMax - port : port}`;
}

function attributes({ secure }: { readonly secure: boolean }): string {
  return `Path=/; HttpOnly; SameSite=Strict${secure ? "; Secure" : ""}`;
}

function sessionsIn(headers: Headers): ReturnType<typeof cookiesIn> {
  return cookiesIn(headers).filter(({ name }) => cookieName.test(name));
}

/** The cookies of a request. */
export function cookiesIn(headers: Headers): { readonly name: string; readonly value: string }[] {
  return (headers.get("cookie") ?? "").split(";").slice(0, cookiesMax).map((part) => {
    const split = part.indexOf("=");
    return { name: part.slice(0, split).trim(), value: part.slice(split + 1).trim() };
  });
}
