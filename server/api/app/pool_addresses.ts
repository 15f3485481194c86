// The node's side of shared/api/pool_addresses.ts: it lists the pool's addresses for a client, and
// proves that it belongs to that client's pool.

import { withScheme } from "../../../shared/access/address/origins.ts";
import type { Caller } from "../../../shared/access/people/rights.ts";
import {
  addressesHeader,
  addressesMax,
  addressProof,
  type PoolAddresses,
  tagOf,
  tokenProofId,
} from "../../../shared/api/pool_addresses.ts";
import type { NodeSnapshot } from "../../../shared/cluster/membership/status.ts";
import { packageKeyOf } from "../../engine/access/auth/package_key.ts";
import { isSame, sign } from "../../engine/access/auth/signing.ts";
import { hostsOf, httpAt } from "../../platform/net/addresses/http_address.ts";
import { isLoopback } from "../../platform/net/addresses/loopback.ts";
import type { Connection } from "../http/http_sockets.ts";
import { type Challenge, newChallenge } from "../http/token_proof.ts";
import { addressOf } from "./gateway_word.ts";
import type { Services } from "./services.ts";

/** Adds the pool's addresses to a response, if the client's list is outdated. */
export function offerAddresses(services: Services, { request, response, caller, connection }: {
  readonly request: Request;
  readonly response: Response;
  readonly caller: Caller;
  readonly connection: Partial<Connection> | undefined;
}): void {
  // A token that only this node accepts must not be sent to the others.
  const token = request.headers.get("authorization")?.split(" ").at(-1) ?? "";
  const worksEverywhere = caller.kind === "user" ||
    caller.kind === "token" && services.isPoolToken(token);
  const [key] = services.addressKeys();
  if (!response.ok || !worksEverywhere || key === undefined || !services.ready().ready) return;
  const nodes = services.nodes();
  // A node that has just started lacks some profiles, even its own. The client would forget those
  // addresses.
  if (nodes.some(({ state, version }) => state === "alive" && version === "")) return;
  const urls = urlsFor(addressOf(request, { ...services, connection }), { ...services, nodes });
  const listFor = (id: string): PoolAddresses => ({ urls, id, secret: secretOf(id, key) });
  const tag = request.headers.get(addressesHeader) ?? "";
  if (isSame(tag, tagOf(listFor(tag.split(".")[0] ?? "")))) return;
  // Always a new ID: the one in the request may be another client's.
  const offer = {
    ...listFor(newChallenge()),
    packageKey: packageKeyOf(services.shareKey()).publicKey,
  };
  response.headers.set(addressesHeader, JSON.stringify(offer));
  response.headers.set("cache-control", "no-store");
}

/** Answers a client's challenge with each key. Returns "" if the challenge is malformed. */
export function proveAddress({ text, host }: Challenge, keys: readonly string[]): string {
  const [, id, nonce] = /^([0-9a-f]{32})\.([0-9a-f]{32})$/.exec(text) ?? [];
  if (id === undefined || nonce === undefined || keys.length === 0) return "";
  return [host, ...keys.map((key) => addressProof(secretOf(id, key), { nonce, host }))].join();
}

/**
 * Answers a challenge that names the client's own key, or the admin token.
 * @returns "" if it names neither, or the key is not valid
 */
export async function proveLogin(
  { text, host }: Challenge,
  { accounts, prove }: Pick<Services, "accounts" | "prove">,
): Promise<string> {
  const [, id, nonce] = /^(\w{1,20})\.([0-9a-f]{32})$/.exec(text) ?? [];
  if (id === undefined || nonce === undefined) return "";
  if (id === tokenProofId) {
    return [host, ...Object.values(await prove({ text: nonce, host }))].join();
  }
  // /health must answer even while the node cannot read its accounts.
  const found = await accounts.findKey(id).catch(() => undefined);
  return found ? [host, addressProof(found.key.hash, { nonce, host })].join() : "";
}

function secretOf(id: string, key: string): string {
  return sign(`client ${id}`, key, "hex");
}

/** The origins for the client at an IP address. If there are too many, live nodes are preferred. */
function urlsFor(
  client: string,
  { nodes, httpsOnlyOf }: Pick<Services, "httpsOnlyOf"> & {
    readonly nodes: readonly NodeSnapshot[];
  },
): string[] {
  // Nodes may reach each other on a network of their own, so add their address on the client's.
  const networkOf = (host: string) => host.split(".", 2).join();
  const urls = nodes
    .toSorted((one, other) => Number(other.state === "alive") - Number(one.state === "alive"))
    .flatMap(({ id, http, addresses }) => {
      if (http === null || !URL.canParse(http)) return [];
      const near = hostsOf(addresses)
        .filter((host) => !isLoopback(host) && networkOf(host) === networkOf(client));
      return [http, ...near.map((host) => httpAt({ http, addresses }, [host]))]
        .flatMap((url) => usableForm(url, httpsOnlyOf(id)));
    })
    .filter((url) => isLoopback(client) || !isLoopback(new URL(url).hostname));
  return [...new Set(urls.map((url) => new URL(url).origin))].slice(0, addressesMax).sort();
}

/** A client must not fail over to an address at which its credential would be sent in vain. */
function usableForm(url: string, httpsOnly: ReturnType<Services["httpsOnlyOf"]>): string[] {
  if (httpsOnly === undefined || url.startsWith("https:") || isLoopback(new URL(url).hostname)) {
    return [url];
  }
  return httpsOnly === "lan" ? [withScheme(url, "https")] : [];
}
