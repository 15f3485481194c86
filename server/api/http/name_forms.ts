// Finds files in both Unicode forms of a name. New names are in NFC, but S3 clients keep theirs as
// written, and some systems write NFD. So a name is looked up as it came, and then in NFC.

import { hasCode } from "../../../shared/base/errors.ts";
import type { Pool } from "../../engine/files/pool.ts";

/** The pool for requests that name existing files. @throws never */
export function inEitherForm(pool: Pool): Pool {
  const named =
    <Options extends unknown[], Result>(
      act: (name: string, ...options: Options) => Promise<Result>,
    ) =>
    async (name: string, ...options: Options): Promise<Result> => {
      const composed = name.normalize("NFC");
      try {
        return await act(name, ...options);
      } catch (error) {
        const isMissing = hasCode(error, "not_found");
        if (!isMissing || composed === name) throw error;
        return await act(composed, ...options);
      }
    };
  return {
    ...pool,
    open: named(pool.open),
    stat: named(pool.stat),
    remove: named(pool.remove),
    setReplicas: named(pool.setReplicas),
    versions: named(pool.versions),
    blocks: named(pool.blocks),
    async list(query) {
      const page = await pool.list(query);
      const composed = query.prefix.normalize("NFC");
      if (page.items.length > 0 || composed === query.prefix) return page;
      return await pool.list({ ...query, prefix: composed });
    },
    async level(folder, query) {
      const level = await pool.level(folder, query);
      const composed = folder.normalize("NFC");
      const isEmpty = level.folderCount + level.fileCount === 0;
      return isEmpty && composed !== folder ? await pool.level(composed, query) : level;
    },
    async totals(folder) {
      const [row, composed] = [await pool.totals(folder), folder.normalize("NFC")];
      return row.files === 0 && composed !== folder ? await pool.totals(composed) : row;
    },
    async find(names, options) {
      const found = await pool.find(names, options);
      const known = new Set(found.items.map(({ name }) => name));
      const others = new Map(
        names.filter((name) => !known.has(name) && name !== name.normalize("NFC"))
          .map((name) => [name.normalize("NFC"), name]),
      );
      if (others.size === 0) return found;
      const { items, stale } = await pool.find([...others.keys()], options);
      // Clients know a file by the name for which they asked.
      const renamed = items.map((item) => ({ ...item, name: others.get(item.name) ?? item.name }));
      return { items: [...found.items, ...renamed], stale: found.stale || stale };
    },
  };
}
