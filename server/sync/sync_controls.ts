// The user's control over one `sync` process: its pause, its rate limit, and the choices that
// wait for an engine. A change interrupts running passes, so a pause leaves no request open that
// could time out. Interrupted transfers resume in the next pass.

import { join } from "node:path";
import * as v from "valibot";
import { workIsOver } from "../../shared/peer/wait.ts";
import {
  type FolderChoice,
  type SyncRequest,
  withRequest,
} from "../../shared/team/computers/sync_settings.ts";
import { CliFailure, exitCodes } from "../command/cli_failure.ts";
import { reasonOf, removeFiles } from "../transfer/local/local_entry.ts";
import { replaceText } from "../transfer/local/local_files.ts";
import { Throttle } from "../transfer/throttle.ts";
import type { SyncContext } from "./sync_context.ts";

/** The message of a paused sync. */
export const pausedText = "sync is paused; resume it in the dashboard, or with --resume";
/** The file of a folder's saved settings, in its root. */
export const settingsName = ".skyring-settings";
/** How long a running sync waits at most for another command to take the folder's lock. */
const yieldMs = 60_000;
/** How long the dashboard shows the outcome of a choice. */
const outcomeMs = 3_600_000;

const savedShape = v.object({
  isPaused: v.optional(v.boolean(), false),
  rate: v.optional(v.number(), 0),
  /** When another command asked the running sync to release the folder. */
  yieldedAt: v.optional(v.number(), 0),
});

/** What to tell the user about a folder choice. With an `error`, it was not applied in full. */
export interface ChoiceOutcome {
  readonly note?: string;
  readonly error?: string;
}

type Saved = v.InferOutput<typeof savedShape>;

/** Changes the saved settings of a folder. A running sync notices within seconds. */
export function saveSettings(root: string, change: Partial<Saved>): void {
  const [path, saved] = [join(root, settingsName), { ...readSettings(root), ...change }];
  // Defaults need no file, which also lets a sync resume on a full disk.
  if (Object.values(saved).some(Boolean)) replaceText(path, JSON.stringify(saved));
  else removeFiles(path);
}

/** Asks a running sync to release the folder until disposal, even during a long transfer. */
export function borrowFolder(root: string): Disposable {
  const save = (yieldedAt: number) => {
    try {
      saveSettings(root, { yieldedAt });
    } catch {
      // On a full or read-only disk, the command waits for the running pass instead.
    }
  };
  save(Date.now());
  return { [Symbol.dispose]: () => save(0) };
}

/** The settings and pending choices that all engines of a process share. */
export class SyncControls {
  /** Called after any change. `isInterrupt` means that the engines have new work. */
  onChange?: (change: { readonly isInterrupt: boolean }) => void;
  /** The rate limit of the current settings. Its signal aborts when they change. */
  throttle: Throttle;
  readonly #context: SyncContext;
  readonly #root: string;
  /** The pending choices, in order. Those from the options have an empty ID. */
  #pending: SyncRequest[] = [];
  readonly #received = new Set<string>();
  readonly #outcomes = new Map<string, ChoiceOutcome & { at: number }>();
  #queued: readonly string[] = [];
  #interrupt = new AbortController();
  #saved: Saved;
  #settings: Saved;

  constructor(context: SyncContext, root: string) {
    const { rate, choices } = context.options;
    this.#context = context;
    this.#root = root;
    this.#saved = readSettings(root);
    this.#settings = { ...this.#saved, ...rate !== undefined && { rate } };
    this.throttle = this.#newThrottle();
    this.#pending = choices.map((choice) => ({ id: "", choice }));
  }

  get choices(): FolderChoice[] {
    return this.#pending.flatMap(({ choice }) => choice ?? []);
  }

  /** Whether a continuous sync must not start a pass. */
  get isSuspended(): boolean {
    return this.#settings.isPaused || this.#settings.yieldedAt > 0;
  }

