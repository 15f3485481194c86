// Connects a running `sync` to the dashboard. It reports each synced folder's status, delivers the
// user's answers to confirmation prompts, and triggers a sync pass when a folder has work to do.

import { syncApi } from "../../../shared/api/endpoints/sync_endpoints.ts";
import { backoffMs } from "../../../shared/base/backoff.ts";
import { waitFor, workIsOver } from "../../../shared/peer/wait.ts";
import { callApi } from "../../../web/client/api_call.ts";
import { failureOf, retryMessageOf } from "../../command/cli_failure.ts";
import { isFailureOfPool } from "../../command/command.ts";
import { ReaderGone } from "../../command/terminal.ts";
import type { LiveStatus } from "../status_files.ts";
import { firstStatus, type SyncHost, type SyncStatus } from "../sync_host.ts";
import type { CurrentLogin } from "./current_login.ts";
import { type Instructions, PoolUpdates } from "./pool_updates.ts";
import { folderStateOf, type Overview, questionIdOf, reportOf } from "./status_report.ts";
import { SyncReporter } from "./sync_reporter.ts";
import { Wakeup } from "./wakeup.ts";
import { hasCode } from "../../../shared/base/errors.ts";
import { isInAny } from "../../../shared/base/paths.ts";
import { shareKey } from "../../../shared/team/computers/shares.ts";
import { reportLimits, type SyncReport } from "../../../shared/team/computers/sync_report.ts";
import type { SyncControls } from "../sync_controls.ts";
import { cannotSync } from "../sync_root.ts";
import type { SyncContext } from "../sync_context.ts";

/** A synced folder that is shown in the dashboard, with its callbacks and latest status. */
export interface LinkedFolder {
  readonly host: SyncHost;
  readonly wakeup: Wakeup;
  status: SyncStatus;
  hasFinishedPass: boolean;
  deselected?: readonly string[];
  localOnly?: readonly string[];
}

interface LinkOptions {
  readonly login: CurrentLogin;
  readonly overview: Overview;
  readonly controls: SyncControls;
  readonly onInstructions?: (instructions: Instructions) => void;
}

const [retryMsMin, retryMsMax] = [1_000, 30_000];
const reportMsMax = 10_000;
/** The timeout of the final status report, short enough to exit within a second of Ctrl-C. */
const exitReportMsMax = 500;

/** A computer's connection to the dashboard. Disposal stops polling and sends a final report. */
export class DashboardLink implements AsyncDisposable {
  readonly #context: SyncContext;
  readonly #options: LinkOptions;
  readonly #updates: PoolUpdates;
  readonly #reporter: SyncReporter;
  readonly #folders = new Set<LinkedFolder>();
  #overview: Overview;
  #answers: Instructions["answers"] = [];
  /** The timestamps of applied dashboard answers, by question ID, so that none is used twice. */
  readonly #spent = new Map<string, number>();
  readonly #stop = new AbortController();
  #poll = new AbortController();
  #polling: Promise<void> | undefined;
  /** Why the pool is unusable, which a folder without changes does not notice. */
  #pollError: string | undefined;

