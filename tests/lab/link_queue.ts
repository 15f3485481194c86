// One direction of an emulated internet connection: a drop-tail queue, a rate limit, and then the
// propagation delay. It has no clock or I/O; link_main.ts feeds it real Ethernet frames.

/** The properties of a connection. All but the rates apply to each direction. */
export interface LinkShape {
  readonly upMbit: number;
  readonly downMbit: number;
  /** One-way delay. The round trip between two machines is twice the sum of their delays. */
  readonly delayMs: number;
  /** A packet that would wait longer than this in the queue is dropped. */
  readonly queueMs: number;
  /** The probability that a packet is lost, from 0 to 1. */
  readonly loss: number;
}

/** The default properties of an emulated connection: 10 Gbit/s, with no delay or loss. */
export const fastLink: LinkShape = {
  upMbit: 1e4,
  downMbit: 1e4,
  delayMs: 0,
  queueMs: 100,
  loss: 0,
};

/** The packets in transit in one direction. They are never reordered. */
export class LinkQueue {
  shape = fastLink;
  readonly #rate: "upMbit" | "downMbit";
  readonly #packets: { readonly bytes: Uint8Array; readonly dueAt: number }[] = [];
  #busyUntil = 0;

  constructor(rate: "upMbit" | "downMbit") {
    this.#rate = rate;
  }

  /** When the next packet reaches the far end; Infinity if none is in transit. */
  get nextDueAt(): number {
    return this.#packets[0]?.dueAt ?? Infinity;
  }

  /** Accepts or drops a packet. `random` is uniform in [0, 1). */
  send(bytes: Uint8Array, { now, random }: { now: number; random: number }): void {
    const { delayMs, queueMs, loss, [this.#rate]: mbit } = this.shape;
    if (random < loss || this.#busyUntil - now > queueMs) return;
    this.#busyUntil = Math.max(now, this.#busyUntil) + bytes.length * 8 / (mbit * 1_000);
    this.#packets.push({ bytes, dueAt: this.#busyUntil + delayMs });
  }

  /** Removes and returns the packets that have reached the far end. */
  arrivals(now: number): Uint8Array[] {
    const count = this.#packets.findIndex(({ dueAt }) => dueAt > now);
    return this.#packets.splice(0, count < 0 ? Infinity : count).map(({ bytes }) => bytes);
  }
}
