// Chooses the paths to load for one run of the sync planner. The planner knows only these paths, so
// the selection must include:
//
//   - a batch of changed paths, which bounds the memory of a first sync
//   - every pending deletion, so that a mass deletion is judged as a whole
//   - the paths to which those deleted files may have moved, so that moves are recognized
//   - the parent folders of all these paths, and other paths that could collide with them
//   - for each folder, one more entry, so that the folder does not look empty

import { foldCase } from "../../shared/sync/name_clashes.ts";
import { bare, isFolder, outermostIn, parentOf, splitExtension } from "../../shared/base/paths.ts";
import type { Sides } from "../../shared/sync/sides.ts";
import { unnumberedName } from "../../shared/sync/upload_names.ts";
import { ignoreFileName } from "../transfer/local/ignore_rules.ts";
import { conditions, rangeOf, type StateDatabase, within } from "./state_database.ts";

/** A range of changed names to sync together: (after, through]. The last batch has no `through`. */
export interface Batch {
  readonly after: string;
  readonly through?: string | undefined;
}

/** SQL that selects previously synced files that are now missing locally or in the pool. */
const departures = `SELECT synced.* FROM dirty CROSS JOIN synced USING (name)
  WHERE ${conditions.isTracked} AND (
    name NOT IN (SELECT name FROM local) OR
    NOT EXISTS (SELECT 1 FROM remote WHERE remote.name = dirty.name))`;

/**
 * Shortens a batch of changed paths to `size`. Each pending deletion raises that limit by two
 * paths, because the deletion may really be a move, which has a source and a destination.
 */
export function limitBatch(database: StateDatabase, batch: Batch, size: number): Batch {
  const pending = database.number(`SELECT count(*) FROM (${departures})`);
  const [through, next] = database.names(
    "SELECT name FROM dirty WHERE name > ? AND name <= ? ORDER BY name LIMIT 2 OFFSET ?",
    batch.after,
    batch.through ?? rangeOf("")[1],
    size + 2 * pending - 1,
  );
  return next === undefined ? batch : { after: batch.after, through };
}

/** Lists the changed paths in a batch, plus other paths needed to plan it, such as move targets. */
export function namesOfBatch(database: StateDatabase, { after, through }: Batch): string[] {
  const dirty = database.names(
    // Include changed ignore files in every batch, so that their patterns apply before any upload.
    "SELECT name FROM dirty WHERE name > ? AND name <= ? OR instr(name, ?) > 0",
    after,
    through ?? rangeOf("")[1],
    ignoreFileName,
  );
  const gone = database.names(`SELECT name FROM (${departures})`);
  // Find files that may be moved versions of the missing ones. `+id` disables the index on `id`,
  // which SQLite would otherwise search once for every pair of missing file and changed path.
  const partners = gone.length === 0 ? [] : database.names(
    `WITH gone AS MATERIALIZED (${departures})
    SELECT name FROM dirty CROSS JOIN local USING (name)
      WHERE name NOT IN (SELECT name FROM synced)
      AND (size IN (SELECT size FROM gone) OR inode IN (SELECT inode FROM gone WHERE inode))
    UNION SELECT name FROM dirty CROSS JOIN remote USING (name) WHERE +id IN (SELECT id FROM gone)
    UNION SELECT name FROM remote WHERE cid IN (SELECT cid FROM gone)`,
  );
  const mayOverwrite = (after !== "" || through !== undefined) &&
    (gone.length > 0 || dirty.some((name) => database.synced.has(name)));
  // Include the new names of files that were moved in the pool, so that their local content is
  // reused before a download overwrites it.
  const moved = !mayOverwrite ? [] : database.names(
    `SELECT name FROM remote WHERE cid IN (
      SELECT synced.cid FROM dirty CROSS JOIN synced USING (name) CROSS JOIN remote USING (name)
      WHERE remote.cid != synced.cid AND synced.size > 0)`,
  );
  // Include the newest synced file that the pool still has unchanged. lost_versions.ts uses its
  // time to detect a pool that was rolled back to a snapshot: a rollback loses the newest writes,
  // so a missing file that is much older than this one was really deleted.
  const newest = database.names(
    `SELECT name FROM synced CROSS JOIN remote USING (name, cid, modifiedAt)
    ORDER BY synced.modifiedAt DESC LIMIT 1`,
  );
  return [...dirty, ...gone, ...partners, ...moved, ...newest];
}

/**
 * Lists the old, new and pool names of each locally renamed file that shares a name with another
 * file. They must be planned together, even if one is in another batch or in a skipped folder.
 */
