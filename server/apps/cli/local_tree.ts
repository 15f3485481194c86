// Files, links, and empty or private folders on this disk, as `push` and `sync` see them.

import { createHash } from "node:crypto";
import type { Cid } from "../../../shared/base/ids.ts";
import { linksMaxOf } from "../../../shared/blocks/file_layout.ts";
import { cidOfDigest } from "../../../shared/blocks/cid.ts";
import { createDagBuilder } from "../../../shared/blocks/dag_builder.ts";
import {
  type FileAttributes,
  type FileKind,
  isPrivate,
  kindOf,
  modeOf,
} from "../../../shared/names/file_attributes.ts";
import type { FailedFile } from "./command.ts";
import { hashLeaves } from "./leaf_worker.ts";
import { leavesOf } from "./local_leaves.ts";
import { isOwnName } from "./local_name.ts";

/** A file, link, or empty or private folder. */
export interface LocalEntry extends FileAttributes {
  readonly path: string;
  /**
   * Below the folder that was read, with `/` between folders and at the end of one. The folder or
   * file that was read has "" or "/".
   */
  readonly inner: string;
  /** Bytes of its content: that of a link is its target. */
  readonly size: number;
  readonly mtime: number;
}

/** What lies below a folder. All names are paths below it. */
export interface LocalTree {
  readonly entries: readonly LocalEntry[];
  /** Special files and unfinished pulls. */
  readonly skipped: readonly string[];
  /** Folders that may not be read, and files whose names Deno cannot express. */
  readonly unread: readonly FailedFile[];
}

/** Windows has no modes, so only links and folders get one there. */
const permissionsOfAll = 0o777;

/** What Deno puts in the place of bytes that are not UTF-8. */
const unknownCharacter = "\ufffd";

/** Reads a folder with all below it, sorted by name. @throws the system's error for the folder */
export function readTree(root: string): LocalTree {
  const entries: LocalEntry[] = [];
  const skipped: string[] = [];
  const unread: FailedFile[] = [];
  const walk = (folder: string, inner: string) => {
    let found: (readonly [name: string, info: Deno.FileInfo | undefined])[];
    try {
      const names = [...Deno.readDirSync(folder)].map(({ name }) => name).sort();
      // Some folders may be listed, but nothing in them may be looked at.
      found = names.map((name) => [name, infoAt(`${folder}/${name}`)]);
    } catch (error) {
      if (inner === "") throw error;
      unread.push({ name: inner, error });
      return;
    }
    const before = entries.length + skipped.length + unread.length;
    for (const [name, info] of found) {
      const path = `${folder}/${name}`;
      const below = inner === "" ? name : `${inner}/${name}`;
      if (info === undefined) {
        const error = new Error("its name is not in UTF-8; rename it");
        if (name.includes(unknownCharacter)) unread.push({ name: below, error });
      } else if (info.isDirectory) walk(path, below);
      else if ((info.isFile && !isOwnName(name)) || info.isSymlink) {
        entries.push(entryOf(path, { inner: below, info }));
      } else skipped.push(below);
    }
    const entry = entryOf(folder, { inner: `${inner}/`, info: Deno.statSync(folder) });
    const isEmpty = entries.length + skipped.length + unread.length === before;
    if (isEmpty || isPrivate(entry)) entries.push(entry);
  };
  walk(root, "");
  return { entries, skipped, unread };
}

/** What is at a path itself, and not behind a link; undefined without anything. */
export function infoAt(path: string): Deno.FileInfo | undefined {
  try {
    return Deno.lstatSync(path);
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return undefined;
    throw error;
  }
}

/** Describes one path. @throws the system's error */
export function entryOf(
  path: string,
  { inner, info }: { readonly inner: string; readonly info: Deno.FileInfo },
): LocalEntry {
  const kind: FileKind = info.isSymlink ? "link" : info.isDirectory ? "folder" : "file";
  const size = kind === "link" ? targetOf(path).length : kind === "folder" ? 0 : info.size;
  const mode = info.mode ?? (kind === "file" ? undefined : permissionsOfAll);
  return {
    path,
    inner,
    size,
    mtime: info.mtime?.getTime() ?? 0,
    ...(mode === undefined ? {} : { mode: modeOf(kind, mode) }),
  };
}

/** The content of a link: its target in UTF-8. @throws the system's error */
export function targetOf(path: string): Uint8Array {
  return new TextEncoder().encode(Deno.readLinkSync(path));
}

/**
 * The CID that the pool gives to this content in blocks of `chunkBytes`.
 * @throws the system's error
 */
export async function cidOfLocal(
  { path, ...entry }: Pick<LocalEntry, "path" | "mode">,
  chunkBytes: number,
): Promise<Cid> {
  const dag = createDagBuilder({ linksMax: linksMaxOf(chunkBytes), hash: sha256 });
  const kind = kindOf(entry);
  let isEmpty = true;
  for await (const { digest, size } of kind === "file" ? leavesOf(path, chunkBytes) : []) {
    dag.add({ cid: cidOfDigest(digest, "raw"), size });
    isEmpty = false;
  }
  if (!isEmpty) return dag.finish().root;
  return cidOfDigest(sha256(kind === "link" ? targetOf(path) : new Uint8Array(0)), "raw");
}

/** The CID of a file's first block; undefined if it is empty. @throws the system's error */
export function firstCidOfLocal(path: string, chunkBytes: number): Cid | undefined {
  const [leaf] = hashLeaves({ path, chunkBytes, first: 0, count: 1 });
  return leaf && cidOfDigest(leaf.digest, "raw");
}

function sha256(bytes: Uint8Array): Uint8Array {
  return new Uint8Array(createHash("sha256").update(bytes).digest());
}
