// The local networks on which this machine can answer an mDNS name, and which visitors are on them.

import { hostname, networkInterfaces } from "node:os";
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

/** The host that a visitor used, and the visitor's IP address. */
export interface DirectVisit {
  readonly host: string;
  readonly peer: string;
}

/** This machine's interfaces on private networks, without VPNs and internal bridges. */
export function lanInterfaces(all = networkInterfaces()): LanInterface[] {
  return Object.entries(all).flatMap(([label, addresses = []]) => {
    // An alias such as eth0:1 is listed without its interface's hardware address.
    const name = label.replace(/:\w+$/, "");
    const siblings = all[name] ?? addresses;
    const mac = siblings[0]?.mac ?? tunnelMac;
    if (internalBridge.test(name) || hostOnlyAdapter.test(name)) return [];
    if (mac === tunnelMac || virtualBoxMac.test(mac)) return [];
    const linkLocal = siblings.find(({ address }) => address.startsWith("fe80:"));
    const zone = Deno.build.os === "windows" ? String(linkLocal?.scopeid) : name;
    const ipv6Zone = linkLocal && zone;
    return addresses.flatMap(({ address: ip, cidr }) =>
      cidr && !cidr.endsWith("/32") && isInRanges(ip, lanRanges) ? [{ ip, cidr, ipv6Zone }] : []
    );
  });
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