export function namesOfChains(database: StateDatabase, held: Sides["held"]): string[] {
  return database.rows(
    `SELECT old.name AS source, new.name AS target, coalesce(remote.name, old.name) AS pooled
    FROM dirty CROSS JOIN local AS new USING (name)
      CROSS JOIN synced AS old ON old.inode = new.inode AND old.born = new.born
      LEFT JOIN remote ON remote.id = old.id
    WHERE new.inode AND new.born AND old.name != new.name
      AND NOT EXISTS (SELECT 1 FROM local WHERE name = old.name AND inode = old.inode)
      AND (old.name IN (SELECT name FROM local) OR new.name IN (SELECT name FROM synced))`,
  ).map((row) => Object.values(row).map(String))
    .filter((names) => names.some((name) => outermostIn(name, held) === undefined)).flat();
}

/** Returns the old paths of synced files that look deleted but were moved into one of `folders`. */
export function namesMovedInto(database: StateDatabase, folders: Iterable<string>): string[] {
  return [...folders].flatMap((folder) =>
    database.names(
      `SELECT name FROM (${departures})
      WHERE +id IN (SELECT id FROM remote WHERE name > ?1 AND name < ?2)
      OR (+inode, born) IN (SELECT inode, born FROM local WHERE name > ?1 AND name < ?2 AND born)`,
      ...rangeOf(`${folder}/`),
    )
  );
}

/** Adds the local files and the pool's numbered files that share a name (upload_names.ts). */
export function withNamesakes(
  { local, remote }: StateDatabase,
  names: readonly string[],
): string[] {
  const files = new Set(names.flatMap((name) => [name, unnumberedName(name) ?? name]));
  const related = [...files].filter((name) => !isFolder(name) && local.has(name)).flatMap(
    (name) => {
      const [stem] = splitExtension(name);
      const range = ["name > ? AND name < ?", `${stem} (`, `${stem} )`] as const;
      const numbered = [...remote.names(...range), ...local.names(...range)];
      return [name, ...numbered.filter((one) => unnumberedName(one) === name)];
    },
  );
  return [...names, ...related];
}

/** Lists a name and all local, remote and synced names below it. "" selects everything. */
export function namesWithin({ local, remote, synced }: StateDatabase, name: string): string[] {
  const range = within(name && `${bare(name)}/`);
  return [
    ...name ? [name] : [],
    ...[local, remote, synced].flatMap((tree) => tree.names(...range)),
  ];
}

/**
 * Returns `names` plus the paths that the sync planner needs with them: parent folders, paths that
 * could collide with them, and one more entry per folder to show that the folder is not empty.
 */
export function withContext(database: StateDatabase, names: Iterable<string>): Set<string> {
  const planned = new Set(names);
  const scope = new Set(planned);
  const hasFolded = database.local.names("folded IS NOT NULL LIMIT 1").length > 0;
  // Names added to `scope` inside this loop are visited too, so all ancestors are included.
  for (const name of scope) {
    if (parentOf(name) !== "") scope.add(parentOf(name));
    const spellings = hasFolded ? database.local.names("folded = ?", foldCase(bare(name))) : [];
    for (const other of spellings) scope.add(other);
    if (!isFolder(name)) {
      const folder = `${name}/`;
      if (database.remote.hasWithin(folder) || database.local.has(folder)) scope.add(folder);
      continue;
    }
    if (name !== "/") scope.add(bare(name));
    for (const tree of [database.local, database.remote]) {
      const other = firstUnplanned(tree, { folder: name, planned });
      if (other !== undefined) scope.add(other);
    }
  }
  return scope;
}

/**
 * Finds an entry that is inside `folder` but not in `planned`, to show the sync planner that the
 * folder is not empty. It prefers a file to a subfolder, since an empty subfolder may be removed.
 */
function firstUnplanned(
  tree: Pick<StateDatabase["local"], "names">,
  { folder, planned }: { readonly folder: string; readonly planned: ReadonlySet<string> },
): string | undefined {
  let subfolder: string | undefined;
  for (let after: string | undefined = folder, limit = 2; after !== undefined; limit *= 4) {
    const names: string[] = tree
      .names("name > ? AND name < ? ORDER BY name LIMIT ?", after, rangeOf(folder)[1], limit);
    for (const [at, name] of names.entries()) {
      if (planned.has(name)) continue;
      if (!isFolder(name)) return name;
      if (!names[at + 1]?.startsWith(name)) subfolder = name;
    }
    after = names[limit - 1];
  }
  return subfolder;
}
