// A gateway: one stateless entry to the pool for HTTP, WebSocket upgrades and the line protocol. It
// checks Host, Origin and token with the nodes' own code, then a node answers. node_set.ts chooses
// the node, and forward.ts sends the request.

import * as v from "valibot";
import { isMember } from "../../../shared/access/people/rights.ts";
import type { Endpoint } from "../../../shared/api/endpoint.ts";
import type { HttpConfig } from "../../api/http/auth.ts";
import type { ClusterWord } from "../../api/app/gateway_word.ts";
import { freeBehind } from "../../platform/net/sockets/socket_buffers.ts";
import type { ServedCertificate, TlsSource } from "../../api/http/served_certificate.ts";
import { createHttpServer } from "../../api/http/server.ts";
import type { LoginDesk } from "../../api/app/login.ts";
import { LoginCodes } from "../../api/http/login_codes.ts";
import { pathsOf } from "../../api/rest/openapi.ts";
import { problemResponse } from "../../api/http/problems.ts";
import { jsonResponse } from "../../api/http/responses.ts";
import { lineAddress } from "../../api/line/line_address.ts";
import { createLineServer } from "../../api/line/line_server.ts";
import type { Log } from "../../platform/work/log.ts";
import { version } from "../../../shared/base/version.ts";
import { localUrl } from "../../platform/net/addresses/http_address.ts";
import { isLoopback } from "../../platform/net/addresses/loopback.ts";
import { answerAtFront, type Authentication } from "../../api/app/front.ts";
import type { FetchHandler } from "../../api/http/adapter.ts";
import { urlOf } from "../../api/http/plain_request.ts";
import type { RequestUrl } from "../../api/http/target.ts";
import { budgetLimitsOf } from "../../../shared/access/memory/request_shares.ts";
import { RequestMemory } from "../../api/http/request_memory.ts";
import { nodeMemory } from "../launch/machine_memory.ts";
import { forward, type ForwardOptions } from "./forward.ts";
import { createS3Forward } from "./forward_s3.ts";
import type { S3Domains } from "../../api/http/s3_routing.ts";
import { HeldBodies } from "./held_body.ts";
import { NodeSet, type TokenSource } from "./node_set.ts";
import { needsNoNodePage, noNodePage } from "./no_node_page.ts";
import { isAllowedHost, joinUpgrades } from "./upgrades.ts";
import { answerAtEntrance } from "./entrance.ts";
import { codesThrough, loginThrough, visitorsOf } from "./node_visitors.ts";
import { requestCertificate } from "./node_certificates.ts";
import {
  certificatesOf,
  lanCertificateOf,
  type ManagedHttps,
} from "../../api/http/managed_https.ts";
import { LoginRepeats } from "../../api/app/login_repeats.ts";

/** Routes that the gateway answers itself, and their description. */
export interface OwnRoutes {
  /** The answer; undefined when the path is not one of these routes. @throws {SkyringError} */
  answer(request: Request, url: URL): Promise<Response | undefined>;
  readonly operations: readonly Endpoint[];
  /** The processes, and the refusal that a page at `url` shows; null while the cluster starts. */
  cluster(url: RequestUrl): ClusterWord | null;
  /** The same for the nodes' pages that show processes; null for other pages. */
  clusterAt(url: RequestUrl): ClusterWord | null;
}

export interface GatewayOptions
  extends Omit<HttpConfig, "version" | "loopback" | "tls">, S3Domains {
  readonly host: string;
  /** The addresses and ranges whose connections start with a PROXY protocol header. */
  readonly proxyProtocol?: readonly string[] | undefined;
  readonly lineHost: string;
  readonly linePort: number;
  /** Whether the line protocol requires AUTH. */
  readonly lineAuth: boolean;
  /** HTTP origins of the first nodes to ask. */
  readonly nodes: readonly string[];
  /** The user named the nodes: see NodeSetOptions. */
  readonly trustNodes: boolean;
  readonly tokenSource?: TokenSource | undefined;
  readonly tls?: TlsSource | undefined;
  readonly https?: ManagedHttps | undefined;
  readonly log: Log;
  /** Additional routes, such as those of a cluster. */
  readonly routes?: OwnRoutes | undefined;
}

/** A running gateway. */
export interface Gateway {
  readonly certificate: ServedCertificate | undefined;
  /** HTTP base URL for this machine, and the address of the line protocol. */
  readonly http: string;
  readonly line: string;
  /** A new address that opens the dashboard once. */
  dashboard(): string;
  /**
   * Whether all nodes of its settings are ready. It confirms the last poll with a new one, because
   * a node that was ready must fetch more slots when the next one joins.
   */
  allAreReady(): Promise<boolean>;
  stop(): Promise<void>;
}

