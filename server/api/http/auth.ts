// Who may do what, decided before any route runs.
//
// Every request needs the admin token or the key or session of a user, also on loopback, where
// local proxies and other users of the machine come from. Health, login, invitations, share links
// and what --public opens need none. On a loopback listener, Host must be a loopback name or an
// allowed one (DNS rebinding). A change from another origin must pass shared/peer/cross_origin.ts.
//
// Invariants: every refusal is 400, 401 or 403; secrets are compared in constant time and never
// logged. A path is judged as it came: an escape can only hide that no token is needed.

import { isFolderPage, loginScriptPath } from "../../../shared/access/people/session_rules.ts";
import type { DirectVisit } from "../../platform/net/addresses/lan_interfaces.ts";
import { Buffer } from "node:buffer";
import { ssoCallbackPath, ssoPath } from "../../../shared/access/people/sso.ts";
import {
  type Caller,
  readTokenHolder,
  stranger,
  tokenHolder,
} from "../../../shared/access/people/rights.ts";
import { isSame } from "../../engine/access/auth/signing.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { keyIdIn } from "../../../shared/access/people/account_forms.ts";
import { isFromScript, isOpenToPages } from "../../../shared/peer/cross_origin.ts";
import type { Credential, Sessions } from "../../engine/access/people/accounts.ts";
import { tokenSessionsIn, userSessionsIn } from "./session.ts";
import { isHost, type RequestUrl } from "./target.ts";

/** The settings that decide who may do what. */
export interface HttpConfig {
  /** Version of Skyring, sent with every answer. */
  readonly version: string;
  readonly port: number;
  /** The listener is bound to a loopback address. */
  readonly loopback: boolean;
  /** The admin token. */
  readonly token: string;
  /** Further admin tokens: that of the pool, at a node that has its own. */
  readonly otherTokens?: readonly string[];
  /** Another token, which may only read, such as that of a monitoring program. */
  readonly readToken?: string | undefined;
  /** Other host names that HTTP accepts, lower case, without port. */
  readonly allowHosts: readonly string[];
  /** Addresses and ranges of proxies whose X-Forwarded-For is believed, beside this machine's. */
  readonly trustedProxies?: readonly string[];
  readonly tls: boolean;
  /** `--public`: strangers may use /ipfs and /routing. */
  readonly isPublic: boolean;
  /** `--stale-reads`: reads by name opt in to stale answers by default. */
  readonly staleReads?: boolean;
  /** The address that people use, from --https or --advertise. */
  readonly publicUrl?: string | undefined;
  /** Returns the URL that the node announces to the pool. */
  readonly nodeUrl?: () => string | null;
  readonly hasLanHttps?: boolean;
  /** Returns the pool's origin for a visitor's links. Behind a proxy, `visit` is undefined. */
  readonly poolOrigin?: (
    visit: DirectVisit | undefined,
  ) => { readonly url: string; readonly needsMdns: boolean } | undefined;
  /** Returns the pool CA's fingerprint if this server's --https-lan certificate includes `host`. */
  readonly poolCaFor?: ((host: string) => string | undefined) | undefined;
}

/** The parts of a request that the rules read. */
export interface AccessQuestion {
  readonly method: string;
  readonly url: RequestUrl;
  readonly headers: Headers;
  /** Milliseconds since the epoch. */
  readonly now: number;
}

/** What a request shows. Only the pool can tell whether sessions and keys of users still hold. */
export type Claim = { readonly caller: Caller } | Pick<Sessions, "tokenSessions"> | Credential;

/**
 * Throws unless the request is allowed, or has a session or a user's key.
 * @throws {SkyringError} bad_request, forbidden, unauthorized
 */
export function checkAccess(question: AccessQuestion, config: HttpConfig): Claim {
  checkHost(question, config);
  const isPreflight = question.headers.has("access-control-request-method");
  if (isPreflight || changes(question.method)) checkOrigin(question);
  if (isOpen(question, config)) return { caller: stranger };
  const { headers, now } = question;
  const [sent, tokens] = [sentToken(question), adminTokens(config)];
  if (sent !== undefined && tokens.some((token) => isSame(sent, token))) {
    return { caller: tokenHolder };
  }
  const countsCookies = headers.has("cookie") && isOwnPage(question);
  const tokenSessions = countsCookies ? tokenSessionsIn(headers, { tokens, now }) : [];
  if (tokenSessions.length > 0) return { tokenSessions };
  if (hasReadToken(question, config.readToken)) {
    assertOnlyReads(question);
    return { caller: readTokenHolder };
  }
  if (sent !== undefined && keyIdIn(sent) !== undefined) return { key: sent };
  const sessions = countsCookies ? userSessionsIn(headers) : [];
  if (sessions.length > 0) return { sessions };
  throw notLetIn(question);
}

