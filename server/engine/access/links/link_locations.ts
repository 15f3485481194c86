// Keeps a link that serves a file's current version attached to that file. The file ID alone is not
// enough: after an interrupted rename or a restore from backup, two files can have the same ID.
//
// Invariant: a link moves to a new name only through a recorded move. It returns to an old name
// only if that has the content that the link was serving. Every such return is stored, so that the
// dashboard marks the file as shared.

import { isRefusal } from "../../../../shared/base/errors.ts";
import type { Cid } from "../../../../shared/base/ids.ts";
import { decodeEntry } from "../../../../shared/files/file_entry.ts";
import { lastFileIdOf, type Relocation } from "../../../../shared/files/file_ids.ts";
import { fileKey } from "../../../../shared/files/file_record.ts";
import { versionKey } from "../../../../shared/files/linked_versions.ts";
import type { Catalog } from "../../names/catalog.ts";
import type { OwnRecords } from "../../files/own/own_records.ts";
import { type FollowedFile, linkKeys, type LinkRecord, linkRecords } from "./link_records.ts";
import { followMoves } from "./moved_names.ts";

type Names = Pick<Catalog, "getAny" | "whenCached">;

/** A file's current name, or the name under which it was deleted. */
interface Found {
  readonly name: string;
  /** The current content. Undefined if the file was deleted. */
  readonly cid: Cid | undefined;
  /** The last content of a deleted file. */
  readonly deletedCid: Cid | undefined;
}

type Place = Pick<LinkRecord, "location" | "formerLocation">;

/** How many names a search visits. It normally ends at the first, because renames update links. */
const namesMax = 256;

/** Finds a link's file. */
export function locateFile(catalog: Names, link: FollowedFile): Promise<Found | undefined> {
  return searchFrom(catalog, locationOf(link), link.fileId);
}

/** Updates the links that follow a file, after it was written or deleted. */
export async function relocateLinks(
  { own, catalog }: { readonly own: OwnRecords; readonly catalog: Names },
  change: Relocation,
): Promise<void> {
  const links = [...own.localIndex(linkRecords).at(linkKeys.version + versionKey(change.fileId))];
  const placeAfter = change.deletedCid === undefined ? placeAfterWrite : placeAfterDeletion;
  for (const { id, value } of links) {
    const place = value.fileId === change.fileId && await placeAfter(catalog, value, change);
    if (!place) continue;
    const edit = (link: LinkRecord): LinkRecord => ({ ...link, ...place });
    await own.changeIfThere(linkRecords, { id, edit }).catch((error) => {
      // Do not fail the completed change. The link finds a moved file through its recorded moves,
      // and stays inactive if the file was deleted.
      if (!isRefusal(error)) throw error;
    });
  }
}

async function placeAfterWrite(
  catalog: Names,
  link: LinkRecord,
  { fileId, name, from = name }: Relocation,
): Promise<Place | undefined> {
  if (locationOf(link) === name) return undefined;
  const found = await locateFile(catalog, link);
  const original = await searchFrom(catalog, link.formerLocation, fileId);
  if (found?.name !== name && found?.name !== from) {
    // An interrupted rename leaves a file under two names. If both were deleted and the old one is
    // now restored, point the link back to it.
    return original?.name === name ? returnTo(original, found?.deletedCid) : undefined;
  }
  // If an earlier rename is still unfinished, keep its old name as the link's fallback.
  const isUnfinished = original?.cid !== undefined && original.name !== name;
  return { location: name, formerLocation: isUnfinished ? original.name : from };
}

/** An interrupted rename leaves two equal files. Deleting the new one must not break the link. */
async function placeAfterDeletion(
  catalog: Names,
  link: LinkRecord,
  { fileId, name, deletedCid }: Relocation,
): Promise<Place | undefined> {
  if ((await locateFile(catalog, link))?.name !== name) return undefined;
  return returnTo(await searchFrom(catalog, link.formerLocation, fileId), deletedCid);
}

function returnTo(original: Found | undefined, lastServed: Cid | undefined): Place | undefined {
  if (lastServed === undefined || original?.cid !== lastServed) return undefined;
  return { location: original.name, formerLocation: undefined };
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
    if (lastFileIdOf(name, entry) !== fileId) continue;
    const { current, gone } = entry;
    return { name, cid: current?.cid, deletedCid: current ? undefined : gone?.cid };
  }
  return undefined;
}

function locationOf(link: FollowedFile): string {
  return link.location ?? link.folder + link.name;
}
