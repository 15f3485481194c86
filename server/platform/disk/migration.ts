// Brings the tables of a database to this release's versions, or refuses the database.

import type { DatabaseSync } from "node:sqlite";
import type { Failure, Opening } from "./database_messages.ts";
import { featureOfMark } from "./feature_marks.ts";
import { failureOf } from "./sqlite_failure.ts";
import { addColumns } from "./sqlite_statement.ts";

/** Runs the missing steps, in the caller's transaction. @returns why it cannot @throws as SQLite */
export function migrate(opened: DatabaseSync, opening: Opening): Failure | undefined {
  opened.exec(
    "CREATE TABLE IF NOT EXISTS schema_versions (name TEXT PRIMARY KEY, version INTEGER NOT NULL)",
  );
  const found = new Map<string, number>();
  for (const row of opened.prepare("SELECT name, version FROM schema_versions").all()) {
    found.set(String(row["name"]), Number(row["version"]));
  }
  const refusal = refuseUnknown(opened, { found, opening });
  if (refusal !== undefined) return refusal;
  for (const { name, steps, additions, columns } of opening.migrations) {
    try {
      for (const step of steps.slice(found.get(name) ?? 0)) opened.exec(step);
    } catch (thrown) {
      const { kind, message } = failureOf(thrown);
      if (kind !== "statement" || !found.has(name)) throw thrown;
      return {
        kind: "corrupt",
        message: `tables "${name}" do not match their version: ${message}`,
      };
    }
    addColumns(opened, columns);
    if (additions !== undefined) opened.exec(additions);
    opened.prepare("INSERT OR REPLACE INTO schema_versions VALUES (?, ?)").run(name, steps.length);
  }
  return undefined;
}

/** An unknown feature or version comes from a newer release, or from a flipped bit. */
function refuseUnknown(
  opened: DatabaseSync,
  { found, opening }: { readonly found: ReadonlyMap<string, number>; readonly opening: Opening },
): Failure | undefined {
  const known = new Map(opening.migrations.map(({ name, steps }) => [name, steps.length]));
  const feature = found.keys().map(featureOfMark)
    .find((name) => name !== undefined && !opening.features.includes(name));
  const [name, version] = found.entries()
    .find(([name, version]) => !featureOfMark(name) && version > (known.get(name) ?? 0)) ?? [];
  if (feature === undefined && name === undefined) return undefined;
  // The table's index has a second copy of each name.
  const [finding] = Object.values(
    opened.prepare("PRAGMA integrity_check(schema_versions)").get() ?? {},
  );
  if (finding !== "ok") return { kind: "corrupt", message: String(finding) };
  const advice = "Upgrade Skyring on this machine; the data folder is unchanged";
  if (name === undefined || feature !== undefined) {
    const why = `its pool uses the feature ${feature}, which this release does not support`;
    return { kind: "newer", message: `${why}. ${advice}` };
  }
  const ours = known.get(name) ?? 0;
  const why = `tables "${name}" have version ${version}, but this release supports only ${ours}`;
  // A release marks a feature before it changes tables, so an operator who suspects damage is
  // right.
  if (opening.checkAll) return { kind: "corrupt", message: why };
  const otherwise = "If no newer release has used it, it is damaged: start with --renew";
  return { kind: "newer", message: `${why}. ${advice}. ${otherwise}` };
}
