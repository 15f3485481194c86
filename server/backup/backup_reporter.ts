// Tells the pool how a run goes, for its health and its page. A report that does not arrive never
// stops a run. It has the target's name, and none of its keys.

import { lastingHostName } from "../sync/computer/lasting_name.ts";
import { backupApi } from "../../shared/api/endpoints/backup_endpoints.ts";
import {
  type BackupNews,
  reportEveryMs,
  reportTextMax,
} from "../../shared/backup/backup_report.ts";
import { hasCode, messageOf, undefinedIf } from "../../shared/base/errors.ts";
import { callApi } from "../../web/client/api_call.ts";
import type { BackupPorts } from "./backup_ports.ts";
import type { Place } from "./backup_target.ts";
import { randomBytes } from "../platform/work/random.ts";

type Outcome = Omit<NonNullable<BackupNews["run"]>, "id">;

/** The reports of one run. */
export class Reporter implements Disposable {
  readonly #ports: BackupPorts;
  readonly #head: BackupNews;
  readonly #id = randomBytes(8).toString("hex");
  #timer: ReturnType<typeof setInterval> | undefined;
  #last: Promise<unknown> = Promise.resolve();

  constructor(
    ports: BackupPorts,
    { target, everyMs, keep }: {
      readonly target: Place;
      readonly everyMs?: number | undefined;
      readonly keep?: string | undefined;
    },
  ) {
    this.#ports = ports;
    this.#head = { target: reportedName(target), ...everyMs && { everyMs }, ...keep && { keep } };
  }

  get hasBegun(): boolean {
    return this.#timer !== undefined;
  }

  /** Whether the pool knows of a complete run to this target. @throws as the client */
  async hasSucceeded(): Promise<boolean> {
    const listed = callApi(this.#ports.client, backupApi.listBackups);
    const answer = await undefinedIf("forbidden", listed);
    return answer !== undefined && answer.items
      .some(({ target, hasSucceeded }) => hasSucceeded && target === this.#head.target);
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
    this.#timer ??= setInterval(tell, reportEveryMs);
    await tell();
  }

  async end({ error, ...outcome }: Outcome): Promise<void> {
    // A mistyped target must not stay in the pool's health.
    const onlyIfKnown = !this.hasBegun && this.#head.everyMs === undefined;
    clearInterval(this.#timer);
    const run = { id: this.#id, ...outcome, ...error && { error: error.slice(0, reportTextMax) } };
    const failure = await this.#send({ ...this.#head, run, onlyIfKnown });
    if (failure === undefined || hasCode(failure, "forbidden") || outcome.state === "failed") {
      return;
    }
    this.#ports.output.warn(`could not report this run to the pool: ${messageOf(failure)}`);
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
  }

  /** @returns why it did not arrive */
  #send(json: BackupNews): Promise<unknown> {
    const send = () => callApi(this.#ports.client, backupApi.reportBackup, { json });
    return this.#last = this.#last.then(send).then(() => undefined, (error) => error);
  }
}

/** The name of a target in the pool's reports: its URL, or HOST:PATH. */
export function reportedName({ name, inBucket, reportedAs }: Place): string {
  return reportedAs ??
    (inBucket === undefined ? `${lastingHostName()}:${name}` : name).slice(0, reportTextMax);
}
