// An mDNS socket for one network interface. By itself, the library sends on only one interface,
// and polls for new ones.

import { createSocket, type RemoteInfo } from "node:dgram";
import { hostname, networkInterfaces } from "node:os";
// @ts-types="@types/multicast-dns"
import multicastDns from "multicast-dns";
import { isInRanges } from "./address_ranges.ts";

/** Queries from any other port come from simple resolvers, which need a unicast response. */
export const mdnsPort = 5353;
const multicastGroup = "224.0.0.251";
const lanRanges = ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16"];

export type MdnsQuery = multicastDns.QueryPacket;
export type MdnsResponse = multicastDns.ResponseOutgoingPacket;
export type MdnsSocket = Pick<multicastDns.MulticastDNS, "query" | "respond" | "destroy">;

/** An IPv4 address of this machine, and its subnet. */
export interface LanInterface {
  readonly ip: string;
  readonly cidr: string;
}

interface NameListener {
  readonly name: string;
  onQuery(query: MdnsQuery, from: RemoteInfo): void;
  onRecords(records: MdnsResponse["answers"]): void;
  onError(error: unknown): void;
}

/** This machine's interfaces on private networks. */
export function lanInterfaces(): LanInterface[] {
  return Object.values(networkInterfaces()).flatMap((all) => all ?? [])
    .flatMap(({ address: ip, cidr }) => cidr && isInRanges(ip, lanRanges) ? [{ ip, cidr }] : [])
    .filter(({ cidr }) => !cidr.endsWith("/32"));
}

/** The names by which its local network knows this machine. */
export function machineNames(): string[] {
  const [label = ""] = hostname().toLowerCase().split(".");
  return [label, `${label}.local`];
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
    const questions = query.questions?.filter(hasName) ?? [];
    if (questions.length === 0 || from.port === 0 || !isInRanges(from.address, [cidr])) return;
    listener.onQuery({ ...query, questions }, from);
  });
  mdns.on("response", ({ answers = [], additionals = [] }, from) => {
    const records = [...answers, ...additionals].filter(hasName);
    if (records.length > 0 && isInRanges(from.address, [cidr])) listener.onRecords(records);
  });
  return mdns;
}
