// Answers the pool's name on one network interface, or stands by while another node does.
//
// A node takes the name after several probes that nobody answers. It probes at its start, when a
// member fails, and when a client's query gets no response, so an idle pool sends nothing.
// Source: RFC 6762, sections 6 to 10

import type { RemoteInfo } from "node:dgram";
import {
  type Claimant,
  type ClaimState,
  resolveClaim,
} from "../../../../shared/cluster/membership/name_claim.ts";
import { RecentMap } from "../../../../shared/base/recent_map.ts";
import type { Log } from "../../work/log.ts";
import type { LanInterface } from "../addresses/lan_interfaces.ts";
import {
  mdnsPort,
  type MdnsQuery,
  type MdnsResponse,
  type MdnsSocket,
  openMdnsSocket,
} from "./mdns_socket.ts";

/** Limits how long a client that missed the announcements uses a failed node. */
const ttlSeconds = 10;
const probeCount = 3;
const probeMs = 250;
/** Long enough for another pool's standby to take over first, or for a device to restart. */
const conflictProbeMs = 30_000;
const announcementCount = 3;
/** An announcement flushes only cached records that are over a second old. */
const announcementMs = 1_200;
/** Limits the rate of multicast responses, but lets each probe have one. */
const responseGapMs = 200;
/** The wait for the TXT record of a reflected address. It ends before the remaining probes do. */
const identifyMs = 600;
/** When Avahi repeats a query that it considers unanswered. */
const retryMs = { min: 700, max: 3_000 } as const;
const askersMax = 64;

interface ResponderOptions extends LanInterface {
  readonly name: string;
  readonly pool: string;
  readonly priority: number;
  readonly isMemberAddress: (ip: string) => boolean;
  readonly log: Log;
}

/** Starts probing when it is created. */
export class NameResponder {
  readonly #options: ResponderOptions;
  readonly #openSocket: () => MdnsSocket;
  #socket: MdnsSocket | undefined;
  #state: ClaimState | undefined;
  /** The next probe or announcement. */
  #timer: ReturnType<typeof setTimeout> | undefined;
  #respondedAt = -Infinity;
  /** When each client last asked for an IPv6 address. */
  readonly #askedForIpv6 = new RecentMap<string, number>(askersMax);
  /** A reflected address whose TXT record has been requested. */
  #unidentified: { readonly ip: string; readonly timer: ReturnType<typeof setTimeout> } | undefined;

  constructor(options: ResponderOptions, open: typeof openMdnsSocket = openMdnsSocket) {
    this.#options = options;
    this.#openSocket = () =>
      open(options, {
        name: options.name,
        onQuery: (query, from) => this.#onQuery(query, from),
        onRecords: (records, from) => this.#onRecords(records, from),
        onError: (error) => {
          options.log.warn("mdns_name_failed", { ip: options.ip, error });
          void this.stop();
        },
      });
    this.#socket = this.#openSocket();
    this.probe();
  }

  /** Undefined until the first probes have finished, and after a socket error. */
  get state(): ClaimState | undefined {
    return this.#socket && this.#state;
  }

  /** Takes over the name unless somebody answers it. */
  probe(): void {
    if (this.#state === "answering" || this.#timer !== undefined) return;
    this.#probe(probeCount, this.#state === "conflict" ? conflictProbeMs : probeMs);
  }

  /** Replaces the socket if its interface was recreated, even with the same address. */
  checkSocket(): void {
    if (!this.#socket?.isOrphaned()) return;
    this.#socket.destroy();
    this.#socket = this.#openSocket();
    if (this.#state === "answering") this.#announce(announcementCount);
    else this.probe();
  }

  stop(): Promise<void> {
    const socket = this.#socket;
    this.#socket = undefined;
    clearTimeout(this.#timer);
    this.#stopIdentifying();
    return new Promise((resolve) => socket ? socket.destroy(resolve) : resolve());
  }

  #probe(remaining: number, intervalMs: number): void {
    // Random delays keep standbys from taking over at the same moment.
    this.#schedule(intervalMs * (1 + Math.random()), () => {
      if (remaining === 0) {
        this.#enter("answering");
        return this.#announce(announcementCount);
      }
      this.#probe(remaining - 1, intervalMs);
      this.#socket?.query([{ name: this.#options.name, type: "A" }]);
    });
  }

  #announce(remaining: number): void {
    if (remaining > 1) this.#schedule(announcementMs, () => this.#announce(remaining - 1));
    this.#multicast();
  }

