// Keeps a link that serves a file's current version attached to that file. The file ID alone is not
// enough: after an interrupted rename or a restore from backup, two files can have the same ID.
//
// Invariant: a link switches names only through a recorded move, or a restore of its file.

import { isRefusal } from "../../../shared/base/errors.ts";
import { decodeEntry } from "../../../shared/files/file_entry.ts";
import { lastFileIdOf, type Relocation } from "../../../shared/files/file_ids.ts";
import { fileKey } from "../../../shared/files/file_record.ts";
import { versionKey } from "../../../shared/files/linked_versions.ts";
import type { Catalog } from "../names/catalog.ts";
import type { OwnRecords } from "../own/own_records.ts";
import { linkKeys, type LinkRecord, linkRecords, locationOf } from "./link_records.ts";
import { followMoves } from "./moved_names.ts";

type Names = Pick<Catalog, "getAny" | "whenCached">;

/** Each rename updates the link, so a search normally ends at the first name. */
const namesMax = 256;

/** Finds a file, or the name under which it was deleted, starting at a name that it once had. */
export async function locateFile(
  catalog: Names,
  { fileId, start }: { readonly fileId: string; readonly start: string },
): Promise<{ readonly name: string; readonly isDeleted: boolean } | undefined> {
  for await (const name of followMoves(catalog, [start], namesMax)) {
    const entry = decodeEntry(
      (await catalog.whenCached(() => catalog.getAny(fileKey(name))))?.value,
    );
    if (lastFileIdOf(name, entry) === fileId) return { name, isDeleted: !entry.current };
  }
  return undefined;
}

/** Records a file's new name in the links that follow it. */
export async function relocateLinks(
  { own, catalog }: { readonly own: OwnRecords; readonly catalog: Names },
  relocation: Relocation,
): Promise<void> {
  const { fileId, name } = relocation;
  const links = [...own.localIndex(linkRecords).at(linkKeys.version + versionKey(fileId))];
  for (const { id, value } of links) {
    if (value.fileId !== fileId || locationOf(value) === name) continue;
    if (!await appliesTo(catalog, value, relocation)) continue;
    const edit = (link: LinkRecord): LinkRecord =>
      locationOf(link) === name
        ? link
        : { ...link, location: name, formerLocation: locationOf(link) };
    await own.changeIfThere(linkRecords, { id, edit }).catch((error) => {
      // Do not fail the completed file write. The file's next write retries the link update.
      if (!isRefusal(error)) throw error;
    });
  }
}

async function appliesTo(
  catalog: Names,
  link: LinkRecord,
  { fileId, name, cause }: Relocation,
): Promise<boolean> {
  const found = await locateFile(catalog, { fileId, start: locationOf(link) });
  if (found === undefined) return cause.kind === "restored";
  if (found.name === name) return true;
  if (cause.kind === "renamed") return found.name === cause.from;
  return cause.kind === "abandoned" && found.name === cause.from && link.formerLocation === name;
}
