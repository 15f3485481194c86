// Keeps a link that serves a file's current version attached to that file. The file ID alone is not
// enough: after an interrupted rename or a restore from backup, two files can have the same ID.
//
// Invariant: a link moves to a new name only through a recorded move, or a restore of its file.

import { isRefusal } from "../../../shared/base/errors.ts";
import { decodeEntry } from "../../../shared/files/file_entry.ts";
import { lastFileIdOf, type Relocation } from "../../../shared/files/file_ids.ts";
import { fileKey } from "../../../shared/files/file_record.ts";
import { versionKey } from "../../../shared/files/linked_versions.ts";
import type { Catalog } from "../names/catalog.ts";
import type { OwnRecords } from "../own/own_records.ts";
import { type FollowedFile, linkKeys, type LinkRecord, linkRecords } from "./link_records.ts";
import { followMoves } from "./moved_names.ts";

type Names = Pick<Catalog, "getAny" | "whenCached">;

/** A file's current name, or the name under which it was deleted. */
interface Found {
  readonly name: string;
  readonly isDeleted: boolean;
}

/** How many names a search visits. It normally ends at the first, because renames update links. */
const namesMax = 256;

/**
 * Finds a link's file. If a rename was interrupted and its new name has been deleted, this returns
 * the file that stayed under the old name.
 */
export async function locateFile(catalog: Names, link: FollowedFile): Promise<Found | undefined> {
  const found = await searchFrom(catalog, locationOf(link), link.fileId);
  if (found?.isDeleted === false) return found;
  const original = await searchFrom(catalog, link.formerLocation, link.fileId);
  return original?.isDeleted === false ? original : found;
}

/** Records a file's new name in the links that follow it. */
export async function relocateLinks(
  { own, catalog }: { readonly own: OwnRecords; readonly catalog: Names },
  { fileId, name, provenance }: Relocation,
): Promise<void> {
  const from = provenance?.kind === "renamed" ? provenance.from : name;
  const links = [...own.localIndex(linkRecords).at(linkKeys.version + versionKey(fileId))];
  for (const { id, value } of links) {
    if (value.fileId !== fileId || locationOf(value) === name) continue;
    const found = await locateFile(catalog, value);
    const isLinkedFile = found
      ? [name, from].includes(found.name)
      : provenance?.kind === "restored";
    if (!isLinkedFile) continue;
    // If an earlier rename is still unfinished, keep its old name as the link's fallback.
    const original = await searchFrom(catalog, value.formerLocation, fileId);
    const formerLocation = original?.isDeleted === false && original.name !== name
      ? original.name
      : from;
    const edit = (link: LinkRecord): LinkRecord => ({ ...link, location: name, formerLocation });
    await own.changeIfThere(linkRecords, { id, edit }).catch((error) => {
      // Do not fail the completed file write. The file's next write retries the link update.
      if (!isRefusal(error)) throw error;
    });
  }
}

async function searchFrom(
  catalog: Names,
  start: string | undefined,
  fileId: string | undefined,
): Promise<Found | undefined> {
  if (start === undefined || fileId === undefined) return undefined;
  for await (const name of followMoves(catalog, [start], namesMax)) {
    const record = await catalog.whenCached(() => catalog.getAny(fileKey(name)));
    const entry = decodeEntry(record?.value);
    if (lastFileIdOf(name, entry) === fileId) return { name, isDeleted: !entry.current };
  }
  return undefined;
}

function locationOf(link: FollowedFile): string {
  return link.location ?? link.folder + link.name;
}
