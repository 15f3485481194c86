// How the dashboard and the command line describe the authors in the plan of a restore.

import type { UndoPlan } from "../api/undo_answers.ts";
import { listed } from "../base/words.ts";
import { operationAuthor, sessionIdOf } from "../jobs/undo/authors.ts";

/** Such as "anna (key SKYABCDEFGHIJKLMN)". */
export function authorWords(
  { by, keyIds }: { readonly by: string; readonly keyIds: readonly string[] },
  devices: DeviceNames = new Map(),
): string {
  const names = keyIds.map((id) => deviceWords(id, devices));
  return keyIds.length === 0
    ? deviceWords(by, devices)
    : `${by} (${keyIds.length > 1 ? "keys" : "key"} ${listed(names)})`;
}

/**
 * Formats the name and key IDs of a user whose changes a restore preserves. Omits any key whose
 * changes the restore undoes.
 */
export function keptAuthorWords(
  { by, keyIds }: Parameters<typeof authorWords>[0],
  plan: Pick<UndoPlan, "by">,
  devices?: DeviceNames,
): string {
  return authorWords(
    { by, keyIds: keyIds.filter((id) => !plan.by?.split(",").includes(id)) },
    devices,
  );
}

/** What becomes of the files that somebody else changed after the main author. */
export function changedLaterWords({ by }: Pick<UndoPlan, "by">, after: string): string {
  const fate = by === undefined
    ? "their changes are undone too"
    : "their version is kept. If that version is damaged, undo their changes first";
  return `changed by someone else after ${after}; ${fate}`;
}

/** What becomes of the files that somebody else changed before the only undone author. */
export function changedEarlierWords({ by }: { readonly by?: string | undefined }): string {
  return `changed by someone else before ${by}; their version is restored. If that version is ` +
    "damaged, undo their changes next, even if you have done so before";
}

/** Why a renamed folder does not get its old name back, and what happens instead. */
export function keptFolderWords(
  { from, to, reason }: { readonly from: string; readonly to: string; readonly reason: string },
): string {
  return `${from} cannot be renamed back, because ${reason}; its files are restored into ${to}`;
}

/** The labels of keys, by their IDs. */
export type DeviceNames = ReadonlyMap<string, string>;

/** Replaces each known ID in a comma-separated list of authors with its quoted label. */
export function deviceWords(authors: string, devices: DeviceNames): string {
  return listed(
    authors.split(",").map((id) => {
      if (devices.has(id)) return `“${devices.get(id)}”`;
      if (id.startsWith(operationAuthor(""))) return "that job";
      return sessionIdOf(id) === undefined ? id : "a browser session";
    }),
  );
}
