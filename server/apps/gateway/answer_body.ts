// The body of a node's answer, between its connection and its one reader. The node has to wait when
// the reader does.

import { SkyringError } from "../../../shared/base/errors.ts";
import { KiB } from "../../../shared/base/limits.ts";

const heldBytesMax = 128 * KiB;

/** What a body asks of its connection, as long as bytes are missing. */
export interface BodySource {
  pause(): void;
  resume(): void;
  /** Ends the connection. */
  cut(): void;
}

/** The pieces of a body. next() throws {SkyringError} short_body. */
export class AnswerBody implements AsyncIterableIterator<Uint8Array> {
  readonly #source: BodySource;
  readonly #held: Uint8Array[] = [];
  readonly #onEnd: (() => void)[] = [];
  #heldBytes = 0;
  #isPaused = false;
  #end: { readonly error: SkyringError | undefined } | undefined;
  #reader: PromiseWithResolvers<IteratorResult<Uint8Array>> | undefined;
  #waitingSince = Infinity;

  constructor(source: BodySource) {
    this.#source = source;
  }

  /** Whether no more bytes come from the node. */
  get hasEnded(): boolean {
    return this.#end !== undefined;
  }

  /** How long the reader has waited for the node; below zero while it is busy itself. */
  get waitedMs(): number {
    return performance.now() - this.#waitingSince;
  }

  /** Calls back when no more bytes come from the node, for whatever reason. */
  onEnd(listener: () => void): void {
    if (this.hasEnded) listener();
    else this.#onEnd.push(listener);
  }

  /** Adds a piece that has come. */
  add(piece: Uint8Array): void {
    const reader = this.#takeReader();
    if (reader !== undefined) return reader.resolve({ done: false, value: piece });
    this.#held.push(piece);
    this.#heldBytes += piece.length;
    if (this.#heldBytes < heldBytesMax) return;
    this.#isPaused = true;
    this.#source.pause();
  }

  /** No more pieces come. With a reason, some are missing. */
  end(why?: string): void {
    if (this.hasEnded) return;
    const error = why === undefined
      ? undefined
      : new SkyringError("short_body", `Cannot read body: ${why}`);
    this.#end = { error };
    const reader = this.#takeReader();
    if (error === undefined) reader?.resolve({ done: true, value: undefined });
    else reader?.reject(error);
    for (const listener of this.#onEnd.splice(0)) listener();
  }

  /** Gives up the bytes that have not come, and with them the connection. */
  drop(why = "the rest is no longer needed"): void {
    if (!this.hasEnded) this.#source.cut();
    this.end(why);
  }

  next(): Promise<IteratorResult<Uint8Array>> {
    const value = this.#held.shift();
    if (value !== undefined) {
      this.#heldBytes -= value.length;
      if (this.#isPaused && this.#held.length === 0 && !this.hasEnded) {
        this.#isPaused = false;
        this.#source.resume();
      }
      return Promise.resolve({ done: false, value });
    }
    if (this.#end?.error !== undefined) return Promise.reject(this.#end.error);
    if (this.hasEnded) return Promise.resolve({ done: true, value: undefined });
    this.#waitingSince = performance.now();
    return (this.#reader = Promise.withResolvers()).promise;
  }

  return(): Promise<IteratorResult<Uint8Array>> {
    this.drop();
    return Promise.resolve({ done: true, value: undefined });
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  #takeReader(): PromiseWithResolvers<IteratorResult<Uint8Array>> | undefined {
    const reader = this.#reader;
    this.#reader = undefined;
    this.#waitingSince = Infinity;
    return reader;
  }
}
