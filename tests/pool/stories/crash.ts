// Crashes a node of this process between two writes. From that moment the node writes no record, so
// it can neither continue nor clean up, and its jobs stay as they were last saved.
//
// The node then closes its files and connections properly. tests/e2e/ has `kill -9` for the rest.

import { SkyringError } from "../../../shared/base/errors.ts";
import type { Value } from "../../../shared/cluster/consensus/value.ts";
import { decodeCurrent } from "../../../shared/files/file_entry.ts";
import { commandFolder, jobFolder, valueHeader } from "../../../shared/names/own_names.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import { Jobs } from "../../../server/engine/upkeep/admin/jobs.ts";
import { BulkJobs } from "../../../server/engine/jobs/bulk/bulk_jobs.ts";
import { Records } from "../../../server/engine/names/records.ts";
import type { LocalNode } from "../local_pool.ts";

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
  #stopped: Promise<void> | undefined;

  private constructor(node: LocalNode) {
    this.#node = node;
  }

  /** Lets the node write `writes` more records of files, and crashes it at the next one. */
  static async after(node: LocalNode, writes: number): Promise<Crash> {
    const [crash, victim] = [new Crash(node), await recordsOf(node)];
    Records.prototype.change = async function (this: Records, key, ...rest) {
      const isFile = this === victim && key.kind === "file";
      if (isFile && crash.written.length >= writes) crash.#stop();
      if (this === victim && crash.#stopped !== undefined) {
        // The jobs of the node must learn of the stop first, or they would record a failure.
        await waitFor(1);
        throw new SkyringError("stopped", "Cannot write: the node has crashed");
      }
      // How often a job saves its progress depends on the speed of the machine.
      const counts = isFile &&
        !(key.name.startsWith(jobFolder) && crash.written.includes(key.name));
      // It counts before it ends, so that a crash can separate two writes of the same page.
      if (counts) crash.written.push(key.name);
      let result;
      try {
        result = await crash.#change.call(this, key, ...rest);
        if (result.ok) crash.#noteRecord(key.name, result.value);
        return result;
      } finally {
        if (counts && !result?.ok) crash.written.splice(crash.written.lastIndexOf(key.name), 1);
      }
    };
    return crash;
  }

  /** Aborts at the crash, so that the client gives up and does not repeat its request. */
  get signal(): AbortSignal {
    return this.#clients.signal;
  }

  /** Waits until a node that has crashed is down. */
  async stopped(): Promise<void> {
    await this.#stopped;
  }

  /** Restarts the node, and holds its jobs back. @returns the function that releases them */
  async restartWithoutJobs(): Promise<() => void> {
    const { resume } = Jobs.prototype;
    const held: Jobs[] = [];
    Jobs.prototype.resume = function (this: Jobs) {
      held.push(this);
    };
    BulkJobs.prototype.sweep = () => Promise.resolve(0);
    await this.#node.start().finally(() => Jobs.prototype.resume = resume);
    return () => {
      BulkJobs.prototype.sweep = this.#sweep;
      for (const jobs of held) jobs.resume();
    };
  }

  #noteRecord(name: string, { deleted, body }: Value): void {
    if (name.startsWith(commandFolder)) this.openCommands[deleted ? "delete" : "add"](name);
    if (!name.startsWith(jobFolder)) return;
    // The record of a job may stay for a while, with the result for its client.
    const hasEnded = deleted || decodeCurrent(body)?.headers?.[valueHeader]?.includes('"ended":');
    this.openJobs[hasEnded ? "delete" : "add"](name);
  }

  #stop(): void {
    this.#stopped ??= this.#node.stop();
    this.#clients.abort();
  }

  [Symbol.dispose](): void {
    Records.prototype.change = this.#change;
    BulkJobs.prototype.sweep = this.#sweep;
  }
}

/** Finds the `Records` of a node by watching which instance serves a read. */
async function recordsOf(node: LocalNode): Promise<Records> {
  const { read } = Records.prototype;
  const readers: Records[] = [];
  Records.prototype.read = function (this: Records, key, options) {
    if (key.name === "crash-probe") readers.push(this);
    return read.call(this, key, options);
  };
  const answer = await node.fetch("/api/files/crash-probe")
    .finally(() => Records.prototype.read = read);
  await answer.body?.cancel();
  if (readers[0] === undefined) throw new Error(`Cannot find the records of ${node.name}`);
  return readers[0];
}
