// Marks a database with the features that its pool uses, so that a program without one of them
// refuses the data folder. A mark is a row among the versions of the tables, because every release
// refuses a row there that it does not know, and prints its name. So the name is a hint.
// Marks are never removed: the data that a feature wrote stays.

import type { Statement } from "./database_messages.ts";

const markPattern = /^feature (\S+) /;

/** The statement that marks a feature. */
export function markFeature(name: string): Statement {
  return {
    sql: "INSERT OR IGNORE INTO schema_versions VALUES (?, 1)",
    params: [`feature ${name} (upgrade Skyring: the pool of this data folder uses it)`],
  };
}

/** SQL for whether a feature is marked. Its name must be a constant. */
export function hasFeatureMark(name: string): string {
  return `EXISTS (SELECT 1 FROM schema_versions WHERE name GLOB 'feature ${name} *')`;
}

/** The feature that a row of `schema_versions` marks; undefined for the row of some tables. */
export function featureOfMark(rowName: string): string | undefined {
  return markPattern.exec(rowName)?.[1];
}

/** The marked features of a database. @throws as Database.read() */
export function markedFeatures(
  database: { readMemoized<Row>(sql: string): readonly Row[] },
): string[] {
  return database.readMemoized<{ name: string }>("SELECT name FROM schema_versions")
    .flatMap(({ name }) => featureOfMark(name) ?? []);
}
