// Keeps the records of offline files in step with the pool: one listing, then the change feed.
//
// Invariant: a file is removed only on a definite response. A stale one can add and update files,
// but does not advance the cursor, so its deletions are read again later.

import { fileApi } from "../../shared/api/endpoints/file_endpoints.ts";
import { hasCode, undefinedIf } from "../../shared/base/errors.ts";
import type { Cid } from "../../shared/base/ids.ts";
import { folderOf } from "../../shared/base/paths.ts";
import { pathFor } from "../client/api_call.ts";
import { type ChangeOptions, type ChangePage, fetchChanges } from "../client/changes.ts";
import type { Connection } from "../client/connection.ts";
import { doubtsOf, type KnownFile, readKnownFile } from "../client/file_info.ts";
import { pagesOf } from "../client/pages.ts";
import type { Mark, OfflineFile, OfflineState, OfflineStore } from "../tab/offline_store.ts";
import { headers } from "./session.ts";

export interface SyncPorts {
  /** Its signal aborts when another tab takes over. */
  readonly node: Connection;
  readonly store: OfflineStore;
}

/** The current state of some names. Null means that the file is gone or no longer readable. */
type Changes = Map<string, KnownFile | null>;

/** Whether a name is one of the marks, or is inside one. */
export function isMarked(name: string, marks: readonly Mark[]): boolean {
  return marks.some((mark) =>
    mark.name.endsWith("/") ? name.startsWith(mark.name) : name === mark.name
  );
}

/** Reads a page of the feed. It covers all of the user's files, since a kept file can move. */
export function readFeed(node: Connection, options: ChangeOptions): Promise<ChangePage> {
  const request = { ...options, prefix: "", cipher: undefined, headers };
  return fetchChanges(node, request);
}

/** Updates the file records. `isStale` means that the caller should try again later. */
export async function refreshRecords(
  { node, store }: SyncPorts,
  state: OfflineState,
): Promise<{ readonly isStale: boolean; readonly hasChanged: boolean }> {
  let { marks, cursor } = state;
  let isStale = false;
  const changes: Changes = new Map();
  for (;;) {
    if (cursor === undefined) {
      cursor = (await readFeed(node, {})).cursor;
      marks = await Promise.all(marks.map((mark) => followFolder(node, mark)));
      for (const { name } of await store.files()) changes.set(name, null);
      for (const mark of marks) isStale = !await list(node, { mark, changes }) || isStale;
    }
    // A change of permissions expires the cursor too.
    const page: ChangePage | undefined = await undefinedIf(
      "cursor_expired",
      readFeed(node, { cursor }),
    );
    for (const { name, file } of page?.items ?? []) changes.set(name, file);
    isStale ||= page?.stale === true;
    const hasMoved = page?.renames.some(({ from }) =>
      from !== null && marks.some(({ name }) => name.startsWith(from))
    );
    cursor = hasMoved ? undefined : page?.cursor;
    if (cursor !== undefined && !page?.more) break;
  }
  marks = await Promise.all(marks.map((mark) => followFile({ node, store }, { mark, changes })));
  const hasChanged = [...changes.keys()].some((name) =>
    isMarked(name, marks) || isMarked(name, state.marks) || state.cursor === undefined
  );
  node.signal?.throwIfAborted();
  if (hasChanged) await apply(store, { changes, marks, isStale });
  // If the user has changed the marks meanwhile, the next pass lists everything again.
  await store.change((now) =>
    !isStale && JSON.stringify(now.marks) === JSON.stringify(state.marks) ? { marks, cursor } : {}
  );
  return { isStale, hasChanged };
}

async function followFolder(node: Connection, { name, since }: Mark): Promise<Mark> {
  const folder = folderOf(name);
  if (folder === "") return { name };
  const query = new URLSearchParams({ folder, since: String(since ?? "") });
  const { value } = await node.askJson("GET", `/ui/files/location?${query}`, { headers });
  const time = typeof value["since"] === "number" ? value["since"] : undefined;
  return { name: String(value["folder"] ?? folder) + name.slice(folder.length), since: time };
}

async function followFile(
  { node, store }: SyncPorts,
  { mark, changes }: { readonly mark: Mark; readonly changes: Changes },
): Promise<Mark> {
  const id = changes.get(mark.name) === null && (await store.file(mark.name))?.id;
  const renamed = id && [...changes.values()].find((file) => file?.id === id);
  return renamed ? await followFolder(node, { name: renamed.name }) : mark;
}

/** Adds a mark's files to `changes`. Returns false if some may be missing. */
async function list(
  node: Connection,
  { mark, changes }: { readonly mark: Mark; readonly changes: Changes },
): Promise<boolean> {
  const path = pathFor(fileApi.listFiles, { query: { prefix: mark.name, copies: "0" } });
  let isComplete = true;
  try {
    for await (const page of pagesOf(node, path, { headers })) {
      isComplete &&= !doubtsOf(page.headers).stale;
      for (const file of page.items.map(readKnownFile)) changes.set(file.name, file);
      // A file sorts before all other names that begin with its own.
      if (!mark.name.endsWith("/") && page.items.length > 0) break;
    }
  } catch (error) {
    if (!hasCode(error, "forbidden")) throw error;
  }
  return isComplete;
}

async function apply(store: OfflineStore, { changes, marks, isStale }: {
  readonly changes: Changes;
  readonly marks: readonly Mark[];
  readonly isStale: boolean;
}): Promise<void> {
  const files = await store.files();
  const byName = new Map(files.map((file) => [file.name, file]));
  const byId = new Map(files.map((file) => [file.id, file]));
  const updated: OfflineFile[] = [];
  for (const [name, file] of changes) {
    if (file === null || name.endsWith("/") || !isMarked(name, marks)) continue;
    const { id, cid, size } = file;
    const old = byName.get(name) ?? (id === undefined ? undefined : byId.get(id));
    if (old?.name === name && old.cid === cid && old.id === id) continue;
    updated.push({ name, id, cid: cid as Cid, size, stored: old?.stored });
  }
  // Save first, so that a renamed file always has one of its names.
  await store.save(updated);
  if (isStale) return;
  await store.remove(
    files.filter(({ name }) => changes.get(name) === null || !isMarked(name, marks)),
  );
}
