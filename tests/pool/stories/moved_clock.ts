// Lets days pass in no time. The nodes of a story run in this process, so one `Date` is the clock
// of all of them, and of their clients.

/** The wall clock of this process, until it is disposed. */
export class MovedClock {
  /** How far it is ahead of the real time. */
  aheadMs = 0;
  readonly #real = Date;
  readonly #fetch = fetch;

  constructor() {
    const now = () => this.#real.now() + this.aheadMs;
    globalThis.Date = new Proxy(this.#real, {
      construct: (real, args) => Reflect.construct(real, args.length === 0 ? [now()] : args),
      get: (real, key) => key === "now" ? now : Reflect.get(real, key),
    });
    // The runtime writes the `Date` header by its own clock, and `backup` compares the two.
    globalThis.fetch = async (...args) => {
      const response = await this.#fetch.apply(globalThis, args);
      if (this.aheadMs === 0) return response;
      const headers = new Headers(response.headers);
      headers.set("date", new Date().toUTCString());
      return Object.defineProperty(response, "headers", { value: headers });
    };
  }

  [Symbol.dispose](): void {
    globalThis.Date = this.#real;
    globalThis.fetch = this.#fetch;
  }
}
