// The address under which other people reach a path of this pool.

import { isLoopback } from "../../../platform/net/loopback.ts";
import { readWord } from "../../app/gateway_word.ts";
import { hostName, type HttpConfig } from "../../http/auth.ts";
import { poolCaPath } from "../../http/managed_https.ts";
import type { Ui } from "./page_routes.ts";

/** The address of a path for others. If the visitor's own host is local, the node's may not be. */
export function linkTo(path: string, request: Request, { services }: Ui) {
  const word = readWord(request.headers, services.config);
  const seen = word?.origin ?? request.url;
  const own = word?.httpsOrigin ?? services.config.publicUrl ?? services.status().http;
  const origins = own === null ? [seen] : [seen, own];
  const isLocal = (origin: string) => isLoopback(new URL(origin).hostname);
  const open = origins.find((origin) => !isLocal(origin));
  const start = word?.cluster ? "cluster" as const : "node" as const;
  return { url: new URL(path, open ?? seen).href, isLocal: open === undefined, start };
}

/**
 * Returns the HTTPS version of the URL `origin`, and the pool CA's fingerprint and download URL.
 * Returns undefined if this server has no certificate from the pool CA for that host.
 */
export function poolCaAt(origin: string, { headers }: Request, config: HttpConfig) {
  const { host, hostname, port, protocol } = new URL(origin);
  const gateway = readWord(headers, config);
  const fingerprint = gateway ? gateway.poolCa : config.poolCaFor?.(hostName(host));
  if (fingerprint === undefined) return undefined;
  const authority = `${hostname}:${port || (protocol === "https:" ? 443 : 80)}`;
  const ca = { fingerprint, downloadUrl: `http://${authority}${poolCaPath}` };
  return { ca, url: new URL(`https://${authority}`).href };
}