/** The error for a request that has shown nothing valid. */
export function notLetIn(question: AccessQuestion): SkyringError {
  const isKey = keyIdIn(sentToken(question) ?? "") !== undefined;
  const detail = isKey
    ? "Access denied: this key is wrong, expired, paused or revoked, or suspended until its " +
      "user logs in or is reinstated"
    : isDrive(question)
    ? "Access denied: WebDAV needs a key, not your login password. Create a key on the " +
      "dashboard's Account page, and enter its secret as the password"
    : "Access denied: a valid token is required";
  return new SkyringError("unauthorized", detail, {
    data: isDrive(question) ? { scheme: "Basic" } : {},
  });
}

/** Refuses a change, for tokens and keys that only read. @throws {SkyringError} forbidden */
export function assertOnlyReads({ method }: AccessQuestion): void {
  // After a 401, file managers would ask for the password again and again.
  if (changes(method)) {
    throw new SkyringError("forbidden", "Cannot make changes: this token is read-only");
  }
}

/** All tokens that may do everything. They can change while a node runs. */
export function adminTokens(config: Pick<HttpConfig, "token" | "otherTokens">): readonly string[] {
  return [config.token, ...config.otherTokens ?? []];
}

/** A path, and its whole address if people use another one than this machine's. @throws never */
export function placeOf(path: string, { publicUrl }: Pick<HttpConfig, "publicUrl">) {
  return { url: path, ...(publicUrl && { address: new URL(path, publicUrl).href }) };
}

/** Whether the client uses TLS, to this node or to a proxy in front of it. */
export function isSecure(headers: Headers, config: HttpConfig): boolean {
  return config.tls || headers.get("x-forwarded-proto") === "https";
}

/**
 * The dashboard needs the admin token, because its pages hold forms that change things. The paths
 * are listed here and not declared by the routes, because gateways and edge nodes run this check
 * too. They have no table of routes, and answer some requests without a node.
 */
function hasReadToken(question: AccessQuestion, token?: string): boolean {
  const { pathname } = question.url;
  const sent = sentToken(question);
  // The list of links has addresses that take uploads.
  if (token === undefined || sent === undefined || isOfLinks(pathname)) return false;
  return /^\/(metrics$|api\/|ipfs\/|routing\/|dav(\/|$))/.test(pathname) && isSame(sent, token);
}

/** The router undoes escapes, so they must not hide this path. */
function isOfLinks(path: string): boolean {
  const plain = path.replace(
    /%([0-7][0-9a-f])/gi,
    (_, hex) => String.fromCharCode(parseInt(hex, 16)),
  );
  return plain.startsWith("/api/links");
}

/** The token that a program sends. File managers can only send it as a password. */
export function sentToken(question: Pick<AccessQuestion, "url" | "headers">): string | undefined {
  const { headers } = question;
  const [, scheme, value = ""] = /^(bearer|basic) +(\S+)$/i
    .exec(headers.get("authorization") ?? "") ?? [];
  if (scheme?.toLowerCase() !== "basic") return scheme && value;
  // Browsers send a password that they know with the requests of strange pages, too. Only a
  // script then learns nothing from the response.
  const isForeign = /^(cross|same)-site$/.test(headers.get("sec-fetch-site") ?? "");
  if (!isDrive(question) || isForeign && !isFromScript(headers)) return undefined;
  return /^[^:]*:(.*)$/s.exec(Buffer.from(value, "base64").toString())?.[1]?.trim();
}

/** Whether a request is for the network drive (WebDAV). */
function isDrive({ url: { pathname } }: Pick<AccessQuestion, "url">): boolean {
  return pathname === "/dav" || pathname.startsWith("/dav/");
}

/**
 * Whether a session counts for a request: one of our own pages or the user must have made it.
 *
 * Browsers also send the cookie with requests from pages on other ports of this host. Those pages
 * may only link to pages that name no file. Else a strange page could learn which files exist, from
 * what loads and what fails. Over plain HTTP from another machine, browsers do not tell whose page
 * asks. Then only `Referer` shows it, which no other page can forge. @throws never
 */
export function isOwnPage(question: AccessQuestion): boolean {
  const { url, headers } = question;
  const site = headers.get("sec-fetch-site");
  if (site === "same-origin" || site === "none") return true;
  const from = headers.get("origin") ?? headers.get("referer") ?? "";
  if (site === null && URL.canParse(from) && new URL(from).origin === originOf(question)) {
    return true;
  }
  const namesNothing = /^\/(ui\/[a-z]+)?$/.test(url.pathname) &&
    (url.search === "" || url.pathname === "/ui/connect");
  if (site !== null) return namesNothing && headers.get("sec-fetch-dest") === "document";
  // A bookmark has no Referer.
  return namesNothing || isFolderPage(url) && from === "" && question.method === "GET";
}

