// Tells the pool how a run goes, for its health and its page. A report that does not arrive never
// stops a run. It has the target's name, and none of its keys.

import { randomBytes } from "node:crypto";
import { hostname } from "node:os";
import { backupListAnswer } from "../../shared/api/backup_answers.ts";
import {
  backupIdOf,
  type BackupNews,
  reportEveryMs,
  reportTextMax,
} from "../../shared/backup/backup_report.ts";
import { messageOf } from "../../shared/base/errors.ts";
import { readShape } from "../../web/client/answer_shape.ts";
import type { Command } from "../command/command.ts";
import { isStoreUrl } from "../transfer/s3/store_login.ts";
import { type Place, placeOf } from "./backup_target.ts";
import { isNotOffered } from "./pool_blocks.ts";

type Outcome = Omit<NonNullable<BackupNews["run"]>, "id">;

/** The reports of one run. */
export class Reporter implements Disposable {
  readonly #command: Command;
  readonly #head: BackupNews;
  readonly #id = randomBytes(8).toString("hex");
  #timer: ReturnType<typeof setInterval> | undefined;
  #last: Promise<unknown> = Promise.resolve();

  constructor(
    command: Command,
    { place, everyMs }: { readonly place: Place; readonly everyMs: number | undefined },
  ) {
    this.#command = command;
    const keep = command.args.flags.get("keep");
    this.#head = { target: reportedName(place), ...everyMs && { everyMs }, ...keep && { keep } };
  }

  get hasBegun(): boolean {
    return this.#timer !== undefined;
  }

  /** Whether the pool knows of a complete run to this target. @throws as the client */
  async hasSucceeded(): Promise<boolean> {
    try {
      const answer = await this.#command.client.json("GET", "/api/backups");
      return readShape(backupListAnswer, answer).items
        .some(({ target, hasSucceeded }) => hasSucceeded && target === this.#head.target);
    } catch (error) {
      if (isNotOffered(error)) return false;
      throw error;
    }
  }

  /** Tells the schedule alone. */
  async announce(): Promise<void> {
    await this.#send(this.#head);
  }

  /** Clears the pool's warning about a prune that has failed. */
  async pruned(): Promise<void> {
    await this.#send({ ...this.#head, hasPruned: true, onlyIfKnown: true });
  }

  /** The target is open. From now on, the pool hears every few minutes that the run goes on. */
  async begin(): Promise<void> {
    const tell = () => this.#send({ ...this.#head, run: { id: this.#id, state: "running" } });
    this.#timer = setInterval(tell, reportEveryMs);
    await tell();
  }

  async end({ error, ...outcome }: Outcome): Promise<void> {
    // A mistyped target must not stay in the pool's health.
    const onlyIfKnown = !this.hasBegun && this.#head.everyMs === undefined;
    clearInterval(this.#timer);
    const run = { id: this.#id, ...outcome, ...error && { error: error.slice(0, reportTextMax) } };
    const failure = await this.#send({ ...this.#head, run, onlyIfKnown });
    if (failure === undefined || isNotOffered(failure) || outcome.state === "failed") return;
    this.#command.terminal.warn(`could not report this run to the pool: ${messageOf(failure)}`);
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
  }

  /** @returns why it did not arrive */
  #send(json: BackupNews): Promise<unknown> {
    const send = () => this.#command.client.json("POST", "/api/backups", { json });
    return this.#last = this.#last.then(send).then(() => undefined, (error) => error);
  }
}

/** `backup --forget`: the pool no longer expects runs to a target. @throws as the client */
export async function forgetBackup(command: Command): Promise<void> {
  const { args: { operands: [given = ""] }, client, terminal, userFolder } = command;
  // Health names the folder of any computer as HOST:PATH.
  const isReported = !isStoreUrl(given) && /^[^/\\]{2,}:/.test(given);
  const target = isReported ? given : reportedName(placeOf(given, userFolder));
  await client.json("DELETE", `/api/backups/${backupIdOf(target)}`);
  terminal.report(`the pool no longer monitors the backup to ${target}; its data is kept`, {
    target,
  });
}

/** The name of a target in the pool's reports: its URL, or HOST:PATH. */
export function reportedName({ name, inBucket, reportedAs }: Place): string {
  return reportedAs ??
    (inBucket === undefined ? `${hostname()}:${name}` : name).slice(0, reportTextMax);
}
