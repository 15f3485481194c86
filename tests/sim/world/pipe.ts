// One direction of a connection. Like TCP, a pipe keeps its own messages in order and retransmits
// them through a partition. Pipes overtake each other.

import type { Process } from "./world.ts";

const retransmitMs = 200;

export class Pipe {
  readonly #queue: { dueAt: number; deliver: () => void }[] = [];

  constructor(readonly from: Process, readonly to: Process) {}

  /** Calls `deliver` in the receiving process once `bytes` have arrived. */
  send(bytes: number, deliver: () => void): void {
    const { network, now } = this.from.world;
    const ms = network.transitMs(this.from.machine, this.to.machine, bytes);
    if (this.#queue.push({ dueAt: now + ms, deliver }) === 1) this.to.after(ms, this.#arrive);
  }

  readonly #arrive = (): void => {
    const { network, now } = this.from.world;
    if (network.isCut(this.from.machine, this.to.machine)) {
      return void this.to.after(retransmitMs, this.#arrive);
    }
    const [first, next] = [this.#queue.shift(), this.#queue[0]];
    if (next !== undefined) this.to.after(next.dueAt - now, this.#arrive);
    first?.deliver();
  };
}
