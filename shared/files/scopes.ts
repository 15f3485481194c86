// A reader of a name sees the earlier versions that their permissions show (past_rights.ts),
// except those that a scope restricts.
//
// A renamed folder takes its versions along, but may have to leave copies, called traces. Their
// scope is the folder's old parent, so that a later folder with the old name does not show them.

import type { FileEntry } from "./file_entry.ts";
import type { ExpiringVersion } from "./file_record.ts";
import { foldersOf } from "../base/paths.ts";
import type { Lineage, MayRead } from "./lineage.ts";

/** The earlier versions of `name` that one of its readers sees. */
export function visibleVersions(
  { expiring }: FileEntry,
  { name, mayRead }: { readonly name: string; readonly mayRead: MayRead },
): readonly ExpiringVersion[] {
  return expiring.filter((version) => {
    if (version.scope === undefined) return mayRead(name, version);
    const folder = ancestorAt(name, version.scope);
    return mayRead(folder) && mayRead(folder, version);
  });
}

/** The versions that go along when a file is renamed: neither traces, nor another file's. */
export function movableVersions(versions: readonly ExpiringVersion[]): ExpiringVersion[] {
  return versions.filter(({ scope, displacedId }) => (scope ?? displacedId) === undefined);
}

/**
 * Whether the caller sees every version below `prefix` that ended at `since` or later. This is true
 * if they could already read an enclosing folder then, and no folder at that path was renamed away.
 */
export function seesAllVersions(
  prefix: string,
  { lineage, mayRead, since }: {
    readonly lineage: Lineage;
    readonly mayRead: MayRead;
    readonly since: number;
  },
): boolean {
  const outermost = ["", ...foldersOf(prefix)]
    .find((folder) => mayRead(folder) && mayRead(folder, { replacedAt: since }));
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
