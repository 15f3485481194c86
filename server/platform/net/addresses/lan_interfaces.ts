// Classifies this machine's interfaces: which address other devices are given, on which networks it
// can answer an mDNS name, and which visitors are on those.

import { hostname, type NetworkInterfaceInfo, networkInterfaces } from "node:os";
import { isInRanges } from "./address_ranges.ts";
import { isLoopback } from "./loopback.ts";

const lanRanges = ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16"];
/** Bridges that lead only to this machine's containers and virtual machines. */
const internalBridge = /^(docker|podman|cni|virbr|lx[cd]br|br-[\da-f]{12}$)/;
/** The same for WSL, Hyper-V, VirtualBox and VMware. */
const hostOnlyAdapter =
  /^(vEthernet \((WSL|Default Switch)|vboxnet|VirtualBox|vmnet|VMware Network)/;
/** Windows may give VirtualBox's adapter a generic name, such as "Ethernet 2". */
const virtualBoxMac = /^0a:00:27:/;
/** IP tunnels, such as those of WireGuard and OpenVPN, have no hardware address. */
const tunnelMac = "00:00:00:00:00:00";

/** An IPv4 address of this machine, and its subnet. */
export interface LanInterface {
  readonly ip: string;
  readonly cidr: string;
  /** The zone of its link-local IPv6 address, if it has one. */
  readonly ipv6Zone?: string | undefined;
}

interface Adapter {
  readonly name: string;
  readonly kind: "physical" | "tunnel" | "internal";
  readonly addresses: readonly NetworkInterfaceInfo[];
  /** For an alias, the addresses of its interface; otherwise its own. */
  readonly siblings: readonly NetworkInterfaceInfo[];
}

/** The host that a visitor used, and the visitor's IP address. */
export interface DirectVisit {
  readonly host: string;
  readonly peer: string;
}

/** This machine's interfaces on private networks, without VPNs and internal bridges. */
export function lanInterfaces(all = networkInterfaces()): LanInterface[] {
  return adaptersIn(all).flatMap(({ name, kind, addresses, siblings }) => {
    if (kind !== "physical") return [];
    const linkLocal = siblings.find(({ address }) => address.startsWith("fe80:"));
    const zone = Deno.build.os === "windows" ? String(linkLocal?.scopeid) : name;
    const ipv6Zone = linkLocal && zone;
    return addresses.flatMap(({ address: ip, cidr }) =>
      cidr && !cidr.endsWith("/32") && isInRanges(ip, lanRanges) ? [{ ip, cidr, ipv6Zone }] : []
    );
  });
}

/**
 * Sorts hosts by how likely other devices are to reach them: the LAN, any other network, VPNs,
 * internal bridges, and loopback. Hosts of equal rank keep their order.
 */
export function rankHosts(hosts: readonly string[], all = networkInterfaces()): string[] {
  const [lan, adapters] = [lanInterfaces(all), adaptersIn(all)];
  const rankOf = (host: string): number => {
    if (isLoopback(host)) return 5;
    const onLan = lan.find(({ ip }) => ip === host);
    // Interfaces without a carrier are listed too, but usually have no link-local address.
    if (onLan !== undefined) return onLan.ipv6Zone === undefined ? 1 : 0;
    const adapter = adapters.find(({ addresses }) => addresses.some((one) => one.address === host));
    if (adapter?.kind === "internal" || /^(169\.254\.|fe80:)/.test(host)) return 4;
    return adapter?.kind === "tunnel" ? 3 : 2;
  };
  return hosts.toSorted((one, other) => rankOf(one) - rankOf(other));
}

/** Keeps one interface of each subnet, so that a node cannot be its own standby. */
export function onePerSubnet(
  interfaces: readonly LanInterface[],
  disabledIps: readonly string[] = [],
): LanInterface[] {
  return interfaces.filter((one) => {
    const candidates = interfaces.filter(({ cidr }) => isInRanges(one.ip, [cidr]));
    return one === (candidates.find(({ ip }) => !disabledIps.includes(ip)) ?? candidates[0]);
  });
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

function adaptersIn(all: ReturnType<typeof networkInterfaces>): Adapter[] {
  return Object.entries(all).map(([label, addresses = []]) => {
    // An alias such as eth0:1 is listed without its interface's hardware address.
    const name = label.replace(/:\w+$/, "");
    const siblings = all[name] ?? addresses;
    const mac = siblings[0]?.mac ?? tunnelMac;
    // WSL 2 puts a private address on the loopback interface.
    const isInternal = internalBridge.test(name) || hostOnlyAdapter.test(name) ||
      virtualBoxMac.test(mac) || name === "lo";
    const kind = isInternal ? "internal" : mac === tunnelMac ? "tunnel" : "physical";
    return { name, kind, addresses, siblings };
  });
}
