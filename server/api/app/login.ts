// Login and logout of the dashboard, the same at nodes and gateways. A visitor logs in by a form,
// with name and password or the token, or by an address with ?token= (the token, or a code for one
// use). The answer to such an address is a redirect, so no secret stays in the address bar.

import { browserText } from "../../../shared/words/people_words.ts";
import { isSame } from "../../engine/auth/signing.ts";
import { hasCode, isRefusal, SkyringError, undefinedIf } from "../../../shared/base/errors.ts";
import { LoginPage, type LoginRefusal } from "../../../web/pages/access/login.tsx";
import { UnsavedPage } from "../../../web/pages/files/edit.tsx";
import { editFormBytesMax } from "../http/previews.ts";
import { readForm } from "./form_fields.ts";
import { loginAnswer } from "../../../shared/api/node_answers.ts";
import type { Shaped } from "../../../shared/api/fields.ts";
import { adminTokens, isSecure, placeOf } from "../http/auth.ts";
import type { LoginCodes } from "../http/login_codes.ts";
import { readSmall } from "../http/requests.ts";
import { type JsonResponse, jsonResponse, textResponse } from "../http/responses.ts";
import { type App, route } from "./routes.ts";
import type { HttpConfig } from "../http/auth.ts";
import {
  deviceIn,
  endOfSessions,
  sessionCookie,
  tokenSessionsIn,
  userCookies,
  userSessionsIn,
} from "../http/session.ts";
import { styleSheet } from "./static_files.ts";
import type { Login, Sessions, Visitors } from "../../engine/people/accounts.ts";
import { statusOf } from "../http/problems.ts";
import { clientOf, visitedOrigin } from "./gateway_word.ts";
import { logoutCookie } from "./sso_state.ts";

const loginBytesMax = 4_096;

/** What the login needs. */
export interface LoginDesk {
  readonly config: HttpConfig;
  readonly codes: LoginCodes;
  readonly accounts: Visitors;
  /** Milliseconds since the epoch. */
  readonly now: () => number;
}

/** Adds the routes. They come before the pages, because `/` is one of them. @throws never */
export function routeLogin(app: App, desk: LoginDesk): void {
  app.get("/", async ({ req }, next) => await answerLogin(req.raw, { desk }) ?? await next());
  route(app, "GET /login", {
    summary: "The login form",
    answers: "text/html",
    access: "public",
    handle: ({ req }) => loginPage(200, req.raw, desk),
  });
  route(app, "POST /login", {
    summary: "Logs in with a user name and password, or with the admin token",
    takes: "application/x-www-form-urlencoded",
    statuses: [303],
    access: "public",
    handle: ({ req, env }) =>
      logInByForm(req.raw, { desk, client: clientOf(req.raw, { ...desk, connection: env }) }),
  });
  route(app, "POST /logout", {
    summary: "Logs out this browser's session",
    access: "public",
    statuses: [303],
    handle: ({ req }) => logOut(req.raw, desk),
  });
  route(app, "POST /api/logins", {
    summary: "Creates a one-time dashboard login URL",
    gives: loginAnswer,
    statuses: [201],
    handle: () => newLogin(desk),
  });
}

/**
 * Answers a request that logs in or out; undefined for all others, whose access the caller has
 * checked before. @throws {SkyringError} unauthorized, bad_request
 */
export async function answerLogin(
  request: Request,
  { desk, client = "" }: { readonly desk: LoginDesk; readonly client?: string },
): Promise<Response | undefined> {
  const { pathname, searchParams } = new URL(request.url);
  switch (`${request.method} ${pathname}`) {
    case "GET /": {
      const given = searchParams.get("token");
      return given === null ? undefined : logIn(given, request.headers, desk);
    }
    case "GET /login":
      return await loginPage(200, request, desk);
    case "POST /login":
      return await logInByForm(request, { desk, client });
    case "POST /logout":
      return await logOut(request, desk);
    case "POST /api/logins":
      return newLogin(desk);
    default:
      return undefined;
  }
}

/**
 * Whether a refusal is the login form: people get the form, programs get the problem. @throws never
 */
