// Crashes a simulated node inside an operation. The caller chooses the record at which it happens.
// The seed chooses the disk write within that record's change, and between a kill and a power
// failure. The records of jobs are never left in doubt, so the caller knows which jobs are open.

import type { Value } from "../../../shared/cluster/consensus/value.ts";
import { decodeCurrent } from "../../../shared/files/file_entry.ts";
import { commandFolder, jobFolder, valueHeader } from "../../../shared/names/own_names.ts";
import { Jobs } from "../../../server/engine/upkeep/admin/jobs.ts";
import { BulkJobs } from "../../../server/engine/jobs/bulk/bulk_jobs.ts";
import { Records } from "../../../server/engine/names/records.ts";
import type { LocalNode } from "../local_pool.ts";
import { currentProcess } from "../../sim/world/world.ts";

/** The change of one record passes about this many crash points of a disk. */
const pointsPerRecord = 6;

/** Watches the writes of all nodes until it is disposed. */
export class Crash {
  /** The records of the jobs that have started and not yet ended, on any node. */
  readonly openJobs = new Set<string>();
  /** The same for commands that change accounts, keys or shares. */
  readonly openCommands = new Set<string>();
  /** The names that the node wrote before it crashed. */
  readonly written: string[] = [];
  readonly #node: LocalNode;
  readonly #clients = new AbortController();
  readonly #change = Records.prototype.change;
  readonly #sweep = BulkJobs.prototype.sweep;
  readonly #trackedWrites: Promise<unknown>[] = [];
  #isCrashing = false;

  private constructor(node: LocalNode) {
    this.#node = node;
  }

  /** Lets the node write `writes` more records of files, and crashes it at the next one. */
  static after(node: LocalNode, writes: number): Crash {
    const crash = new Crash(node);
    Records.prototype.change = async function (this: Records, key, ...rest) {
      const isVictim = currentProcess()?.machine === node.machine;
      const isFile = isVictim && key.kind === "file";
      const change = () => crash.#change.call(this, key, ...rest);
      const isTracked = [jobFolder, commandFolder].some((folder) => key.name.startsWith(folder));
      const isDue = crash.#isCrashing || crash.written.length >= writes;
      if (isFile && isDue && !crash.signal.aborted) {
        if (!crash.#isCrashing) void crash.#crashDuring(isTracked ? undefined : change);
        return await new Promise(() => {});
      }
      // A storage policy converts files in the background, which is not part of the operation.
      const isConversion = rest[1]?.keepsTime && new Error().stack?.includes("/converter.ts");
      // How often a job saves its progress depends on the speed of the machine.
      const counts = isFile && !isConversion && !crash.signal.aborted &&
        !(key.name.startsWith(jobFolder) && crash.written.includes(key.name));
      // It counts before it ends, so that a crash can separate two writes of the same page.
      if (counts) crash.written.push(key.name);
      let result;
      try {
        const changed = change();
        if (isVictim && isTracked) crash.#trackedWrites.push(changed);
        result = await changed;
        if (result.ok) crash.#noteRecord(key.name, result.value);
        return result;
      } finally {
        if (counts && !result?.ok) crash.written.splice(crash.written.lastIndexOf(key.name), 1);
      }
    };
    return crash;
  }

  /** Whether the node has crashed, or has finished its jobs without reaching the crash. */
  get isOver(): boolean {
    return this.signal.aborted || !this.#isCrashing && this.openJobs.size === 0;
  }

  /** Aborts at the crash, so that the client gives up and does not repeat its request. */
  get signal(): AbortSignal {
    return this.#clients.signal;
  }

  /** Restarts the node, and holds its jobs back. @returns the function that releases them */
  async restartWithoutJobs(): Promise<() => void> {
    const { resume } = Jobs.prototype;
    const held: (() => void)[] = [];
    Jobs.prototype.resume = function (this: Jobs) {
      // The test's process has the clock and the disk delays of another machine.
      const process = currentProcess();
      held.push(() => process?.run(() => resume.call(this)));
    };
    BulkJobs.prototype.sweep = () => Promise.resolve(0);
    await this.#node.start().finally(() => Jobs.prototype.resume = resume);
    return () => {
      BulkJobs.prototype.sweep = this.#sweep;
      for (const release of held) release();
    };
  }

  #noteRecord(name: string, { deleted, body }: Value): void {
    if (name.startsWith(commandFolder)) this.openCommands[deleted ? "delete" : "add"](name);
    if (!name.startsWith(jobFolder)) return;
    // The record of a job may stay for a while, with the result for its client.
    const hasEnded = deleted || decodeCurrent(body)?.headers?.[valueHeader]?.includes('"ended":');
    this.openJobs[hasEnded ? "delete" : "add"](name);
  }

  async #crashDuring(change: (() => Promise<unknown>) | undefined): Promise<void> {
    this.#isCrashing = true;
    const { machine } = this.#node;
    const { prng, root } = machine.world;
    const crash = () => {
      if (this.signal.aborted) return;
      machine.disk.onWrite = undefined;
      if (prng.chance(0.3)) machine.cutPower();
      else this.#node.kill();
      root.run(() => this.#clients.abort());
    };
    await Promise.allSettled(this.#trackedWrites);
    machine.disk.crashAt(prng.int(pointsPerRecord), crash);
    await Promise.allSettled([change?.()]);
    crash();
  }

  [Symbol.dispose](): void {
    Records.prototype.change = this.#change;
    BulkJobs.prototype.sweep = this.#sweep;
  }
}
