// The simulator's scheduler: machines, their processes, and one queue of events in virtual time.
// An event runs only after all promise callbacks of the previous one, so the seed alone decides the
// order. The async context records which process is running. docs/internals/simulator.md has more.

import { AsyncLocalStorage } from "node:async_hooks";
import { setImmediate as realTurn } from "node:timers/promises";
import { crc32 } from "node:zlib";
import { createPrng } from "../../../shared/base/prng.ts";
import { createEventQueue } from "../event_queue.ts";
import { Disk } from "./disk.ts";
import { defaultJitterMs, Network } from "./network.ts";

const context = new AsyncLocalStorage<Process>();
/** Every event takes some time, so that a loop which only yields still reaches its deadline. */
const eventMsMin = 0.002;
const firstWallMs = Date.UTC(2030, 0, 1);

/** The simulated process that is running; undefined outside the simulator. */
export function currentProcess(): Process | undefined {
  return context.getStore();
}

/** A computer. Its clock and disk outlive its processes. */
export class Machine {
  /** How far its wall clock is ahead of the world's. */
  skewMs = 0;
  /** The virtual time of its boot; undefined while it has no power. */
  bootedAt: number | undefined = -86_400_000;
  /** Give two machines one ID to make them containers on one host. */
  bootId: string;
  readonly disk: Disk;
  readonly processes = new Set<Process>();
  readonly #suspensions = new Set<{ readonly freezes: (thread: Process) => boolean }>();
  /** The events that came due while their thread was suspended, oldest first. */
  #postponed: DueEvent[] = [];
  #epochAtBoot: number;

  constructor(readonly world: World, readonly name: string) {
    this.bootId = `boot of ${name}`;
    this.disk = new Disk(world, name);
    this.#epochAtBoot = world.epochMs;
  }

  /** Includes the time that the world has skipped, as after a sleep, but not `skewMs`. */
  get uptimeMs(): number {
    const { now, epochMs } = this.world;
    // Setting the clock back does not shorten a real uptime.
    return now - (this.bootedAt ?? 0) + Math.max(0, epochMs - this.#epochAtBoot);
  }

  /** Creates a process, after booting the machine if necessary. */
  spawn(): Process {
    if (this.bootedAt === undefined) this.#epochAtBoot = this.world.epochMs;
    this.bootedAt ??= this.world.now;
    return new Process(this);
  }

  /**
   * Freezes all threads, or those that `freezes` selects, until the result is disposed. Clocks keep
   * running. Like a real event loop, a thread then runs its overdue timers before its waiting I/O.
   */
  suspend(freezes = (_thread: Process) => true): Disposable {
    const suspension = { freezes };
    this.#suspensions.add(suspension);
    return {
      [Symbol.dispose]: () => {
        this.#suspensions.delete(suspension);
        const due = this.#postponed.filter(({ process }) => !this.isSuspended(process));
        this.#postponed = this.#postponed.filter(({ process }) => this.isSuspended(process));
        due.sort((one, other) => Number(other.isTimer) - Number(one.isTimer));
        for (const event of due) this.world.release(event);
      },
    };
  }

  isSuspended(thread: Process): boolean {
    return this.#suspensions.size > 0 &&
      this.#suspensions.values().some(({ freezes }) => freezes(thread));
  }

  postpone(event: DueEvent): void {
    this.#postponed.push(event);
  }

  /** Kills all processes without notice to their peers, and loses some unflushed writes. */
  cutPower(): void {
    this.bootedAt = undefined;
    for (const process of this.processes) process.kill();
    this.disk.loseUnflushed();
  }
}

/** A process, or with `parent` one of its threads. */
export class Process {
  readonly world: World;
  readonly pid: number;
  /** Callbacks that release its files, connections and threads when it is killed. */
  readonly cleanups = new Set<() => void>();
  /** The time until which a blocking fsync delays this thread's messages. */
  busyUntil = 0;
  /** The fetch() that a worker has installed in its own global scope. */
  fetch: typeof fetch | undefined;
  #isKilled = false;

