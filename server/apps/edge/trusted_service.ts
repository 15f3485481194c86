// Starts the parts of `skyring edge` that need the admin token: logins, S3 and the libp2p peer.

import { version } from "../../../shared/base/version.ts";
import { LoginCodes } from "../../api/http/login_codes.ts";
import { isLoopback } from "../../platform/net/addresses/loopback.ts";
import { NodeSet } from "../gateway/node_set.ts";
import { codesThrough, loginThrough, visitorsOf } from "../gateway/node_visitors.ts";
import { trustedRoutes } from "./edge.ts";
import { joinAsEdge } from "./edge_blocks.ts";
import type { EdgeParts, EdgeService } from "./edge_service.ts";
import { memoryRuntime } from "./memory_cache.ts";
import { LoginRepeats } from "../../api/app/login_repeats.ts";

/** Connects to the nodes, and serves everything that a gateway serves over HTTP. */
export async function startTrustedService(
  { config, port, nodes, store, log }: EdgeParts,
  token: string,
): Promise<EdgeService> {
  const { host } = config;
  const known = new NodeSet({
    self: `${host}:${port}`,
    given: nodes,
    trustGiven: true,
    token,
    log,
  });
  await known.start();
  const blocks = await joinAsEdge({ nodes, token: () => known.token, store });
  const ownCodes = new LoginCodes(() => performance.now());
  const desk = {
    codes: codesThrough(known, ownCodes),
    accounts: visitorsOf(known),
    logIn: loginThrough(known, log),
    repeats: new LoginRepeats(),
    log,
    now: Date.now,
    config: {
      version,
      port,
      loopback: isLoopback(host),
      get token() {
        return known.token;
      },
      readToken: config.readToken,
      trustedProxies: config.trustedProxies,
      allowHosts: config.allowHosts.map((name) => name.toLowerCase()),
      tls: false,
      isPublic: config.public,
    },
  };
  const domains = { s3Domains: config.s3Domains, siteDomains: config.siteDomains };
  return {
    ...trustedRoutes({ desk, domains, nodes: known, blocks, runtime: memoryRuntime(store), log }),
    createLoginCode: () => ownCodes.make(known.token),
  };
}
