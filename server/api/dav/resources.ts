// Files and folders as WebDAV sees them. A folder is there as long as any name is below it, and its
// mark has its properties (folder_marks.ts).

import { SkyringError } from "../../../shared/base/errors.ts";
import { entryPages, openIfThere, requireWhole } from "../../engine/files/pool_reads.ts";
import { dateOf, kindOf } from "../../../shared/files/file_attributes.ts";
import type { EntryQuery, FileInfo } from "../../engine/files/read_results.ts";
import type { Pool } from "../../engine/files/pool.ts";
import { bare, parentOf } from "../../../shared/base/paths.ts";
import type { DavPath, DavPorts } from "./dav_request.ts";
import { assertNotSplit } from "../../engine/jobs/folders/split_folders.ts";

/** A file or a folder that is there. */
export interface Resource {
  readonly kind: "file" | "folder";
  /** Without a slash at its end; "" is the folder above all others. */
  readonly name: string;
  /** The record of the file, or the folder's mark if it has one. */
  readonly info: FileInfo | undefined;
  /** In milliseconds; undefined for the folder above all others. */
  readonly changedAt: number | undefined;
}

/**
 * Finds the file or folder at a path. With `isQuick`, it may miss a folder that another node has
 * just made. @returns undefined without one. @throws {SkyringError} when nobody can tell
 */
export async function findResource(
  path: DavPath,
  ports: DavPorts,
  { isQuick = false }: { readonly isQuick?: boolean } = {},
): Promise<Resource | undefined> {
  const found = await resourceAt(path, { ports, isQuick });
  if (found !== undefined || path.written === path.name) return found;
  return await resourceAt({ ...path, name: path.written }, { ports, isQuick });
}

async function resourceAt(
  { name, hasSlash }: DavPath,
  { ports: { pool }, isQuick }: { readonly ports: DavPorts; readonly isQuick: boolean },
): Promise<Resource | undefined> {
  if (name === "") return { kind: "folder", name, info: undefined, changedAt: undefined };
  // This node mostly knows the folder, and then nobody else is asked.
  const known = hasSlash ? await folderAt(name, pool, false) : undefined;
  if (known !== undefined) return known;
  const file = (await openIfThere(name, pool))?.info;
  const isFile = file !== undefined && kindOf(file) !== "folder";
  if (isFile && !hasSlash) return resourceOf(file);
  const folder = await folderAt(name, pool, false) ??
    (isQuick ? undefined : await folderAt(name, pool, true));
  return folder ?? (file === undefined ? undefined : resourceOf(file));
}

/** What is at a path. @throws {SkyringError} not_found */
export async function existing(path: DavPath, ports: DavPorts): Promise<Resource> {
  const found = await findResource(path, ports);
  if (found !== undefined) return found;
  throw new SkyringError("not_found", `Cannot find ${path.name}: there is no such file or folder`);
}

/** A file's record, or a folder that the command line stored as an empty file. @throws never */
export function resourceOf(info: FileInfo): Resource {
  const kind = kindOf(info) === "folder" ? "folder" : "file";
  return { kind, name: info.name.replace(/\/$/, ""), info, changedAt: dateOf(info) };
}

/** A folder by the first name in it. @throws never */
export function folderOf(prefix: string, first: FileInfo): Resource {
  const info = first.name === prefix ? first : undefined;
  return { kind: "folder", name: prefix.slice(0, -1), info, changedAt: dateOf(first) };
}

/** Builds a listing query that tests whether a folder exists. `fresh` also asks other nodes. */
export function folderQuery(name: string, fresh: boolean): EntryQuery {
  return { prefix: `${name}/`, limit: 1, fresh };
}

async function folderAt(name: string, pool: Pool, fresh: boolean): Promise<Resource | undefined> {
  const page = await pool.entries(folderQuery(name, fresh));
  const [first] = page.items;
  if (first?.kind === "file") return folderOf(`${name}/`, first.info);
  requireWhole(page);
  return undefined;
}

/** @throws {SkyringError} conflict when the folder of a new name is not there */
export async function requireParent(name: string, ports: DavPorts): Promise<void> {
  const parent = bare(parentOf(name));
  // A folder that a drive has created has a marker, which is found without a listing.
  if (parent === "" || await ports.pool.peek(`${parent}/`) !== undefined) return;
  const path = { name: parent, written: parent, hasSlash: true };
  const found = await findResource(path, ports);
  // A granted folder and its ancestors count as existing, since the caller cannot create them.
  const leadsToGrant = ports.folders.caller.grants
    .some(({ folder }) => folder.startsWith(`${parent}/`));
  if (found === undefined ? leadsToGrant : found.kind === "folder") return;
  throw new SkyringError("conflict", `Cannot store ${name}: its parent folder does not exist`);
}

/** What is directly in a folder, page by page. @throws {SkyringError} when one may be missing */
export async function* resourcesIn(
  folder: string,
  { pool, folders }: DavPorts,
): AsyncGenerator<readonly Resource[]> {
  const prefix = folder === "" ? "" : `${folder}/`;
  const shown = new Set<string>();
  for await (const items of entryPages(pool, { prefix, delimiter: "/", fresh: true })) {
    // A program that mirrors the folder would delete its copies of the files that have moved.
    await assertNotSplit(folders, prefix);
    yield items.flatMap((entry) => {
      if (entry.kind === "prefix") {
        return shown.has(entry.prefix) ? [] : [folderOf(entry.prefix, entry.first)];
      }
      if (entry.info.name === prefix) return [];
      const resource = resourceOf(entry.info);
      // The command line marks empty folders without a slash. Later, there may be names below.
      if (resource.kind === "folder") shown.add(`${resource.name}/`);
      return [resource];
    });
  }
}
