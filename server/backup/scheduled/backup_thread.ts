// The main thread's end of backup_worker.ts. Backups run in a worker so that encryption does not
// delay requests, and so that a node loads the backup code only while it uses it.

import { messageOf, SkyringError } from "../../../shared/base/errors.ts";
import type { BackupOperations, ProgressState } from "./backup_operations.ts";
import type { FromWorker, ToWorker } from "./backup_worker.ts";
import { within } from "../../platform/work/until_aborted.ts";
import { interruptedError } from "../../../shared/backup/backup_report.ts";
import { backupStopMsMax } from "../../../shared/backup/run_times.ts";

/** Serves the worker's requests to the pool. */
export type PoolFetch = (request: Request) => Promise<Response>;

/** A backup worker thread. Disposal kills it abruptly, which the backup format tolerates. */
export class BackupThread implements Disposable {
  progress: ProgressState | undefined;
  readonly #worker = new Worker(new URL("./backup_worker.ts", import.meta.url), { type: "module" });
  readonly #waiting = new Map<number, PromiseWithResolvers<unknown>>();
  readonly #closed = new AbortController();
  #lastId = 0;
  #stopping: Promise<void> | undefined;

  constructor(fetch: PoolFetch) {
    this.#worker.onerror = (event) => {
      event.preventDefault();
      this.#terminate(event.message);
    };
    this.#worker.onmessage = ({ data }: MessageEvent<FromWorker>) => {
      if (data.kind === "progress") return void (this.progress = data.progress);
      if (data.kind === "fetch") return void this.#serve(data, fetch);
      const waiting = this.#waiting.get(data.id);
      this.#waiting.delete(data.id);
      if (data.kind === "result") waiting?.resolve(data.value);
      else waiting?.reject(new SkyringError("bad_setting", data.message));
    };
  }

  /**
   * Runs a backup operation in the worker.
   * @throws {SkyringError} bad_setting if the operation fails; conflict after stop()
   */
  run<Name extends keyof BackupOperations>(
    name: Name,
    input: Parameters<BackupOperations[Name]>[0],
  ): ReturnType<BackupOperations[Name]> {
    const [id, waiting] = [++this.#lastId, Promise.withResolvers<unknown>()];
    this.#waiting.set(id, waiting);
    if (this.#closed.signal.aborted) waiting.reject(this.#closed.signal.reason);
    this.#post({ kind: "run", id, name, input });
    return waiting.promise as ReturnType<BackupOperations[Name]>;
  }

  /** Fails all operations with this message, lets the worker save its work, and terminates it. */
  stop(message: string = interruptedError): Promise<void> {
    return this.#stopping ??= this.#saveAndTerminate(message);
  }

  [Symbol.dispose](): void {
    this.#terminate(interruptedError);
  }

  async #saveAndTerminate(message: string): Promise<void> {
    const operations = [...this.#waiting.values()];
    const saved = this.run("stop", undefined).catch(() => undefined);
    this.#close(message, operations);
    await within(saved, backupStopMsMax);
    this.#terminate(message);
  }

  #terminate(message: string): void {
    this.#close(message, this.#waiting.values());
    this.#worker.terminate();
  }

  #close(message: string, operations: Iterable<PromiseWithResolvers<unknown>>): void {
    this.#closed.abort(new SkyringError("conflict", message));
    for (const { reject } of operations) reject(this.#closed.signal.reason);
  }

  async #serve(
    { id, url, init }: Extract<FromWorker, { kind: "fetch" }>,
    fetch: PoolFetch,
  ): Promise<void> {
    if (this.#closed.signal.aborted) return;
    try {
      const response = await fetch(new Request(url, { ...init, signal: this.#closed.signal }));
      const [{ status, headers }, body] = [response, await response.arrayBuffer()];
      this.#post({ kind: "response", id, body, init: { status, headers: [...headers] } });
    } catch (error) {
      this.#post({ kind: "failure", id, message: messageOf(error) });
    }
  }

  #post(message: ToWorker): void {
    if (!this.#closed.signal.aborted) this.#worker.postMessage(message);
  }
}
