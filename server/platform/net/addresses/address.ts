// Addresses: which ones may be dialled, in which order, and which belong to this machine. The
// multiaddr library accepts text that is no valid address, so every address from outside passes
// dialableAddress(). Only TCP and WebSockets over IP or DNS are dialled.

import { peerIdFromString } from "@libp2p/peer-id";
import { isGlobalUnicastIp, isPrivateIp } from "@libp2p/utils";
import { multiaddr } from "@multiformats/multiaddr";
import type { Component, Multiaddr } from "@multiformats/multiaddr";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { asNodeId, type NodeId } from "../../../../shared/base/ids.ts";

const hosts = new Set(["ip4", "ip6", "dns", "dns4", "dns6"]);
/** Reserved ranges that the library counts as global: documentation, benchmarks, translation. */
const documentation = new RegExp(
  "^(" + [
    "192\\.0\\.[02]\\.",
    "198\\.1[89]\\.",
    "198\\.51\\.100\\.",
    "203\\.0\\.113\\.",
    "64:ff9b:",
    "2002:",
    "2001:db8:",
  ].join("|") + ")",
  "i",
);
const dnsName =
  /^(?=.{1,253}$)[a-z0-9]([a-z0-9-]{0,62}[a-z0-9])?(\.[a-z0-9]([a-z0-9-]{0,62}[a-z0-9])?)*\.?$/i;

/** The parts of a dialable address. */
interface Parts {
  readonly host: Component;
  readonly port: number;
  readonly websocket: boolean;
  readonly peerId: string | undefined;
}

/** Splits `/host/tcp/port[/tls]/[ws|wss][/p2p/id]`; undefined for anything else. */
function partsOf(address: Multiaddr): Parts | undefined {
  const [host, tcp, ...rest] = address.getComponents();
  const port = Number(tcp?.value);
  if (host === undefined || !hosts.has(host.name) || tcp?.name !== "tcp") return undefined;
  if (!Number.isInteger(port) || port < 1 || port > 65_535) return undefined;
  const last = rest.at(-1);
  const peerId = last?.name === "p2p" ? last.value : undefined;
  const layers = (peerId === undefined ? rest : rest.slice(0, -1)).map((each) => each.name);
  const shape = layers.join("/");
  const base = { host, port, peerId };
  if (shape === "") return { ...base, websocket: false };
  if (["ws", "wss", "tls/ws"].includes(shape)) return { ...base, websocket: true };
  return undefined;
}

/** A multiaddr from outside; undefined if it must not be dialled. @throws never */
export function dialableAddress(text: string): Multiaddr | undefined {
  let address: Multiaddr;
  let parts: Parts | undefined;
  try {
    address = multiaddr(text);
    parts = partsOf(address);
    if (parts?.peerId !== undefined) peerIdFromString(parts.peerId);
  } catch (thrown) {
    if (thrown instanceof Error) return undefined;
    throw thrown;
  }
  if (parts === undefined || !isHost(parts.host)) return undefined;
  return address;
}

function isHost(host: Component): boolean {
  const value = host.value ?? "";
  if (host.name === "ip4") return !/^(0\.|22[4-9]\.|23\d\.|24\d\.|25\d\.)/.test(value);
  if (host.name === "ip6") return !/^(::$|ff)/i.test(value);
  return dnsName.test(value);
}

/**
 * The multiaddr for an operator's text: a multiaddr, or a node's `http(s)://host:port`, where peers
 * connect too. Noise tells the peer id later. @throws {SkyringError} bad_request when it is neither
 */
export function parseDialTarget(text: string): Multiaddr {
  const written = /^https?:\/\//i.test(text) ? urlAddress(text) : text;
  const address = written === undefined ? undefined : dialableAddress(written);
  if (address === undefined) {
    const message = `Cannot connect to ${text}: it is not a TCP or WebSocket address`;
    throw new SkyringError("bad_request", message, { data: { address: text } });
  }
  return address;
}

