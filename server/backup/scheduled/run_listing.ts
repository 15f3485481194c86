// The folders of one backup run, for browsing. A run stores a flat list of names, which is read
// once into a temporary database, so memory does not grow with the number of files.

import { DatabaseSync } from "node:sqlite";
import type { CallOutput } from "../../../shared/upkeep/admin/node_calls.ts";
import { decodeEntry } from "../../../shared/files/file_entry.ts";
import type { Backup } from "../../engine/upkeep/rescue/backup_port.ts";

type Page = Omit<NonNullable<CallOutput<"backup.browse">>, "runs">;

const pageSize = 200;

/** Lists the folders of a backup run, and caches the last run used. Calls must not overlap. */
export class RunListing {
  readonly #database = new DatabaseSync(":memory:");
  #at: number | undefined;
  #isDamaged = false;

  constructor() {
    this.#database.exec(`
      PRAGMA temp_store = FILE; PRAGMA temp.journal_mode = OFF;
      CREATE TEMP TABLE entry (
        parent TEXT, name TEXT, files INTEGER, bytes INTEGER, PRIMARY KEY (parent, name)
      ) WITHOUT ROWID; BEGIN`);
  }

  /** The entries of the folder `prefix` that follow `after`. Folder names end with a slash. */
  async list(
    backup: Backup,
    { at, prefix, after }: { readonly at: number; readonly prefix: string; readonly after: string },
  ): Promise<Page> {
    if (at !== this.#at) await this.#load(backup, at);
    const rows = this.#database.prepare(
      "SELECT name, files, bytes FROM entry WHERE parent = ? AND name > ? ORDER BY name LIMIT ?",
    ).all(prefix, after, pageSize + 1) as Page["entries"];
    const entries = rows.slice(0, pageSize);
    return { at, entries, hasMore: rows.length > pageSize, isDamaged: this.#isDamaged };
  }

  async #load(backup: Backup, at: number): Promise<void> {
    [this.#at, this.#isDamaged] = [undefined, false];
    this.#database.exec("DELETE FROM entry");
    const add = this.#database.prepare(`INSERT INTO entry VALUES (?1, ?2, ?3, ?4)
      ON CONFLICT DO UPDATE SET files = files + ?3, bytes = bytes + ?4`);
    const run = await backup.open(at, () => void (this.#isDamaged = true));
    for await (const { key: { kind, name }, value } of run.records()) {
      const file = kind === "file" ? decodeEntry(value).current : undefined;
      if (file === undefined) continue;
      for (const { 0: part, index } of name.matchAll(/[^/]*\/|[^/]+/g)) {
        add.run(name.slice(0, index), part, name.endsWith("/") ? 0 : 1, file.size);
      }
    }
    this.#at = at;
  }
}
