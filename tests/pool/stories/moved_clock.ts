// Moves the wall clock of a test outside the simulator, so that days can pass at once.

/** The wall clock of this process, until it is disposed. */
export class MovedClock {
  /** How far it is ahead of the real time. */
  aheadMs = 0;
  readonly #patches = new DisposableStack();

  constructor() {
    const [RealDate, realFetch] = [Date, fetch];
    const now = () => RealDate.now() + this.aheadMs;
    const MovedDate = new Proxy(RealDate, {
      construct: (real, args) => Reflect.construct(real, args.length ? args : [now()]),
      get: (real, key) => key === "now" ? now : Reflect.get(real, key),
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
