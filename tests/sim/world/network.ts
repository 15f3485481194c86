// The simulated network: ports, latency, bandwidth and partitions between machines.

import type { Prng } from "../../../shared/base/prng.ts";

export const defaultJitterMs = 0.5;

interface Machine {
  readonly name: string;
  readonly bootedAt: number | undefined;
}

interface Process {
  readonly machine: Machine;
  readonly cleanups: Set<() => void>;
}

/** A machine's connection to the network. */
export interface Uplink {
  /** Added to each message to or from the machine. */
  readonly delayMs?: number;
  /** Its rate in each direction. */
  readonly megabits?: number;
  /** Whether its node queues and paces blocks, as it does for peers on other hosts. */
  readonly isRemote?: boolean;
}

export class Network {
  /** Each message takes a random time up to this, in addition to the delays of the uplinks. */
  jitterMs = defaultJitterMs;
  readonly uplinks = new Map<Machine, Uplink>();
  /** What listens on each port. All machines share one range of ports. */
  readonly listeners = new Map<number, { readonly process: Process }>();
  readonly #partitions = new Set<{ one: readonly Machine[]; other: readonly Machine[] }>();
  readonly #busyUntil = new Map<string, number>();
  #lastPort = 7_000;

  constructor(readonly world: { readonly now: number; readonly prng: Prng }) {}

  freePort(): number {
    return ++this.#lastPort;
  }

  /** Occupies a port until the process ends. @returns a function that frees it */
  listen(port: number, listener: { readonly process: Process }): () => void {
    if (this.listeners.has(port)) throw new Deno.errors.AddrInUse(`Port ${port} is in use`);
    const free = () => void (listener.process.cleanups.delete(free) && this.listeners.delete(port));
    this.listeners.set(port, listener);
    listener.process.cleanups.add(free);
    return free;
  }

  /** Separates two groups of machines until the result is disposed. */
  partition(one: readonly Machine[], other: readonly Machine[]): Disposable {
    const partition = { one, other };
    this.#partitions.add(partition);
    return { [Symbol.dispose]: () => void this.#partitions.delete(partition) };
  }

  isCut(from: Machine, to: Machine): boolean {
    return from.bootedAt === undefined || to.bootedAt === undefined ||
      this.#partitions.values().some(({ one, other }) =>
        one.includes(from) && other.includes(to) || one.includes(to) && other.includes(from)
      );
  }

  /** Reserves bandwidth for a message. @returns the milliseconds until it arrives */
  transitMs(from: Machine, to: Machine, bytes = 0): number {
    const { now, prng } = this.world;
    let [sentAt, latencyMs] = [now, prng.between(0.05, this.jitterMs)];
    for (const [machine, direction] of [[from, "up"], [to, "down"]] as const) {
      const { delayMs = 0, megabits = 1_000 } = this.uplinks.get(machine) ?? {};
      const key = `${machine.name} ${direction}`;
      const until = Math.max(now, this.#busyUntil.get(key) ?? 0) + bytes / (megabits * 125);
      this.#busyUntil.set(key, until);
      sentAt = Math.max(sentAt, until);
      latencyMs += delayMs;
    }
    return sentAt - now + latencyMs;
  }
}
