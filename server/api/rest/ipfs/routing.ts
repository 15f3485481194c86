// /routing/v1/providers/{cid}: Delegated Routing, peer schema, as JSON or NDJSON. If any node of
// the pool has the content, this node can serve it by /ipfs, so it names itself first.
// Source: specs.ipfs.tech/routing/http-routing-v1, IPIP-484 (filters), IPIP-513 (empty lists)

import type { Parsed } from "../../../../shared/api/endpoint.ts";
import { ipfsApi } from "../../../../shared/api/endpoints/ipfs_endpoints.ts";
import type { providersAnswer } from "../../../../shared/api/ring_answers.ts";
import type { Shaped } from "../../../../shared/api/fields.ts";
import { serve } from "../../app/serve.ts";
import { brief } from "../../http/caching.ts";
import type { App } from "../../app/routes.ts";
import { parseCid } from "../../http/requests.ts";
import { inOtherForm, jsonResponse, textResponse } from "../../http/responses.ts";
import type { Services } from "../../app/services.ts";
import { visitedOrigin } from "../../app/gateway_word.ts";

const keptSeconds = 15;

/** A peer as the specification writes it. */
type PeerRecord = Shaped<typeof providersAnswer>["Providers"][number];

/** Adds the route. */
export function routeRouting(app: App, services: Services): void {
  const { providers, holders } = services;
  serve(app, ipfsApi.findProviders, async ({ params, query, request }) => {
    const cid = parseCid(params.cid);
    const [held = []] = await holders([cid]);
    const visited = new URL(visitedOrigin(request, services.config));
    const found = await providers(cid, request.signal);
    const records = [
      ...(held.length === 0 ? [] : [gatewayRecord(services.status().id, visited)]),
      ...found.map(({ id, addresses }) => recordOf(id, addresses)),
    ].flatMap((record) => filtered(record, query));
    const headers = brief(keptSeconds, { open: services.config.isPublic });
    if (/application\/x-ndjson/i.test(request.headers.get("accept") ?? "")) {
      const lines = records.map((record) => `${JSON.stringify(record)}\n`).join("");
      return inOtherForm(textResponse(lines, { type: "application/x-ndjson", headers }));
    }
    return jsonResponse({ Providers: records }, { headers });
  });
}

function recordOf(
  ID: string,
  Addrs: readonly string[],
  Protocols: readonly string[] = [],
): PeerRecord {
  return { Schema: "peer", ID, Addrs, Protocols };
}

/** This node as a trustless gateway, at the address under which the client has reached it. */
function gatewayRecord(id: string, { protocol, hostname, port }: URL): PeerRecord {
  const isSecure = protocol === "https:";
  const host = hostname.startsWith("[")
    ? `/ip6/${hostname.slice(1, -1)}`
    : `/${/^[\d.]+$/.test(hostname) ? "ip4" : "dns"}/${hostname}`;
  const address = `${host}/tcp/${port || (isSecure ? 443 : 80)}${isSecure ? "/tls" : ""}/http`;
  return recordOf(id, [address], ["transport-ipfs-gateway-http"]);
}

/** The record with the addresses that the client wants; none if it wants no part of it. */
function filtered(
  record: PeerRecord,
  query: Parsed<typeof ipfsApi.findProviders>["query"],
): readonly PeerRecord[] {
  const wanted = (name: keyof typeof query) =>
    query[name]?.toLowerCase().split(",").filter(Boolean) ?? [];
  const protocols = wanted("filter-protocols");
  const own = record.Protocols.length === 0 ? ["unknown"] : record.Protocols;
  if (protocols.length > 0 && !own.some((name) => protocols.includes(name))) return [];
  const rules = wanted("filter-addrs");
  if (rules.length === 0) return [record];
  if (record.Addrs.length === 0) return rules.includes("unknown") ? [record] : [];
  const without = rules.filter((rule) => rule.startsWith("!")).map((rule) => rule.slice(1));
  const only = rules.filter((rule) => !rule.startsWith("!") && rule !== "unknown");
  const addresses = record.Addrs.filter((address) => {
    const names = address.split("/");
    return !without.some((name) => names.includes(name)) &&
      (only.length === 0 || only.some((name) => names.includes(name)));
  });
  return addresses.length === 0 ? [] : [{ ...record, Addrs: addresses }];
}
