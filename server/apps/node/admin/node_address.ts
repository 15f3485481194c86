// Applies the pool's address to one node: the host names that it accepts and certifies, its mDNS
// responders, and the origin of its links. A pool without a name first claims one on the network,
// and stores it only if nobody else uses it.

import { createHash } from "node:crypto";
import { hostname } from "node:os";
import {
  type AddressedNode,
  commonPort,
  defaultLanName,
  nameTrialMs,
} from "../../../../shared/access/address/address_rules.ts";
import {
  type ClaimState,
  claimStates,
  priorityOf,
} from "../../../../shared/cluster/membership/name_claim.ts";
import { addressFolder } from "../../../../shared/names/own_names.ts";
import { hostName } from "../../../api/http/auth.ts";
import {
  type LanAddress,
  lanUrlOf,
  PoolAddress,
} from "../../../engine/access/address/pool_address.ts";
import { hostsOf } from "../../../platform/net/addresses/http_address.ts";
import { isLoopback } from "../../../platform/net/addresses/loopback.ts";
import {
  type DirectVisit,
  isLanVisit,
  type LanInterface,
  lanInterfaces,
  onePerSubnet,
} from "../../../platform/net/addresses/lan_interfaces.ts";
import { findDisabled } from "../../../platform/net/discovery/mdns_socket.ts";
import { NameResponder } from "../../../platform/net/discovery/name_responder.ts";
import { containerId } from "../../launch/machine.ts";
import type { CommonParts } from "../base/engine_parts.ts";
import type { NodeEngines } from "../engines/node_engines.ts";

const interfaceCheckMs = 10_000;

type AddressParts = CommonParts & { readonly engines: NodeEngines };

/** The pool's address at one node. */
export class NodeAddress {
  readonly pool: PoolAddress;
  readonly #parts: AddressParts;
  readonly #usesMdns: boolean;
  #interfaces: readonly LanInterface[] = [];
  #disabledIps: readonly string[] = [];
  #responders: readonly NameResponder[] = [];
  /** The inputs from which the responders were created, as JSON. */
  #inputs = "";
  #name: string | undefined;
  /** When the interfaces were last read, and the multiaddrs that the node had then. */
  #lastCheck = { at: -Infinity, addresses: "" };
  #suffix = "";
  /** The wait before the proposed name is stored. It restarts when more nodes are open. */
  #trial: { readonly startedAt: number; readonly nodeCount: number } | undefined;