export function wantsLogin(error: unknown, request: Request): boolean {
  const isForm = request.method === "POST" && new URL(request.url).pathname.startsWith("/ui/");
  const asks = request.method === "GET" || isLogin(request) || isForm;
  const helps = isRefusal(error) && (error.code === "unauthorized" || "needsLogin" in error.data);
  return helps && asks && wantsHtml(request);
}

/**
 * The form that asks for the token, with the reason of a refusal. A visitor who has logged in
 * before and came by a link from another site can go on from here. @throws never
 */
export async function loginPage(
  status: number,
  request: Request,
  { config, now, accounts, refused = refusalOf(request) }:
    & Pick<LoginDesk, "config" | "now" | "accounts">
    & { readonly refused?: LoginRefusal | null },
): Promise<Response> {
  const { pathname, search } = new URL(request.url);
  const unsaved = `${request.method} ${pathname}` === "POST /ui/edit" && await unsavedPage(request);
  if (unsaved) return lonePage(unsaved, status);
  const isKnown = request.method === "GET" && refused === null && status === 401 &&
    await isLoggedIn(request.headers, { config, now, accounts });
  // Two slashes would lead to another host.
  const onward = isKnown ? pathname.replace(/^\/+/, "/") + search : null;
  const next = request.method === "GET" && status === 401 ? ownPath(pathname + search) : "/";
  const ways = await undefinedIf("not_ready", accounts.waysIn());
  return lonePage(LoginPage({ style: styleSheet.text, refused, onward, next, ...ways }), status);
}

/** Gives an edited text back to its author, whose login has ended; undefined for a bad form. */
async function unsavedPage(request: Request): Promise<unknown> {
  const fields = await readForm(request, editFormBytesMax).catch(() => undefined);
  const [name = "", cid = "", text = ""] = ["name", "cid", "text"].map((one) =>
    fields?.get(one) ?? ""
  );
  return fields && UnsavedPage({ style: styleSheet.text, name, cid, text });
}

/** A page of the login, which contains its style and loads nothing. */
export function lonePage(html: unknown, status: number): Response {
  return textResponse(String(html), {
    type: "text/html; charset=utf-8",
    status,
    headers: {
      "content-security-policy": `default-src 'none'; style-src '${styleSheet.source}'; ` +
        "form-action 'self'; base-uri 'none'; frame-ancestors 'none'; object-src 'none'",
      "x-frame-options": "DENY",
      "cache-control": "no-store",
      // The form needs its Origin header, which `no-referrer` would turn into `null`.
      "referrer-policy": "same-origin",
    },
  });
}

function sessionsOf(
  headers: Headers,
  { config, now }: Pick<LoginDesk, "config" | "now">,
): Sessions {
  const tokenSessions = tokenSessionsIn(headers, { tokens: adminTokens(config), now: now() });
  return { tokenSessions, sessions: userSessionsIn(headers) };
}

/** Whether a browser has logged in with the admin token, and not out. */
export async function hasTokenSession(
  headers: Headers,
  desk: Pick<LoginDesk, "config" | "now" | "accounts">,
): Promise<boolean> {
  const { tokenSessions } = sessionsOf(headers, desk);
  return tokenSessions.length > 0 &&
    await undefinedIf("not_ready", desk.accounts.haveEnded(tokenSessions, { method: "GET" })) ===
      false;
}

async function isLoggedIn(
  headers: Headers,
  desk: Pick<LoginDesk, "config" | "now" | "accounts">,
): Promise<boolean> {
  const sessions = userSessionsIn(headers);
  return await hasTokenSession(headers, desk) || sessions.length > 0 &&
      await undefinedIf("not_ready", desk.accounts.identify({ sessions })) !== undefined;
}

/** The path if it stays on this node, else `/`. Two slashes would lead to another host. */
export function ownPath(path: string): string {
  const isOwn = /^\/(?![/\\])[\x21-\x7e]*$/.test(path) && !path.startsWith("/login");
  return isOwn && !new URL(path, "http://own").searchParams.has("token") ? path : "/";
}

function newLogin({ codes, config }: LoginDesk): JsonResponse<Shaped<typeof loginAnswer>> {
  return jsonResponse(placeOf(`/?token=${codes.make(config.token)}`, config), { status: 201 });
}

