// Routes the runtime's standard APIs to the simulated process that calls them. Code outside a
// simulated process, such as the test runner, still reaches the real ones.

// deno-lint-ignore-file no-explicit-any
import { currentProcess, type Process } from "./world.ts";

type Simulated = (this: any, process: Process, ...args: any[]) => unknown;

/** Replaced properties. Disposal restores them. */
export class Overrides extends DisposableStack {
  /**
   * Replaces methods of `target`. Each replacement gets the calling process before its arguments.
   */
  methods(target: any, simulated: Record<string, Simulated>): void {
    for (const [name, method] of Object.entries(simulated)) {
      const real = target[name];
      this.value(target, name, function (this: unknown, ...args: unknown[]) {
        const process = currentProcess();
        return process === undefined ? real.apply(this, args) : method.call(this, process, ...args);
      });
    }
  }

  value(target: object, name: PropertyKey, value: unknown): void {
    this.property(target, name, { value, writable: true });
  }

  property(target: object, name: PropertyKey, descriptor: PropertyDescriptor): void {
    const real = Object.getOwnPropertyDescriptor(target, name);
    Object.defineProperty(target, name, { ...descriptor, configurable: true });
    this.defer(() => {
      if (real === undefined) Reflect.deleteProperty(target, name);
      else Object.defineProperty(target, name, real);
    });
  }
}
