// A gateway: one stateless entry to the pool for HTTP, WebSocket upgrades and the line protocol. It
// checks Host, Origin and token with the nodes' own code, then a node answers. node_set.ts chooses
// the node, and forward.ts sends the request.
//
// The gateway makes and accepts its own login codes.

import * as v from "valibot";
import { SkyringError } from "../../../shared/base/errors.ts";
import type { Connection } from "../../api/http/http_sockets.ts";
import { checkAccess, isOwnPage, isSecure } from "../../api/http/auth.ts";
import { type ClusterWord, sealWord } from "../../api/rest/gateway_word.ts";
import { freeBehind } from "../../platform/net/socket_buffers.ts";
import { createHttpServer } from "../../api/http/server.ts";
import { answerLogin, type LoginDesk, loginPage, wantsLogin } from "../../api/dashboard/login.ts";
import { LoginCodes } from "../../api/http/login_codes.ts";
import { pathsOf } from "../../api/rest/openapi.ts";
import type { Operation } from "../../api/rest/routes.ts";
import { problemResponse } from "../../api/http/problems.ts";
import { jsonResponse } from "../../api/http/responses.ts";
import type { HttpConfig } from "../../api/http/auth.ts";
import { lineAddress } from "../../api/line/line_address.ts";
import { createLineServer } from "../../api/line/line_server.ts";
import type { Log } from "../../platform/work/log.ts";
import { version } from "../../../shared/base/version.ts";
import { localUrl } from "../../platform/net/http_address.ts";
import { isLoopback } from "../../platform/net/loopback.ts";
import { forward, type ForwardOptions } from "./forward.ts";
import { createSignedForward } from "./forward_signed.ts";
import { createHeldBodies } from "./held_body.ts";
import { NodeSet } from "./node_set.ts";
import { joinUpgrades } from "./upgrades.ts";

/** Routes that the gateway answers itself, and their description. */
export interface OwnRoutes {
  /** The answer; undefined when the path is not one of these routes. @throws {SkyringError} */
  answer(request: Request, url: URL): Promise<Response | undefined>;
  readonly operations: readonly Operation[];
  /** The processes that a page at `url` shows; null for other pages. */
  clusterAt(url: URL): ClusterWord | null;
}

export interface GatewayOptions extends Omit<HttpConfig, "version" | "loopback" | "tls"> {
  readonly host: string;
  readonly lineHost: string;
  readonly linePort: number;
  /** The line protocol also needs AUTH on loopback. */
  readonly lineAuth: boolean;
  /** HTTP origins of the first nodes to ask. */
  readonly nodes: readonly string[];
  /** The user named the nodes: see NodeSetOptions. */
  readonly trustNodes: boolean;
  /** The group has a secret that peers must prove. */
  readonly hasSecret: boolean;
  readonly tls?: { readonly cert: string; readonly key: string } | undefined;
  readonly log: Log;
  /** Additional routes, such as those of a cluster. */
  readonly routes?: OwnRoutes | undefined;
}

/** A running gateway. */
export interface Gateway {
  /** HTTP base URL for this machine, and the address of the line protocol. */
  readonly http: string;
  readonly line: string;
  /** A new address that opens the dashboard once. */
  dashboard(): string;
  /** Whether all nodes of its settings were ready at the last poll. */
  allAreReady(): boolean;
  stop(): Promise<void>;
}

/** Starts a gateway. @throws {SkyringError} bad_setting, conflict: nothing is left open */
export async function startGateway(options: GatewayOptions): Promise<Gateway> {
  const { host, port, token, log } = options;
  const nodes = new NodeSet({
    self: `${host}:${port}`,
    given: options.nodes,
    trustGiven: options.trustNodes,
    token,
    log,
  });
  const passing: ForwardOptions = { nodes, bodies: createHeldBodies(), token, log };
  const config = accessOf(options);
  const codes = new LoginCodes(() => performance.now());
  const login: LoginDesk = { config, codes, now: Date.now };
  const signed = createSignedForward(passing);
  const http = createHttpServer((request, connection) => {
    return answer(request, { options, passing, login, connection });
  }, { host, port, log, signed, tls: options.tls, onWritten: freeBehind });
  const line = createLineServer({
    fetch: async (request) =>
      http.end.finish(
        request,
        await answered(() => forward(request, passing)),
        request.signal.aborted,
      ),
    discover: () => nodes.poll(),
    host: options.lineHost,
    port: options.linePort,
    token,
    open: isLoopback(options.lineHost) && !options.lineAuth,
    log,
  });
  const leaveUpgrades = joinUpgrades(http.node, {
    nodes,
    hasSecret: options.hasSecret,
    isOwnHost: (name) => isAllowed(name, config),
  });
  const stop = async () => {
    leaveUpgrades();
    await line.stop();
    await http.stop();
    await nodes.stop();
  };
  try {
    await nodes.start();
    await http.start();
    await line.start();
  } catch (error) {
    await stop();
    throw error;
  }
  const base = localUrl({ host, port, isSecure: options.tls !== undefined });
  return {
    http: base,
    dashboard: () => `${base}/?token=${codes.make()}`,
    allAreReady: () => nodes.all().every(({ given, answers, ready }) => !given || answers && ready),
    line: lineAddress(options.lineHost, options.linePort, []),
    stop,
  };
}