/** The WebSocket multiaddr of a node's URL. */
export function urlAddress(text: string): string | undefined {
  if (!URL.canParse(text)) return undefined;
  const url = new URL(text);
  const secure = url.protocol === "https:";
  const port = url.port === "" ? (secure ? "443" : "80") : url.port;
  const name = url.hostname.replace(/^\[|\]$/g, "");
  const host = name.includes(":") ? "ip6" : /^\d+\.\d+\.\d+\.\d+$/.test(name) ? "ip4" : "dns";
  return `/${host}/${name}/tcp/${port}${secure ? "/tls/ws" : "/ws"}`;
}

/** A socket's IP address and port as a multiaddr; undefined if it is not an IP address. */
export function socketMultiaddr(ip: string, port: number): Multiaddr | undefined {
  const plain = ip.startsWith("::ffff:") && ip.includes(".") ? ip.slice("::ffff:".length) : ip;
  if (plain === "") return undefined;
  try {
    return multiaddr(`/${plain.includes(":") ? "ip6" : "ip4"}/${plain}/tcp/${port}`);
  } catch (thrown) {
    if (thrown instanceof Error) return undefined;
    throw thrown;
  }
}

/** Whether an address is always this machine: 127.0.0.0/8, ::1, and the name localhost. */
export function isLoopbackAddress(address: Multiaddr): boolean {
  const host = address.getComponents()[0];
  if (host?.value === undefined || relayOf(address) !== undefined) return false;
  const value = host.value.toLowerCase();
  if (host.name === "ip4") return value.startsWith("127.");
  if (host.name === "ip6") return value === "::1" || value.startsWith("::ffff:127.");
  return host.name.startsWith("dns") && /^localhost\.?$/.test(value);
}

/**
 * Whether an address from a stranger may be dialled. Only global IP addresses are allowed, so
 * strangers cannot use this node to reach its own network. Host names may resolve to anything.
 */
export function isStrangersAddress(address: Multiaddr): boolean {
  const parts = partsOf(address);
  if (parts === undefined || parts.port < 1_024 && parts.port !== 443 && parts.port !== 80) {
    return false;
  }
  const value = parts.host.value ?? "";
  if (documentation.test(value)) return false;
  if (parts.host.name === "ip4") return isHost(parts.host) && isPrivateIp(value) === false;
  return parts.host.name === "ip6" && isGlobalUnicastIp(value);
}

/** Sorts addresses for dialling: TCP before WebSockets, loopback before the rest, relays last. */
export function dialOrder(left: Multiaddr, right: Multiaddr): -1 | 0 | 1 {
  const difference = dialCost(left) - dialCost(right);
  return difference === 0 ? 0 : difference < 0 ? -1 : 1;
}

/** Whether an address is plain TCP, which is faster. @throws never */
export function isPlainTcp(address: Multiaddr): boolean {
  return partsOf(address)?.websocket === false;
}

function dialCost(address: Multiaddr): number {
  if (relayOf(address) !== undefined) return 4;
  return (isPlainTcp(address) ? 0 : 2) + (isLoopbackAddress(address) ? 0 : 1);
}

/** The member through which a relayed connection goes; undefined for a direct one. */
export function relayOf(address: Multiaddr): NodeId | undefined {
  const parts = address.getComponents();
  const at = parts.findIndex(({ name }) => name === "p2p-circuit");
  return at < 0 ? undefined : asNodeId(parts[at - 1]?.value ?? "");
}

/** The peer id at the end of an address, if there is one. */
export function addressPeerId(address: Multiaddr): string | undefined {
  return partsOf(address)?.peerId;
}

/** The IP address or host name of an address. */
export function hostOf(address: Multiaddr): string {
  return address.getComponents()[0]?.value ?? "";
}

/** `host:port`, to compare a dialled address with a listener. */
export function endpointOf(address: Multiaddr): string | undefined {
  const parts = partsOf(address);
  return parts === undefined ? undefined : `${parts.host.value}:${parts.port}`;
}
