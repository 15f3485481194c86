// An edge node with the admin token. It authenticates requests as a gateway does, and then routes
// them:
//
//   WebSocket on /    joined to a node as a gateway does it, so that browser tabs work here too
//   S3                forwarded as a gateway does it
//   all else          the edge handler, which gets uncached content from this process's libp2p peer

import type { LoginDesk } from "../../api/app/login.ts";
import { answerAtFront } from "../../api/app/front.ts";
import type { RawRequest } from "../../api/http/raw_request.ts";
import type { S3Domains } from "../../api/http/s3_routing.ts";
import type { Log } from "../../platform/work/log.ts";
import type { NodeSet } from "../gateway/node_set.ts";
import { requestHeaders } from "../gateway/passed_headers.ts";
import { answerAtEntrance } from "../gateway/entrance.ts";
import { createS3Forward } from "../gateway/forward_s3.ts";
import { HeldBodies } from "../gateway/held_body.ts";
import { isAllowedHost } from "../gateway/upgrades.ts";
import type { EdgeBlocks } from "./edge_blocks.ts";
import type { EdgeRoutes } from "./edge_server.ts";
import { createEdgeHandler, type Runtime } from "../../../web/edge/handler.ts";
import { forbidCompression, forbidPlatformCache } from "../../../web/edge/response_body.ts";
import type { NodeChoice } from "../../../web/edge/upstream.ts";

export interface EdgeOptions {
  readonly desk: LoginDesk;
  readonly domains: S3Domains;
  readonly nodes: NodeSet;
  readonly blocks: Pick<EdgeBlocks, "sourceOf">;
  readonly runtime: Runtime;
  readonly log: Log;
}

/** The routes of an edge node that has the admin token. */
export function trustedRoutes(options: EdgeOptions): EdgeRoutes {
  const { desk, domains, nodes, blocks, runtime, log } = options;
  const handle = createEdgeHandler();
  const forwardS3 = createS3Forward(
    { nodes, bodies: new HeldBodies(), log },
    { ...desk.config, ...domains },
  );
  const pass = (word: string | undefined, passed: Request) =>
    handle(passed, {
      ...runtime,
      nodes: choiceOf(nodes),
      headers: new Headers(requestHeaders(passed.headers, word)),
      signal: passed.signal,
      sourceOf: blocks.sourceOf,
    });
  return {
    async handler(request, connection) {
      const entrance = { desk, nodes, client: connection.remoteAddress, cluster: null, pass };
      const response = await answerAtFront(request, {
        desk,
        connection,
        answer: ({ caller }) => answerAtEntrance(request, { ...entrance, caller }),
      });
      return forbidPlatformCache(forbidCompression(response));
    },
    s3: {
      domains,
      async answer(request) {
        const response = await forwardS3(request);
        // The Cache-Control of an S3 object is its owner's, so it changes only where it must.
        return forbidPlatformCache(
          mayBeCompressed(request) ? forbidCompression(response) : response,
        );
      },
    },
    upgrades: { nodes, isOwnHost: (host) => isAllowedHost(host, desk.config) },
  };
}

function mayBeCompressed({ headers }: RawRequest): boolean {
  return headers.some(([name, value]) => /^accept-encoding$/i.test(name) && /gzip|br/.test(value));
}

function choiceOf(nodes: NodeSet): NodeChoice {
  return {
    origins: () => Array.from(nodes.candidates({ spread: false }), ({ base }) => base),
    markFailed(origin) {
      for (const node of nodes.all()) if (node.base === origin) nodes.failed(node);
    },
    isMonitored: true,
  };
}