/** The origin as the client sees it, also behind a proxy that ends TLS. @throws never */
export function originOf({ headers, url }: Pick<AccessQuestion, "headers" | "url">): string {
  const forwarded = headers.get("x-forwarded-proto");
  const scheme = forwarded === "https" || forwarded === "http" ? `${forwarded}:` : url.protocol;
  return `${scheme}//${headers.get("host") ?? url.host}`.toLowerCase();
}

/** Protects a listener on loopback from DNS rebinding. @throws {SkyringError} */
export function checkHost(
  question: Pick<AccessQuestion, "headers" | "url">,
  config: Pick<HttpConfig, "loopback" | "allowHosts">,
): void {
  const host = question.headers.get("host") ?? question.url.host;
  if (!isHost(host)) {
    throw new SkyringError("bad_request", "Cannot read Host: expected a single host name");
  }
  if (!config.loopback) return;
  // Host and the URL may differ, and later code may use either, so both are checked.
  checkName(hostName(host), config);
  if (question.url.host !== host) checkName(hostName(question.url.host), config);
}

/** Whether a listener on loopback answers to a host name. */
export function acceptsHost(name: string, { allowHosts }: Pick<HttpConfig, "allowHosts">): boolean {
  return isLoopbackName(name) || allowHosts.includes(name);
}

function checkName(name: string, config: Pick<HttpConfig, "allowHosts">): void {
  if (acceptsHost(name, config)) return;
  throw new SkyringError("forbidden", `Cannot serve host ${name}: allow it with --allow-host`);
}

/** The name in a Host header, in lower case. */
export function hostName(host: string): string {
  return host.replace(/:\d*$/, "").replace(/^\[(.*)\]$/, "$1").toLowerCase();
}

function isLoopbackName(name: string): boolean {
  if (name === "localhost" || name.endsWith(".localhost") || name === "::1") return true;
  return /^127(\.(25[0-5]|2[0-4]\d|1?\d?\d)){3}$/.test(name);
}

function checkOrigin(question: AccessQuestion): void {
  const { method, url, headers } = question;
  if (!isForeignPage(question) || isOpenToPages({ method, path: url.pathname, headers })) return;
  const what = changes(method) ? "make changes" : "use this path";
  throw new SkyringError("forbidden", `Cannot ${what}: the request comes from a different origin`);
}

/** Whether a request says that a page of another origin made it. */
export function isForeignPage(question: Pick<AccessQuestion, "headers" | "url">): boolean {
  const site = question.headers.get("sec-fetch-site");
  if (site !== null && site !== "same-origin" && site !== "none") return true;
  const origin = question.headers.get("origin");
  return origin !== null && origin.toLowerCase() !== originOf(question);
}

const safeMethods: ReadonlySet<string> = new Set(["GET", "HEAD", "OPTIONS", "PROPFIND"]);

function changes(method: string): boolean {
  return !safeMethods.has(method);
}

function isOpen(question: AccessQuestion, config: HttpConfig): boolean {
  const { method, url: { pathname: path } } = question;
  if (path === "/health" || path === "/ready") return true;
  if (path === "/" && method === "OPTIONS") return true;
  if (path.startsWith("/invitation/")) return true;
  if (/^\/api\/package\/[\w-]+\/skyring\.tgz$/.test(path)) return !changes(method);
  if (/^\/api\/client\/[\w-]+\.js$/.test(path)) return !changes(method);
  if (path.startsWith("/s/parts/") && ["PATCH", "DELETE"].includes(method)) return true;
  if (path.startsWith("/s/")) return ["GET", "HEAD", "OPTIONS", "PUT", "POST"].includes(method);
  if (path === ssoPath || path === ssoCallbackPath) return method === "GET";
  if (path === "/ui/offline/worker.js" || path === loginScriptPath) return !changes(method);
  if (/^\/api\/device-logins(\/poll)?$/.test(path)) return method === "POST";
  if (path === "/api/address/echo") return !changes(method);
  if (path === "/login" || path === "/logout") return true;
  if (path === "/" && method === "GET" && question.url.searchParams.has("token")) return true;
  return !changes(method) && isPublicPath(path, config);
}

/** Whether --public opens this path for reading. */
export function isPublicPath(path: string, { isPublic }: Pick<HttpConfig, "isPublic">): boolean {
  return isPublic && /^\/(ipfs|ipns|routing)\//.test(path);
}