  constructor(context: SyncContext, options: LinkOptions) {
    const { login, overview, controls } = options;
    const { signal, now } = context;
    [this.#context, this.#options, this.#overview] = [context, options, overview];
    this.#updates = new PoolUpdates({
      id: overview.id,
      watchesFolders: context.options.isWholeView,
      client: () => login.client,
      onChange: (names) => {
        for (const { status: { folder }, wakeup } of this.#folders) {
          if (names?.some((name) => name.startsWith(`${folder}/`)) ?? true) wakeup.notify();
        }
      },
    });
    this.#reporter = new SyncReporter({
      now,
      read: () => this.#report(),
      post: (json) =>
        callApi(login.client, syncApi.reportSync, {
          json,
          patienceMs: 0,
          quietMs: signal.aborted ? exitReportMsMax : reportMsMax,
          isCleanup: signal.aborted,
          isRepeatable: true,
        }),
    });
    if (context.statusFile) context.statusFile.read = () => this.#liveStatus();
    login.onSwitch = () => this.restartPoll();
    login.onCheck = () => controls.reload();
    controls.onChange = ({ isInterrupt }) => {
      context.scheduler.noteActivity();
      if (isInterrupt) { for (const { wakeup } of this.#folders) wakeup.notify(); }
      // Another command for this folder may have replaced the stored report.
      this.#reporter.resend();
    };
  }

  /** Starts polling for the dashboard's instructions. With --once, it fetches them only once. */
  async start(): Promise<void> {
    const signal = AbortSignal.any([this.#context.signal, this.#stop.signal]);
    if (this.#context.options.isOnce) await this.#receive(signal);
    else this.#polling = this.#keepPolling(signal);
  }

  /** Replaces the current long poll, whose connection or key may no longer work. */
  restartPoll(): void {
    this.#poll.abort(workIsOver);
  }

  /**
   * Fails if the user has deselected part of `folder` in the dashboard, and this computer has not
   * applied that yet. The user may already have deleted the local copy.
   */
  async checkBeforeDeleting(folder: string, signal: AbortSignal): Promise<void> {
    const { controls } = this.#options;
    const instructions = await this.#updates.fetch(signal).catch((error) => {
      if (!hasCode(error, "forbidden")) throw error;
      return undefined; // This key has no access to the dashboard.
    });
    const isPending = instructions?.requests?.some(({ id, choice }) =>
      choice?.folder.startsWith(`${folder}/`) && !controls.report.applied.includes(id)
    );
    if (!isPending) return;
    this.restartPoll();
    throw cannotSync(`${folder}/`, "the choice of folders has just changed");
  }

  /**
   * Includes a folder in the status reports sent to the dashboard. Pass the returned `host`
   * callbacks to syncFolder().
   */
  attach(folder: string): LinkedFolder {
    const isWholeView = this.#context.options.isWholeView;
    const wakeup = new Wakeup();
    const nudged = (signal: AbortSignal) => wakeup.wait(signal);
    const given = new Map<string, number>();
    const ask: SyncHost["ask"] = (question) => {
      const id = questionIdOf(linked.status.folder, question);
      const answer = this.#answers.find((one) => one.question === id);
      if (answer === undefined || this.#spent.get(id) === answer.at) return undefined;
      given.set(id, answer.at);
      return answer.choice;
    };
    const onStatus = (status: SyncStatus): void => {
      this.#context.scheduler.noteActivity();
      const previous = linked.status;
      // Keep the "error" status while a failed pass is retried. Switching to "scanning" and back
      // would store new status reports in the pool on every retry.
      const isRetry = previous.phase === "error" && status.phase === "scanning";
      if (!isRetry) linked.status = status;
      if (status.phase === "idle") {
        linked.hasFinishedPass = true;
        for (const [id, at] of given) this.#spent.set(id, at);
        given.clear();
      }
      // With --all, refer the user to the dashboard, since --force would apply to every folder.
      const isNewQuestion = status.questions.length > previous.questions.length;
      if (isNewQuestion && isWholeView) {
        this.#context.emit({
          kind: "note",
          text: `${status.folder}/ needs a decision; answer in the dashboard, under "Computers"`,
        });
      }
      this.#reporter.schedule(
        status.questions.length === previous.questions.length ? undefined : 0,
      );
    };
    const userId = () => this.#options.login.userId();
    const { controls } = this.#options;
    const choosing: SyncHost = {
      controls,
      lockHolder: this.#overview.id,
      choices: () => controls.choices,
      onSelection: (deselected, localOnly) => {
        this.#recordSelection(linked, deselected);
        linked.localOnly = localOnly;
      },
      beforeDeleting: (signal) => this.checkBeforeDeleting(linked.status.folder, signal),
    };
    const linked: LinkedFolder = {
      wakeup,
      host: { ...choosing, ask, onStatus, userId, nudged, watchesPool: isWholeView },
      status: firstStatus(folder, this.#context.options),
      hasFinishedPass: false,
    };
    this.#folders.add(linked);
    return linked;
  }

  detach(folder: LinkedFolder): void {
    this.#folders.delete(folder);
  }

  /** Updates the fields of the sync status report that describe the computer, not one folder. */
  describe(change: Partial<Overview>): void {
    this.#context.scheduler.noteActivity("routine");
    const before = JSON.stringify(this.#overview.shares);
    this.#overview = { ...this.#overview, ...change };
    // If the selection of synced folders changed, report it without delay. The node notifies this
    // computer of changes only in the folders that its report lists.
    this.#reporter.schedule(before === JSON.stringify(this.#overview.shares) ? undefined : 0);
  }

  /** Makes the final report say that `error` has ended a sync that should keep running. */
  noteCrash(error: unknown): void {
    const { options, signal } = this.#context;
    if (options.isOnce || signal.aborted || error instanceof ReaderGone) return;
    this.#overview = { ...this.#overview, crash: error, errors: [failureOf(error).message] };
  }

  /**
   * Retries the sync of each folder that has an error or is waiting for the user's confirmation. An
   * answer from the dashboard, a new key or a new permission may have unblocked the folder.
   */
  retryStuck(): void {
    for (const { status, wakeup } of this.#folders) {
      const isStuck = status.error || status.failed.length + status.questions.length > 0;
      if (isStuck || (status.phase !== "idle" && this.#answers.length > 0)) wakeup.notify();
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort(workIsOver);
    await this.#polling;
    await this.#reporter.close();
  }

  /** Also drops the notes about folders that are selected again, even by another process. */
  #recordSelection(linked: LinkedFolder, deselected: readonly string[]): void {
    const inPool = (name: string) => `${linked.status.folder}/${name}`;
    const [before, after] = [(linked.deselected ?? [""]).map(inPool), deselected.map(inPool)];
    this.#options.controls.expireOutcomes((one) => isInAny(one, before) && !isInAny(one, after));
    linked.deselected = deselected;
  }

  #liveStatus(): LiveStatus {
    return {
      isPaused: this.#options.controls.report.isPaused,
      errors: [...this.#pollError ? [this.#pollError] : [], ...this.#overview.errors ?? []],
      folders: [...this.#folders].map(({ status }) => folderStateOf(status)),
    };
  }

  #report(): SyncReport {
    const { options } = this.#context;
    const overview = this.#overview;
    const folders = [...this.#folders];
    const isStarting = folders.length === 0 || folders.some((one) => !one.hasFinishedPass);
    const finished = folders.flatMap((one) => one.hasFinishedPass ? [one.status.folder] : []);
    const statuses = folders.map(({ status }) => status);
    const { isPaused, rate, applied, notes } = this.#options.controls.report;
    const localOnly = folders
      .flatMap((one) => one.localOnly?.map((name) => `${one.status.folder}/${name}`) ?? [])
      .filter((name) => name.length <= reportLimits.line).slice(0, reportLimits.lines);
    const deselected = folders
      .flatMap((one) => one.deselected?.map((name) => `${one.status.folder}/${name}`) ?? [])
      .slice(0, reportLimits.deselected - (overview.shares?.deselected.length ?? 0)).map(shareKey);
    const isKnown = folders.length > 0 &&
      folders.every((one) => one.deselected || one.status.error);
    const settings = {
      isPaused,
      rate,
      deselected: isKnown ? deselected : undefined,
      applied,
      ...localOnly.length > 0 && { localOnly },
    };
    notes.push(...overview.notes ?? []);
    return reportOf(statuses, { ...overview, settings, notes, options, isStarting, finished });
  }

  async #receive(signal: AbortSignal): Promise<void> {
    const instructions = await this.#updates.next(signal);
    if (instructions === undefined) return;
    this.#answers = instructions.answers;
    this.#options.controls.receive(instructions.requests ?? []);
    this.retryStuck();
    this.#options.onInstructions?.(instructions);
  }

  async #keepPolling(stop: AbortSignal): Promise<void> {
    const { emit, options } = this.#context;
    for (let failures = 0; !stop.aborted;) {
      this.#poll = new AbortController();
      const signal = AbortSignal.any([stop, this.#poll.signal]);
      try {
        await this.#receive(signal);
        this.#pollError = undefined;
        if (failures > 0) {
          this.#context.scheduler.noteActivity();
          this.#reporter.resend();
          this.retryStuck();
        }
        failures = 0;
      } catch (error) {
        if (!signal.aborted) this.#options.login.recheck();
        if (!signal.aborted && isFailureOfPool(error)) this.#pollError = retryMessageOf(error);
        // Warn only with --all. A single-folder sync reports connection failures itself.
        if (!signal.aborted && failures === 0 && options.isWholeView) {
          emit({ kind: "warning", text: retryMessageOf(error) });
        }
        await waitFor(backoffMs(failures++, { firstMs: retryMsMin, maxMs: retryMsMax }), signal);
      }
    }
  }
}
