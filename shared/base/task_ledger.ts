// What a node remembers about its periodic tasks across restarts: when each last completed, where
// an unfinished one resumes, and how much of the time the node runs.
//
// A task is late once its last completion is too long ago by the wall clock. It is overdue if it is
// still late after the node has run for `catchUpMs`, so that a holiday or a corrected clock alone
// raises no alarm.

import * as v from "valibot";

const hourMs = 3_600_000;
const dayMs = 24 * hourMs;
/** The limit for tasks that run at least daily. It allows for a long weekend. */
export const dailyTaskOverdueMs = 7 * dayMs;
/** The running time that a late task gets before it is reported. */
export const catchUpMs = 600_000;
/** The time constant of the uptime's moving average: long enough to even out weekends. */
const uptimeMemoryMs = 28 * dayMs;

const taskShape = v.object({
  /** Milliseconds since the epoch. A new task counts as just completed. */
  completedAt: v.number(),
  /** How long the node has run since the task became late, up to `catchUpMs`. */
  lateMs: v.number(),
  position: v.optional(v.unknown()),
});

/** The stored form of a ledger. */
export const ledgerShape = v.object({
  tasks: v.record(v.string(), taskShape),
  /** The share of time that the node was on, as of `at`. Recent weeks count more than old ones. */
  uptime: v.object({ at: v.number(), ranMs: v.number(), spanMs: v.number() }),
});

export type SavedLedger = v.InferOutput<typeof ledgerShape>;
type Task = v.InferOutput<typeof taskShape>;

/** The periodic tasks of one node. Each `wallMs` is the time in milliseconds since the epoch. */
export class TaskLedger {
  readonly #tasks = new Map<string, Task>();
  #uptime: SavedLedger["uptime"];
  #saved: SavedLedger;

  constructor(saved: SavedLedger | undefined, wallMs: number) {
    this.#saved = saved ?? { tasks: {}, uptime: { at: wallMs, ranMs: 0, spanMs: 0 } };
    this.#uptime = this.#saved.uptime;
  }

  /** Registers a task, with its saved state if there is one. */
  add(name: string, wallMs: number): void {
    this.#tasks.set(name, this.#saved.tasks[name] ?? { completedAt: wallMs, lateMs: 0 });
  }

  get(name: string): Readonly<Task> | undefined {
    return this.#tasks.get(name);
  }

  update(name: string, change: Partial<Task>): void {
    const task = this.#tasks.get(name);
    if (task !== undefined) this.#tasks.set(name, { ...task, ...change });
  }

  /** Records that the node has run for another `ranMs`. */
  advance(
    { wallMs, ranMs }: Readonly<Record<"wallMs" | "ranMs", number>>,
    overdueMsOf: (name: string) => number,
  ): void {
    const spanMs = Math.min(uptimeMemoryMs, Math.max(ranMs, wallMs - this.#uptime.at));
    const decay = Math.exp(-spanMs / uptimeMemoryMs);
    this.#uptime = {
      at: wallMs,
      ranMs: this.#uptime.ranMs * decay + ranMs,
      spanMs: this.#uptime.spanMs * decay + spanMs,
    };
    for (const [name, { completedAt, lateMs }] of this.#tasks) {
      // A completion that a wrong clock dated ahead must not hide a stalled task until that date.
      if (completedAt > wallMs) this.update(name, { completedAt: wallMs });
      const isLate = wallMs - completedAt > overdueMsOf(name);
      const next = isLate ? Math.min(catchUpMs, lateMs + ranMs) : 0;
      if (next !== lateMs) this.update(name, { lateMs: next });
    }
  }

  /** The names of the overdue tasks, each with the time of its last completion. */
  overdue(): { readonly name: string; readonly completedAt: number }[] {
    const overdue = [];
    for (const [name, { completedAt, lateMs }] of this.#tasks) {
      if (lateMs >= catchUpMs) overdue.push({ name, completedAt });
    }
    return overdue;
  }

  /** The share of recent weeks in which the node ran, up to 1. It is 1 during the first day. */
  get uptimeShare(): number {
    const { ranMs, spanMs } = this.#uptime;
    return spanMs < dayMs ? 1 : Math.min(1, ranMs / spanMs);
  }

  /** Whether enough has changed for a write. Newer times alone do not wake a resting disk. */
  needsSaving({ isDiskResting }: { readonly isDiskResting: boolean }): boolean {
    let driftMs = Math.abs(this.#uptime.at - this.#saved.uptime.at);
    for (const [name, { completedAt, lateMs, position }] of this.#tasks) {
      const saved = this.#saved.tasks[name];
      if (saved?.lateMs !== lateMs || saved.position !== position) return true;
      driftMs = Math.max(driftMs, Math.abs(completedAt - saved.completedAt));
    }
    return !isDiskResting && driftMs >= hourMs;
  }

  /** Returns the state to store, which then counts as saved. */
  checkpoint(): SavedLedger {
    const tasks = { ...this.#saved.tasks, ...Object.fromEntries(this.#tasks) };
    return this.#saved = { tasks, uptime: this.#uptime };
  }
}
