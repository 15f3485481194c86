// The tables of a backup's index. A cache's seal covers this text, so any change to it discards
// existing caches, and no migration is needed.

/** Creates the tables. Those in `schema` are cached, and the others last for one command. */
export function indexTables(schema: "main" | "temp"): string {
  return `
    CREATE TABLE IF NOT EXISTS ${schema}.pack (
      number INTEGER PRIMARY KEY AUTOINCREMENT,
      id TEXT UNIQUE,
      at REAL,                      -- NULL while its blocks are unknown
      stamp TEXT,                   -- identifies both objects; NULL if unfinished or faulty
      is_suspect INTEGER DEFAULT 0, -- its own index may be damaged, so no new run may rely on it
      locked_until REAL DEFAULT 0,  -- only a date that the store has reported or accepted
      index_bytes INTEGER,          -- the approximate size of its index as JSON
      merged INTEGER                -- the merged index that includes it
    );
    CREATE INDEX IF NOT EXISTS ${schema}.pack_merged ON pack (merged) WHERE merged IS NOT NULL;
    -- A place is the pack's number times 2^32, plus the offset in the pack.
    CREATE TABLE IF NOT EXISTS ${schema}.copy (
      place INTEGER PRIMARY KEY, cid TEXT, length INTEGER,
      inner BLOB                    -- encrypted, since it can contain names and file data
    );
    CREATE TABLE IF NOT EXISTS ${schema}.merged (
      number INTEGER PRIMARY KEY AUTOINCREMENT, name TEXT UNIQUE, stamp TEXT
    );
    -- Content that was saved completely, with the numbers of its packs as JSON.
    CREATE TABLE IF NOT EXISTS ${schema}.whole (content TEXT PRIMARY KEY, packs TEXT);
    -- The packs whose objects have changed since they were cached, until a run has tested them.
    CREATE TABLE IF NOT EXISTS ${schema}.touched (number INTEGER PRIMARY KEY);

    -- The objects that this command has listed or written.
    CREATE TEMP TABLE object (
      name TEXT PRIMARY KEY, stamp TEXT, bytes INTEGER, written_at REAL, versions TEXT, version TEXT
    ) WITHOUT ROWID;
    CREATE TEMP TABLE bad (place INTEGER PRIMARY KEY);
    -- The packs that the current run relies on.
    CREATE TEMP TABLE used (number INTEGER PRIMARY KEY);
    -- The marks of a prune.
    CREATE TEMP TABLE needed (place INTEGER PRIMARY KEY);
    CREATE TEMP TABLE duplicate (number INTEGER PRIMARY KEY, cid TEXT UNIQUE);
    CREATE TEMP TABLE visited (content TEXT PRIMARY KEY, is_whole INTEGER) WITHOUT ROWID`;
}

/** Creates the index of CIDs. It has only 40 bits of each hash, so that it stays in memory. */
export function cidIndex(schema: "main" | "temp"): string {
  return `CREATE INDEX IF NOT EXISTS ${schema}.copy_cid ON copy (substr(cid, 9, 8))`;
}

/** Selects the copies of the block whose CID is the first parameter. */
export const ofBlock = "substr(cid, 9, 8) = substr(?1, 9, 8) AND +cid = ?1";

/** Selects the places in the pack whose number is the first parameter. */
export const inPack = "place >= ?1 << 32 AND place < (?1 + 1) << 32";

/** The key of a file's content. A record with a wrong size must not vouch for a correct one. */
export function contentKey({ cid, size }: { readonly cid: string; readonly size: number }): string {
  return `${cid} ${size}`;
}
