// What a gateway tells a node about a request: the visitor's origin and address and, in a cluster,
// its processes. All of it is in one header, which a gateway never accepts from outside.
//
// The gateway seals the header with the token that both have, so the node can trust it.

import { Buffer } from "node:buffer";
import * as v from "valibot";
import { isInRanges } from "../../platform/net/addresses/address_ranges.ts";
import { isLoopback, isProxied } from "../../platform/net/addresses/loopback.ts";
import { isSame } from "../../engine/access/auth/signing.ts";
import { parseJsonAs } from "../../platform/work/json.ts";
import { sealOf } from "../http/token_seal.ts";
import { adminTokens, type HttpConfig, originOf } from "../http/auth.ts";
import { urlOf } from "../http/plain_request.ts";

/** Name of the header. */
export const gatewayHeader = "skyring-gateway";

const originShape = v.pipe(v.string(), v.regex(/^https?:\/\/[^/\s?#@]{1,255}$/));
const word = v.object({
  origin: originShape,
  /** The gateway's public HTTPS origin, if it has one. */
  httpsOrigin: v.optional(originShape),
  poolCa: v.optional(v.pipe(v.string(), v.regex(/^[0-9A-F:]{95}$/))),
  client: v.pipe(v.string(), v.maxLength(64)),
  cluster: v.nullable(v.object({
    processes: v.pipe(
      v.array(v.object({
        name: v.pipe(v.string(), v.maxLength(256)),
        state: v.picklist(["running", "paused", "waiting", "ended"]),
        port: v.number(),
      })),
      v.maxLength(100),
    ),
    refusal: v.nullable(v.string()),
  })),
});

/** The header's content; `cluster` is null for a gateway without processes. */
export type GatewayWord = v.InferOutput<typeof word>;
/** The processes of a cluster, and the reason why the last order to one was refused. */
export type ClusterWord = NonNullable<GatewayWord["cluster"]>;

/** The header's value. @throws never */
export function sealWord(said: GatewayWord, token: string): string {
  const text = Buffer.from(JSON.stringify(said)).toString("base64url");
  return `${text}.${sealOf(text, { purpose: "gateway", token })}`;
}

/** The header's content; undefined when it is missing or not sealed with an admin token. */
export function readWord(
  headers: Headers,
  config: Pick<HttpConfig, "token" | "otherTokens">,
): GatewayWord | undefined {
  const [text = "", seal = ""] = (headers.get(gatewayHeader) ?? "").split(".");
  const isSealed = (token: string) => isSame(seal, sealOf(text, { purpose: "gateway", token }));
  if (text === "" || !adminTokens(config).some(isSealed)) return undefined;
  return parseJsonAs(word, Buffer.from(text, "base64url"));
}

/** The origin at which the visitor reached the pool, here or at a gateway. */
export function visitedOrigin(request: Request, config: HttpConfig): string {
  return readWord(request.headers, config)?.origin ?? ownOrigin(request, config);
}

/** The origin at which the visitor reached this process, directly or through a proxy. */
export function ownOrigin(request: Request, { publicUrl }: HttpConfig): string {
  const { headers } = request;
  const seen = new URL(originOf({ headers, url: urlOf(request) }));
  if (publicUrl === undefined) return seen.origin;
  // Some proxies do not tell the scheme, and some put their target into Host.
  const isHidden = isLoopback(seen.hostname) && isProxied(headers.keys());
  const advertised = new URL(publicUrl);
  if (!isHidden && seen.protocol === "https:") return seen.origin;
  return isHidden || advertised.host === seen.host ? advertised.origin : seen.origin;
}

/** The IP address of the client, even behind a gateway or a trusted proxy. */
export function addressOf(
  request: Request,
  { config, connection }: {
    readonly config: HttpConfig;
    readonly connection: { readonly remoteAddress?: string } | undefined;
  },
): string {
  const told = readWord(request.headers, config)?.client;
  return told ?? visitorAddress(request, { peer: connection?.remoteAddress ?? "", config });
}

/**
 * The address of a visitor. Each proxy adds the address that it sees to the end of X-Forwarded-For.
 * Only one on this machine and the trusted ones are believed, since visitors write the rest.
 */
export function visitorAddress(
  { headers }: Request,
  { peer, config: { trustedProxies = [] } }: {
    readonly peer: string;
    readonly config: Pick<HttpConfig, "trustedProxies">;
  },
): string {
  const told = headers.get("x-forwarded-for")?.split(",") ?? [];
  let address = peer;
  let isProxy = isLoopback(peer) || isInRanges(peer, trustedProxies);
  while (isProxy && told.length > 0) {
    address = told.pop()?.trim().slice(0, 64) ?? "";
    isProxy = isInRanges(address, trustedProxies);
  }
  // Strip the port that some proxies append to the client's address. Otherwise, per-client limits
  // would treat each connection as a different client.
  return address.replace(/^\[(.*)\](?::\d+)?$|^([\d.]+):\d+$/, "$1$2").replace(
    /^::ffff:(?=\d+\.)/i,
    "",
  );
}
