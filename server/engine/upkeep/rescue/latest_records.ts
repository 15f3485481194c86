// The latest value of each key, out of records from several sources. They lie in a temporary
// database, so memory does not grow with the names.

import { DatabaseSync, type StatementSync } from "node:sqlite";
import type { RecordKind } from "../../../../shared/cluster/consensus/value.ts";
import type { SavedRecord } from "./saved_record.ts";

/** Records by key. Methods throw errors of the temporary database. */
export class LatestRecords implements Disposable {
  /** Its tables are TEMP, so that they spill into a file. Deno opens "" only with all rights. */
  readonly #database = new DatabaseSync(":memory:");
  readonly #add: StatementSync;
  readonly #find: StatementSync;

  constructor() {
    this.#database.exec(`
      PRAGMA temp_store = FILE; PRAGMA temp.journal_mode = OFF;
      CREATE TEMP TABLE record (
        kind TEXT, name TEXT, ms INTEGER, counter INTEGER, deleted INTEGER, body BLOB, content BLOB,
        PRIMARY KEY (kind DESC, name)
      ); BEGIN`);
    this.#find = this.#database.prepare("SELECT 1 FROM record WHERE kind = ? AND name = ?");
    // The order of latestOf() in shared/cluster/consensus/offer.ts.
    this.#add = this.#database.prepare(
      `INSERT INTO record VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7) ON CONFLICT DO UPDATE
         SET ms = ?3, counter = ?4, deleted = ?5, body = ?6, content = ?7
         WHERE (?3, ?4, ?7 IS NOT NULL) > (ms, counter, content IS NOT NULL)`,
    );
  }

  /** Keeps a record unless its key has a later one. */
  add({ key, value: { stamp, deleted, body, content } }: SavedRecord): void {
    this.#add.run(key.kind, key.name, ...stamp, Number(deleted), body, content ?? null);
  }

  has({ kind, name }: SavedRecord["key"]): boolean {
    return this.#find.get(kind, name) !== undefined;
  }

  /** All records, tombstones included. A set comes before the pages of its members. */
  *all(): Generator<SavedRecord> {
    const rows = this.#database.prepare("SELECT * FROM record ORDER BY kind DESC, name").iterate();
    for (const { kind, name, ms, counter, deleted, body, content } of rows) {
      yield {
        key: { kind: kind as RecordKind, name: String(name) },
        value: {
          stamp: [Number(ms), Number(counter)],
          deleted: deleted === 1,
          body: body instanceof Uint8Array ? body : new Uint8Array(0),
          ...(content instanceof Uint8Array ? { content } : {}),
        },
      };
    }
  }

  [Symbol.dispose](): void {
    this.#database.close();
  }
}