/** Starts a gateway. @throws {SkyringError} bad_setting, conflict: nothing is left open */
export async function startGateway(options: GatewayOptions): Promise<Gateway> {
  const { host, port, log, tls, https, trustNodes: trustGiven } = options;
  const self = `${host}:${port}`;
  const nodes = new NodeSet({ ...options, self, given: options.nodes, trustGiven });
  const passing: ForwardOptions = { nodes, bodies: new HeldBodies(), log };
  const config = accessOf(options, nodes);
  const ownCodes = new LoginCodes(() => performance.now());
  const codes = codesThrough(nodes, ownCodes);
  const [accounts, logIn] = [visitorsOf(nodes), loginThrough(nodes, log)];
  const repeats = new LoginRepeats();
  const desk: LoginDesk = { config, codes, now: Date.now, log, accounts, logIn, repeats };
  const s3 = { answer: createS3Forward(passing, config), domains: options };
  const handler = handlerOf({ desk, passing, routes: options.routes });
  const http = createHttpServer(handler, {
    memory: new RequestMemory(budgetLimitsOf(nodeMemory())),
    host,
    port,
    log,
    s3,
    tls,
    https,
    proxyProtocol: options.proxyProtocol,
    onWritten: freeBehind,
  });
  const line = createLineServer({
    fetch: async (request) =>
      http.end.finish(
        request,
        await forward(request, passing).catch(problemResponse),
        request.signal.aborted,
      ),
    discover: () => nodes.poll(),
    host: options.lineHost,
    port: options.linePort,
    get token() {
      return nodes.token;
    },
    open: !options.lineAuth,
    memory: http.memory,
    https,
    log,
  });
  const leaveUpgrades = joinUpgrades(http.node, {
    nodes,
    isOwnHost: (name) => isAllowedHost(name, config),
  });
  const stop = async () => {
    for (const certificate of certificatesOf(https)) certificate.stop();
    leaveUpgrades();
    await line.stop();
    await http.stop();
    await nodes.stop();
  };
  try {
    await nodes.start();
    await http.start();
    await line.start();
    for (const certificate of certificatesOf(https)) {
      certificate.start((request, signal) => requestCertificate(request, { nodes, signal }));
    }
  } catch (error) {
    await stop();
    throw error;
  }
  const base = localUrl({ host, port, isSecure: options.tls !== undefined });
  return {
    http: base,
    certificate: http.certificate,
    dashboard: () => `${base}/?token=${ownCodes.make(nodes.token)}`,
    allAreReady: async () =>
      nodes.areGivenReady && await nodes.poll().then(() => nodes.areGivenReady),
    line: lineAddress(options.lineHost, options.linePort, []),
    stop,
  };
}

function handlerOf({ desk, passing, routes: own }: {
  readonly desk: LoginDesk;
  readonly passing: ForwardOptions;
  readonly routes: OwnRoutes | undefined;
}): FetchHandler {
  const { nodes } = passing;
  return (request, connection) => {
    let isAdmin = false;
    const answer = ({ caller }: Authentication) => {
      const routes = isMember(caller) ? undefined : own;
      isAdmin = caller.mayWrite && !isMember(caller);
      return answerAtEntrance(request, {
        desk,
        nodes,
        caller,
        client: connection.remoteAddress,
        cluster: routes?.clusterAt(urlOf(request)) ?? null,
        pass: (word, passed, avoided) =>
          pass(passed, { routes, passing: { ...passing, word, avoided } }),
      });
    };
    const revise = (response: Response): Response => {
      // While a node is ready, its own refusals say more than this page.
      const isNodes = response.headers.has("skyring-version");
      if (nodes.ready && isNodes || !needsNoNodePage(request, response)) return response;
      const cluster = isAdmin ? own?.cluster(urlOf(request)) ?? null : null;
      return noNodePage(request, { isCluster: own !== undefined, cluster });
    };
    return answerAtFront(request, { desk, connection, answer, revise });
  };
}

function accessOf(options: GatewayOptions, nodes: NodeSet): HttpConfig & S3Domains {
  return {
    ...options,
    get token() {
      return nodes.token;
    },
    version,
    loopback: isLoopback(options.host),
    allowHosts: options.allowHosts.map((name) => name.toLowerCase()),
    tls: options.tls !== undefined,
    poolCaFor: lanCertificateOf(options.https)?.poolCaFor,
  };
}

/** Answers by the gateway's own routes, or else through a node. */
async function pass(
  request: Request,
  { routes, passing }: { readonly routes: OwnRoutes | undefined; readonly passing: ForwardOptions },
): Promise<Response> {
  if (routes === undefined) return await forward(request, passing);
  const url = new URL(request.url);
  if (url.pathname === "/api/openapi.json" && request.method === "GET") {
    return await describedWith(routes, await forward(request, passing));
  }
  return await routes.answer(request, url) ?? await forward(request, passing);
}

/** A node's description of the API, together with the gateway's own routes. */
async function describedWith(routes: OwnRoutes, answer: Response): Promise<Response> {
  if (answer.status !== 200) return answer;
  const document = v.parse(documentSchema, await answer.json());
  return jsonResponse({ ...document, paths: { ...document.paths, ...pathsOf(routes.operations) } });
}

const documentSchema = v.looseObject({ paths: v.record(v.string(), v.unknown()) });
