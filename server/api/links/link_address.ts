// The IP address of a link's visitor. Only links accept an edge node's report of it, so a leaked
// edge key cannot be used to evade the limits on login attempts.

import { isIP } from "node:net";
import { edgeKeyHeader, visitorHeader } from "../../../shared/api/edge_protocol.ts";
import { edgeKeyIdIn, isEdgeKey } from "../../engine/access/links/edge_keys.ts";
import { addressOf } from "../app/gateway_word.ts";
import type { Services } from "../app/services.ts";
import type { Connection } from "../http/http_sockets.ts";

/** With a wrong or revoked key, links keep working, and visitors share the edge node's address. */
export async function linkVisitorAddress(
  request: Request,
  { own, config, log, connection }: Services & { readonly connection: Connection },
): Promise<string> {
  const sender = addressOf(request, { config, connection });
  const key = request.headers.get(edgeKeyHeader);
  if (key === null) return sender;
  if (!await isEdgeKey(own, key)) {
    // An edge node makes many range requests for one download, but only one HEAD request.
    const isPart = request.method === "GET" && request.headers.has("range");
    if (!isPart) log.info("edge_key_refused", { address: sender, id: edgeKeyIdIn(key) ?? "" });
    return sender;
  }
  const reported = (request.headers.get(visitorHeader) ?? "").replace(/^::ffff:(?=\d+\.)/i, "");
  return isIP(reported) === 0 ? sender : reported;
}
