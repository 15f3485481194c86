// Runs one sync engine for each folder of `sync --all`, and starts and stops them as the set of
// folders changes. A failure in one folder never stops the others.

import { workIsOver } from "../../../shared/peer/wait.ts";
import { WatchThread } from "../../platform/disk/watch_thread.ts";
import { Semaphore } from "../../platform/work/semaphore.ts";
import { failureOf } from "../../command/cli_failure.ts";
import { ReaderGone } from "../../command/terminal.ts";
import { SpaceBudget } from "../../transfer/local/space_budget.ts";
import type { SyncHost } from "../sync_host.ts";
import { syncFolder } from "../sync_loop.ts";
import type { CurrentLogin } from "./current_login.ts";
import type { DashboardLink, LinkedFolder } from "./dashboard_link.ts";
import type { SyncContext } from "../sync_context.ts";

/** One folder to sync. */
export interface FolderPlan {
  readonly root: string;
  /** Identifies this folder's setup. When the value changes, the folder's sync is restarted. */
  readonly generation?: string;
  /** The pool folder, without a trailing slash. */
  readonly folder: string;
  /** Subfolders to exclude because they are synced separately, as paths relative to `root`. */
  readonly skipped: readonly string[];
  /** The share's local name, which its events carry. Absent for the home folder. */
  readonly share?: string;
  readonly host: SyncHost;
  /** Called when the user has confirmed a mass deletion in the dashboard. */
  readonly onDeletionConfirmed?: () => void;
}

interface Engine {
  readonly plan: FolderPlan;
  readonly linked: LinkedFolder;
  readonly stop: AbortController;
  ended?: Promise<void>;
  failure?: { readonly error: unknown; readonly at: number };
}

interface EnginePorts {
  readonly login: CurrentLogin;
  readonly link: DashboardLink;
}

/** How many folders run their initial disk scan at the same time. Transfers are not limited. */
const scansAtOnce = 4;
const restartMs = 60_000;

/** The running sync engines. Disposal stops them all. */
export class FolderEngines implements AsyncDisposable {
  readonly #context: SyncContext;
  readonly #ports: EnginePorts;
  readonly #engines = new Map<string, Engine>();
  readonly #turns: Semaphore;
  readonly #shared: { readonly space: SpaceBudget; readonly watchThread: WatchThread };
  #hasStarted = false;

  constructor(context: SyncContext, ports: EnginePorts) {
    [this.#context, this.#ports] = [context, ports];
    this.#shared = { space: new SpaceBudget(), watchThread: new WatchThread(context.scheduler) };
    // With --once, folders take turns, so that questions and progress bars do not overlap.
    this.#turns = new Semaphore(() => context.options.isOnce ? 1 : scansAtOnce);
  }

  /** Starts syncing each folder in `plans`, and stops syncing all others. @throws {ReaderGone} */
  async run(plans: readonly FolderPlan[]): Promise<void> {
    this.#failures();
    const wanted = new Map(plans.map((plan) => [keyOf(plan), plan]));
    await this.stop((plan) => {
      const failedAt = this.#engines.get(keyOf(plan))?.failure?.at ?? Infinity;
      return !wanted.has(keyOf(plan)) || this.#context.now() - failedAt >= restartMs;
    });
    for (const [key, plan] of wanted) {
      if (this.#engines.has(key)) continue;
      const linked = this.#ports.link.attach(plan.folder);
      const engine: Engine = { plan, linked, stop: new AbortController() };
      engine.ended = this.#sync(engine);
      this.#engines.set(key, engine);
    }
    this.#hasStarted = true;
  }

  /** Stops the matching engines, and waits until they have released their folders. */
  async stop(matches: (plan: FolderPlan) => boolean): Promise<void> {
    const stopping = [...this.#engines].filter(([, { plan }]) => matches(plan));
    for (const [, { stop }] of stopping) stop.abort(workIsOver);
    for (const [key, { ended, linked }] of stopping) {
      await ended;
      this.#ports.link.detach(linked);
      this.#engines.delete(key);
    }
  }

  /** Waits for all engines to end. @returns the errors of those that failed */
  async finish(): Promise<unknown[]> {
    await Promise.all([...this.#engines.values()].map(({ ended }) => ended));
    return this.#failures();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { stop } of this.#engines.values()) stop.abort(workIsOver);
    await Promise.all([...this.#engines.values()].map(({ ended }) => ended));
  }

  #failures(): unknown[] {
    const errors = [...this.#engines.values()].flatMap(({ failure }) =>
      failure ? [failure.error] : []
    );
    const gone = errors.find((error) => error instanceof ReaderGone);
    if (gone !== undefined) throw gone;
    return errors;
  }

  async #sync(engine: Engine): Promise<void> {
    const { plan, linked } = engine;
    const context = this.#contextFor(engine);
    const isOnce = context.options.isOnce;
    let endTurn: (() => void) | undefined;
    const onStatus: SyncHost["onStatus"] = async (status) => {
      if (!isOnce && status.phase !== "scanning") endTurn = void endTurn?.();
      await Promise.all([linked.host.onStatus?.(status), plan.host.onStatus?.(status)]);
    };
    const ask: SyncHost["ask"] = (question) => {
      const answer = linked.host.ask?.(question);
      if (answer === "delete") plan.onDeletionConfirmed?.();
      return answer;
    };
    const host = { ...this.#shared, ...linked.host, ...plan.host, onStatus, ask };
    try {
      endTurn = await this.#turns.take();
      context.signal.throwIfAborted();
      await syncFolder(context, { ...plan, host });
    } catch (error) {
      if (context.signal.aborted) return;
      engine.failure = { error, at: context.now() };
      if (error instanceof ReaderGone) return;
      const { message } = failureOf(error);
      context.emit({ kind: "warning", text: plan.share ? `${plan.share}: ${message}` : message });
      // With --once, a finished sync pass has already reported which files failed. Keep that status
      // instead of overwriting it with this less specific error.
      if (isOnce && linked.hasFinishedPass) return;
      await linked.host.onStatus?.({ ...linked.status, phase: "error", error });
    } finally {
      endTurn?.();
    }
  }

  #contextFor({ plan: { skipped, share }, stop }: Engine): SyncContext {
    const { options, emit, signal } = this.#context;
    return this.#ports.login.contextWith({
      options: {
        ...options,
        skippedFolders: skipped,
        resets: options.resets && !this.#hasStarted,
      },
      signal: AbortSignal.any([signal, stop.signal]),
      emit: (event) => emit({ ...event, share }),
    });
  }
}

function keyOf({ root, generation, folder, skipped }: FolderPlan): string {
  return JSON.stringify([root, generation, folder, skipped]);
}
