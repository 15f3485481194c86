// Keeps conversions within the free room. A content lies in the pool twice until its old form is
// collected, and people convert when the pool is nearly full. So conversions run in batches of
// about a third of the free room, with a collection after each. Uploads keep the rest.

import { SkyringError } from "../../../../shared/base/errors.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import type { Conversion } from "../../../../shared/upkeep/policies/conversion.ts";
import { type Form, formWords } from "../../../../shared/upkeep/policies/form.ts";
import type { Clock } from "../../../platform/work/clock.ts";
import { orAborted } from "../../../../shared/peer/wait.ts";

export interface BatchPorts {
  /** Bytes of files that still fit in a form, as the members last said. */
  readonly roomFor: (form: Form) => number;
  /** Why there is no such room at all, if full members are the reason. */
  readonly whyFull?: (form: Form) => string | undefined;
  /** Removes unused blocks on all nodes, as collectAll() does. */
  readonly collect: (signal: AbortSignal) => Promise<string | void>;
  readonly clock: Clock;
}

/** Members tell their used space within this time. */
const toldMs = 3_000;
/** Blocks that were used lately outlast a collection, so a later one may free more. */
const collectAgainMs = 30_000;

/** The batches of one node. */
export class Batches {
  readonly #ports: BatchPorts;
  /** Bytes of files whose conversion has begun since the last collection, or runs still. */
  #begun = 0;
  #running = 0;
  #collectedAt = -Infinity;
  #collecting: { readonly done: Promise<string>; readonly signal: AbortSignal } | undefined;

  constructor(ports: BatchPorts) {
    this.#ports = ports;
  }

  /** Runs a conversion once there is room for it. @throws {SkyringError} full; as collect() */
  async run(
    { size, to }: Pick<Conversion, "size" | "to">,
    { work, signal }: { readonly work: () => Promise<void>; readonly signal: AbortSignal },
  ): Promise<void> {
    const { roomFor, whyFull, clock } = this.#ports;
    if (this.#collecting !== undefined) await this.#share(signal);
    const mayFree = this.#begun > this.#running ||
      clock.now() - this.#collectedAt >= collectAgainMs;
    // The room may not show this batch yet, so it counts twice.
    if (2 * this.#begun + size > roomFor(to) && mayFree) await this.#share(signal);
    const room = roomFor(to) - this.#running;
    if (size > room) {
      const text = `Cannot store ${formatSize(size)} as ${formWords(to)} in addition to ` +
        "the unconverted data: " +
        (whyFull?.(to) ?? `there is space for only ${formatSize(Math.max(0, room))}`);
      throw new SkyringError("full", text);
    }
    this.#begun += size;
    this.#running += size;
    try {
      await work();
    } finally {
      this.#running -= size;
    }
  }

  /**
   * Removes the old forms. @returns what stays of them, as the end of a note
   * @throws {SkyringError} unavailable; the signal's reason
   */
  async collect(signal: AbortSignal): Promise<string> {
    // One that is under way may have begun before the caller's last conversion. Its error goes to
    // those who wait for it; the next collection tells this caller if the cause lasts.
    await orAborted(this.#collecting?.done.catch(() => undefined) ?? Promise.resolve(""), signal);
    return await this.#share(signal);
  }

  /** Joins a collection, or begins one. If its caller is cancelled, the others begin again. */
  async #share(signal: AbortSignal): Promise<string> {
    for (;;) {
      const shared = this.#collecting ??= {
        signal,
        done: this.#collect(signal).finally(() => this.#collecting = undefined),
      };
      try {
        return await orAborted(shared.done, signal);
      } catch (error) {
        if (signal.aborted || !shared.signal.aborted) throw error;
      }
    }
  }

  async #collect(signal: AbortSignal): Promise<string> {
    const { collect, clock } = this.#ports;
    const ended = this.#begun - this.#running;
    const kept = await collect(signal);
    this.#begun -= ended;
    await clock.sleep(toldMs, signal);
    this.#collectedAt = clock.now();
    return kept ?? "";
  }
}
