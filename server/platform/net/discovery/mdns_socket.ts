// An mDNS socket for one network interface. By itself, the library sends on only one interface,
// and polls for new ones.

import { createSocket, type RemoteInfo, type Socket } from "node:dgram";
import { once } from "node:events";
// @ts-types="@types/multicast-dns"
import multicastDns from "multicast-dns";
import { isInRanges } from "../addresses/address_ranges.ts";
import type { LanInterface } from "../addresses/lan_interfaces.ts";

/** Queries from any other port come from simple resolvers, which need a unicast response. */
export const mdnsPort = 5353;
const multicastGroup = "224.0.0.251";
const ipv6Group = "ff02::fb";
const discardPort = 9;

export type MdnsQuery = multicastDns.QueryPacket;
export type MdnsResponse = multicastDns.ResponseOutgoingPacket;

/** Sends on one interface. */
export interface MdnsSocket {
  query(questions: multicastDns.QueryOutgoingPacket["questions"]): void;
  /** Without `to`, the response is multicast. */
  respond(response: MdnsResponse, to?: RemoteInfo): void;
  /** Whether the interface was recreated. The socket must then be replaced. */
  isOrphaned(): boolean;
  destroy(onClosed?: () => void): void;
}

interface NameListener {
  readonly name: string;
  onQuery(query: MdnsQuery, from: RemoteInfo): void;
  onRecords(records: MdnsResponse["answers"], from: RemoteInfo): void;
  onError(error: unknown): void;
}

/** Reports the questions and records for one name that come from the interface's subnet. */
export function openMdnsSocket(
  { ip, cidr, ipv6Zone }: LanInterface,
  listener: NameListener,
): MdnsSocket {
  const socket = createSocket({ type: "udp4", reuseAddr: true });
  const ipv4 = joinGroup(socket, { ...listener, group: multicastGroup, local: ip, cidr });
  ipv4.on("response", ({ answers = [], additionals = [] }, from) => {
    const records = [...answers, ...additionals]
      .filter(({ name }) => name.toLowerCase() === listener.name);
    if (records.length === 0 || from.port !== mdnsPort) return;
    if (isInRanges(from.address, [cidr])) listener.onRecords(records, from);
  });
  // Android also asks over IPv6, and waits for that response. Nodes compare claims only over IPv4.
  const ipv6 = ipv6Zone === undefined ? undefined : joinGroup(
    createSocket({ type: "udp6", reuseAddr: true, ipv6Only: true }),
    // Errors are ignored, because the name still resolves without IPv6.
    { ...listener, onError() {}, group: ipv6Group, local: `::%${ipv6Zone}`, cidr: "fe80::/10" },
  );
  return {
    query: (questions) => ipv4.query(questions),
    respond(response, to) {
      if (to?.family !== "IPv6") ipv4.respond(response, to);
      if (to?.family === "IPv4") return;
      // Deno does not report on which interface an IPv6 query arrived. Every responder replies
      // through its own, so that only the reply on the client's network arrives.
      ipv6?.respond(response, to && { ...to, address: `${to.address.split("%")[0]}%${ipv6Zone}` });
    },
    isOrphaned() {
      try {
        socket.addMembership(multicastGroup, ip);
        return true;
      } catch {
        return false; // Joining fails while the earlier membership exists.
      }
    },
    destroy(onClosed) {
      ipv6?.destroy();
      ipv4.destroy(onClosed);
    },
  };
}

/** Returns the IP addresses of the disabled interfaces, which Deno lists like any other. */
export async function findDisabled(interfaces: readonly LanInterface[]): Promise<string[]> {
  const found = await Promise.all(interfaces.map(async ({ ip }) => await canSend(ip) ? [] : [ip]));
  return found.flat();
}

/** Tries to send one byte. Only multicast lets a socket choose its interface. */
async function canSend(ip: string): Promise<boolean> {
  const socket = createSocket("udp4");
  try {
    await once(socket.bind(0, ip), "listening");
    socket.setMulticastInterface(ip);
    return await new Promise((resolve) =>
      socket.send(new Uint8Array(1), discardPort, multicastGroup, (error) => resolve(!error))
    );
  } catch {
    return false; // Some systems already refuse to bind to a disabled interface.
  } finally {
    socket.close();
  }
}

/** Joins `group` on the interface `local`, and reports the queries that come from `cidr`. */
function joinGroup(
  socket: Socket,
  { group, local, cidr, ...listener }: NameListener & Record<"group" | "local" | "cidr", string>,
): multicastDns.MulticastDNS {
  socket.once("listening", () => {
    try {
      socket.addMembership(group, local);
      socket.setMulticastInterface(local);
      socket.setMulticastTTL(255);
      socket.setMulticastLoopback(true);
    } catch (error) {
      listener.onError(error);
    }
  });
  const mdns = multicastDns({ socket, ip: group, multicast: false });
  mdns.on("error", listener.onError);
  mdns.on("query", (query, from) => {
    // A unicast response repeats the questions, so more than one would amplify traffic.
    const question = query.questions?.find(({ name }) => name.toLowerCase() === listener.name);
    if (question === undefined || from.port === 0 || !isInRanges(from.address, [cidr])) return;
    listener.onQuery({ ...query, questions: [question] }, from);
  });
  return mdns;
}
