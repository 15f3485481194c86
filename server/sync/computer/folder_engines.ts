// Runs one sync engine for each folder of `sync --all`, and starts and stops them as the set of
// folders changes. A failure in one folder never stops the others.

import { workIsOver } from "../../../shared/peer/wait.ts";
import { WatchThread } from "../../platform/disk/watch_thread.ts";
import { Semaphore } from "../../platform/work/semaphore.ts";
import { failureOf } from "../../command/cli_failure.ts";
import type { Command } from "../../command/command.ts";
import { ReaderGone } from "../../command/terminal.ts";
import { SpaceBudget } from "../../transfer/local/space_budget.ts";
import type { SyncHost } from "../sync_host.ts";
import { syncFolder } from "../sync_loop.ts";
import type { CurrentLogin } from "./current_login.ts";
import type { DashboardLink, LinkedFolder } from "./dashboard_link.ts";

/** One folder to sync. */
export interface FolderPlan {
  readonly root: string;
  /** Identifies this folder's setup. When the value changes, the folder's sync is restarted. */
  readonly generation?: string;
  /** The pool folder, without a trailing slash. */
  readonly folder: string;
  /** Subfolders to exclude because they are synced separately, as paths relative to `root`. */
  readonly skipped: readonly string[];
  /** The prefix for this folder's lines of terminal output. */
  readonly label: string;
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
  readonly #command: Command;
  readonly #ports: EnginePorts;
  readonly #engines = new Map<string, Engine>();
  readonly #turns: Semaphore;
  readonly #shared = { space: new SpaceBudget(), watchThread: new WatchThread() };
  #hasStarted = false;

  constructor(command: Command, ports: EnginePorts) {
    [this.#command, this.#ports] = [command, ports];
    // With --once, folders take turns, so that questions and progress bars do not overlap.
    this.#turns = new Semaphore(() => command.args.flags.has("once") ? 1 : scansAtOnce);
  }

  /** Starts syncing each folder in `plans`, and stops syncing all others. @throws {ReaderGone} */
  async run(plans: readonly FolderPlan[]): Promise<void> {
    this.#failures();
    const wanted = new Map(plans.map((plan) => [keyOf(plan), plan]));
    await this.stop((plan) => {
      const failedAt = this.#engines.get(keyOf(plan))?.failure?.at ?? Infinity;
      return !wanted.has(keyOf(plan)) || this.#command.now() - failedAt >= restartMs;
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
    const command = this.#commandFor(engine);
    const isOnce = command.args.flags.has("once");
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
      command.signal.throwIfAborted();
      await syncFolder(command, { ...plan, host });
    } catch (error) {
      if (command.signal.aborted) return;
      engine.failure = { error, at: command.now() };
      if (error instanceof ReaderGone) return;
      command.terminal.warn(plan.label + failureOf(error).message);
      // With --once, a finished sync pass has already reported which files failed. Keep that status
      // instead of overwriting it with this less specific error.
      if (isOnce && linked.hasFinishedPass) return;
      await linked.host.onStatus?.({ ...linked.status, phase: "error", error });
    } finally {
      endTurn?.();
    }
  }

  #commandFor({ plan: { skipped, label }, stop }: Engine): Command {
    const { args, terminal, signal } = this.#command;
    const flags = new Map(args.flags);
    const patterns = skipped.map((name) => `/${name.replace(/[\\*?[\]]/g, "\\$&")}/`);
    if (patterns.length > 0) {
      flags.set("exclude", [flags.get("exclude") ?? [], patterns].flat().join("\n"));
    }
    if (this.#hasStarted) flags.delete("reset");
    // Disable prompts and progress bars when several folders sync at once in the same terminal.
    const unattended = { errorIsTerminal: false, ask: () => Promise.resolve(undefined) };
    return this.#ports.login.commandWith({
      args: { ...args, flags },
      signal: AbortSignal.any([signal, stop.signal]),
      terminal: {
        ...terminal,
        ...!flags.has("once") && unattended,
        say: (line) => terminal.say(label + line),
      },
    });
  }
}

function keyOf({ root, generation, folder, skipped }: FolderPlan): string {
  return JSON.stringify([root, generation, folder, skipped]);
}
