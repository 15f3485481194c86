// Tells a running `sync` when to look again: after a change on this disk or in the pool, and else
// at an interval. Events only make it faster, so nothing here can end the command.

import { basename, relative, sep } from "node:path";
import { waitFor, workIsOver } from "../../../../shared/peer/wait.ts";
import type { Command } from "../base/command.ts";
import type { IgnoreRules } from "../local/ignore_rules.ts";
import { reasonOf } from "../local/local_entry.ts";
import { isOwnName } from "../local/local_name.ts";
import { unsentListName } from "../local/unsent_list.ts";
import type { SyncHost } from "./sync_host.ts";
import type { SyncedFolder } from "./sync_survey.ts";

/** Changes that no event told are found at this interval. */
const lookMs = 60_000;
/** The same for a folder that cannot be watched, and for a pool that sends no events. */
const blindLookMs = 10_000;

/** Watches both sides. */
export interface SyncWatch {
  /** Resolves when something has changed since it last resolved, or after `msMax`. */
  changed(msMax?: number): Promise<void>;
  /**
   * Takes the patterns of the last run. It watches the folder anew if `disks` differs from the last
   * call: a watch stays with its disk.
   */
  follow(run: { readonly disks: string; readonly rules: IgnoreRules }): void;
  stop(): Promise<void>;
}

/** Starts to watch. It ends with stop(). */
export function watchSides(
  command: Command,
  synced: SyncedFolder & { readonly host?: SyncHost },
): SyncWatch {
  const { root } = synced;
  const { terminal, args } = command;
  const stopping = new AbortController();
  const signal = AbortSignal.any([command.signal, stopping.signal]);
  let change = new AbortController();
  const note = () => change.abort(workIsOver);
  let watcher: Deno.FsWatcher | undefined;
  let watched: string | undefined;
  let patterns: IgnoreRules | undefined;
  // A build or a log that is ignored may write all the time.
  const isLeftOut = (path: string) => {
    if (isOwnName(basename(path))) return basename(path) !== unsentListName;
    const inner = relative(root, path).split(sep).join("/");
    return inner !== "" && !inner.startsWith("../") &&
      [inner, `${inner}/`].every((name) => patterns?.ignores(name));
  };
  const close = () => {
    try {
      watcher?.close();
    } catch {
      // It has closed itself after its error.
    }
    watcher = undefined;
  };
  const hear = async () => {
    close();
    try {
      watcher = Deno.watchFs(root, { recursive: true });
      for await (const { kind, paths } of watcher) {
        // To read a file is an event, too, and each round would cause the next one.
        if (kind !== "access" && !(paths.length > 0 && paths.every(isLeftOut))) note();
      }
    } catch (error) {
      // The system limits how many folders can be watched, and new folders count, too.
      close();
      terminal.warn(
        `checking ${root} for changes every ${blindLookMs / 1000} seconds, because it cannot ` +
          `be watched: ${reasonOf(error)}`,
      );
      note();
    }
  };
  const listen = async () => {
    while (!signal.aborted) {
      try {
        if (synced.host?.poolChanged) {
          await synced.host.poolChanged(signal);
          note();
          continue;
        }
        for await (const { kind, data } of command.client.events({ signal })) {
          const isOurs = args.flags.has("hide-names") ||
            `${data["name"]}`.startsWith(`${synced.folder}/`);
          if (kind === "resync" || (kind === "file" && isOurs)) note();
        }
      } catch {
        // The next round tells what is wrong with the pool.
      }
      await waitFor(blindLookMs, signal);
      note();
    }
  };
  let hearing = hear();
  const listening = listen();
  return {
    changed: async (msMax = lookMs) => {
      const ms = Math.min(msMax, watcher === undefined ? blindLookMs : lookMs);
      await waitFor(ms, AbortSignal.any([signal, change.signal]));
      change = new AbortController();
    },
    follow: ({ disks, rules }) => {
      patterns = rules;
      if (watched !== undefined && watched !== disks) {
        hearing = hear();
        note();
      }
      watched = disks;
    },
    stop: async () => {
      stopping.abort(workIsOver);
      close();
      await Promise.all([hearing, listening]);
    },
  };
}
