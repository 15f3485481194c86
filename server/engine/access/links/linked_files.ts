// Connects share links with file records. It finds a linked file, even after a rename. It
// also tells file writes which versions to keep for links (shared/files/linked_versions.ts).

import type { FileEntry } from "../../../../shared/files/file_entry.ts";
import { lastFileIdOf, type Relocation } from "../../../../shared/files/file_ids.ts";
import type { ExpiringVersion } from "../../../../shared/files/file_record.ts";
import { versionKey } from "../../../../shared/files/linked_versions.ts";
import { Histories } from "../../files/history_changes.ts";
import { recordsByContent } from "../../files/indexed_reads.ts";
import type { OwnRecords } from "../../files/own/own_records.ts";
import {
  expiryOf,
  type FollowedFile,
  type LinkedFiles,
  linkKeys,
  type LinkRecord,
  linkRecords,
} from "./link_records.ts";
import { isRefusal, undefinedIf } from "../../../../shared/base/errors.ts";
import type { Catalog } from "../../names/catalog.ts";
import { followMoves } from "./kept_contents.ts";
import type { PoolPorts } from "../../files/pool_ports.ts";
import { entryOf } from "../../files/file_records.ts";

type Names = Pick<Catalog, "getAny" | "whenCached">;

/** How many names a search visits. It normally ends at the first, because renames update links. */
const linkedNamesMax = 256;

/**
 * Creates the hooks through which file writes read and update links. `own` is a getter, because the
 * record store is created after the hooks.
 */
export function linkHooksOf(
  own: () => OwnRecords,
): Required<Pick<PoolPorts, "linkedUntil" | "relocateLinks">> {
  return {
    linkedUntil({ name, fileId, cid }) {
      const index = own().localIndex(linkRecords);
      // Also search by file name, for the links that have `lacksFileIds`.
      const byName = index.at(linkKeys.pick + name).filter(({ value }) => value.subject === cid);
      return [...index.at(linkKeys.version + versionKey(fileId, cid)), ...byName]
        .reduce((latest, { id, value }) => Math.max(latest, expiryOf(id, value)), 0);
    },
    relocateLinks: (catalog, relocation) => relocateLinks({ own: own(), catalog }, relocation),
  };
}

/** Creates the functions that find and retain linked files. They throw the same errors as Pool. */
export function createLinkedFiles(ports: PoolPorts): LinkedFiles {
  const { catalog } = ports;
  const namesWith = (key: string) =>
    Array.fromAsync(recordsByContent(catalog.index, { prefixes: [""], key }), ({ name }) => name);
  const isIndexed = () => catalog.index.tryRead("", () => Promise.resolve(true));
  const idOf = (name: string) => lastFileIdOf(name, entryOf(ports, name));
  return {
    idOf,
    refresh: () => ports.freshCatalog(),
    async nameOf(link) {
      const found = await locateFile(catalog, link);
      return found?.entry.current && found.name;
    },
    async updateRetention(cids, expiry) {
      await ports.freshCatalog();
      const isAffected = ({ cid, linkedUntil = 0 }: ExpiringVersion) =>
        linkedUntil === expiry.old && cids.includes(cid);
      // Set the version's retention (`linkedUntil`) to this link's new expiry, even if that is
      // earlier. If another link needs the version for longer, saving the file's record raises
      // `linkedUntil` again.
      const edit = (entry: FileEntry) => ({
        ...entry,
        expiring: entry.expiring.map((one) =>
          isAffected(one) ? { ...one, linkedUntil: expiry.new } : one
        ),
      });
      for (const cid of new Set(cids)) {
        for (const name of await namesWith(cid)) {
          const version = entryOf(ports, name).expiring.find((one) => one.cid === cid);
          const needed = ports.linkedUntil?.({ name, fileId: idOf(name) ?? "", cid }) ?? 0;
          if (
            version === undefined || !isAffected(version) && needed <= (version.linkedUntil ?? 0)
          ) continue;
          await new Histories(ports).change(name, { edit, keepsTime: true });
        }
      }
    },
    async whenIndexed(work) {
      if (await isIndexed()) return await work();
      void Promise.allSettled([catalog.index.readComplete([""], work, Infinity)]);
    },
  };
}

/**
 * Finds a link's file, even in the trash. The search starts at the link's recorded location,
 * because the same file ID may exist under a second name (shared/files/file_ids.ts).
 */
async function locateFile(catalog: Names, link: FollowedFile) {
  const start = link.location ?? link.folder + link.name;
  for await (const found of followMoves(catalog, [start], linkedNamesMax)) {
    if (link.fileId && lastFileIdOf(found.name, found.entry) === link.fileId) return found;
  }
  return undefined;
}

/** Records a moved file's new name in its links, which outlive the old name's tombstone. */
async function relocateLinks(
  { own, catalog }: { readonly own: OwnRecords; readonly catalog: Names },
  { fileId, name, from }: Relocation,
): Promise<void> {
  const links = [...own.localIndex(linkRecords).at(linkKeys.version + versionKey(fileId))];
  for (const { id, value } of links) {
    if (value.fileId !== fileId || (value.location ?? value.folder + value.name) === name) continue;
    const found = await locateFile(catalog, value);
    if (found?.name !== name && found?.name !== from) continue;
    const edit = (link: LinkRecord): LinkRecord => ({ ...link, location: name });
    // If this fails, the link still finds its file through the rename's tombstone.
    await undefinedIf(isRefusal, own.changeIfThere(linkRecords, { id, edit }));
  }
}
