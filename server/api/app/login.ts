// Login and logout of the dashboard, the same at nodes and gateways. A visitor logs in by a form,
// with name and password or the token, or by an address with ?token= (the token, or a code for one
// use). The answer to such an address is a redirect, so no secret stays in the address bar.

import * as v from "valibot";
import { pageApi } from "../../../shared/api/endpoints/page_endpoints.ts";
import { browserText } from "../../../shared/words/people_words.ts";
import { isSame } from "../../engine/access/auth/signing.ts";
import { isRefusal, undefinedIf } from "../../../shared/base/errors.ts";
import { networkOf } from "../../../shared/base/places.ts";
import { LoginPage, type LoginRefusal } from "../../../web/pages/access/login.tsx";
import { UnsavedPage } from "../../../web/pages/files/edit.tsx";
import type { loginAnswer } from "../../../shared/api/node_answers.ts";
import type { Shaped } from "../../../shared/api/fields.ts";
import { adminTokens, type HttpConfig, isSecure, placeOf } from "../http/auth.ts";
import type { PoolCodes } from "../http/login_codes.ts";
import { type JsonResponse, jsonResponse, textResponse } from "../http/responses.ts";
import { allowHttpsProbe } from "./page_answer.ts";
import type { App } from "./routes.ts";
import {
  deviceIn,
  endOfSessions,
  sessionCookie,
  setupCookie,
  setupIdIn,
  tokenSessionsIn,
  userCookies,
  userSessionsIn,
} from "../http/session.ts";
import { serve } from "./serve.ts";
import { styleHash } from "./static_files.ts";
import type { Login, LoginWish, Sessions, Visitors } from "../../engine/access/people/accounts.ts";
import { statusOf } from "../http/problems.ts";
import { addressOf, visitedOrigin } from "./gateway_word.ts";
import { httpsOffer } from "./shared_urls.ts";
import { logoutCookie } from "./sso_state.ts";
import type { Log } from "../../platform/work/log.ts";
import { loginRefused, logLogin } from "../../engine/access/auth/login_log.ts";
import { nameIn, randomId } from "../../engine/access/auth/credentials.ts";
import { type Challenge, challengeShape } from "../../../shared/access/people/login_policy.ts";
import {
  ChallengePage,
  RecoveryCodesPage,
  SetupEndedPage,
} from "../../../web/pages/access/second_factor.tsx";
import { isSetupChallenge, setupIdOf } from "../../engine/access/auth/challenges.ts";
import { recoveryCodesAnswer } from "../../../shared/api/login_answers.ts";
import { LogInAgainPage } from "../../../web/pages/access/log_in_again.tsx";
import { type LoginRepeats, recoveryCodesCookie, recoveryCodesIn } from "./login_repeats.ts";
import { readLogin } from "./login_fields.ts";
import { saveTextForm } from "../../../web/pages/files/file_forms.ts";

/** The page for a user whose change has revoked their session, and who could not get a new one. */
export const savedLoginPath = "/login?saved=1";

/** What the login needs. */
export interface LoginDesk {
  readonly config: HttpConfig;
  readonly codes: PoolCodes;
  readonly accounts: Visitors;
  /** Checks a password login. A gateway forwards the check to a node. */
  readonly logIn: (wish: LoginWish) => Promise<Login>;
  readonly repeats: LoginRepeats;
  readonly log: Log;
  /** Milliseconds since the epoch. */
  readonly now: () => number;
}

/** The context of a login request: the server's login services and the client's IP address. */
interface Visit {
  readonly desk: LoginDesk;
  readonly address: string;
}

/** A request during a login, and the path to open afterwards. */
interface LoginStep {
  readonly request: Request;
  readonly config: HttpConfig;
  readonly next: string;
}

/** Adds the routes. They come before the pages, because `/` is one of them. @throws never */
export function routeLogin(app: App, desk: LoginDesk): void {
  app.get("/", async ({ req, env: connection }, next) => {
    const address = addressOf(req.raw, { ...desk, connection });
    return await answerLogin(req.raw, { desk, address }) ?? await next();
  });
  serve(app, pageApi.getLoginForm, ({ request }) => showLogin(request, desk));
  serve(
    app,
    pageApi.logIn,
    ({ request, connection }) =>
      logInByForm(request, { desk, address: addressOf(request, { ...desk, connection }) }),
  );
  serve(app, pageApi.logOut, ({ request }) => logOut(request, desk));
  serve(app, pageApi.createLoginUrl, () => newLogin(desk));
}

/**
 * Answers a request that logs in or out; undefined for all others, whose access the caller has
 * checked before. @throws {SkyringError} unauthorized, bad_request
 */
