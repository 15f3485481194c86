// Nodes, gateways and edge nodes pass every request through this file. The access rules come first,
// then it waits for its share of memory. A refusal becomes a problem or the login form, and
// every answer gets the common headers.
//
// It is no middleware of the router, which would cost more than finding the route.

import {
  linkIdIn,
  needOf,
  requesterOf,
  strangerAt,
} from "../../../shared/access/memory/request_shares.ts";
import { fileNameIn } from "../../../shared/access/memory/transfer_rows.ts";
import { type Caller, tokenHolder } from "../../../shared/access/people/rights.ts";
import {
  type AccessQuestion,
  assertOnlyReads,
  checkAccess,
  type Claim,
  isPublicPath,
  notLetIn,
} from "../http/auth.ts";
import { restrictCaching } from "../http/caching.ts";
import type { Connection } from "../http/http_sockets.ts";
import { coverResponse, headOf, slowDown } from "../http/http_shares.ts";
import { shareOf, urlOf } from "../http/plain_request.ts";
import { problemResponse } from "../http/problems.ts";
import { isOverloaded } from "../http/request_memory.ts";
import { type LoginDesk, loginPage, wantsLogin } from "./login.ts";
import { hasCode } from "../../../shared/base/errors.ts";
import { isPreflight, preflightResponse } from "../../../shared/peer/cross_origin.ts";
import { addressOf } from "./gateway_word.ts";
import { requestIdHeader } from "../../../shared/api/pending_request.ts";
import { addressesHeader } from "../../../shared/api/pool_addresses.ts";
import { backgroundHeader } from "../../../shared/access/people/session_rules.ts";

/** Who asks. */
export interface Authentication {
  readonly caller: Caller;
  /** Checks their session or key again, for an answer that goes on for days. */
  readonly stillHolds?: () => Promise<boolean>;
}

export interface FrontOptions {
  readonly desk: Pick<LoginDesk, "config" | "now" | "accounts" | "log">;
  readonly connection: Partial<Connection> | undefined;
  /** Answers a request that is allowed. */
  readonly answer: (who: Authentication) => Response | Promise<Response>;
  /** May replace the response, which a refusal gets too, before the common headers are added. */
  readonly revise?: (response: Response) => Response;
}

/** Matches the URL paths that the dashboard polls. Polling does not count as user activity. */
const pollingPath = /^\/(ui\/part\/|(ui|api)\/events$)/;

type Fields = readonly (readonly [name: string, value: string])[];

/** The requests that an idle `sync` keeps sending. None reads or changes file content. */
const heartbeatPaths = /^\/api\/(changes|restores|status|syncs(\/\w+)?)$/;

/** Pages of other origins cannot embed an answer, and so learn whether content exists. */
const closed: Fields = [
  ["x-content-type-options", "nosniff"],
  ["referrer-policy", "no-referrer"],
  ["cross-origin-resource-policy", "same-origin"],
];

/**
 * Any page may read what --public opens, errors too.
 * Source: specs.ipfs.tech/routing/http-routing-v1 (CORS and Web Browsers), and the CORS test of
 * ipfs/gateway-conformance
 */
const open: Fields = [
  ["access-control-allow-origin", "*"],
  ["access-control-allow-methods", "GET, HEAD, OPTIONS"],
  [
    "access-control-allow-headers",
    "Accept, Authorization, Cache-Control, Content-Type, If-None-Match, If-Range, Range, " +
    `${addressesHeader}, ${requestIdHeader}, User-Agent, X-Requested-With`,
  ],
  [
    "access-control-expose-headers",
    "Accept-Ranges, Content-Disposition, Content-Length, Content-Location, Content-Range, ETag, " +
    "Retry-After, X-Chunked-Output, X-Ipfs-Path, X-Ipfs-Roots, X-Stream-Output, *",
  ],
  ["cross-origin-resource-policy", "cross-origin"],
];

