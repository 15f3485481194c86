// SQLite's check of all pages of a database.

import type { DatabaseSync } from "node:sqlite";

const catalogMiscount = /^wrong # of entries in index catalog_/;
/** More than the catalog has indexes, so that their findings cannot hide another one. */
const findingsMax = 10;

/**
 * Reads the whole file. Only the slow check finds an index that differs from its table.
 * @returns the first damage in words; undefined without any @throws as SQLite
 */
export function findDamage(database: DatabaseSync, isSlow: boolean): string | undefined {
  const check = `PRAGMA ${isSlow ? "integrity" : "quick"}_check(${findingsMax})`;
  // The first line of a finding may only name the database.
  const findings = database.prepare(check).all()
    .map((row) => String(Object.values(row)[0]).split("\n").at(-1) ?? "");
  if (findings[0] === "ok") return undefined;
  const other = findings.find((finding) => !catalogMiscount.test(finding));
  return other ?? (hasRepeatedRecord(database) ? undefined : findings[0] ?? "no answer");
}

/**
 * If a catalog row's name is damaged, a read writes the record again. The two rows then share their
 * index entries, until the record scrub removes the damaged one. `point` hashes the true name.
 */
function hasRepeatedRecord(database: DatabaseSync): boolean {
  // `n` is in no index, so SQLite must read the table.
  const sql = "SELECT 1 FROM catalog GROUP BY +point HAVING count(+n) > 1 LIMIT 1";
  return database.prepare(sql).get() !== undefined;
}
