// A cheap model of internet connections. Each site has an uplink and a downlink, and each pair of
// sites one TCP connection per direction. Connections share a link as fluids do (weighted max-min
// fairness), with weights that change, since TCP is unfair over short times. A full link adds its
// queue's delay to everything that crosses it.

import type { Prng } from "../../../shared/base/prng.ts";

/** The rest is headers and acknowledgements. */
const payloadShare = 0.94;
const weightSpread = 1.4;
/** A connection that was idle for this long begins with a slow start of some round trips. */
const idleMs = 1_000;
const slowStartTrips = 4;
/** TCP fills a queue in about this time, and then keeps it between a fifth and full. */
const queueFillMs = 2_000;

/** The connection of one site. Call update() after changing a rate. */
export interface SiteLink {
  upMbit: number;
  downMbit: number;
  /** One way, to the middle of the network. */
  readonly delayMs: number;
  readonly queueMs: number;
}

interface Flow {
  readonly from: number;
  readonly to: number;
  readonly messages: { left: number; readonly onSent: () => void }[];
  weight: number;
  bytesPerMs: number;
  idleSince: number;
  /** Resolves when the connection can take the next message. */
  ready: Promise<void>;
}

/** The network between some sites, on the global timers. */
export class FluidNetwork {
  /** The payload bytes that each site has sent. */
  readonly sentBytes: number[];
  readonly #flows = new Map<string, Flow>();
  /** Since when each full link has been full. */
  #fullSince = new Map<string, number>();
  #updatedAt = performance.now();
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(readonly sites: readonly SiteLink[], readonly prng: Prng) {
    this.sentBytes = sites.map(() => 0);
  }

  minRoundTripMs(one: number, other: number): number {
    return 2 * (this.sites[one].delayMs + this.sites[other].delayMs);
  }

  /** The time that a short message takes now. */
  latencyMs(from: number, to: number): number {
    const queueMs = (site: number, way: string) => {
      const fullMs = performance.now() - (this.#fullSince.get(`${site} ${way}`) ?? Infinity);
      const level = Math.max(0, Math.min(1, fullMs / queueFillMs)) * this.prng.between(0.2, 1);
      return level * this.sites[site].queueMs;
    };
    return this.minRoundTripMs(from, to) / 2 + queueMs(from, "up") + queueMs(to, "down");
  }

  /** Resolves when a short message has arrived. */
  signal(from: number, to: number): Promise<void> {
    return delay(this.latencyMs(from, to));
  }

  /** Resolves when the bytes have arrived, after those that were sent before. */
  async transfer(from: number, to: number, bytes: number): Promise<void> {
    const flow = this.#flows.get(`${from} ${to}`) ??
      { from, to, messages: [], weight: 1, bytesPerMs: 0, idleSince: -Infinity, ready: delay(0) };
    this.#flows.set(`${from} ${to}`, flow);
    if (flow.messages.length === 0 && performance.now() - flow.idleSince > idleMs) {
      flow.idleSince = Infinity;
      flow.ready = delay(slowStartTrips * this.minRoundTripMs(from, to));
    }
    await flow.ready;
    await new Promise<void>((onSent) => {
      flow.messages.push({ left: bytes, onSent });
      this.update();
    });
    await delay(this.minRoundTripMs(from, to) / 2);
  }

  /** Moves the bytes of the time since the last call, and shares the links anew. */
  update(): void {
    const now = performance.now();
    for (const flow of this.#flows.values()) {
      const [message] = flow.messages;
      if (message === undefined) continue;
      const moved = Math.min(message.left, flow.bytesPerMs * (now - this.#updatedAt));
      this.sentBytes[flow.from] += moved;
      message.left -= moved;
      if (message.left >= 1) continue;
      flow.messages.shift()?.onSent();
      flow.weight = weightSpread ** this.prng.between(-1, 1);
      flow.idleSince = now;
    }
    this.#updatedAt = now;
    const active = this.#share();
    const nextMs = Math.min(...active.map((flow) => flow.messages[0].left / flow.bytesPerMs));
    clearTimeout(this.#timer);
    if (nextMs < Infinity) this.#timer = setTimeout(() => this.update(), nextMs);
  }

  /** Raises all rates together, and freezes those on each link that becomes full. */
  #share(): Flow[] {
    for (const flow of this.#flows.values()) flow.bytesPerMs = 0;
    const active = [...this.#flows.values()].filter(({ messages }) => messages.length > 0);
    const links = this.sites.flatMap(({ upMbit, downMbit }, at) => [
      { name: `${at} up`, mbit: upMbit, flows: active.filter(({ from }) => from === at) },
      { name: `${at} down`, mbit: downMbit, flows: active.filter(({ to }) => to === at) },
    ]).filter(({ flows }) => flows.length > 0);
    const before = this.#fullSince;
    this.#fullSince = new Map();
    for (const rising = new Set(active); rising.size > 0;) {
      const [tightest] = links.map(({ name, mbit, flows }) => {
        const used = flows.reduce((sum, flow) => sum + flow.bytesPerMs, 0);
        const open = flows.filter((flow) => rising.has(flow));
        const weight = open.reduce((sum, flow) => sum + flow.weight, 0);
        return { name, open, level: Math.max(0, mbit * 125 * payloadShare - used) / weight };
      }).filter(({ open }) => open.length > 0).sort((one, other) => one.level - other.level);
      this.#fullSince.set(tightest.name, before.get(tightest.name) ?? performance.now());
      for (const flow of tightest.open) {
        flow.bytesPerMs = tightest.level * flow.weight;
        rising.delete(flow);
      }
    }
    return active;
  }
}

/** Resolves after so many milliseconds of the global timers. */
export function delay(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
