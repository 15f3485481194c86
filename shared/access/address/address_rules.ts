// The pool's default mDNS name and port, and the advice for an address that depends on one machine.

import type { NodeReport } from "../../cluster/membership/node_report.ts";
import type { Advice } from "../../upkeep/health/problem.ts";

/** A node that is online. `host` and `port` are those of its URL, unless that is on loopback. */
export interface AddressedNode {
  readonly name: string;
  readonly host: string;
  readonly port: number;
  readonly mdns: NodeReport["mdns"];
}

interface AddressFacts {
  /** The host of the URL that an admin has set. */
  readonly customHost: string | undefined;
  readonly lan: { readonly name: string; readonly port: number } | undefined;
  readonly nodes: readonly AddressedNode[];
}

/** Leaves space for a suffix in a DNS label. */
const groupCharactersMax = 50;
/** How long other devices get to dispute a new mDNS name. A busy one may miss the first query. */
const disputeMs = 4_000;
/** How long a new mDNS name waits for the next node that "Open to my network" restarts. */
const openingMs = 120_000;
const setAddress = "run `skyring address URL` with a DNS name or load balancer for several nodes.";

/** The mDNS name for a --group, with a suffix if the plain name is taken. */
export function defaultLanName(group: string, suffix = ""): string {
  const words = `${group.slice(0, groupCharactersMax)} ${suffix}`.toLowerCase().match(/[a-z\d]+/g);
  return `${words?.join("-") ?? "skyring"}.local`;
}

/** The port that most nodes use. In a tie, the lowest. */
export function commonPort(nodes: readonly AddressedNode[]): number | undefined {
  return [...Map.groupBy(nodes, ({ mdns, port }) => mdns?.port ?? port)]
    .sort(([port, some], [otherPort, others]) => others.length - some.length || port - otherPort)
    .at(0)?.[0];
}

/**
 * How long a pool answers a new name before it stores it permanently. Members that are not on the
 * network yet may still change the common port, so the pool gives them time.
 */
export function nameTrialMs(nodes: readonly AddressedNode[], memberCount: number): number {
  return nodes.length < memberCount ? openingMs : disputeMs;
}

/** Explains why the pool's address would not survive the loss of a machine, if that is so. */
export function addressAdvice({ customHost, lan, nodes }: AddressFacts): Advice[] {
  const advise = (message: string, action: string): Advice[] =>
    new Set(nodes.map(({ host }) => host)).size > 1
      ? [{ code: "single_address", message, action }]
      : [];
  if (customHost !== undefined) {
    const [only, second] = nodes.filter(({ host }) => host === customHost);
    if (only === undefined || second !== undefined) return [];
    const action = lan !== undefined && nodes.some(({ mdns }) => mdns?.state === "standby")
      ? `Run \`skyring address --unset\` to use ${lan.name}, or ${setAddress}`
      : `To avoid that, ${setAddress}`;
    return advise(`The pool's address depends on ${only.name}.`, action);
  }
  if (lan === undefined) {
    // The pool will store the name that a node is answering.
    if (nodes.some(({ mdns }) => mdns?.state === "answering")) return [];
    return advise(
      "The pool has no address of its own, so each link and drive depends on one machine.",
      `Allow mDNS on the local network, or ${setAddress}`,
    );
  }
  // Just after a rename, nodes still report on the previous name.
  if (nodes.some(({ mdns }) => mdns?.name !== undefined && mdns.name !== lan.name)) return [];
  const states = nodes.flatMap(({ mdns }) => mdns?.state ?? []);
  if (states.includes("conflict")) {
    const message = `Another device or pool uses ${lan.name}, so links name a single node.`;
    const action = "Choose another name with `skyring address NAME.local`.";
    return [{ code: "name_conflict", message, action }];
  }
  const ports = nodes.flatMap(({ mdns }) => mdns?.port ?? []);
  if (ports.length > 0 && !ports.includes(lan.port)) {
    const message = `No node answers ${lan.name} on port ${lan.port}, so links name a single node.`;
    const action = `If the port has changed, run \`skyring address ${lan.name}\`.`;
    return [{ code: "single_address", message, action }];
  }
  if (states.length > 1 && states.includes("standby")) return [];
  const otherPorts = nodes.filter(({ mdns }) => mdns !== undefined && mdns.port !== lan.port)
    .slice(0, 3).map(({ name, mdns }) => ` ${name} uses port ${mdns?.port}.`);
  return advise(
    `No second machine can take over ${lan.name}:${lan.port}.${otherPorts.join("")}`,
    `Run two machines on one network with --port ${lan.port} and UDP port 5353 open, or ` +
      setAddress,
  );
}
