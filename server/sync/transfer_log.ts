// Records transfers as they happen. The sync state gets a round's results only at its end, so
// without this log, a file that is deleted after sync was killed would look untransferred.
//
// The log is never flushed, and any line may be missing. A line about an upload is always true. A
// line about a download is trusted only until the next boot, since a power failure can undo it.
// Likewise, a missing line shows that an upload has not started only until the next boot.

import { join } from "node:path";
import * as v from "valibot";
import { parseJsonAs } from "../platform/work/json.ts";
import type { Step } from "../../shared/sync/sides.ts";
import { infoAt, removeFiles } from "../transfer/local/local_entry.ts";
import { stateName, type SyncState } from "./sync_state.ts";

const logName = `${stateName}-transfers`;
/** The uptime is in whole seconds, so two estimates of one boot time differ. */
const bootSlackMs = 2_000;

const number = v.optional(v.number());
const attributes = { mtime: v.number(), mode: number };
const lineShape = v.object({
  operation: v.string(),
  name: v.string(),
  /** The file that the pool stored. */
  uploaded: v.optional(v.object({
    ...attributes,
    id: v.optional(v.string()),
    cid: v.string(),
    size: v.number(),
    chunkBytes: number,
    modifiedAt: number,
  })),
  /** The local file that a download created. */
  downloaded: v.optional(v.object({ ...attributes, inode: number, born: number })),
  bootAt: number,
});

/** A finished upload or download. A line without a result marks the start of an upload. */
export type LoggedTransfer = v.InferOutput<typeof lineShape>;

/** Appends the transfers of one round. */
export interface TransferLog extends Disposable {
  /** Records that a step is about to run, if it is an upload. */
  start(step: Step): void;
  /** Records a step that has succeeded, if it was a transfer. */
  add(step: Step): void;
}

/** Opens the log of a synced folder for the round with the ID `operation`. */
export function openTransferLog(
  root: string,
  { operation, state }: { readonly operation: string; readonly state: SyncState },
): TransferLog {
  let file: Deno.FsFile | undefined;
  const append = (name: string, result: object) => {
    try {
      const line = JSON.stringify(v.parse(lineShape, { operation, name, ...result }));
      file ??= Deno.openSync(join(root, logName), { append: true, create: true });
      file.writeSync(new TextEncoder().encode(`\n${line}`));
    } catch {
      // A full or read-only disk must not fail the transfer.
    }
  };
  return {
    start({ deed, name }) {
      if (deed === "push") append(name, { bootAt: estimateBootTime() });
    },
    add({ deed, name, to = name }) {
      const synced = state.common.get(name);
      const uploaded = deed === "push" ? state.database.remote.get(to) : undefined;
      // Downloads to FAT are never marked as flushed. Unplugging it can lose them without a boot.
      const isDownload = (deed === "pull" || deed === "keep both") && synced?.isFlushed;
      const result = isDownload
        ? { downloaded: synced, bootAt: estimateBootTime() }
        : uploaded && uploaded.cid === synced?.cid && { uploaded };
      if (result) append(name, result);
    },
    [Symbol.dispose]: () => file?.close(),
  };
}

/** The logged transfers, without the downloads that a power failure may have undone. */
interface LoggedTransfers {
  readonly byName: ReadonlyMap<string, LoggedTransfer[]>;
  /**
   * The IDs of the sync rounds that ran since the last boot. No power failure has truncated their
   * log, so an upload that it does not mention has not started.
   */
  readonly wholeRounds: ReadonlySet<string>;
}

/** Reads the log of a synced folder. */
export function readTransferLog(root: string): LoggedTransfers {
  const path = join(root, logName);
  const lines = infoAt(path)?.isFile ? Deno.readTextFileSync(path).split("\n") : [];
  const currentBootAt = estimateBootTime() ?? Infinity;
  const isFromThisBoot = ({ bootAt = 0 }: LoggedTransfer) =>
    Math.abs(bootAt - currentBootAt) < bootSlackMs;
  const trusted = lines.flatMap((line) => parseJsonAs(lineShape, line) ?? [])
    .filter((line) => !line.downloaded || isFromThisBoot(line));
  return {
    byName: Map.groupBy(trusted, ({ name }) => name),
    wholeRounds: new Set(trusted.filter(isFromThisBoot).map(({ operation }) => operation)),
  };
}

/** Deletes the log. Call it after its transfers have been committed to the sync state. */
export function removeTransferLog(root: string): void {
  const path = join(root, logName);
  try {
    if (infoAt(path) !== undefined) removeFiles(path);
  } catch {
    // Lines that remain are harmless, because no later round has their operation ID.
  }
}

/** Returns undefined if the boot is so recent that the next one could be mistaken for it. */
function estimateBootTime(): number | undefined {
  try {
    const uptimeMs = Deno.osUptime() * 1_000;
    return uptimeMs > 2 * bootSlackMs ? Date.now() - uptimeMs : undefined;
  } catch {
    return undefined; // The process may lack the permission.
  }
}
