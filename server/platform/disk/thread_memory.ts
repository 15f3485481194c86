// Questions to a worker thread and its answers, through memory that both threads share. A round
// trip by postMessage() costs four times as much, most of it in the event loop of the worker.
//
// Invariant: the memory belongs to one thread at a time, and its first word says to which one.

import { Buffer } from "node:buffer";
import { assert } from "../../../shared/base/assert.ts";

/** A value for a statement. Integers above 2^53 are bigint. */
export type SqlValue = null | number | bigint | string | Uint8Array;

const turns = { asker: 0, worker: 1 } as const;
const tags = { null: 0, number: 1, bigint: 2, text: 3, blob: 4 } as const;
/** The turn and the number of values. */
const headBytes = 8;
/** After this time without a question, the worker runs its event loop, where V8 frees memory. */
const blockedMs = 200;

/** The most bytes that a value takes in the memory. A bigint must fit 64 bits. */
export function sharedBytesOf(value: SqlValue): number {
  assert(typeof value !== "bigint" || value === BigInt.asIntN(64, value), "integers have 64 bits");
  if (typeof value === "string") return 5 + 3 * value.length;
  return value instanceof Uint8Array ? 5 + value.length : 9;
}

/** One thread's view of the shared memory. One thread asks, and the other one serves. */
export class ThreadMemory {
  readonly #head: Int32Array;
  readonly #view: DataView;
  readonly #bytes: Uint8Array;
  readonly #texts: Buffer;

  /** @param memory new and empty; only the pages that a question reaches take space */
  constructor(memory: SharedArrayBuffer) {
    this.#head = new Int32Array(memory, 0, 2);
    this.#view = new DataView(memory);
    this.#bytes = new Uint8Array(memory);
    this.#texts = Buffer.from(memory);
  }

  /**
   * Asks the worker. The next question must wait for this answer, and then overwrites its blobs.
   * If the worker has ended, no answer comes. @throws {RangeError} the values do not fit
   */
  async ask(question: readonly SqlValue[]): Promise<SqlValue[]> {
    this.#write(question, turns.worker);
    // The notify() of the previous answer may arrive late, and end this wait too early.
    do {
      await Atomics.waitAsync(this.#head, 0, turns.worker).value;
    } while (Atomics.load(this.#head, 0) === turns.worker);
    return this.#read();
  }

  /**
   * Answers questions while `goesOn` is true. Blobs are valid only while `answer` runs.
   * @throws as `answer` does
   */
  async serve(
    answer: (question: readonly SqlValue[]) => readonly SqlValue[],
    goesOn: () => boolean,
  ): Promise<void> {
    while (goesOn()) {
      if (Atomics.wait(this.#head, 0, turns.asker, blockedMs) === "timed-out") {
        await Atomics.waitAsync(this.#head, 0, turns.asker).value;
      }
      if (Atomics.load(this.#head, 0) === turns.asker) continue;
      this.#write(answer(this.#read()), turns.asker);
    }
  }

  #write(values: readonly SqlValue[], next: number): void {
    let at = headBytes;
    for (const value of values) {
      if (at + sharedBytesOf(value) > this.#bytes.length) {
        throw new RangeError(`Cannot pass more than ${this.#bytes.length} bytes to another thread`);
      }
      at = this.#put(value, at);
    }
    this.#head[1] = values.length;
    Atomics.store(this.#head, 0, next);
    Atomics.notify(this.#head, 0);
  }

  /** @returns the place after the value */
  #put(value: SqlValue, at: number): number {
    const view = this.#view;
    if (typeof value === "string" || value instanceof Uint8Array) {
      let { length } = value;
      if (typeof value === "string") length = this.#texts.write(value, at + 5);
      else this.#bytes.set(value, at + 5);
      view.setUint8(at, typeof value === "string" ? tags.text : tags.blob);
      view.setUint32(at + 1, length);
      return at + 5 + length;
    }
    view.setUint8(at, value === null ? tags.null : tags[typeof value as "number" | "bigint"]);
    if (typeof value === "bigint") view.setBigInt64(at + 1, value);
    else view.setFloat64(at + 1, value ?? 0);
    return at + 9;
  }

  #read(): SqlValue[] {
    const view = this.#view;
    const values: SqlValue[] = [];
    for (let at = headBytes, left = this.#head[1] ?? 0; left > 0; left--) {
      const tag = view.getUint8(at);
      if (tag === tags.text || tag === tags.blob) {
        const start = at + 5;
        at = start + view.getUint32(at + 1);
        const isText = tag === tags.text;
        values.push(
          isText ? this.#texts.toString("utf8", start, at) : this.#bytes.subarray(start, at),
        );
        continue;
      }
      if (tag === tags.bigint) values.push(view.getBigInt64(at + 1));
      else values.push(tag === tags.null ? null : view.getFloat64(at + 1));
      at += 9;
    }
    return values;
  }
}
