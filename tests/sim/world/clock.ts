// Clocks and timers in virtual time, and constant answers about the machine's load.

import nodeProcess from "node:process";
import { DatabaseSync } from "node:sqlite";
import type { Overrides } from "./overrides.ts";
import { currentProcess, type Process, type Timer } from "./world.ts";

type Callback = (...args: unknown[]) => void;

/** Real milliseconds, for limiting a campaign from inside the simulator. */
export const realNow = performance.now.bind(performance);

export function simulateClock(overrides: Overrides): void {
  overrides.methods(Date, {
    now: ({ world, machine }) => Math.floor(world.epochMs + world.now + machine.skewMs),
  });
  const construct = (real: DateConstructor, args: unknown[]) =>
    Reflect.construct(real, args.length > 0 ? args : [Date.now()]);
  overrides.value(globalThis, "Date", new Proxy(Date, { construct }));
  overrides.methods(performance, { now: ({ world }) => world.now });
  const clear = (_: Process, timeout?: Timeout) => timeout instanceof Timeout && timeout.close();
  overrides.methods(globalThis, {
    setTimeout: (process, action: Callback, ms, ...args) =>
      new Timeout(process, ms, () => action(...args)).refresh(),
    setInterval(process, action: Callback, ms, ...args) {
      const timeout = new Timeout(process, ms, () => {
        timeout.refresh();
        action(...args);
      });
      return timeout.refresh();
    },
    setImmediate: (process, action: Callback, ...args) => process.after(0, () => action(...args)),
    clearTimeout: clear,
    clearInterval: clear,
  });
  overrides.methods(AbortSignal, {
    timeout(process, ms) {
      const late = new AbortController();
      process.setTimer(ms, () => late.abort(new DOMException("Signal timed out", "TimeoutError")));
      return late.signal;
    },
  });
  overrides.methods(Deno, {
    unrefTimer() {},
    osUptime: ({ machine }) => Math.floor(machine.uptimeMs / 1_000),
    loadavg: () => [0, 0, 0],
  });
  const { pid } = Deno;
  overrides.property(Deno, "pid", { get: () => currentProcess()?.pid ?? pid });
  overrides.methods(nodeProcess, { resourceUsage: () => ({ fsRead: NaN }) });
  simulateSqlClock(overrides);
}

/** SQLite's own unixepoch() asks the operating system. */
function simulateSqlClock(overrides: Overrides): void {
  const { prepare } = DatabaseSync.prototype;
  const replaced = new WeakSet<DatabaseSync>();
  overrides.methods(DatabaseSync.prototype, {
    prepare(_, sql: string, ...options) {
      if (sql.includes("unixepoch()") && !replaced.has(this)) {
        replaced.add(this);
        this.function("unixepoch", () => Math.floor(Date.now() / 1_000));
      }
      return prepare.call(this, sql, ...options);
    },
  });
}

class Timeout {
  #timer: Timer | undefined;

  constructor(readonly process: Process, readonly ms: number, readonly action: () => void) {}

  refresh(): this {
    this.close();
    this.#timer = this.process.setTimer(Math.max(1, this.ms || 0), () => {
      this.process.world.counts.timers++;
      this.action();
    });
    return this;
  }

  close(): void {
    if (this.#timer !== undefined) this.#timer.action = undefined;
  }

  unref(): this {
    return this;
  }
}
