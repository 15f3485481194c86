// Keeps the results of frequently polled queries in memory. Every commit empties SQLite's own
// cache, so a poll would otherwise read the file, and could block while an idle disk spins up.
//
// Invariant: a result is used only while no write that names its table is in progress. It is
// therefore exactly what the database would return, provided that no trigger changes the table.

import { assert } from "../../../shared/base/assert.ts";
import type { Statement } from "./database_messages.ts";

interface Memo {
  readonly table: string;
  rows: readonly unknown[] | undefined;
}

/** The memoized queries of one database. */
export class MemoizedReads {
  readonly #read: (sql: string) => unknown[];
  readonly #memos = new Map<string, Memo>();
  /** Maps each SQL write statement to the name of the table that it modifies. */
  readonly #targets = new Map<string, string>();
  readonly #writesInProgress = new Map<string, number>();

  constructor(read: (sql: string) => unknown[]) {
    this.#read = read;
  }

  /** Returns a query's rows, from memory if possible. @throws as the database's reads */
  rows<Row>(sql: string): readonly Row[] {
    let memo = this.#memos.get(sql);
    if (memo === undefined) {
      const table = /\bFROM (\w+)/.exec(sql)?.[1];
      assert(table !== undefined, "a memoized query reads one table");
      this.#memos.set(sql, memo = { table, rows: undefined });
    }
    const isChanging = this.#writesInProgress.get(memo.table);
    return (isChanging ? this.#read(sql) : memo.rows ??= this.#read(sql)) as readonly Row[];
  }

  /** Bypasses a table's cached results during a write. Call this as soon as any write is queued. */
  track(statements: readonly Statement[], written: Promise<void>): void {
    const tables = new Set(statements.map(({ sql }) => this.#targetOf(sql)));
    const count = (change: number) => {
      for (const table of tables) {
        this.#writesInProgress.set(table, (this.#writesInProgress.get(table) ?? 0) + change);
      }
    };
    const finish = () => {
      count(-1);
      for (const [sql, memo] of this.#memos) if (tables.has(memo.table)) this.#refresh(sql, memo);
    };
    count(1);
    written.then(finish, finish);
  }

  /** Reruns a memoized query right after a commit, while its pages are still in the page cache. */
  #refresh(sql: string, memo: Memo): void {
    try {
      memo.rows = this.#read(sql);
    } catch {
      memo.rows = undefined; // the next caller gets the error
    }
  }

  #targetOf(sql: string): string {
    let table = this.#targets.get(sql);
    if (table !== undefined) return table;
    table = /\b(?:INTO|UPDATE(?: OR \w+)?|DELETE\s+FROM)\s+(\w+)/.exec(sql)?.[1] ?? "";
    this.#targets.set(sql, table);
    return table;
  }
}
