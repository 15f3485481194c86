// A scan in name order misses a file that is renamed to a page that it has already read. It still
// meets the old name, whose record names the new one. So each page also gets the targets of its
// recent renames, and a name can occur twice in a scan. Readers keep its latest record.

import { compareBallots } from "../../../../shared/cluster/consensus/ballot.ts";
import { registerKey } from "../../../../shared/cluster/consensus/register_key.ts";
import type { RecordKey } from "../../../../shared/cluster/consensus/value.ts";
import { fileKey } from "../../../../shared/files/file_record.ts";
import type { CatalogEntry } from "../../../../shared/names/catalog_entry.ts";
import { newNamesIn } from "../../names/rename_targets.ts";

/** A write can be stamped before a scan starts and arrive later, or come from a slower clock. */
const marginMs = 120_000;

/** Adds the records to which a page's files have moved, through any number of renames. */
export async function withRenameTargets(
  page: readonly CatalogEntry[],
  { startedAt, read }: {
    readonly startedAt: number;
    readonly read: (keys: readonly RecordKey[]) => Promise<readonly CatalogEntry[]>;
  },
): Promise<CatalogEntry[]> {
  const found = new Map(page.map((entry) => [registerKey(entry.key), entry]));
  const isRecent = ({ key, value }: CatalogEntry) =>
    key.kind === "file" && value.stamp[0] >= startedAt - marginMs;
  const isNew = ({ key, value }: CatalogEntry) => {
    const known = found.get(registerKey(key));
    return known === undefined || compareBallots(value.version, known.value.version) > 0;
  };
  for (let added = page.filter(isRecent);;) {
    const names = new Set(added.flatMap(newNamesIn));
    if (names.size === 0) return [...found.values()];
    added = (await read([...names].map(fileKey))).filter(isRecent).filter(isNew);
    for (const entry of added) found.set(registerKey(entry.key), entry);
  }
}