export async function answerLogin(
  request: Request,
  { desk, address }: Visit,
): Promise<Response | undefined> {
  const { pathname, searchParams } = new URL(request.url);
  switch (`${request.method} ${pathname}`) {
    case "GET /": {
      const given = searchParams.get("token");
      return given === null
        ? undefined
        : await logInWithToken(given, { request, desk, address, next: "/" });
    }
    case "GET /login":
      return await showLogin(request, desk);
    case "POST /login":
      return await logInByForm(request, { desk, address });
    case "POST /logout":
      return await logOut(request, desk);
    case "POST /api/logins":
      return await newLogin(desk);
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
  { config, now, accounts, refused = refusalOf(request), target = "/", name }:
    & Pick<LoginDesk, "config" | "now" | "accounts">
    & { readonly refused?: LoginRefusal | null; readonly target?: string; readonly name?: string },
): Promise<Response> {
  const { pathname, search } = new URL(request.url);
  if (request.method === "POST" && pathname === saveTextForm.action) {
    return lonePage(UnsavedPage(), status);
  }
  const isKnown = request.method === "GET" && refused === null && status === 401 &&
    await isLoggedIn(request.headers, { config, now, accounts });
  // Two slashes would lead to another host.
  const onward = isKnown ? pathname.replace(/^\/+/, "/") + search : null;
  const next = request.method === "GET" && status === 401 ? ownPath(pathname + search) : target;
  const ways = await undefinedIf("not_ready", accounts.waysIn());
  const trust = httpsOffer(next, request, config);
  const page = lonePage(
    LoginPage({ refused, onward, next, name, once: randomId(), trust, ...ways }),
    status,
  );
  return allowHttpsProbe(page, trust);
}

/** A page of the login, which contains its style. */
export function lonePage(html: unknown, status: number): Response {
  return textResponse(String(html), {
    type: "text/html; charset=utf-8",
    status,
    headers: {
      "content-security-policy": `default-src 'none'; style-src '${styleHash}'; ` +
        "form-action 'self'; base-uri 'none'; frame-ancestors 'none'; object-src 'none'; " +
        "script-src 'self'; connect-src 'self'; img-src data:",
      "x-frame-options": "DENY",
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

async function newLogin(
  { codes, config }: LoginDesk,
): Promise<JsonResponse<Shaped<typeof loginAnswer>>> {
  return jsonResponse(placeOf(`/?token=${await codes.create()}`, config), { status: 201 });
}

/** Sets a user's login cookies, and redirects to `next` or first shows new recovery codes. */
export function loggedIn(
  login: Login,
  { request, config, next }: LoginStep,
): Response {
  const cookies = loginCookies(login, { request, config });
  const { recoveryCodes } = login;
  if (recoveryCodes === undefined) return goTo(ownPath(next), cookies);
  const page = wantsHtml(request)
    ? recoveryCodesPage(recoveryCodes, ownPath(next))
    : jsonResponse({ recoveryCodes });
  for (const cookie of cookies) page.headers.append("set-cookie", cookie);
  return page;
}

/** The Set-Cookie values that log a user in. */
export function loginCookies(login: Login, { request, config }: Omit<LoginStep, "next">): string[] {
  const secure = usesHttps(request, config);
  return userCookies(login, { headers: request.headers, port: config.port, secure });
}

/** Like loggedIn(), but new recovery codes get an address of their own, which can be reloaded. */
function loggedInByPage(login: Login, step: LoginStep & { readonly now: number }): Response {
  if (login.recoveryCodes === undefined) return loggedIn(login, step);
  const [cookies, { request: { headers }, next, now }] = [loginCookies(login, step), step];
  const codes = recoveryCodesCookie(login.recoveryCodes, { headers, cookies, now });
  return goTo(`/login?${new URLSearchParams({ codes: "1", next })}`, [...cookies, codes]);
}

/** The login form, or the page to which a form has led. */
async function showLogin(request: Request, desk: LoginDesk): Promise<Response> {
  const query = new URL(request.url).searchParams;
  if (query.has("saved")) return lonePage(LogInAgainPage({}), 200);
  if (!query.has("codes")) return await loginPage(200, request, desk);
  const codes = recoveryCodesIn(request.headers, desk.now());
  if (codes !== undefined) return recoveryCodesPage(codes, ownPath(query.get("next") ?? ""));
  return await isLoggedIn(request.headers, desk)
    ? lonePage(SetupEndedPage(), 200)
    : await loginPage(200, request, desk);
}

/** The page that shows new recovery codes, with a link to `next`. */
export function recoveryCodesPage(codes: readonly string[], next: string): Response {
  return lonePage(RecoveryCodesPage({ codes, next }), 200);
}

/** The page for the second step of a login. */
export function challengePage(
  challenge: Challenge,
  { request, config, next, isRetry = false }: LoginStep & { readonly isRetry?: boolean },
): Response {
  const isSetup = challenge.secret !== undefined;
  const refusal = isSetup
    ? "The code does not match this key. Scan it again, and use the new entry in your app. If " +
      "that fails too, check your phone's clock."
    : "The code is wrong or has already been used. Wait for the next one, and check your phone's clock.";
  const html = ChallengePage({
    ...challenge,
    next,
    once: randomId(),
    refusal: isRetry ? refusal : null,
  });
  const page = lonePage(html, isRetry ? 401 : 200);
  // Phones reload the page when the user returns from the authenticator app.
  const secure = usesHttps(request, config);
  if (isSetup) page.headers.append("set-cookie", setupCookie(setupIdOf(challenge), { secure }));
  return page;
}

function usesHttps(request: Request, config: HttpConfig): boolean {
  return isSecure(request.headers, config) || visitedOrigin(request, config).startsWith("https:");
}

async function logInByForm(request: Request, { desk, address }: Visit): Promise<Response> {
  const { token, next: asked, once, ...given } = await readLogin(request);
  const next = ownPath(asked);
  const name = given.challenge ? nameIn(given.challenge) : given.name;
  if (name === "") return await logInWithToken(token, { request, desk, address, next });
  const browser = browserText(request.headers.get("user-agent") ?? "");
  const device = deviceIn(request.headers, name.trim().toLowerCase());
  const setupId = setupIdIn(request.headers);
  const step = { request, config: desk.config, next };
  try {
    const wish = { ...given, address, client: networkOf(address), device, browser, setupId };
    if (once === "") return loggedIn(await desk.logIn(wish), step);
    const submission = JSON.stringify([once, given, address, browser]);
    const login = await desk.repeats.once(submission, { ...desk, logIn: () => desk.logIn(wish) });
    return loggedInByPage(login, { ...step, now: desk.now() });
  } catch (error) {
    if (!isRefusal(error) || !wantsHtml(request)) throw error;
    const { code, data } = error;
    const setUp = v.safeParse(recoveryCodesAnswer, data);
    if (setUp.success) {
      const { recoveryCodes: codes } = setUp.output;
      return lonePage(RecoveryCodesPage({ codes, next, refusal: `${error.message}.` }), 401);
    }
    const isRetry = data["reason"] === "wrong_code";
    if (v.is(challengeShape, data)) return challengePage(data, { ...step, isRetry });
    const refused =
      (["locked", "suspended", "expired"] as const).find((one) => one === data["reason"]) ??
        (code === "busy" ? "tries" : code === "unauthorized" ? "password" : "unavailable");
    // Going back from the page of recovery codes can submit the finished setup again.
    const isOldSetup = refused === "expired" && isSetupChallenge(given.challenge ?? "");
    if (isOldSetup && await isLoggedIn(request.headers, desk)) {
      return lonePage(SetupEndedPage(), statusOf(code));
    }
    return await loginPage(statusOf(code), request, { ...desk, refused, target: next, name });
  }
}

/** Whether a browser asks for a page. */
export function wantsHtml(request: Request): boolean {
  return /text\/html/.test(request.headers.get("accept") ?? "");
}

/** 303 to where the visitor wanted to go, with the session cookie. */
async function logInWithToken(
  given: string,
  { request: { method, headers }, desk, address, next }: Visit & { request: Request; next: string },
): Promise<Response> {
  const { config: { port }, config, codes, log } = desk;
  const now = desk.now();
  const tokens = adminTokens(config);
  const token = tokens.find((one) => isSame(given, one)) ??
    (await codes.redeem(given) && config.token);
  if (token !== false) {
    logLogin(log, { address, method: "token" });
    const secure = isSecure(headers, config);
    return goTo(next, [sessionCookie(token, { headers, port, secure, now })]);
  }
  // The user opened a used address again, and is logged in already.
  if (tokenSessionsIn(headers, { tokens, now }).length > 0) return goTo(next, []);
  // Do not log a GET with a wrong token as a failed login. Another site could embed such a URL, and
  // fail2ban would then ban that site's visitors.
  if (method === "GET") log.info("credential_refused", { address });
  else logLogin(log, { address, method: "token", reason: "wrong_token" });
  throw loginRefused("wrong_token");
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
