// The local networks on which this machine can answer an mDNS name, and which visitors are on them.

import { hostname, networkInterfaces } from "node:os";
import { isInRanges } from "./address_ranges.ts";
import { isLoopback } from "./loopback.ts";

const lanRanges = ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16"];
/** Bridges that lead only to this machine's containers and virtual machines. */
const internalBridge = /^(docker|podman|cni|virbr|lx[cd]br|br-[\da-f]{12}$)/;
/** IP tunnels, such as those of WireGuard and OpenVPN, have no hardware address. */
const tunnelMac = "00:00:00:00:00:00";

/** An IPv4 address of this machine, and its subnet. */
export interface LanInterface {
  readonly ip: string;
  readonly cidr: string;
}

/** The host that a visitor used, and the visitor's IP address. */
export interface DirectVisit {
  readonly host: string;
  readonly peer: string;
}

/** This machine's interfaces on private networks, without VPNs and internal bridges. */
export function lanInterfaces(all = networkInterfaces()): LanInterface[] {
  return Object.entries(all)
    .flatMap(([name, addresses = []]) => internalBridge.test(name) ? [] : addresses)
    .filter(({ address, mac }) => mac !== tunnelMac && isInRanges(address, lanRanges))
    .flatMap(({ address: ip, cidr }) => cidr && !cidr.endsWith("/32") ? [{ ip, cidr }] : []);
}

/** Keeps the first interface of each subnet, so that a node cannot be its own standby. */
export function onePerSubnet(interfaces: readonly LanInterface[]): LanInterface[] {
  return interfaces.filter((one) =>
    one === interfaces.find(({ cidr }) => isInRanges(one.ip, [cidr]))
  );
}

/** Whether a visitor came without a router, VPN or forwarded port, none of which mDNS crosses. */
export function isLanVisit(
  { host, peer }: DirectVisit,
  interfaces: readonly LanInterface[],
): boolean {
  if (isLoopback(host)) return isLoopback(peer);
  const [label] = hostname().toLowerCase().split(".");
  if (host === `${label}.local`) return true;
  const isOwnHost = host === label || interfaces.some(({ ip }) => ip === host);
  return isOwnHost && (isLoopback(peer) || isInRanges(peer, interfaces.map(({ cidr }) => cidr)));
}
