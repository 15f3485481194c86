// Every reader of a name sees its earlier versions, except those that a scope restricts.
//
// A renamed folder takes its versions along, but may have to leave copies, called traces. Their
// scope is the folder's old parent, so that a later folder with the old name does not show them.

import type { FileEntry } from "./file_entry.ts";
import type { ExpiringVersion } from "./file_record.ts";
import { foldersOf, type Lineage, type MayRead } from "./lineage.ts";

/** The earlier versions of `name` that one of its readers sees. */
export function visibleVersions(
  { expiring }: FileEntry,
  { name, mayRead }: { readonly name: string; readonly mayRead: MayRead },
): readonly ExpiringVersion[] {
  return expiring.filter(({ scope }) => scope === undefined || mayRead(ancestorAt(name, scope)));
}

/**
 * Whether the caller sees every earlier version below `prefix`. This is true if the caller may
 * read an enclosing folder, and no folder at that path was ever renamed away.
 */
export function seesAllVersions(
  prefix: string,
  { lineage, mayRead }: { readonly lineage: Lineage; readonly mayRead: MayRead },
): boolean {
  const outermost = ["", ...foldersOf(prefix)].find((folder) => mayRead(folder));
  return outermost !== undefined && lineage.nextMove(outermost, 0) === undefined;
}

/** The scope of the traces that a renamed folder leaves. */
export function scopeAbove(folder: string): number {
  return foldersOf(folder).length - 1;
}

/** Restricts a version to the readers of a scope. An existing, stricter scope stays. */
export function withScope(version: ExpiringVersion, scope: number): ExpiringVersion {
  return { ...version, scope: Math.min(scope, version.scope ?? scope) };
}

/** The folder that contains `name` at a depth; "" at depth 0. */
export function ancestorAt(name: string, depth: number): string {
  return foldersOf(name)[depth - 1] ?? "";
}
