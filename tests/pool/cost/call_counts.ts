// Counts calls of the product's own functions with V8's precise coverage.

import { Session } from "node:inspector";
import type { Profiler } from "node:inspector";

const root = new URL("../../..", import.meta.url).href;

export class CallCounter {
  readonly #session = new Session();

  constructor() {
    this.#session.connect();
    this.#session.post("Profiler.enable");
    this.#session.post("Profiler.startPreciseCoverage", { callCount: true, detailed: false });
  }

  /** The calls since the last take(), by source directory. */
  async take(): Promise<Record<string, number>> {
    const scripts = await new Promise<Profiler.ScriptCoverage[]>((resolve, reject) =>
      this.#session.post(
        "Profiler.takePreciseCoverage",
        (error, coverage) => error ? reject(error) : resolve(coverage.result),
      )
    );
    const calls: Record<string, number> = {};
    for (const { url, functions } of scripts) {
      const module = /^(server|shared|web)\/.*(?=\/)/.exec(url.replace(root, ""))?.[0];
      if (module === undefined) continue;
      for (const { ranges } of functions) calls[module] = (calls[module] ?? 0) + ranges[0].count;
    }
    return calls;
  }

  [Symbol.dispose](): void {
    this.#session.post("Profiler.stopPreciseCoverage");
    this.#session.disconnect();
  }
}
