// Settles the renames that a failed node has left, if no request meets them first.

import { markIn } from "../../../shared/files/file_entry.ts";
import { markedFilesKey } from "../../../shared/files/rename_marks.ts";
import { Histories } from "./history_changes.ts";
import { recordsByContent } from "./indexed_reads.ts";
import { isRefusal } from "../../../shared/base/errors.ts";
import { forEachConcurrent } from "../../platform/work/semaphore.ts";
import type { PoolPorts } from "./pool_ports.ts";

/** An uncommitted rename hides nothing, so a slow node gets this many sweeps to commit it. */
const sweepsBeforeCancel = 6;
const renamesAtOnce = 32;

/** Returns a function to call every few seconds. It reads nothing while no file changes. */
export function createRenameSweep(ports: PoolPorts): () => Promise<void> {
  const [{ catalog }, { renames }] = [ports, new Histories(ports)];
  let sweepsById = new Map<string, number>();
  let isDue = true;
  catalog.onChange(() => isDue = true);
  const sweep = async (): Promise<void> => {
    const query = { prefixes: [""], key: markedFilesKey };
    const records = await Array.fromAsync(recordsByContent(catalog.index, query, 0));
    const previous = sweepsById;
    sweepsById = new Map();
    await forEachConcurrent(records, renamesAtOnce, async ({ name, body }) => {
      const mark = markIn(body);
      if (mark === undefined) return;
      const sweeps = previous.get(mark.id) ?? 0;
      sweepsById.set(mark.id, sweeps + 1);
      isDue = true;
      if (sweeps >= sweepsBeforeCancel) await renames.cancel(name, mark).catch(retryLater);
      else if (sweeps > 0) await renames.read(name).catch(retryLater);
    });
  };
  const retryLater = (error: unknown): void => {
    isDue = true;
    if (!isRefusal(error)) throw error;
  };
  return async () => {
    if (!isDue) return;
    isDue = false;
    await sweep().catch(retryLater);
  };
}