function accessOf(options: GatewayOptions): HttpConfig {
  return {
    ...options,
    version,
    loopback: isLoopback(options.host),
    allowHosts: options.allowHosts.map((name) => name.toLowerCase()),
    tls: options.tls !== undefined,
  };
}

interface Desk {
  readonly options: GatewayOptions;
  readonly passing: ForwardOptions;
  readonly login: LoginDesk;
  readonly connection: Connection;
}

/** Sends the request to a node, with the visitor's origin and address in a sealed header. */
function pass(request: Request, url: URL, desk: Desk): Promise<Response> {
  const { passing, options, login: { config }, connection } = desk;
  if (url.pathname !== "/" && !url.pathname.startsWith("/ui/")) return forward(request, passing);
  const scheme = isSecure(request.headers, config) ? "https" : "http";
  const word = sealWord({
    origin: `${scheme}://${request.headers.get("host") ?? url.host}`,
    client: connection.remoteAddress,
    cluster: options.routes?.clusterAt(url) ?? null,
  }, config.token);
  return forward(request, { ...passing, word });
}

async function answer(request: Request, desk: Desk): Promise<Response> {
  const url = new URL(request.url);
  const response = await answered(async () => {
    const { method, headers } = request;
    const { config, now } = desk.login;
    const question = { method, url, headers, now: now() };
    if (checkAccess(question, config) === "token") desk.connection.trust?.();
    if (isOwnPage(question)) headers.set("sec-fetch-site", "same-origin");
    else headers.delete("sec-fetch-site");
    return await ownAnswer(request, url, desk) ?? await pass(request, url, desk);
  }, (error) => {
    return wantsLogin(error, request) ? loginPage(401, request, desk.login) : undefined;
  });
  if (!response.headers.has("skyring-version")) response.headers.set("skyring-version", version);
  return response;
}

async function answered(
  make: () => Promise<Response>,
  instead: (error: unknown) => Response | undefined = () => undefined,
): Promise<Response> {
  try {
    return await make();
  } catch (error) {
    return instead(error) ?? problemResponse(error);
  }
}

async function ownAnswer(
  request: Request,
  url: URL,
  { options, passing, login }: Desk,
): Promise<Response | undefined> {
  const { pathname } = url;
  if (pathname === "/health") return jsonResponse({ ok: true });
  if (pathname === "/ready") {
    if (passing.nodes.ready) return jsonResponse({ ok: true });
    throw new SkyringError("not_ready", "Cannot write: this gateway reaches no node that is ready");
  }
  const entered = await answerLogin(request, login);
  if (entered !== undefined || options.routes === undefined) return entered;
  if (pathname === "/api/openapi.json" && request.method === "GET") {
    return await describedWith(options.routes, await forward(request, passing));
  }
  return await options.routes.answer(request, url);
}

/** A node's description of the API, together with the gateway's own routes. */
async function describedWith(routes: OwnRoutes, answer: Response): Promise<Response> {
  if (answer.status !== 200) return answer;
  const document = v.parse(documentSchema, await answer.json());
  return jsonResponse({ ...document, paths: { ...document.paths, ...pathsOf(routes.operations) } });
}

const documentSchema = v.looseObject({ paths: v.record(v.string(), v.unknown()) });

/** Whether the access rules accept this Host for a read without a token. */
function isAllowed(host: string, config: HttpConfig): boolean {
  if (!URL.canParse(`http://${host}`)) return false;
  const url = new URL(`http://${host}/health`);
  try {
    const headers = new Headers({ host });
    checkAccess({ method: "GET", url, headers, now: 0 }, config);
    return true;
  } catch (error) {
    if (error instanceof SkyringError) return false;
    throw error;
  }
}
