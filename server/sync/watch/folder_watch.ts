// `watch`: hands each file of a pool folder to a handler, once it has stopped changing.
//
// Invariant: a version is saved as handled only after its handler has succeeded. A crash therefore
// repeats at most one file, and skips none. A file that fails is retried, and blocks no other.

import { backoffMs } from "../../../shared/base/backoff.ts";
import { messageOf } from "../../../shared/base/errors.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import { changeWaitSecondsMax } from "../../../shared/api/change_answers.ts";
import type { SkyringClient } from "../../../web/client/skyring_client.ts";
import { CliFailure, retryMessageOf } from "../../command/cli_failure.ts";
import { type FailedFile, isFailureOfPool } from "../../command/command.ts";
import { ReaderGone } from "../../command/terminal.ts";
import { RemoteTree } from "../remote_tree.ts";
import type { SyncContext } from "../sync_context.ts";
import type { Unhandled, WatchPosition } from "./watch_position.ts";

/** A file that has stopped changing. `name` is its full name in the pool. */
export interface ArrivedFile extends Pick<Unhandled, "name" | "cid" | "size" | "modifiedAt"> {}

export interface WatchOptions extends Pick<SyncContext, "client" | "reconnect" | "signal" | "now"> {
  readonly folder: string;
  readonly position: WatchPosition;
  readonly settleMs: number;
  /** Whether a new position counts the folder's present files as handled. */
  readonly skipsExisting: boolean;
  /** A CliFailure ends the watch. After any other error, the file is tried again. */
  readonly handle: (file: ArrivedFile) => Promise<void>;
  readonly warn: (line: string) => void;
}

/** The outcome of one visit to each unhandled file. */
interface Sweep {
  readonly count: number;
  readonly failed: readonly FailedFile[];
  /** The files that have not stopped changing. */
  readonly restless: readonly string[];
  /** When the next file is due, in monotonic time. */
  readonly dueAt: number;
}

const retryDelays = { firstMs: 5_000, maxMs: 15 * 60_000 };
const outageDelays = { firstMs: 1_000, maxMs: 30_000 };
/** A file is handled only if the feed was read this recently. */
const freshMs = 1_000;
/** A busy folder must not cause a sweep for each file. */
const gatherMs = 250;
/** A time further ahead comes from a wrong clock, and must not delay its file. */
const clockSkewMs = 10 * 60_000;

/** Watches one folder. */
export class FolderWatch {
  readonly #options: WatchOptions;
  readonly #context: { client: SkyringClient } & Pick<WatchOptions, "signal" | "now">;
  readonly #remote: RemoteTree;
  /** The failures of the last sweep, by name and CID. */
  #retries = new Map<string, { readonly count: number; readonly at: number }>();
  #readAt = -Infinity;

  constructor(options: WatchOptions) {
    const { client, signal, now, folder, position: { state } } = options;
    this.#options = options;
    this.#context = { client, signal, now };
    this.#remote = new RemoteTree(this.#context, { folder, state, closesGaps: false });
  }

  /** Handles the present files, after waiting for those that have just changed. */
  async runOnce(): Promise<Pick<Sweep, "count" | "failed">> {
    const { now, signal, settleMs } = this.#options;
    const first = await this.#sweep({ retries: false });
    if (first.restless.length === 0) return first;
    const end = now() + settleMs + gatherMs;
    await waitFor(end - now(), signal);
    const second = await this.#sweep({ retries: false });
    const awaited = new Set(first.restless);
    const late = second.restless.filter((name) => awaited.has(name))
      .map((name) => ({ name, error: new Error("it is still changing") }));
    const failed = [...first.failed, ...second.failed, ...late];
    return { count: first.count + second.count + late.length, failed };
  }

  /** Runs until the signal aborts. It waits out every failure of the pool. */
  async run(): Promise<void> {
    const { signal, warn, reconnect } = this.#options;
    for (let outages = 0; !signal.aborted;) {
      try {
        const { dueAt } = await this.#sweep({ retries: true });
        outages = 0;
        await this.#awaitChange(dueAt);
      } catch (error) {
        if (signal.aborted) return;
        if (!isFailureOfPool(error)) throw error;
        if (outages === 0) warn(retryMessageOf(error));
        await waitFor(backoffMs(outages++, outageDelays), signal);
        // The user may have logged in again, with a new key or address.
        this.#context.client = await reconnect?.().catch(() => undefined) ?? this.#context.client;
      }
    }
  }

  async #sweep({ retries }: { readonly retries: boolean }): Promise<Sweep> {
    const { folder, position, settleMs, now, signal, warn } = this.#options;
    const [failed, restless] = [new Array<FailedFile>(), new Array<string>()];
    const failures = new Map<string, { count: number; at: number }>();
    let [count, dueAt] = [0, Infinity];
    await this.#readChanges();
    const { changes } = this.#remote;
    for (const file of position.unhandled()) {
      signal.throwIfAborted();
      const [name, key] = [`${folder}/${file.name}`, `${file.cid} ${file.name}`];
      let retry = this.#retries.get(key);
      if (retry === undefined || retries && retry.at <= now()) {
        if (now() - this.#readAt > freshMs) await this.#readChanges();
        const ageMs = this.#remote.poolTime - file.modifiedAt;
        if (!position.isCurrent(file) || ageMs < settleMs && ageMs > -clockSkewMs) {
          dueAt = Math.min(dueAt, this.#readAt + settleMs - ageMs);
          restless.push(name);
          continue;
        }
        count++;
        const error = await this.#handle(file);
        if (error === undefined) continue;
        const earlier = retry?.count ?? 0;
        retry = { count: earlier + 1, at: now() + backoffMs(earlier, retryDelays) };
        failed.push({ name, error });
        if (retries) warn(`${name}: ${messageOf(error)}; trying again later`);
      }
      failures.set(key, retry);
      dueAt = Math.min(dueAt, retry.at);
    }
    this.#retries = failures;
    // A change that was read during the sweep may concern a name that it had passed.
    return { count, failed, restless, dueAt: this.#remote.changes === changes ? dueAt : now() };
  }

  /** @returns the handler's error, if it has failed */
  async #handle(file: Unhandled): Promise<unknown> {
    const { folder, position, handle, signal } = this.#options;
    const { name, cid, size, modifiedAt } = file;
    try {
      await handle({ name: `${folder}/${name}`, cid, size, modifiedAt });
    } catch (error) {
      signal.throwIfAborted();
      if (error instanceof CliFailure || error instanceof ReaderGone) throw error;
      return error;
    }
    position.markHandled(file);
    position.save();
  }

  async #readChanges(): Promise<void> {
    const { position, skipsExisting, now } = this.#options;
    const [{ changes }, { isNew }] = [this.#remote, position];
    await this.#remote.update();
    this.#readAt = now();
    if (isNew && skipsExisting && !position.wasDamaged) {
      for (const file of position.unhandled()) position.markHandled(file);
    }
    // A cursor also advances with changes elsewhere in the pool, which must not wake the disk.
    if (isNew || this.#remote.changes !== changes) position.save();
  }

  async #awaitChange(dueAt: number): Promise<void> {
    const { folder, position: { state: { cursor } }, now, signal } = this.#options;
    const waitMs = Math.max(0, Math.min(changeWaitSecondsMax * 1_000, dueAt - now()));
    // The next sweep reads the page again, and deals with any error.
    const pauseMs = await this.#context.client.files.changes(`${folder}/`, { cursor, waitMs })
      .then(() => gatherMs, () => outageDelays.firstMs);
    await waitFor(pauseMs, signal);
  }
}
