// Chooses the origin of every URL that the pool hands out: links, invitations, drive addresses and
// install commands.
//
// With --https-lan, links use HTTP, because their recipients may not trust the pool CA yet.
// Programs that store a key get the mDNS name only with HTTPS, because on another network anyone
// could answer that name and receive the key.

import { isPublicHttps, type Reach, reachOf } from "./reach.ts";
import { parseUrl } from "./url_parts.ts";

/** What a server knows about one visit. All URLs are origins. */
export interface OriginFacts {
  /** What the visitor used, which may be a gateway or proxy. */
  readonly visited: string;
  /** From --https or --advertise. */
  readonly advertised: string | undefined;
  /** The node's own URL. */
  readonly node: string | undefined;
  readonly hasLanHttps: boolean;
  /** The node's HTTP port; undefined behind a gateway. */
  readonly port: number | undefined;
  /** The pool's address, if this visitor can use it. */
  readonly pool: { readonly url: string; readonly needsMdns: boolean } | undefined;
  /** Returns the pool CA's fingerprint if it certifies this server for the origin's host. */
  readonly fingerprintAt: (origin: string) => string | undefined;
}

/** An origin, and who can open it. */
export interface ChosenOrigin {
  readonly url: string;
  readonly reach: Reach;
  /** The pool CA's fingerprint, if clients must trust that CA first. */
  readonly fingerprint?: string;
}

/** The origin for each purpose. */
export interface Origins {
  /** For links and invitations. */
  readonly link: ChosenOrigin;
  /** Whether an admin has set `link`. Otherwise its name may only look public. */
  readonly isConfigured: boolean;
  /** Replaces `link` where mDNS does not work. Undefined if `link` does not need mDNS. */
  readonly linkFallback: string | undefined;
  /** For a member's own browser. */
  readonly browser: ChosenOrigin;
  /** For programs that store a key. */
  readonly device: ChosenOrigin;
  /** This node or gateway, without mDNS. */
  readonly server: ChosenOrigin;
  /** The API's `address`, which never needs mDNS. Undefined if a script should keep its own URL. */
  readonly script: string | undefined;
  /** How other machines reach this server, if the visit has used a loopback address. */
  readonly outside: string | undefined;
}

/** Chooses all origins for one visit. */
export function chooseOrigins(facts: OriginFacts): Origins {
  const { advertised, node, pool } = facts;
  const needsMdns = pool?.needsMdns === true;
  const guest = guestOrigin(facts);
  const entry = entryOrigin(guest ?? facts.visited, facts);
  const server = preferHttps(entry, facts);
  const shared = pool?.url ?? entry;
  // Devices keep the entry, because some routers forward ports only for visitors from outside.
  const link = pool?.url ?? [entry, advertised ?? entry].find(isPublicHttps) ?? entry;
  // This server's certificate says nothing about a proxy or gateway at another address.
  const { host, port } = parseUrl(shared);
  const sharesCa = needsMdns || host === parseUrl(server.url).host || port === String(facts.port);
  const secured = sharesCa ? preferHttps(shared, facts) : withReach(shared);
  const isSafeForKeys = secured.url.startsWith("https:") ||
    !needsMdns && server.url.startsWith("http:");
  const device = isSafeForKeys ? secured : server;
  const custom = needsMdns ? undefined : pool?.url;
  return {
    link: withReach(link),
    isConfigured: link === custom || link === advertised,
    linkFallback: needsMdns ? entry : undefined,
    browser: needsMdns ? secured : device,
    device,
    server,
    script: custom ?? advertised ?? guest ?? (facts.hasLanHttps ? node : undefined),
    outside: reachOf(facts.visited) === "machine" && reachOf(entry) !== "machine"
      ? entry
      : undefined,
  };
}

/** Changes an origin's scheme but not its port: with --https-lan, one port serves both schemes. */
export function withScheme(url: string, scheme: "http" | "https"): string {
  const { hostname, port, protocol } = parseUrl(url);
  return parseUrl(`${scheme}://${hostname}:${port || (protocol === "https:" ? 443 : 80)}`).origin;
}

/** The HTTP version of the visited origin, if only devices with the pool CA can open that. */
function guestOrigin({ visited, advertised, fingerprintAt }: OriginFacts): string | undefined {
  if (!visited.startsWith("https:") || reachOf(visited) === "machine") return undefined;
  if (advertised?.startsWith("https:")) return undefined; // The admin has chosen HTTPS.
  return fingerprintAt(visited) === undefined ? undefined : withScheme(visited, "http");
}

/** Keeps the visited origin, which is known to work, unless it is loopback or needs mDNS. */
function entryOrigin(visited: string, { advertised, node, pool }: OriginFacts): string {
  const own = advertised ?? node;
  if (own === undefined || reachOf(own) === "machine") return visited;
  const usesMdns = pool?.needsMdns && parseUrl(pool.url).hostname === parseUrl(visited).hostname;
  return usesMdns || reachOf(visited) === "machine" ? own : visited;
}

function preferHttps(url: string, { fingerprintAt }: OriginFacts): ChosenOrigin {
  // A gateway reports one fingerprint for all hosts, but the pool CA cannot certify a public one.
  const fingerprint = reachOf(url) === "anyone" ? undefined : fingerprintAt(url);
  if (fingerprint === undefined) return withReach(url);
  return { ...withReach(withScheme(url, "https")), fingerprint };
}

function withReach(url: string): ChosenOrigin {
  return { url, reach: reachOf(url) };
}
