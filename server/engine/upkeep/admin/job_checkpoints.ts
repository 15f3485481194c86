// Keeps the checkpoints of one job, and limits how often they are written. They are stored among
// the job's parameters.

import * as v from "valibot";
import type { Checkpoints } from "../replication/checkpoints.ts";

interface CheckpointPorts {
  readonly now: () => number;
  /** Writes the job's row, including serialize(). */
  readonly write: () => Promise<void>;
}

const writeEveryMs = 10_000;
/** A large checkpoint is written less often, so that it takes a small share of the disk's time. */
const writtenBytesPerMs = 20;

/** The checkpoints of one job. */
export class JobCheckpoints implements Checkpoints {
  readonly #ports: CheckpointPorts;
  readonly #states = new Map<string, () => unknown>();
  #writtenAt: number;
  #writtenBytes = 0;
  #isDirty = false;

  /** `saved` is an earlier result of serialize(). */
  constructor(saved: unknown, ports: CheckpointPorts) {
    this.#ports = ports;
    this.#writtenAt = ports.now();
    const states = typeof saved === "string" ? JSON.parse(saved) : {};
    for (const [pass, state] of Object.entries(states)) this.#states.set(pass, () => state);
  }

  load<State>(pass: string, schema: v.GenericSchema<unknown, State>): State | undefined {
    const result = v.safeParse(schema, this.#states.get(pass)?.());
    return result.success ? result.output : undefined;
  }

  async save(pass: string, stateOf: () => unknown): Promise<void> {
    const isNew = !this.#states.has(pass);
    this.#states.set(pass, stateOf);
    this.#isDirty = true;
    const waitMs = writeEveryMs + this.#writtenBytes / writtenBytesPerMs;
    if (isNew || Math.abs(this.#ports.now() - this.#writtenAt) >= waitMs) await this.flush();
  }

  /** Writes any unsaved state now. */
  async flush(): Promise<void> {
    if (!this.#isDirty) return;
    this.#isDirty = false;
    this.#writtenAt = this.#ports.now();
    await this.#ports.write();
  }

  /** Returns undefined if there are no checkpoints. */
  serialize(): string | undefined {
    if (this.#states.size === 0) return undefined;
    const states = this.#states.entries().map(([pass, stateOf]) => [pass, stateOf()]);
    const text = JSON.stringify(Object.fromEntries(states));
    this.#writtenBytes = text.length;
    return text;
  }
}
