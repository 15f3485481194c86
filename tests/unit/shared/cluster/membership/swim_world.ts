// Many SWIM nodes in virtual time, with delay, loss, cuts, kills, clean leaves and restarts. During
// a stop (SIGSTOP), messages wait until the node runs again. The same seed gives the same history.

import { asNodeId, type NodeId } from "../../../../../shared/base/ids.ts";
import { swimPeriodMs } from "../../../../../shared/base/limits.ts";
import { createPrng, type Prng } from "../../../../../shared/base/prng.ts";
import type { SwimMessage } from "../../../../../shared/cluster/membership/swim_message.ts";
import {
  createSwim,
  type Swim,
  type SwimInput,
} from "../../../../../shared/cluster/membership/swim.ts";
import type { Liveness } from "../../../../../shared/cluster/membership/status.ts";
import { encodeSwimMessage } from "../../../../../shared/cluster/membership/swim_codec.ts";
import type { SwimTiming } from "../../../../../shared/cluster/membership/swim_core.ts";

const tickMs = 100;

interface Node {
  swim: Swim;
  boot: number;
  running: "yes" | "stopped" | "dead";
  /** Added to the world's time, since clocks need not agree. */
  readonly skew: number;
  waiting: { readonly from: NodeId; readonly message: SwimMessage }[];
  bytes: number;
  messages: number;
  ticks: number;
}

interface Event {
  readonly at: number;
  readonly order: number;
  readonly run: () => void;
}

/** One change of belief: `by` now believes that `id` is `state`. */
export interface Sighting {
  readonly at: number;
  readonly by: NodeId;
  readonly id: NodeId;
  readonly state: Liveness;
}

export interface WorldOptions {
  readonly nodes: number;
  readonly seed: number;
  readonly loss?: number;
  /** Whether nodes skip the ticks of a rest, as idle ones do. */
  readonly isIdle?: boolean;
  readonly delayMs?: readonly [number, number];
  readonly profileBytes?: number;
  readonly timing?: SwimTiming;
}

/** A world of nodes that all know each other. Their ids are n0, n1 ... */
export class World {
  readonly prng: Prng;
  readonly ids: NodeId[];
  readonly sightings: Sighting[] = [];
  /** Whether a message may pass. Both directions are asked. */
  passes: (from: NodeId, to: NodeId) => boolean = () => true;
  /** More delay for a message, as on a busy machine. */
  lagMs: (from: NodeId, to: NodeId) => number = () => 0;
  now = 0;
  largest = 0;
  readonly #nodes = new Map<NodeId, Node>();
  readonly #options: WorldOptions;
  #events: Event[] = [];
  #order = 0;

  constructor(options: WorldOptions) {
    this.#options = options;
    this.prng = createPrng(options.seed);
    this.ids = Array.from({ length: options.nodes }, (_, index) => asNodeId(`n${index}`));
    for (const id of this.ids) {
      this.#nodes.set(id, this.#freshNode(id, 1));
      this.step(id, { kind: "members", ids: this.ids });
      const body = new Uint8Array(options.profileBytes ?? 0);
      if (options.profileBytes !== undefined) this.step(id, { kind: "profile", body });
      this.#tickLater(id, this.prng.between(0, tickMs));
    }
  }

  node(id: NodeId): Node {
    const node = this.#nodes.get(id);
    if (node === undefined) throw new Error(`no node ${id}`);
    return node;
  }

  /** The states that a node believes the others are in. */
  view(id: NodeId): Map<NodeId, Liveness> {
    return new Map(this.node(id).swim.beliefs().map((belief) => [belief.id, belief.state]));
  }

  after(delayMs: number, run: () => void): void {
    const event = { at: this.now + delayMs, order: this.#order++, run };
    let low = 0;
    let high = this.#events.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const other = this.#events[middle] as Event;
      if (other.at > event.at || (other.at === event.at && other.order > event.order)) {
        low = middle + 1;
      } else high = middle;
    }
    this.#events.splice(low, 0, event);
  }

  run(ms: number): void {
    const until = this.now + ms;
    for (let next = this.#events.at(-1); next !== undefined && next.at <= until;) {
      this.#events.pop();
      this.now = next.at;
      next.run();
      next = this.#events.at(-1);
    }
    this.now = until;
  }

  /**
   * Runs until a condition holds. @returns the milliseconds that it took, or undefined after `most`
   */
  runUntil(condition: () => boolean, most: number): number | undefined {
    const start = this.now;
    while (this.now - start < most) {
      if (condition()) return this.now - start;
      this.run(50);
    }
    return condition() ? this.now - start : undefined;
  }

  kill(id: NodeId): void {
    this.node(id).running = "dead";
  }

  restart(id: NodeId): void {
    this.#nodes.set(id, this.#freshNode(id, this.node(id).boot + 1));
    this.step(id, { kind: "members", ids: this.ids });
    this.#tickLater(id, this.prng.between(0, tickMs));
  }

  stop(id: NodeId): void {
    this.node(id).running = "stopped";
  }

  /** Lets a stopped node go on. It handles the waiting messages first, or after one late tick. */
  resume(id: NodeId): void {
    const node = this.node(id);
    node.running = "yes";
    if (this.prng.chance(0.5)) this.step(id, { kind: "tick" });
    const waiting = node.waiting;
    node.waiting = [];
    for (const { from, message } of waiting) this.step(id, { kind: "message", from, message });
  }

  step(id: NodeId, input: SwimInput): void {
    const node = this.node(id);
    if (input.kind === "tick") node.ticks++;
    for (const output of node.swim.step(input, this.now + node.skew)) {
      if (output.kind === "changed") {
        this.sightings.push({ at: this.now, by: id, id: output.id, state: output.state });
      }
      if (output.kind === "send") this.#carry({ from: id, to: output.to, message: output.message });
    }
  }

  #freshNode(id: NodeId, boot: number): Node {
    const { timing } = this.#options;
    const swim = createSwim({
      ...(timing && { timing }),
      self: id,
      boot,
      prng: createPrng(this.prng.int(2 ** 32)),
    });
    const skew = this.prng.int(2 ** 40);
    return { swim, boot, running: "yes", skew, waiting: [], bytes: 0, messages: 0, ticks: 0 };
  }

  #tickLater(id: NodeId, delayMs: number, skipped = 0): void {
    const node = this.node(id);
    this.after(delayMs, () => {
      if (node !== this.#nodes.get(id) || node.running === "dead") return;
      if (this.#options.isIdle && (skipped + 1) * tickMs < swimPeriodMs && node.swim.rest()) {
        return this.#tickLater(id, tickMs, skipped + 1);
      }
      if (node.running === "yes") this.step(id, { kind: "tick" });
      this.#tickLater(id, tickMs);
    });
  }

  #carry(letter: { from: NodeId; to: NodeId; message: SwimMessage }): void {
    const { from, to, message } = letter;
    const sender = this.node(from);
    const size = encodeSwimMessage(message).length;
    this.largest = Math.max(this.largest, size);
    sender.bytes += size;
    sender.messages += 1;
    if (this.prng.chance(this.#options.loss ?? 0) || !this.passes(from, to)) return;
    const [least, most] = this.#options.delayMs ?? [1, 20];
    this.after(this.prng.between(least, most) + this.lagMs(from, to), () => {
      const receiver = this.#nodes.get(to);
      if (receiver === undefined || receiver.running === "dead") return;
      if (receiver.running === "stopped") receiver.waiting.push({ from, message });
      else this.step(to, { kind: "message", from, message });
    });
  }
}
