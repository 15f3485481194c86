// What gateways and edge nodes do with an allowed request before a node gets it. They answer health
// and login themselves, and tell the node about the visitor.

import { type Caller, isMember } from "../../../shared/access/people/rights.ts";
import { addressesHeader } from "../../../shared/api/pool_addresses.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { answerLogin, type LoginDesk } from "../../api/app/login.ts";
import { isFromScript } from "../../../shared/peer/cross_origin.ts";
import { isForeignPage, isOwnPage } from "../../api/http/auth.ts";
import { readIfMatch } from "../../api/http/conditions.ts";
import { urlOf } from "../../api/http/plain_request.ts";
import { seeOther } from "../../api/app/page_answer.ts";
import { sessionCookie } from "../../api/http/session.ts";
import { jsonResponse } from "../../api/http/responses.ts";
import {
  type ClusterWord,
  ownOrigin,
  sealWord,
  visitorAddress,
} from "../../api/app/gateway_word.ts";
import { ownPoolCa } from "../../api/app/shared_urls.ts";
import type { NodeSet } from "./node_set.ts";
import { isNodeOrder, passNodeOrder } from "./node_orders.ts";

export interface EntranceOptions {
  readonly desk: LoginDesk;
  readonly nodes: NodeSet;
  readonly caller: Caller;
  /** The visitor's address. */
  readonly client: string;
  readonly cluster: ClusterWord | null;
  /** Brings a request to a node, with the value of the sealed header if it needs one. */
  readonly pass: (
    word: string | undefined,
    request: Request,
    avoided?: readonly string[],
  ) => Promise<Response>;
}

/** Answers about stored data do not depend on the visitor, and their requests are many. */
const dataPath = /^\/(api\/(files|blocks|kv|sets)|dav|ipfs)\//;

/** Answers a request that the access rules have allowed. @throws {SkyringError} */
export async function answerAtEntrance(
  request: Request,
  { desk, nodes, caller, client: remoteAddress, cluster, pass }: EntranceOptions,
): Promise<Response> {
  const { method, headers } = request;
  const url = urlOf(request);
  if (url.pathname === "/health") return jsonResponse({ ok: true });
  if (url.pathname === "/ready") {
    if (nodes.ready) return jsonResponse({ ok: true });
    throw new SkyringError(
      "not_ready",
      "Cannot write: this gateway cannot reach a node that is ready",
    );
  }
  // The list of the pool's addresses depends on the visitor's network.
  const isData = dataPath.test(url.pathname) && !headers.has(addressesHeader);
  const client = isData
    ? ""
    : visitorAddress(request, { peer: remoteAddress, config: desk.config });
  // A code for one login is worth the admin token.
  const entered = isMember(caller)
    ? undefined
    : await answerLogin(request, { desk, address: client });
  if (entered !== undefined) return entered;
  // The node cannot judge this itself, because it gets its own Host and no Origin.
  if (isOwnPage({ method, url, headers, now: desk.now() })) {
    headers.set("sec-fetch-site", "same-origin");
  } else if (isForeignPage({ url, headers })) headers.set("sec-fetch-site", "cross-site");
  else headers.delete("sec-fetch-site");
  if (isFromScript(headers)) headers.set("sec-fetch-mode", "cors");
  // The node cannot tell whether a proxy in front of this gateway has weakened the tag.
  const ifMatch = readIfMatch(headers);
  if (ifMatch !== null) headers.set("if-match", ifMatch);
  if (isData) return await pass(undefined, request);
  const origin = ownOrigin(request, desk.config);
  const poolCa = ownPoolCa(url.host, headers, desk.config);
  const { publicUrl } = desk.config;
  const httpsOrigin = publicUrl?.startsWith("https:") ? new URL(publicUrl).origin : undefined;
  const word = () => sealWord({ origin, httpsOrigin, poolCa, client, cluster }, desk.config.token);
  if (!isNodeOrder(`${method} ${url.pathname}`) || isMember(caller)) {
    return await pass(word(), request);
  }
  const pageAfter = (token: string): Response => {
    const page = seeOther(url.pathname.endsWith("/revoke") ? "/ui/revocation" : "/ui/settings");
    const secure = origin.startsWith("https:");
    const session = { headers, port: desk.config.port, secure, now: desk.now() };
    if (caller.kind === "token") page.headers.append("set-cookie", sessionCookie(token, session));
    return page;
  };
  return await passNodeOrder(request, {
    nodes,
    pageAfter,
    pass: (order, avoided) => pass(word(), order, avoided),
  });
}