  /** The settings, the IDs of the finished requests, and recent outcomes, for the dashboard. */
  get report(): { isPaused: boolean; rate: number; applied: string[]; notes: string[] } {
    const [{ isPaused, rate }, pending] = [
      this.#settings,
      new Set(this.#pending.map(({ id }) => id)),
    ];
    const notes = [...this.#outcomes.values()].reverse()
      .flatMap(({ at, note, error }) => Date.now() - at < outcomeMs ? error ?? note ?? [] : []);
    if (isPaused) notes.unshift(pausedText);
    return { isPaused, rate, notes, applied: this.#queued.filter((id) => !pending.has(id)) };
  }

  /** Accepts the dashboard's queue of requests, and skips those that it has seen before. */
  receive(requests: readonly SyncRequest[]): void {
    this.#queued = requests.map(({ id }) => id);
    for (const { id, choice, isPaused, rate } of requests) {
      if (this.#received.has(id)) continue;
      this.#received.add(id);
      const change = {
        ...isPaused !== undefined && { isPaused },
        ...rate !== undefined && { rate },
      };
      if (choice === undefined) this.#save(change);
      else this.#pending = withRequest(this.#pending, { id, choice });
      this.#apply(change);
    }
  }

  /** Adopts the settings that another command has saved. */
  reload(): void {
    const [old, saved] = [this.#saved, readSettings(this.#root)];
    const changed = Object.entries(saved).filter(([key, value]) => value !== Reflect.get(old, key));
    this.#saved = saved;
    if (changed.length > 0) this.#apply(Object.fromEntries(changed));
  }

  /** Records and reports the outcome of a choice. */
  finish(choice: FolderChoice, outcome: ChoiceOutcome): void {
    const { emit } = this.#context;
    const { action, folder } = choice;
    this.#pending = this.#pending.filter((one) => one.choice !== choice);
    this.#outcomes.set(folder, { ...outcome, at: Date.now() });
    if (outcome.error !== undefined) emit({ kind: "warning", text: outcome.error });
    else emit({ kind: "changed", text: outcome.note ?? `${action}ed ${folder}` });
    this.onChange?.({ isInterrupt: false });
  }

  /** Removes the outcomes for the matching pool folders from the dashboard. */
  expireOutcomes(matches: (folder: string) => boolean): void {
    for (const [folder, one] of this.#outcomes) if (matches(folder.normalize("NFC"))) one.at = 0;
  }

  /** @throws {CliFailure} if sync is paused */
  requireResumed(): void {
    if (!this.#settings.isPaused) return;
    throw new CliFailure(exitCodes.failed, `Cannot sync ${this.#root}: ${pausedText}`);
  }

  /** @throws {CliFailure} unless every choice was applied in full */
  requireApplied(): void {
    if (this.#pending.length === 0 && !this.#outcomes.values().some(({ error }) => error)) return;
    throw new CliFailure(exitCodes.failed, "Cannot apply every choice of folders: see above");
  }

  #save(change: Partial<Saved>): void {
    try {
      saveSettings(this.#root, change);
      this.#saved = { ...this.#saved, ...change };
    } catch (error) {
      this.#context.emit({
        kind: "warning",
        text: `the new setting lasts until sync exits: ${reasonOf(error)}`,
      });
    }
  }

  #apply(change: Partial<Saved>): void {
    this.#settings = { ...this.#settings, ...change };
    this.#interrupt.abort(workIsOver);
    this.#interrupt = new AbortController();
    this.throttle = this.#newThrottle();
    this.onChange?.({ isInterrupt: true });
  }

  #newThrottle(): Throttle {
    const signal = AbortSignal.any([this.#context.signal, this.#interrupt.signal]);
    return new Throttle(this.#settings.rate, signal);
  }
}

function readSettings(root: string): Saved {
  try {
    const saved = v.parse(savedShape, JSON.parse(Deno.readTextFileSync(join(root, settingsName))));
    return Math.abs(Date.now() - saved.yieldedAt) < yieldMs ? saved : { ...saved, yieldedAt: 0 };
  } catch {
    return v.parse(savedShape, {}); // The file exists only after a setting was changed.
  }
}
