// At which addresses a node's HTTP port is reached. That port also takes WebSocket peers, so a
// node's multiaddrs list it for each address of its machine. An address that an operator chose
// (--advertise) is not among them, and is never replaced.

import { urlAddress } from "./address.ts";
import { isLoopback } from "./loopback.ts";

/** A node's HTTP base URL and its multiaddrs. */
export interface HttpPlace {
  readonly http: string;
  readonly addresses: readonly string[];
}

/** The URL of a server for clients on its own machine. @throws never */
export function localUrl(
  { host, port, isSecure = false }: {
    readonly host: string;
    readonly port: number;
    readonly isSecure?: boolean;
  },
): string {
  const name = ["0.0.0.0", "::"].includes(host) ? "127.0.0.1" : host;
  return `${isSecure ? "https" : "http"}://${name.includes(":") ? `[${name}]` : name}:${port}`;
}

/** The node's URL with the first of `hosts` at which its HTTP port listens, too. @throws never */
export function httpAt({ http, addresses }: HttpPlace, hosts: readonly string[]): string {
  if (!URL.canParse(http)) return http;
  const { protocol, hostname, port } = new URL(http);
  const listens = hostsWith(addresses, port || (protocol === "https:" ? "443" : "80"));
  const host = hosts.find((each) => listens.includes(each));
  if (host === undefined || !listens.includes(hostname.replace(/^\[|\]$/g, ""))) return http;
  const name = host.includes(":") ? `[${host}]` : host;
  return `${protocol}//${name}${port && `:${port}`}`;
}

/** The URL that a node tells others: loopback only if nothing else reaches it. @throws never */
export function httpForOthers(place: HttpPlace): string {
  return httpAt(place, hostsOf(place.addresses).filter((host) => !isLoopback(host)));
}

/** The URL of a node for a client on the machine with these addresses. @throws never */
export function httpFrom(machine: readonly string[], place: HttpPlace): string {
  const isHere = URL.canParse(place.http) &&
    hostsOf(machine).includes(new URL(place.http).hostname.replace(/^\[|\]$/g, ""));
  return isHere ? httpAt(place, ["127.0.0.1", "::1"]) : place.http;
}

/** Where peers dial a node: at the URL that its operator chose, then at its multiaddrs. */
export function dialAddressesOf(
  { http, addresses }: { readonly http: string | null; readonly addresses: readonly string[] },
): readonly string[] {
  const chosen = http === null ? undefined : urlAddress(http);
  if (chosen === undefined || hostsOf([chosen]).some(isLoopback)) return addresses;
  return addresses.some((own) => own.startsWith(chosen)) ? addresses : [chosen, ...addresses];
}

/** Whether a `Host` header names the node's HTTP port. @throws never */
export function isHttpHost(place: HttpPlace, host: string): boolean {
  if (!URL.canParse(place.http) || !URL.canParse(`http://${host}`)) return false;
  const name = new URL(`http://${host}`).hostname.replace(/^\[|\]$/g, "");
  return new URL(httpAt(place, [name])).host === host.toLowerCase();
}

/** The IP addresses and names in multiaddrs, each once. @throws never */
export function hostsOf(addresses: readonly string[]): readonly string[] {
  return [...new Set(addresses.flatMap((address) => address.split("/")[2] ?? []))];
}

function hostsWith(addresses: readonly string[], port: string): readonly string[] {
  return hostsOf(addresses.filter((address) => address.includes(`/tcp/${port}/ws`)));
}
