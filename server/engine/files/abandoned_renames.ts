// Settles the renames that a failed node has left, if no request meets them first. The catalog
// reports each new mark, so the file index is asked only for those that it had before.

import { markIn } from "../../../shared/files/file_entry.ts";
import { fileKey } from "../../../shared/files/file_record.ts";
import { markedFilesKey } from "../../../shared/files/rename_marks.ts";
import { entryOf } from "./file_records.ts";
import { Histories } from "./history_changes.ts";
import { recordsByContent } from "./indexed_reads.ts";
import { isRefusal, undefinedIf } from "../../../shared/base/errors.ts";
import { forEachConcurrent } from "../../platform/work/semaphore.ts";
import type { PoolPorts } from "./pool_ports.ts";

/** An uncommitted rename hides nothing, so a slow node gets this many sweeps to commit it. */
const sweepsBeforeCancel = 6;
const renamesAtOnce = 32;

/** Returns a function to call every few seconds. It reads nothing while no file is marked. */
export function createRenameSweep(ports: PoolPorts): () => Promise<void> {
  const [{ catalog }, { renames }] = [ports, new Histories(ports)];
  const marked = new Set<string>();
  let sweepsById = new Map<string, number>();
  /** The index's generation at the last lookup. It changes if the catalog has changed silently. */
  let loadedAt: number | undefined;
  catalog.onChange((changes) => {
    for (const { entry: { key: { kind, name }, value } } of changes) {
      if (kind !== "file") continue;
      if (markIn(value.body) === undefined) marked.delete(name);
      else marked.add(name);
    }
  });
  const load = async (): Promise<void> => {
    const { generation } = catalog.index;
    const query = { prefixes: [""], key: markedFilesKey };
    for await (const { name } of recordsByContent(catalog.index, query, 0)) marked.add(name);
    loadedAt = generation;
  };
  const settle = async (name: string, previous: ReadonlyMap<string, number>): Promise<void> => {
    const { mark } = entryOf(ports, name);
    if (mark === undefined) return void marked.delete(name);
    const sweeps = previous.get(mark.id) ?? 0;
    sweepsById.set(mark.id, sweeps + 1);
    if (sweeps >= sweepsBeforeCancel) await renames.cancel(name, mark);
    else if (sweeps > 0) await renames.read(name);
  };
  return async () => {
    // The next sweep repeats any lookup or settlement that the pool refuses now.
    if (loadedAt !== catalog.index.generation) await undefinedIf(isRefusal, load());
    const [names, previous] = [[...marked], sweepsById];
    sweepsById = new Map();
    await catalog.preload(names.map(fileKey));
    const settleOne = (name: string) => undefinedIf(isRefusal, settle(name, previous));
    await forEachConcurrent(names, renamesAtOnce, settleOne);
  };
}