  constructor(readonly machine: Machine, readonly parent?: Process) {
    this.world = machine.world;
    this.pid = parent?.pid ?? 10_000 + this.world.prng.int(90_000);
    machine.processes.add(this);
  }

  get isAlive(): boolean {
    return !this.#isKilled && this.parent?.isAlive !== false;
  }

  /** Runs `action`, and all asynchronous work that it starts, as this process. */
  run<Result>(action: () => Result): Result {
    return context.run(this, action);
  }

  /** Like run(), but rejects if the process is killed before `action` has finished. */
  async call<Result>(action: () => Promise<Result>): Promise<Result> {
    this.assertAlive();
    const { promise, reject } = Promise.withResolvers<never>();
    const onKill = () => reject(new Killed(this));
    this.cleanups.add(onKill);
    return await Promise.race([promise, this.run(action)])
      .finally(() => this.cleanups.delete(onKill));
  }

  /** Runs `action` in this process after `ms`, unless the process has been killed by then. */
  after(ms: number, action: () => void): Timer {
    return this.world.schedule(this, { ms, action, isTimer: false });
  }

  /** Like after(), but for a timer of the program itself, which precedes I/O after a suspension. */
  setTimer(ms: number, action: () => void): Timer {
    return this.world.schedule(this, { ms, action, isTimer: true });
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.after(ms, resolve));
  }

  /** Ends the process as `kill -9` does. */
  kill(): void {
    if (this.#isKilled) return;
    this.#isKilled = true;
    this.machine.processes.delete(this);
    if (this.parent === undefined) this.world.noteKill(this);
    for (const cleanup of this.cleanups) cleanup();
    for (const thread of this.machine.processes) if (thread.parent === this) thread.kill();
  }

  /** A killed process still finishes its current event, but must have no further effect. */
  assertAlive(): void {
    if (!this.isAlive) throw new Killed(this);
  }
}

/** The result of work whose process was killed. */
export class Killed extends Error {
  constructor({ machine }: Process) {
    super(`The process on ${machine.name} was killed`);
  }
}

/** A scheduled action. Remove `action` to cancel it. */
export interface Timer {
  action: (() => void) | undefined;
}

/** A timer, or the completion of some I/O, whose time has come. */
interface DueEvent {
  readonly process: Process;
  readonly isTimer: boolean;
  readonly fire: () => void;
}

/** One simulation. */
export class World {
  prng = createPrng(0);
  network = new Network(this);
  /** The wall clock at virtual time zero. Raising it is like suspending all machines for a time. */
  epochMs = firstWallMs;
  /** The test fails if it is still running at this virtual time. */
  limitMs = 30 * 60_000;
  /** The seed of the last reset. */
  seed = 0;
  /** Selects the saved pool from which a test may start. Undefined: it must form its own. */
  savedPoolSeed: number | undefined;
  /** Set this to open data folders that real nodes wrote, whose keys depend on scrypt's cost. */
  usesRealScrypt = false;
  /** A checksum of all messages, responses and writes so far, with their times. */
  trace = 0;
  /** Receives each line of the trace. */
  onTrace: ((line: string) => void) | undefined;
  /** Called at each reset, to remove what the world keeps outside its temporary folders. */
  onReset: (() => void) | undefined;
  /** `bytes` are those written to files and to SQLite's logs, without its checkpoints. */
  readonly counts = { messages: 0, statements: 0, rows: 0, fsyncs: 0, bytes: 0, timers: 0 };
  /** The process of the test itself. */
  readonly root = new Machine(this, "test").spawn();
  readonly #machines = new Set<Machine>();
  readonly #realWork: Promise<unknown>[] = [];
  #queue = createEventQueue(0);
  #hasFired = false;
  #hasKilled = false;

  /** Virtual milliseconds since the start. */
  get now(): number {
    return this.#queue.now;
  }

