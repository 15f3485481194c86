// How a client learns the addresses of its pool, and checks one before it sends its key there.
//
// The client adds the tag of its address list to an ordinary request. If the list is outdated, the
// response carries the current one, so learning costs no round trip.
//
// Each list comes with a random ID and a secret that any node can derive from that ID. To check an
// address, the client sends the ID and a nonce to /health, and the node signs the nonce and its own
// host. The secret is unique to the client, so one member cannot impersonate the pool to another.
//
// That secret is lost when the pool's own changes. A client that was offline meanwhile sends the ID
// of its key instead, and the node signs with what it stores of that key.

import { hmac } from "@noble/hashes/hmac.js";
import { sha256 } from "@noble/hashes/sha2.js";
import * as v from "valibot";
import { utf8Of } from "../base/bytes.ts";
import { toHex } from "../base/hash.ts";

/** In a request, the tag of the client's list. In the response, a newer list as JSON. */
export const addressesHeader = "skyring-addresses";
/** In a request to /health, "ID.NONCE". In the response, "HOST,PROOF,...", one proof per key. */
export const addressProofHeader = "skyring-address-proof";
/** Replaces the ID in a challenge, to ask for a proof with the admin token. */
export const tokenProofId = "token";
/** Replaces the host in a proof for an alias or a mapped port, which a node cannot verify. */
export const unknownHost = "*";
/** The list must fit in the 4 KiB that a proxy such as nginx allows for response headers. */
export const addressesMax = 16;

const hex = v.pipe(v.string(), v.regex(/^[0-9a-f]{16,64}$/));
const shape = v.object({
  urls: v.array(v.pipe(v.string(), v.url(), v.regex(/^https?:/))),
  id: hex,
  secret: hex,
  packageKey: v.optional(hex),
});

/** The origins of a pool's nodes, and what one client needs to verify them. */
export interface PoolAddresses {
  readonly urls: readonly string[];
  readonly id: string;
  readonly secret: string;
  /** The pool's public signing key. A node of 0.11.0 omits it. */
  readonly packageKey?: string | undefined;
}

/** Validates a list from a response or a file. */
export function isPoolAddresses(value: unknown): value is PoolAddresses {
  return v.is(shape, value);
}

/**
 * Identifies a list and its secret, as "ID.HASH". The client computes it, so a list that a stranger
 * has planted cannot pass as current, and the next response from the pool replaces it.
 */
export function tagOf({ urls, id, secret }: PoolAddresses): string {
  return `${id}.${toHex(hmac(sha256, utf8Of(secret), utf8Of(`tag ${JSON.stringify(urls)}`)))}`;
}

/** The proof that the server at `host` (`name:port`) knows a client's secret, as hex. */
export function addressProof(
  secret: string,
  { nonce, host }: { readonly nonce: string; readonly host: string },
): string {
  return toHex(hmac(sha256, utf8Of(secret), utf8Of(`${nonce}\n${host.toLowerCase()}`)));
}