/** 303 to a path of this node, with the cookies of a user's login. */
export function loggedIn(
  login: Login,
  { request, config, next }: {
    readonly request: Request;
    readonly config: HttpConfig;
    readonly next: string;
  },
): Response {
  const { headers } = request;
  const secure = isSecure(headers, config) || visitedOrigin(request, config).startsWith("https:");
  return goTo(ownPath(next), userCookies(login, { headers, port: config.port, secure }));
}

async function logInByForm(
  request: Request,
  { desk, client }: { readonly desk: LoginDesk; readonly client: string },
): Promise<Response> {
  const { token, name, password, next } = await readLogin(request);
  if (name === "") return logIn(token, request.headers, desk, ownPath(next));
  const browser = browserText(request.headers.get("user-agent") ?? "");
  const device = deviceIn(request.headers, name.trim().toLowerCase());
  try {
    const login = await desk.accounts.logIn({ name, password, client, device, browser });
    return loggedIn(login, { request, config: desk.config, next });
  } catch (error) {
    if (!hasCode(error, "unauthorized", "busy") || !wantsHtml(request)) throw error;
    const refused = error.code === "busy" ? "tries" : "password";
    return await loginPage(statusOf(error.code), request, { ...desk, refused });
  }
}

function wantsHtml(request: Request): boolean {
  return /text\/html/.test(request.headers.get("accept") ?? "");
}

/** 303 to where the visitor wanted to go, with the session cookie. */
function logIn(given: string, headers: Headers, desk: LoginDesk, next = "/"): Response {
  const { config: { port }, config, codes } = desk;
  const now = desk.now();
  const tokens = adminTokens(config);
  const token = tokens.find((one) => isSame(given, one)) ??
    (codes.take(given, tokens) && config.token);
  if (token !== false) {
    const secure = isSecure(headers, config);
    return goTo(next, [sessionCookie(token, { port, secure, now })]);
  }
  // The user opened a used address again, and is logged in already.
  if (tokenSessionsIn(headers, { tokens, now }).length > 0) return goTo(next, []);
  throw new SkyringError(
    "unauthorized",
    "Cannot log in: the token is wrong, or the login URL has expired or has already been used",
  );
}

/** The browser loses its cookies also if the pool cannot note that, and the visitor is told. */
async function logOut(request: Request, desk: LoginDesk): Promise<Response> {
  const { headers } = request;
  const cookies = [
    ...endOfSessions(headers, { secure: isSecure(headers, desk.config) }),
    ...userSessionsIn(headers).length > 0 ? [logoutCookie(true)] : [],
  ];
  try {
    await desk.accounts.logOut(sessionsOf(headers, desk));
    return goTo("/", cookies);
  } catch (error) {
    if (!isRefusal(error)) throw error;
    const page = await loginPage(503, request, { ...desk, refused: "logout" });
    for (const cookie of cookies) page.headers.append("set-cookie", cookie);
    return page;
  }
}

function goTo(location: string, cookies: readonly string[]): Response {
  const headers = new Headers({
    location,
    "cache-control": "no-store",
    "referrer-policy": "no-referrer",
  });
  for (const cookie of cookies) headers.append("set-cookie", cookie);
  return new Response(null, { status: 303, headers });
}

function refusalOf(request: Request): LoginRefusal | null {
  if (isLogin(request)) return "token";
  return new URL(request.url).searchParams.has("token") ? "address" : null;
}

function isLogin(request: Request): boolean {
  return request.method === "POST" && new URL(request.url).pathname === "/login";
}

async function readLogin(
  request: Request,
): Promise<Record<"token" | "name" | "password" | "next", string>> {
  const body = new TextDecoder().decode(await readSmall(request, loginBytesMax));
  const isJson = (request.headers.get("content-type") ?? "").startsWith("application/json");
  const fields: unknown = isJson ? parseJson(body) : Object.fromEntries(new URLSearchParams(body));
  const text = (name: string): string => {
    const value: unknown = Reflect.get(Object(fields), name);
    return typeof value === "string" ? value : "";
  };
  return {
    // A token is pasted, often with a space or a line break.
    token: text("token").trim(),
    name: text("name"),
    password: text("password"),
    next: text("next"),
  };
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (cause) {
    throw new SkyringError("bad_request", "Cannot read body: it is not JSON", { cause });
  }
}
