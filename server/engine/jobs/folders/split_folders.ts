// A rename moves a folder's files one by one, so neither name has them all until it finishes or is
// undone. Links, listings and the change feed ask here, so that nobody mistakes a part of the
// folder for the whole. The lookups use the local catalog, and check no permissions.

import { movedName } from "../../../../shared/base/paths.ts";
import { folderIsSplit, type FolderSplit } from "../../../../shared/jobs/folders/folder_split.ts";
import type { OwnRecords } from "../../files/own/own_records.ts";
import { renameRecords } from "./rename_records.ts";
import { type Caller, may } from "../../../../shared/access/people/rights.ts";

/** The unfinished rename that has some of the files of `prefix` outside that prefix, if any. */
export async function findSplit(own: OwnRecords, prefix: string): Promise<FolderSplit | undefined> {
  const [index, name] = [own.localIndex(renameRecords), prefix.normalize("NFC")];
  await index.preload();
  // The markers do not show the direction, so the later of two opposite renames must come first.
  const records = [...index.above(name), ...index.at(name)].map(({ value }) => value)
    .sort((one, other) => other.begunAt - one.begunAt);
  for (const { from, to, targetHeld, movedAt, job } of records) {
    if (!await own.facts.haveSameMove({ from, to })) continue;
    const common = { from, to, hasAllMoved: movedAt !== undefined, targetHeld, job };
    if (name.startsWith(from)) return { ...common, other: movedName(name, { from, to }) };
    // The target of a merge has all of its own files, and so has a parent that is being replaced.
    if (common.hasAllMoved || targetHeld === "files" || from.startsWith(name)) return undefined;
    return { ...common, other: movedName(name, { from: to, to: from }) };
  }
  return undefined;
}

/** Whether a listing of these prefixes lacks files that an uncommitted rename has elsewhere. */
export async function isSplit(own: OwnRecords, prefixes: readonly string[]): Promise<boolean> {
  for (const prefix of prefixes) {
    const split = await findSplit(own, prefix);
    // A caller who also sees other folders is not held up by one of them.
    if (split === undefined || split.hasAllMoved || prefixes.includes(split.other)) return false;
  }
  return prefixes.length > 0;
}

/** Refuses to present a part of a folder as the whole. @throws {SkyringError} not_ready */
export async function assertNotSplit(
  { own, caller }: { readonly own: OwnRecords; readonly caller: Caller },
  folder: string,
): Promise<void> {
  if (may(caller, "list", folder) && await isSplit(own, [folder])) throw folderIsSplit();
}
