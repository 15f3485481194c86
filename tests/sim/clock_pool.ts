// Machines with clocks that can be set, each with one node that consists of the real trusted clock,
// clock watch and control channel. Without consensus and disks, a day costs a few milliseconds.

import { ClockWatch } from "../../server/engine/cluster/consensus/clock_watch.ts";
import { TrustedClock } from "../../server/engine/cluster/consensus/trusted_clock.ts";
import { Control } from "../../server/engine/upkeep/admin/control.ts";
import { firstEvidence, type TimeEvidence } from "../../shared/base/trusted_time.ts";
import {
  decodeControlReply,
  encodeControlRequest,
} from "../../shared/upkeep/admin/control_message.ts";

const signal = new AbortController().signal;

/** A kernel with its wall clock. Several nodes on one host are containers. */
export interface Host {
  /** How far its clock is ahead of the true time. */
  skewMs: number;
  bootedAt: number;
  boots: number;
}

export interface NodeOptions {
  readonly id: string;
  readonly host: Host;
  /** What a time namespace adds to the host's uptime. */
  readonly uptimeOffsetMs: number;
}

/** Each node has a zone of its own. */
export class ClockPool {
  trueMs = Date.UTC(2030, 0, 1);
  readonly nodes: ClockNode[] = [];

  get running(): ClockNode[] {
    return this.nodes.filter(({ clock }) => clock !== undefined);
  }
}

export class ClockNode {
  /** Undefined while the node is stopped. */
  clock: TrustedClock | undefined;
  /** Undefined for a new data folder. */
  saved: TimeEvidence | undefined;
  #watch: ClockWatch | undefined;
  #handle;
  #hasCrashed = false;

  constructor(readonly pool: ClockPool, readonly options: NodeOptions) {}

  readonly wall = (): number => this.pool.trueMs + this.options.host.skewMs;
  readonly uptime = (): number =>
    this.pool.trueMs - this.options.host.bootedAt + this.options.uptimeOffsetMs;

  /** Whether it has compared its clock, and would delete what has expired. */
  get mayDelete(): boolean {
    return this.#watch !== undefined && this.#watch.fault() === undefined;
  }

  start(): void {
    const { pool, wall, uptime, options: { host } } = this;
    const running = () => pool.trueMs;
    const clock = this.clock = new TrustedClock({
      saved: this.saved ??= firstEvidence(wall()),
      followsCrash: this.#hasCrashed,
      save: (saved) => Promise.resolve(void (this.saved = saved)),
      wall,
      running,
      uptime,
      bootId: `${pool.nodes.findIndex((node) => node.options.host === host)}/${host.boots}`,
      shared: () => undefined,
    });
    const others = (nodes: ClockNode[]) => nodes.filter((node) => node !== this);
    this.#watch = new ClockWatch({
      peers: () => others(pool.running),
      members: () => others(pool.nodes),
      ask: (peer) => peer.answer("clock"),
      isElsewhere: () => true,
      trustedClock: clock,
      clock: { follow() {} },
      now: wall,
      monotonic: running,
    });
    new Control({
      channel: { handle: (handler) => this.#handle = handler },
      now: wall,
      clockEvidence: () => clock.evidence(),
    });
  }

  async stop({ crashes }: { readonly crashes: boolean }): Promise<void> {
    if (!crashes) await this.clock?.save();
    this.#hasCrashed = crashes;
    this.clock = this.#watch = undefined;
  }

  /** Compares the clocks, and saves what has changed. */
  async compare(): Promise<void> {
    await this.#watch.worker().step(signal);
    await this.clock.review();
  }

  async answer(kind: string) {
    return decodeControlReply(await this.#handle("", encodeControlRequest({ kind }))).body;
  }
}
