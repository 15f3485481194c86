// Finds the blocks of a root by the first bytes of their IDs. `uses` has the full IDs, so the table
// `root_prefixes` needs only a third of the space of the index `uses_by_root` of 0.8.0.
//
// The migration creates the table, copies the index in pages, and then drops it. Each step is one
// transaction, and triggers add the uses that are written meanwhile. SQLite reuses the freed pages,
// so the file does not shrink.
//
// Invariant: once the index is gone, every use has a prefix. A prefix may match no use, or several.

import { slotCount } from "../../../../../shared/base/limits.ts";
import type { Statement } from "../../../../platform/disk/database.ts";
import type { Tables } from "../../../../platform/disk/memory_tables.ts";

/** Four bytes for the type, and three of the digest. At 20 TiB, about two blocks share them. */
const prefixOf = (block: string): string => `substr(${block}, 1, 7)`;
/** The first bits of the digest. Only its JSON parser lets SQLite read a hexadecimal number. */
const slotOfPrefix = `(json_extract('0x' || hex(substr(prefix, 5, 2)), '$') / ${
  2 ** 16 / slotCount
})`;
const usesPerStep = 4_096;

/**
 * The uses of the root ?1 after the block ?2, at most ?3. The recursion steps from one matching
 * block to the next, because a range scan would visit every other root that shares a block.
 */
export const blocksByPrefixSql = `SELECT block, uses.replicas, uses.root
  FROM root_prefixes AS listed CROSS JOIN uses
  WHERE listed.root = ?1 AND prefix >= coalesce(${prefixOf("?2")}, x'')
    AND slot = ${slotOfPrefix} AND uses.replicas = listed.replicas AND uses.root = ?1
    AND block IN (
      WITH RECURSIVE matches (id) AS (
        SELECT prefix UNION ALL
        SELECT (SELECT min(block) FROM uses WHERE slot = ${slotOfPrefix} AND block > id)
        FROM matches WHERE ${prefixOf("id")} = prefix
      ) SELECT id FROM matches WHERE ${prefixOf("id")} = prefix AND id > ?2
    )
  ORDER BY prefix, block LIMIT ?3`;

/** Adds the prefix of the use that has fired a trigger. */
export const addPrefixSql = `INSERT INTO root_prefixes
  VALUES (new.root, ${prefixOf("new.block")}, new.replicas) ON CONFLICT DO NOTHING`;

/** Creates the trigger that gives each new use its prefix. */
export const prefixTriggerSql =
  `CREATE TRIGGER prefix_added AFTER INSERT ON uses BEGIN ${addPrefixSql}; END`;

const creation = [
  `CREATE TABLE root_prefixes (
     root INTEGER, prefix BLOB, replicas INTEGER, PRIMARY KEY (root, prefix, replicas)
   ) WITHOUT ROWID`,
  prefixTriggerSql,
  `CREATE TRIGGER root_removed AFTER DELETE ON roots BEGIN
     DELETE FROM root_prefixes WHERE root = old.root;
   END`,
  "CREATE TABLE copied_to (root INTEGER, slot INTEGER, block BLOB)",
  "INSERT INTO copied_to VALUES (0, 0, x'')",
];
const uncopied = `FROM uses INDEXED BY uses_by_root
  WHERE (root, slot, block) >= (SELECT root, slot, block FROM copied_to)
  ORDER BY root, slot, block`;
const firstOfNextPage = `SELECT root, slot, block ${uncopied} LIMIT 1 OFFSET ${usesPerStep}`;
const copyPage = `INSERT OR IGNORE INTO root_prefixes
  SELECT root, ${prefixOf("block")}, replicas ${uncopied} LIMIT ${usesPerStep}`;
const advance = `UPDATE copied_to SET (root, slot, block) = (${firstOfNextPage})`;
const completion = ["DROP INDEX uses_by_root", "DROP TABLE copied_to"];

/** Whether the migration has finished. */
export function hasPrefixes(tables: Tables): boolean {
  return !exists(tables, "uses_by_root");
}

/** Runs one step of the migration. @returns the root that it has reached; undefined at the end */
export async function migrateToPrefixes(tables: Tables): Promise<number | undefined> {
  const write = (texts: readonly string[]): Promise<void> =>
    tables.write(texts.map((sql): Statement => ({ sql, params: [] })), { synced: false });
  if (!exists(tables, "root_prefixes")) await write(creation);
  const [next] = await tables.readAsync<{ root: number }>(firstOfNextPage);
  await write(next === undefined ? [copyPage, ...completion] : [copyPage, advance]);
  return next?.root;
}

/** Whether a table or an index exists. */
export function exists(tables: Tables, name: string): boolean {
  return tables.readOne("SELECT 1 FROM sqlite_schema WHERE name = ?", name) !== undefined;
}
