// Before it changes anything, a WebDAV request checks its target, the parent folder, the If header
// and the locks. These checks read the same few records, and each read is a round trip between
// nodes. Prefetching starts all reads at once and lets the checks share the results.

import type { EntryPage, EntryQuery, OpenFile } from "../../engine/files/read_results.ts";
import type { Pool } from "../../engine/files/pool.ts";
import type { DavPorts } from "./dav_request.ts";
import { lockRecordsOf, type Touched } from "./locks.ts";
import { folderQuery } from "./resources.ts";

/**
 * Starts the reads that a WebDAV request needs, and returns a copy of `ports` that caches their
 * results. Use the copy only before the request's first write, since the cache is never updated.
 * @param names the files or folders whose records and locks will be checked
 * @param newName the name to be created, for checking that no folder has that name
 */
export function prefetch(
  ports: DavPorts,
  { names, newName, isFile = false }: Pick<Touched, "isFile"> & {
    readonly names: readonly string[];
    readonly newName?: string;
  },
): DavPorts {
  const files = new Map<string, Promise<OpenFile>>();
  const pages = new Map<string, Promise<EntryPage>>();
  const open: Pool["open"] = (name, options) =>
    options ? ports.pool.open(name, options) : readOnce(files, name, () => ports.pool.open(name));
  const entries = (query: EntryQuery) =>
    readOnce(pages, JSON.stringify(query), () => ports.pool.entries(query));
  for (const record of names.flatMap((name) => lockRecordsOf({ name, isFile }))) void open(record);
  if (newName) void entries(folderQuery(newName, true));
  return { ...ports, pool: { ...ports.pool, open, entries } };
}

function readOnce<Result>(
  cache: Map<string, Promise<Result>>,
  key: string,
  read: () => Promise<Result>,
): Promise<Result> {
  const result = cache.get(key) ?? read();
  result.catch(() => undefined); // only a check that needs this result reports its error
  cache.set(key, result);
  return result;
}
