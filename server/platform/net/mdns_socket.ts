// An mDNS socket for one network interface. By itself, the library sends on only one interface,
// and polls for new ones.

import { createSocket, type RemoteInfo } from "node:dgram";
// @ts-types="@types/multicast-dns"
import multicastDns from "multicast-dns";
import { isInRanges } from "./address_ranges.ts";
import type { LanInterface } from "./lan_interfaces.ts";

/** Queries from any other port come from simple resolvers, which need a unicast response. */
export const mdnsPort = 5353;
const multicastGroup = "224.0.0.251";

export type MdnsQuery = multicastDns.QueryPacket;
export type MdnsResponse = multicastDns.ResponseOutgoingPacket;
export type MdnsSocket = Pick<multicastDns.MulticastDNS, "query" | "respond" | "destroy">;

interface NameListener {
  readonly name: string;
  onQuery(query: MdnsQuery, from: RemoteInfo): void;
  onRecords(records: MdnsResponse["answers"]): void;
  onError(error: unknown): void;
}

/** Reports the questions and records for one name that come from the interface's subnet. */
export function openMdnsSocket({ ip, cidr }: LanInterface, listener: NameListener): MdnsSocket {
  const socket = createSocket({ type: "udp4", reuseAddr: true });
  socket.once("listening", () => {
    try {
      socket.addMembership(multicastGroup, ip);
      socket.setMulticastInterface(ip);
      socket.setMulticastTTL(255);
      socket.setMulticastLoopback(true);
    } catch (error) {
      listener.onError(error);
    }
  });
  const hasName = ({ name }: { readonly name: string }) => name.toLowerCase() === listener.name;
  const mdns = multicastDns({ socket, multicast: false });
  mdns.on("error", listener.onError);
  mdns.on("query", (query, from) => {
    // A unicast response repeats the questions, so more than one would amplify traffic.
    const questions = query.questions?.filter(hasName).slice(0, 1) ?? [];
    if (questions.length === 0 || from.port === 0 || !isInRanges(from.address, [cidr])) return;
    listener.onQuery({ ...query, questions }, from);
  });
  mdns.on("response", ({ answers = [], additionals = [] }, from) => {
    const records = [...answers, ...additionals].filter(hasName);
    if (records.length === 0 || from.port !== mdnsPort) return;
    if (isInRanges(from.address, [cidr])) listener.onRecords(records);
  });
  return mdns;
}