  /** Whether another reset would discard nothing that the test has done or configured. */
  get isUnused(): boolean {
    const parts = this.#machines.size + this.#queue.size + this.root.cleanups.size;
    return parts === 0 && this.now === 0 && this.epochMs === firstWallMs &&
      this.network.jitterMs === defaultJitterMs;
  }

  addMachine(name: string): Machine {
    const machine = new Machine(this, name);
    machine.disk.canLosePower = true;
    // Nodes take machines with the same uptime for containers on one host.
    machine.bootedAt = -86_400_000 - 60_000 * this.#machines.size;
    this.#machines.add(machine);
    return machine;
  }

  /** Removes all machines and temporary folders. What follows depends only on the arguments. */
  reset(seed: number, epochMs = firstWallMs): void {
    for (const machine of [...this.#machines, this.root.machine]) {
      for (const process of machine.processes) if (process !== this.root) process.kill();
      machine.disk.dispose();
    }
    for (const cleanup of this.root.cleanups) cleanup();
    this.root.cleanups.clear();
    this.onReset?.();
    this.root.busyUntil = 0;
    this.#machines.clear();
    this.#queue = createEventQueue(0);
    this.seed = seed;
    this.savedPoolSeed = undefined;
    this.prng = createPrng(seed);
    this.network = new Network(this);
    this.epochMs = epochMs;
    this.trace = 0;
  }

  /** Adds an event to the trace. */
  note(text: string, bytes?: Uint8Array): void {
    const content = bytes === undefined ? "" : ` ${bytes.length} B ${crc32(bytes)}`;
    const line = `${this.now.toFixed(3)} ${text}${content}`;
    this.trace = crc32(line, this.trace);
    this.onTrace?.(line);
  }

  noteKill({ machine }: Process): void {
    this.#hasKilled = true;
    this.note(`${machine.name} ends`);
  }

  schedule(
    process: Process,
    { ms, action, isTimer }: { ms: number; action: () => void; isTimer: boolean },
  ): Timer {
    const { machine } = process;
    const timer: Timer = { action };
    const fire = () => {
      if (timer.action === undefined || !process.isAlive) return;
      if (machine.isSuspended(process)) return machine.postpone({ process, isTimer, fire });
      this.#hasFired = true;
      try {
        process.run(timer.action);
      } catch (error) {
        if (process.isAlive) throw error;
      }
    };
    this.#queue.put(this.now + Math.max(eventMsMin, ms), fire);
    return timer;
  }

  /** Runs a postponed event ahead of all events that are not yet due. */
  release({ fire }: DueEvent): void {
    this.#queue.put(this.now, fire);
  }

  /** Stops virtual time until real asynchronous work, such as Web Crypto, has finished. */
  hold<Result>(work: Promise<Result>): Promise<Result> {
    this.#realWork.push(work.catch(() => undefined));
    return (currentProcess() ?? this.root).sleep(0).then(() => work);
  }

  /**
   * Runs events until `test` has finished. @throws what it throws, or any process leaves uncaught
   */
  async run<Result>(test: () => Promise<Result>): Promise<Result> {
    const uncaught: unknown[] = [];
    const onRejection = (event: PromiseRejectionEvent) => {
      event.preventDefault();
      // A process that was killed in this event fails on its closed files.
      if (!this.#hasKilled) uncaught.push(event.reason);
    };
    let hasEnded = false;
    addEventListener("unhandledrejection", onRejection);
    try {
      const result = this.root.run(test);
      result.finally(() => hasEnded = true).catch(() => undefined);
      for (;;) {
        await realTurn();
        if (this.#realWork.length > 0) await Promise.all(this.#realWork.splice(0));
        if (uncaught.length > 0) throw uncaught[0];
        if (hasEnded) return await result;
        for (this.#hasFired = this.#hasKilled = false; !this.#hasFired;) {
          if (!this.#queue.runNext(this.limitMs)) {
            throw new Error("The test is stuck in virtual time");
          }
        }
      }
    } finally {
      this.reset(0);
      await realTurn();
      removeEventListener("unhandledrejection", onRejection);
    }
  }
}
