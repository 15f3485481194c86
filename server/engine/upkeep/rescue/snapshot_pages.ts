// Reads the records of a snapshot page by page: first the catalog, then the values in registers.
// It follows renames instead of reading at a single moment, so no long transaction holds up the
// database's checkpoints.

import * as v from "valibot";
import type { RecordKey } from "../../../../shared/cluster/consensus/value.ts";
import { recordJsonSchema } from "../../../../shared/names/record_json.ts";
import { waitFor } from "../../../../shared/peer/wait.ts";
import type { Database } from "../../../platform/disk/database.ts";
import type { StoredRegister } from "../../cluster/consensus/row_sums.ts";
import { readAfter, readEntry } from "../../names/catalog_table.ts";
import { withRenameTargets } from "./renamed_records.ts";
import { recordOfRegister } from "./salvage.ts";
import { lacksContent } from "../../../../shared/names/key_record.ts";
import type { SavedRecord } from "./saved_record.ts";

const pageRows = 250;

/** The last row that was read: a key of the catalog, or the row ID of a register. Null at first. */
export const cursorShape = v.nullable(
  v.union([v.pick(recordJsonSchema, ["kind", "name"]), v.number()]),
);

type Cursor = v.InferOutput<typeof cursorShape>;

interface Page {
  readonly records: readonly SavedRecord[];
  readonly cursor: Cursor;
}

/** The pages after a cursor. `startedAt` is when the snapshot began. @throws as Database.read() */
export async function* readSnapshotPages(
  database: Database,
  { after, startedAt }: { readonly after: Cursor; readonly startedAt: number },
): AsyncGenerator<Page> {
  if (typeof after === "number") return yield* readRegisterPages(database, after);
  yield* readCatalogPages(database, { after, startedAt });
  yield* readRegisterPages(database, 0);
}

async function* readCatalogPages(
  database: Database,
  { after, startedAt }: { readonly after: RecordKey | null; readonly startedAt: number },
): AsyncGenerator<Page> {
  const read = async (keys: readonly RecordKey[]) => {
    await database.preload(keys, (key) => readEntry(database, key));
    return keys.flatMap((key) => readEntry(database, key) ?? []);
  };
  while (true) {
    const page = await database.whenCached(() => readAfter(database, { after, limit: pageRows }));
    const last = page.at(-1);
    if (last === undefined) return;
    after = last.key;
    const entries = await withRenameTargets(page, { startedAt, read });
    // In a pool of two, the non-voter's catalog stores small values, which a page omits.
    const records = entries.map((one) => lacksContent(one) && readEntry(database, one.key) || one);
    yield { records, cursor: after };
    await waitFor(0);
  }
}

async function* readRegisterPages(database: Database, after: number): AsyncGenerator<Page> {
  const pages = database.scan<StoredRegister & { id: number; key: Uint8Array }>(
    `SELECT rowid AS id, key, value, value_sum FROM register_row
     WHERE rowid > ? ORDER BY rowid LIMIT ?`,
    { after: [after], keyOf: ({ id }) => [id], pageRows },
  );
  for await (const rows of pages) {
    const records = rows.flatMap(({ key, value, value_sum }) =>
      value && recordOfRegister(key, value, value_sum) || []
    )
      .filter(({ value }) => value.content !== undefined);
    yield { records, cursor: rows.at(-1)?.id ?? after };
  }
}
