// Tells the pool that this computer is in sync, for the user's list of computers. A report that
// does not arrive never affects the sync: nodes of earlier releases have no such route.

import { hostname } from "node:os";
import { sha256Text, toHex } from "../../../../shared/base/hash.ts";
import {
  syncNameLengthMax,
  type SyncReport,
  syncReportEveryMs,
} from "../../../../shared/people/sync_report.ts";
import type { Command } from "../base/command.ts";
import type { SyncSession } from "./sync_pass.ts";
import type { RunResult } from "./sync_rounds.ts";

const answerMsMax = 3_000;

/** The reports of one `sync` command. */
export class SyncReporter implements Disposable {
  readonly #command: Command;
  readonly #session: Pick<SyncSession, "root" | "folder">;
  #timer: ReturnType<typeof setInterval> | undefined;
  /** Of the last pass; undefined while it runs, or if it did not finish. */
  #outcome: Pick<SyncReport, "failed" | "isWaiting"> | undefined;
  /** The outcome in the last report, as JSON. */
  #reported: string | undefined;

  constructor(command: Command, session: Pick<SyncSession, "root" | "folder">) {
    this.#command = command;
    this.#session = session;
  }

  /** Suspends the reports until the pass ends, so that one that hangs does not look healthy. */
  beginPass(): void {
    this.#outcome = undefined;
  }

  /** Notes the result of a pass, or undefined if it failed as a whole. @throws never */
  async note(
    result: Pick<RunResult, "failed"> & { readonly refusal: unknown } | undefined,
  ): Promise<void> {
    this.#outcome = result &&
      { failed: result.failed.length, isWaiting: result.refusal !== undefined };
    this.#timer ??= setInterval(() => {
      // If a pass is running, the report stays due until its end.
      this.#reported = undefined;
      void this.#send();
    }, syncReportEveryMs);
    if (JSON.stringify(this.#outcome) !== this.#reported) await this.#send();
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
  }

  async #send(): Promise<void> {
    const [{ client, args: { flags } }, { root, folder }] = [this.#command, this.#session];
    if (this.#outcome === undefined) return;
    const json: SyncReport = {
      id: toHex(sha256Text(`${hostname()}:${root}`)).slice(0, 16),
      computer: hostname().slice(0, syncNameLengthMax),
      folder: flags.has("hide-names") ? "" : folder.slice(0, syncNameLengthMax),
      isContinuous: !flags.has("once"),
      ...this.#outcome,
    };
    this.#reported = JSON.stringify(this.#outcome);
    await client.json("POST", "/api/syncs", { json, patienceMs: 0, quietMs: answerMsMax })
      .catch(() => undefined);
  }
}
