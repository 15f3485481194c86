// Permanently deletes files because someone asked for it, and records that in the audit log. Held
// versions stay, unless an admin asks for them explicitly.

import type { Cid } from "../../../../shared/base/ids.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import { counted } from "../../../../shared/base/words.ts";
import { type AuditPorts, newAuditEntry, storeAuditEntry } from "../../access/people/audit.ts";
import type { Caller } from "../../../../shared/access/people/rights.ts";
import { changeEach, isCounted, type Work } from "./work.ts";

/** Who purges, and where that is logged. */
export interface Purger extends AuditPorts {
  readonly caller: Caller;
}

/** A name whose versions are purged, if they were replaced or deleted up to `until`. */
export interface Purged {
  readonly name: string;
  readonly size: number;
  readonly until: number;
  readonly keeps?: readonly Cid[];
  /** As PurgeRights.file. */
  readonly file?: Cid;
}

const namesLoggedMax = 3;

/** Purges one page of files. The entry is written first, so that a crash cannot hide the purge. */
export async function purgeFiles(
  work: Pick<Work, "pool" | "tally" | "signal" | "retry">,
  { purger, prefix, files, overridesHold = false }: {
    readonly purger: Purger;
    readonly prefix: string;
    readonly files: readonly Purged[];
    readonly overridesHold?: boolean | undefined;
  },
): Promise<void> {
  if (files.length === 0) return;
  const { pool, tally } = work;
  const deed = { action: "trash.purge", subject: prefix || "/" };
  const prepared = newAuditEntry(purger, deed);
  const log = (detail: string, options = {}) =>
    storeAuditEntry(
      purger.accounts,
      { ...prepared, entry: { ...prepared.entry, detail } },
      options,
    );
  await log(`started on ${describe(files)}`);
  const done: Purged[] = [];
  const heldBefore = tally.held;
  let overridden = 0;
  try {
    await changeEach(work, files, async (file) => {
      const result = await pool.giveUp(file.name, file.until, file.keeps, {
        overridesHold,
        file: file.file,
      });
      if (result === "held") return void tally.held++;
      if (result === "foreign") return void (tally.foreign = (tally.foreign ?? 0) + 1);
      if (result === "overridden") overridden++;
      done.push(file);
      if (isCounted(file)) tally.files++;
      tally.bytes += file.size;
    });
  } finally {
    const held = tally.held - heldBefore;
    const notes = [
      describe(done),
      ...overridden > 0 ? [`${overridden} despite a hold`] : [],
      ...held > 0 ? [`${held} kept by a hold`] : [],
    ];
    await log(notes.join("; "), { isAlwaysKept: overridden > 0 });
  }
}

function describe(files: readonly Purged[]): string {
  const bytes = files.reduce((sum, { size }) => sum + size, 0);
  const names = files.slice(0, namesLoggedMax).map(({ name }) => name);
  const more = files.length > names.length ? ", …" : "";
  const shown = names.length === 0 ? "" : `: ${names.join(", ")}${more}`;
  return `${counted(files.length, "file")}, ${formatSize(bytes)}${shown}`;
}