/** The answer to any request that is not signed. It does not throw. */
export async function answerAtFront(
  request: Request,
  { desk, connection, answer, revise }: FrontOptions,
): Promise<Response> {
  const { method } = request;
  const { config } = desk;
  const url = urlOf(request);
  const isPublic = isPublicPath(url.pathname, config);
  const ofPage = { method, path: url.pathname, headers: request.headers };
  if (!isPublic && isPreflight(ofPage)) return preflightResponse(ofPage);
  let response: Response;
  try {
    const question = { method, url, headers: request.headers, now: desk.now() };
    const claim = checkAccess(question, config);
    const who = "caller" in claim ? claim : await authenticated(claim, { question, desk });
    if (who.caller.kind === "token" || who.caller.kind === "user") connection?.trust?.();
    response = isPublic && method === "OPTIONS"
      ? new Response(null, { status: 204, headers: { "access-control-max-age": "86400" } })
      : await answerWithShare(request, { desk, connection, answer, who });
  } catch (error) {
    if (hasCode(error, "unauthorized") && request.headers.has("authorization")) {
      // Do not log a refused key as a failed login, because fail2ban bans addresses for those. A
      // device with a revoked key keeps retrying, and would get its IP address banned.
      desk.log.info("credential_refused", { address: addressOf(request, { config, connection }) });
    }
    response = wantsLogin(error, request)
      ? await loginPage(401, request, desk)
      : isOverloaded(error)
      ? slowDown(error, request)
      : problemResponse(error);
  }
  response = revise?.(response) ?? response;
  const { headers } = response;
  if (!headers.has("skyring-version")) headers.set("skyring-version", config.version);
  for (const [name, value] of closed) if (!headers.has(name)) headers.set(name, value);
  restrictCaching(headers, url.pathname);
  if (isPublic) { for (const [name, value] of open) headers.set(name, value); }
  return response;
}

/** @throws {SkyringError} busy, and as `answer` */
async function answerWithShare(
  request: Request,
  { desk: { config }, connection, answer, who }: FrontOptions & { readonly who: Authentication },
): Promise<Response> {
  const share = shareOf(request);
  if (share === undefined) return await answer(who);
  const url = urlOf(request);
  const head = headOf(request.method, (name) => request.headers.get(name));
  const need = needOf({ ...head, isUser: who.caller.kind === "user" }, url);
  const requester = who.caller.kind === "stranger"
    ? strangerAt(addressOf(request, { config, connection }), linkIdIn(url.pathname))
    : requesterOf(who.caller);
  const caller = who.caller.kind === "stranger" ? undefined : who.caller;
  share.subject = { caller, name: () => fileNameIn(url.pathname) };
  const waiting = share.take(requester, need);
  if (waiting !== undefined) await waiting;
  const response = await answer(who);
  const isCounted = need.bytes > 0 || need.open === "poll";
  return isCounted ? coverResponse(response, { method: request.method, share }) : response;
}

/** @throws {SkyringError} unauthorized, forbidden, not_ready */
async function authenticated(
  claim: Exclude<Claim, { readonly caller: Caller }>,
  { question, desk: { accounts } }: Pick<FrontOptions, "desk"> & {
    readonly question: AccessQuestion;
  },
): Promise<Authentication> {
  const { method, url } = question;
  const isActivity = method !== "GET" ||
    !(pollingPath.test(url.pathname) || question.headers.has(backgroundHeader));
  const identify = async (): Promise<Caller | undefined> => {
    if ("sessions" in claim) return await accounts.identify({ ...claim, isActivity });
    if ("key" in claim && heartbeatPaths.test(url.pathname)) {
      return await accounts.identify({ ...claim, isHeartbeat: true });
    }
    if (!("tokenSessions" in claim)) return await accounts.identify(claim);
    return await accounts.haveEnded(claim.tokenSessions, { method, isActivity })
      ? undefined
      : tokenHolder;
  };
  const caller = await identify();
  if (caller === undefined) throw notLetIn(question);
  // This POST only finds names, of which an address could not hold enough.
  const finds = question.method === "POST" && question.url.pathname === "/api/files";
  // A mirror with a user's read-only key still reports its own state.
  const reports = caller.kind === "user" && question.method === "POST" &&
    question.url.pathname === "/api/syncs";
  if (!caller.mayWrite && !finds && !reports) assertOnlyReads(question);
  const stillHolds = async () => JSON.stringify(await identify()) === JSON.stringify(caller);
  return { caller, stillHolds };
}
