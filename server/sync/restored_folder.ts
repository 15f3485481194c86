// Detects that a synced folder's contents were restored from a backup, together with its state. The
// backup may be incomplete, so files that are missing then must not be deleted in the pool.

import { join } from "node:path";
import type { CommonFile } from "../../shared/sync/sides.ts";
import { entryAt, infoAt } from "../transfer/local/local_entry.ts";
import { conditions } from "./state_database.ts";
import { stateName, type SyncState } from "./sync_state.ts";

const sampledMax = 1_000;

/** Records the identity of the state file, and marks the state as a copy if it was restored. */
export function detectRestore(root: string, state: SyncState): void {
  const [known, info] = [state.stateFile, infoAt(join(root, stateName))];
  state.stateFile = info && `${info.ino} ${info.birthtime?.getTime()}`;
  if (known === undefined || known === state.stateFile) return;
  // Some disks renumber their files at every mount, so require that most files were rewritten.
  const { synced } = state.database;
  const counts = { kept: 0, rewritten: 0, unknown: 0 };
  for (const name of synced.names(`NOT ${conditions.isFolder}`)) {
    const base = synced.get(name);
    if (base !== undefined) counts[fateOf(join(root, name), base)]++;
    // Missing files prove nothing, so a large deleted folder must not use up the sample.
    if (counts.kept + counts.rewritten === sampledMax) break;
  }
  state.isCopy ||= counts.rewritten >= counts.kept;
}

function fateOf(path: string, base: CommonFile): "kept" | "rewritten" | "unknown" {
  try {
    const found = entryAt(path);
    if (found === undefined) return "unknown";
    return found.born === base.born && found.ctime === base.ctime ? "kept" : "rewritten";
  } catch {
    return "unknown"; // The scan reports why the file is unreadable.
  }
}
