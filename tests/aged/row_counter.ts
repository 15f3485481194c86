// Counts the rows that this thread reads from SQLite and from in-memory caches. SQLite does not
// report rows that a query scans and rejects, so a counting condition is added to each WHERE.

import { DatabaseSync } from "node:sqlite";
import { Catalog } from "../../server/engine/names/catalog.ts";
import { RecordIndex } from "../../server/engine/files/own/record_index.ts";

/** Counts row reads until disposed. Create the counter before any SQL statement is prepared. */
export class RowCounter {
  #counts = new Map<string, number>();
  readonly #restore = new DisposableStack();

  constructor() {
    const add = (source: string, rows = 1) =>
      this.#counts.set(source, (this.#counts.get(source) ?? 0) + rows);
    const [connections, texts] = [new WeakSet<DatabaseSync>(), new Array<string>()];
    this.#wrap(
      DatabaseSync.prototype,
      "prepare",
      (prepare) =>
        function (this: DatabaseSync, sql: string) {
          if (!/^\s*(SELECT|WITH)\b/.test(sql)) return prepare.call(this, sql);
          if (!connections.has(this)) {
            this.function("count_row", (index) => add(texts[Number(index)] ?? "") && 1);
          }
          connections.add(this);
          if (!texts.includes(sql)) texts.push(sql);
          const condition = `WHERE count_row(${texts.indexOf(sql)})`;
          return prepare.call(
            this,
            /\bWHERE\b/.test(sql)
              ? sql.replace(/\bWHERE\b/g, `${condition} AND`)
              : sql.replace(/\bFROM \w+(?=\s*($|\)|ORDER|GROUP|LIMIT))/g, `$& ${condition}`),
          );
        },
    );
    this.#wrap(Catalog.prototype, "getAny", (getAny) =>
      function (this: Catalog, key) {
        add("Catalog.getAny()");
        return getAny.call(this, key);
      });
    for (const method of ["all", "at", "below"] as const) {
      this.#wrap(
        RecordIndex.prototype,
        method,
        (query) =>
          function* (this: RecordIndex<object>, ...keys: unknown[]) {
            for (const record of Reflect.apply(query, this, keys)) {
              add(`RecordIndex.${method}() of { ${Object.keys(record.value).slice(0, 2)} }`);
              yield record;
            }
          },
      );
    }
  }

  /** The rows read since the previous call, by query. */
  take(): Map<string, number> {
    const counts = this.#counts;
    this.#counts = new Map();
    return counts;
  }

  #wrap<Target, Key extends keyof Target>(
    target: Target,
    key: Key,
    wrap: (method: Target[Key]) => Target[Key],
  ): void {
    const original = target[key];
    target[key] = wrap(original);
    this.#restore.defer(() => void (target[key] = original));
  }

  [Symbol.dispose](): void {
    this.#restore.dispose();
  }
}
