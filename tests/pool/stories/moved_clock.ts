// Replaces the wall clock of the test process, so that days can pass at once, and so that each
// node in the process can have its own clock.

import { AsyncLocalStorage } from "node:async_hooks";
import type { EventEmitter } from "node:events";
import { Server, Socket } from "node:net";

/** The wall clock of this process, until it is disposed. */
export class MovedClock {
  /** How far it is ahead of the real time. */
  aheadMs = 0;
  readonly #skewMs = new AsyncLocalStorage<number>();
  readonly #skews = new WeakMap<EventEmitter, number>();
  readonly #patches = new DisposableStack();

  constructor() {
    const [RealDate, realFetch] = [Date, fetch];
    // Bind `Date.now` to the calling node's clock skew when the property is read. A node may store
    // the function, and call it later outside that node's async context.
    const clockOfCaller = () => {
      const skewMs = this.#skewMs.getStore() ?? 0;
      return () => RealDate.now() + this.aheadMs + skewMs;
    };
    const MovedDate = new Proxy(RealDate, {
      construct: (real, args) => Reflect.construct(real, args.length ? args : [clockOfCaller()()]),
      get: (real, key) => key === "now" ? clockOfCaller() : Reflect.get(real, key),
    });
    this.#patch(globalThis, "Date", MovedDate);
    // The runtime writes the `Date` header by its own clock, and `backup` compares the two.
    this.#patch(globalThis, "fetch", async (...args: Parameters<typeof fetch>) => {
      const response = await realFetch(...args);
      if (this.aheadMs === 0) return response;
      const headers = new Headers(response.headers);
      headers.set("date", new Date().toUTCString());
      return Object.defineProperty(response, "headers", { value: headers });
    });
    const bindEvents = (emitter: EventEmitter) => this.#bindEvents(emitter);
    for (
      const [prototype, key] of [[Server.prototype, "listen"], [
        Socket.prototype,
        "connect",
      ]] as const
    ) {
      const open = Reflect.get(prototype, key);
      this.#patch(prototype, key, function (this: EventEmitter, ...args: unknown[]) {
        bindEvents(this);
        return Reflect.apply(open, this, args);
      });
    }
  }

  /** Runs `start`, and all async work that it causes, with `skewMs` added to the clock. */
  withSkew<Result>(skewMs: number, start: () => Result): Result {
    return this.#skewMs.run(skewMs, start);
  }

  /** The skew of the node that opened or accepted a connection. */
  skewOf(socket: Socket): number | undefined {
    return this.#skews.get(socket);
  }

  /**
   * Makes an emitter's listeners run with the current node's clock skew. The runtime propagates
   * async context through promises and timers, but not through socket events.
   */
  #bindEvents(emitter: EventEmitter): void {
    const [skewMs, emit] = [this.#skewMs.getStore(), emitter.emit.bind(emitter)];
    if (skewMs === undefined) return;
    this.#skews.set(emitter, skewMs);
    emitter.emit = (event, ...args) =>
      this.withSkew(skewMs, () => {
        if (event === "connection") this.#bindEvents(args[0]);
        return emit(event, ...args);
      });
  }

  #patch(target: object, key: string, value: unknown): void {
    const original = Reflect.get(target, key);
    Reflect.set(target, key, value);
    this.#patches.defer(() => void Reflect.set(target, key, original));
  }

  [Symbol.dispose](): void {
    this.#patches.dispose();
  }
}
