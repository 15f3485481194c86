// SQLite's check of all pages of a database.

import type { DatabaseSync } from "node:sqlite";

const catalogMiscount = /^wrong # of entries in index catalog_/;
/** More than the catalog has indexes, so that their findings cannot hide another one. */
const findingsMax = 10;

/** The result of a check. */
export interface PageCheck {
  /** The first damage, in words; undefined without any. */
  readonly damage: string | undefined;
  /** Whether an index of the catalog has too few or too many entries. A rebuild repairs that. */
  readonly hasMiscount: boolean;
}

/** Reads the whole file. Only the slow check compares indexes with tables. @throws as SQLite */
export function findDamage(database: DatabaseSync, isSlow: boolean): PageCheck {
  const check = `PRAGMA ${isSlow ? "integrity" : "quick"}_check(${findingsMax})`;
  // The first line of a finding may only name the database.
  const findings = database.prepare(check).all()
    .map((row) => String(Object.values(row)[0]).split("\n").at(-1) ?? "");
  return {
    damage: findings.find((finding) => finding !== "ok" && !catalogMiscount.test(finding)),
    hasMiscount: findings.some((finding) => catalogMiscount.test(finding)),
  };
}