  #onQuery({ id, questions }: MdnsQuery, from: RemoteInfo): void {
    if (this.#state !== "answering") return this.probe();
    if (from.port !== mdnsPort) {
      this.#socket?.respond({ id, questions, ...this.#response({ flush: false }) }, from);
    } else if (questions?.[0]?.type === "AAAA" && this.#isIpv6Retry(from)) {
      // Avahi ignores NSEC, and would wait five seconds. Nodes listen only on IPv4, so it gets that
      // address in IPv6 notation. Clients that accept NSEC do not ask again.
      const { name, ip } = this.#options;
      const data = `::ffff:${ip}`;
      return this.#socket?.respond({
        answers: [{ name, type: "AAAA", ttl: ttlSeconds, flush: true, data }],
      });
    }
    this.#multicast();
  }

  #isIpv6Retry({ address }: RemoteInfo): boolean {
    const now = performance.now();
    const elapsedMs = now - (this.#askedForIpv6.get(address) ?? -Infinity);
    this.#askedForIpv6.set(address, now);
    return elapsedMs >= retryMs.min && elapsedMs <= retryMs.max;
  }

  #onRecords(records: MdnsResponse["answers"], from: RemoteInfo): void {
    const [ip] = records.flatMap((one) => one.type === "A" && one.ttl !== 0 ? [one.data] : []);
    const [text = ""] = records.flatMap((one) => one.type === "TXT" ? [String(one.data)] : []);
    const [, pool, priority] = /^skyring=(\w+),priority=(\d+)$/.exec(text) ?? [];
    if (ip === undefined) return;
    if (pool === undefined && from.address !== ip) return this.#identify(ip);
    if (ip === this.#unidentified?.ip) this.#stopIdentifying();
    if (ip === this.#options.ip && pool === this.#options.pool) return;
    this.#onClaim({ ip, pool, priority: Number(priority) });
  }

  /**
   * Finds out whether a reflected address is a stranger's. A reflector answers from its cache with
   * only the requested record type, even for a node that has just failed.
   */
  #identify(ip: string): void {
    const { name, isMemberAddress } = this.#options;
    if (ip === this.#options.ip || isMemberAddress(ip) || this.#unidentified !== undefined) return;
    const stranger = { ip, pool: undefined, priority: 0 };
    // Asking again would only trigger another response, and so on without end.
    if (this.#state === "conflict") return this.#onClaim(stranger);
    const timer = setTimeout(() => {
      this.#stopIdentifying();
      this.#onClaim(stranger);
    }, identifyMs);
    this.#unidentified = { ip, timer };
    this.#socket?.query([{ name, type: "A" }, { name, type: "TXT" }]);
  }

  #stopIdentifying(): void {
    clearTimeout(this.#unidentified?.timer);
    this.#unidentified = undefined;
  }

  #onClaim(other: Claimant): void {
    const self = { ...this.#options, isAnswering: this.#state === "answering" };
    const next = resolveClaim(self, other);
    if (next !== "answering") this.#enter(next);
    else if (self.isAnswering) this.#announce(announcementCount);
    // Two responders that collide both withdraw, so one of them must take the name back quickly.
    if (next === "conflict" && self.isAnswering) this.#probe(probeCount, probeMs);
    else if (next !== "standby") this.probe();
  }

  #multicast(): void {
    if (performance.now() - this.#respondedAt < responseGapMs) return;
    this.#respondedAt = performance.now();
    this.#socket?.respond(this.#response({ flush: true }));
  }

  #response({ flush }: { readonly flush: boolean }): MdnsResponse {
    const { name, ip, pool, priority } = this.#options;
    const record = { name, ttl: ttlSeconds, flush };
    return {
      answers: [{ ...record, type: "A", data: ip }],
      additionals: [
        { ...record, type: "TXT", data: [`skyring=${pool}`, `priority=${priority}`] },
        // Without this, macOS waits several seconds for an IPv6 address.
        { ...record, type: "NSEC", data: { nextDomain: name, rrtypes: ["A", "TXT"] } },
      ],
    };
  }

  #enter(state: ClaimState): void {
    const { log, name, ip } = this.#options;
    // Each packet can switch between standby and conflict, which would flood the log.
    const wasPassive = this.#state === "standby" || this.#state === "conflict";
    if (!wasPassive || state === "answering") log.info("mdns_name", { name, ip, state });
    this.#state = state;
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }

  #schedule(delayMs: number, action: () => void): void {
    clearTimeout(this.#timer);
    if (this.#socket === undefined) return;
    this.#timer = setTimeout(() => {
      this.#timer = undefined;
      action();
    }, delayMs);
  }
}
