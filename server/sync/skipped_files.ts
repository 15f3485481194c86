// Accounts for the local files that a pass does not compare with the pool. Each is in one state:
//
//   waiting   a later pass syncs it, and the dashboard shows "syncing" until then
//   ignored   a rule excludes it; a remark names the rule if the user may not know of it
//   failed    the error gives a remedy, and `--once` exits with an error

import { dirname, join, resolve } from "node:path";
import { bare, isFolder } from "../../shared/base/paths.ts";
import type { Hold } from "../../shared/sync/sides.ts";
import { someOf } from "../command/question.ts";
import { infoAt } from "../transfer/local/local_entry.ts";
import type { LeftOut } from "../transfer/local/local_tree.ts";
import type { Pass } from "./sync_pass.ts";
import { containerMarker, shareMarker, stateName, viewName } from "./sync_state.ts";

/** How the planner holds a skipped entry, and what the user is told if that is not a failure. */
export interface SkippedState extends Hold {
  readonly remark?: string;
}

/** Classifies an entry that the scan has skipped. */
export function stateOfSkipped({ context }: Pass, { kind, error, path }: LeftOut): SkippedState {
  switch (kind) {
    case "unread":
      return { why: String(error), isFault: true };
    case "special":
      return {
        why: "a local FIFO, socket or device has this name",
        remark: `${path} is skipped: it is a FIFO, socket or device`,
      };
    case "nested":
      return stateOfNested(path, { isWholeView: context.options.isWholeView });
    case "ignored":
    case "own":
      return { why: "an ignored local file or folder has this name" };
  }
}

/** Names the patterns that stop previously synced files, since someone else may have added them. */
export function remarksOnPatterns({ root, scanner, state: { database } }: Pass): string[] {
  const { local, remote } = database;
  const stopped = [...scanner.stopped].filter(([name]) =>
    local.has(bare(name)) && (isFolder(name) ? remote.hasWithin(name) : remote.has(name))
  );
  return [...Map.groupBy(stopped, ([, source]) => source)].map(([source, entries]) =>
    `no longer synced: ${someOf(entries.map(([name]) => name))}: ignored by ` +
    `${resolve(root, source)}. Changes stay on this computer until that line is removed`
  );
}

/** A share that is moved or copied keeps its state file, but nothing syncs it at its new place. */
function stateOfNested(path: string, { isWholeView }: { isWholeView: boolean }): SkippedState {
  const has = (folder: string, name: string) => infoAt(join(folder, name)) !== undefined;
  const stray = (what: string, marker: string): SkippedState => ({
    why:
      `it is a moved or copied ${what}, and is not synced; to upload it here, delete its ${marker}`,
    isFault: true,
  });
  if (has(path, containerMarker)) {
    // `sync --all` excludes its own "Shared with me", so any that it finds is another one.
    const isManaged = !isWholeView && has(dirname(path), viewName);
    return isManaged
      ? { why: "shared folders are synced there" }
      : stray("folder of shares", containerMarker);
  }
  if (has(path, shareMarker)) return stray("share", stateName);
  return {
    remark:
      `${path} is skipped: it is synced separately. If it no longer is, delete its ${stateName}`,
  };
}