  constructor(parts: AddressParts) {
    const { config, engines: { own }, network: { netmap } } = parts;
    this.#parts = parts;
    // Only the pool CA can certify the name, and mDNS does not leave a container's network.
    this.#usesMdns = !config.noMdns && !isLoopback(config.host) && config.https.length === 0 &&
      config.tlsCert === undefined && !containerId.test(hostname());
    this.pool = new PoolAddress({ own, roster: () => netmap.roster(), nodes: () => this.#nodes() });
  }

  /** @returns its stop function */
  start(): () => Promise<unknown> {
    const { engines, network: { netmap, report }, seat: { port } } = this.#parts;
    this.#acceptHosts();
    engines.catalog.onChange((changes) => {
      if (changes.some(({ entry }) => entry.key.name.startsWith(addressFolder))) {
        this.#acceptHosts();
      }
    });
    netmap.onEvent(({ kind }) => {
      if (kind === "roster") this.#acceptHosts();
      if (kind === "state") this.#responders.forEach((responder) => responder.probe());
    });
    report.add(() => {
      const state = this.#state();
      return this.#interfaces.length === 0
        ? {}
        : { mdns: { port, ...state && { state, name: this.#name } } };
    });
    return () => this.#stopResponders();
  }

  /** Follows changes of the name, the quorum and this node's multiaddrs. */
  update(addresses: readonly string[]): void {
    if (!this.#usesMdns) return;
    const { config, seat, network, log } = this.#parts;
    const { member, readOnly, roster } = network.consensus.status();
    const stored = this.pool.stored().lan;
    const lan = stored ?? this.#proposal();
    const name = member && lan?.port === seat.port ? lan.name : undefined;
    this.#checkInterfaces(addresses);
    const places = onePerSubnet(this.#interfaces, this.#disabledIps);
    const inputs = JSON.stringify([name, readOnly, roster?.lineage, addresses, places]);
    if (inputs === this.#inputs) {
      if (stored === undefined && lan !== undefined && !readOnly) this.#settle(lan);
      return;
    }
    this.#inputs = inputs;
    this.#name = name;
    this.#trial = undefined;
    // New responders probe first, so a node that regains its quorum yields to its successor.
    void this.#stopResponders();
    const priority = priorityOf({ hasQuorum: !readOnly, hasHttps: config.httpsLan });
    this.#responders = name === undefined ? [] : places.map((place) =>
      new NameResponder({
        ...place,
        // An IPv6 query does not show which of an interface's subnets its client is on.
        ipv6Zone: place === places.find(({ ipv6Zone }) => ipv6Zone === place.ipv6Zone)
          ? place.ipv6Zone
          : undefined,
        name,
        pool: this.#poolTag(),
        priority,
        isMemberAddress: (ip) => this.#isMemberAddress(ip),
        log,
      })
    );
  }

  /** An interface can be disabled or recreated without any change to the node's addresses. */
  #checkInterfaces(addresses: readonly string[]): void {
    const check = { at: performance.now(), addresses: addresses.join() };
    const isDue = check.at - this.#lastCheck.at >= interfaceCheckMs;
    if (!isDue && check.addresses === this.#lastCheck.addresses) return;
    this.#lastCheck = check;
    this.#interfaces = lanInterfaces().filter(({ ip }) => hostsOf(addresses).includes(ip));
    this.#responders.forEach((responder) => responder.checkSocket());
    const sharesSubnet = onePerSubnet(this.#interfaces).length < this.#interfaces.length;
    if (sharesSubnet) void findDisabled(this.#interfaces).then((ips) => this.#disabledIps = ips);
  }

  /** Includes offline members, whose records a reflector may still have in its cache. */
  #isMemberAddress(ip: string): boolean {
    const { netmap } = this.#parts.network;
    return (netmap.roster()?.members ?? []).some(({ id }) =>
      hostsOf(netmap.profileOf(id)?.addresses ?? []).includes(ip)
    );
  }

  /** See `HttpConfig.poolOrigin`. */
  originFor(visit: DirectVisit | undefined): { url: string; needsMdns: boolean } | undefined {
    const { url, lan } = this.pool.stored();
    if (url !== undefined) return { url, needsMdns: false };
    if (lan === undefined || visit === undefined || this.#interfaces.length === 0) return;
    if (visit.host !== lan.name && !isLanVisit(visit, this.#interfaces)) return;
    const states = this.#nodes().flatMap(({ mdns }) => mdns?.state ?? []);
    const isAnswered = states.length > 0 && !states.includes("conflict");
    return isAnswered ? { url: lanUrlOf(lan), needsMdns: true } : undefined;
  }

  #proposal(): LanAddress | undefined {
    const { config, engines } = this.#parts;
    const port = engines.sync.synced && this.#interfaces.length > 0 && commonPort(this.#nodes());
    return port ? { name: defaultLanName(config.group, this.#suffix), port } : undefined;
  }

  /** Stores the proposed name once the pool answers it, or proposes another if it is taken. */
  #settle(proposal: LanAddress): void {
    const [state, now] = [this.#state(), performance.now()];
    if (state === "conflict") this.#suffix = this.#poolTag().slice(0, 4);
    const nodes = this.#nodes();
    const memberCount = this.#parts.network.netmap.roster()?.members.length ?? 0;
    if (state === "conflict" || state === undefined) this.#trial = undefined;
    else if (this.#trial === undefined || nodes.length > this.#trial.nodeCount) {
      this.#trial = { startedAt: now, nodeCount: nodes.length };
    } else if (now - this.#trial.startedAt >= nameTrialMs(nodes, memberCount)) {
      this.#trial = undefined;
      this.pool.keepName(proposal)
        .catch((error) => this.#parts.log.debug("mdns_name_not_stored", { error }));
    }
  }

  #acceptHosts(): void {
    const { url, lan } = this.pool.stored();
    this.#parts.network.setPoolHosts([
      ...url === undefined ? [] : [hostName(new URL(url).host)],
      ...lan !== undefined && this.#usesMdns ? [lan.name] : [],
    ]);
  }

  /** A node always answers on a network that it has to itself, so the other states come first. */
  #state(): ClaimState | undefined {
    return claimStates.find((state) => this.#responders.some((one) => one.state === state));
  }

  /** Identifies the pool without disclosing its lineage, from which keys can be derived. */
  #poolTag(): string {
    const lineage = this.#parts.network.consensus.roster()?.lineage;
    return createHash("sha256").update(`mdns name ${lineage}`).digest("hex").slice(0, 16);
  }

  #nodes(): AddressedNode[] {
    const { netmap } = this.#parts.network;
    return netmap.alive().flatMap((id) => netmap.profileOf(id) ?? []).flatMap((profile) => {
      const url = URL.parse(profile.http ?? "");
      if (url === null || isLoopback(url.hostname)) return [];
      const { name, report } = profile;
      return [{ name, host: url.hostname, port: Number(url.port || 80), mdns: report?.mdns }];
    });
  }

  #stopResponders(): Promise<unknown> {
    return Promise.all(this.#responders.map((responder) => responder.stop()));
  }
}
