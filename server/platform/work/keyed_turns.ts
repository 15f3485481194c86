// Runs one task at a time for each key; different keys run in parallel.
//
// Invariant: tasks of one key start in the order of the calls, even after a failure.

import { BusyMap } from "../../../shared/base/busy_map.ts";

export interface KeyedTurns<Key> {
  /** Runs `task` after all earlier tasks of `key` have ended. @throws what the task throws */
  run<T>(key: Key, task: () => Promise<T>): Promise<T>;
  /** Resolves when no task runs or waits. Never throws. */
  idle(): Promise<void>;
}

/** Creates turns without any tasks. @throws never */
export function createKeyedTurns<Key>(): KeyedTurns<Key> {
  const last = new BusyMap<Key, Promise<unknown>>();
  const run = async <T>(key: Key, task: () => Promise<T>): Promise<T> => {
    const before = last.get(key);
    const mine = before === undefined ? task() : before.then(task, task);
    last.set(key, mine);
    try {
      return await mine;
    } finally {
      if (last.get(key) === mine) last.take(key);
    }
  };
  const idle = async () => {
    while (last.size > 0) await Promise.allSettled(last.items());
  };
  return { run, idle };
}
