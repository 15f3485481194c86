// Links to data sets. Such a link is a folder link that records the CID, so it moves and pauses
// with its folder. A permanent one is a share with everyone: it has no maker, and so depends on
// nobody's account or key.
//
// Invariant: it opens only the files that the CID covers, and only while its folder has that CID.

import { dataSetSubject, permanentIdPrefix } from "../../../../shared/api/data_set_urls.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { isFolder } from "../../../../shared/base/paths.ts";
import { type FrozenLabel, markerLabelOf } from "../../../../shared/files/frozen.ts";
import { describeFrozen } from "../../files/frozen_folders.ts";
import type { Pool } from "../../files/pool.ts";
import { requireWhole } from "../../files/pool_reads.ts";
import { linkRefused } from "./link_grant.ts";
import { linkKeys, type LinkRecord, linkRecords, type MakerRights } from "./link_records.ts";
import { type LinkedPath, openLinkedFile } from "./linked_folder.ts";
import type { OwnRecords } from "../../files/own/own_records.ts";

/** The fields of a link to a data set. */
export type DataSetTarget = Pick<
  LinkRecord,
  "kind" | "subject" | "name" | "folder" | "files" | "bytes" | "dataSet"
>;

/**
 * The target of a new link, if exactly one data set was picked.
 * @throws {SkyringError} conflict if it is incomplete; forbidden, no_quorum
 */
export async function dataSetTarget(
  [folder = "", ...others]: readonly string[],
  { maker, kind, isExpected }: {
    readonly maker: MakerRights;
    readonly kind: LinkRecord["kind"];
    /** Whether to ask other nodes, even if this one knows of no such data set. */
    readonly isExpected: boolean;
  },
): Promise<DataSetTarget | undefined> {
  if (others.length > 0 || !isFolder(folder) || !maker.may("read", folder)) return undefined;
  if (!isExpected && markerLabelOf(await maker.pool.peek(folder)) === undefined) return undefined;
  // Another node may have finished the freeze just now.
  const found = await maker.pool.find([]);
  const frozen = await describeFrozen(maker.pool, folder);
  if (frozen === undefined) return undefined;
  if (kind === "upload") {
    throw new SkyringError("forbidden", `Cannot accept uploads: ${folder} is a data set`);
  }
  const { cid, files, bytes, isComplete } = frozen;
  if (cid !== null && isComplete) {
    return {
      kind: "folder",
      subject: dataSetSubject,
      name: "",
      folder,
      files,
      bytes,
      dataSet: cid,
    };
  }
  requireWhole(found);
  const why = cid === null ? "its freeze has not finished" : "its files no longer match its CID";
  throw new SkyringError("conflict", `Cannot share the data set ${folder}: ${why}`);
}

/** The label of a link's data set. @throws {SkyringError} forbidden if the folder is another now */
export async function requireDataSet(
  place: Omit<LinkedPath, "name">,
  cid: string,
): Promise<FrozenLabel> {
  const known = markerLabelOf(await place.maker.pool.peek(place.top));
  if (known?.content?.cid === cid) return known;
  // This node's catalog may be behind, or the folder is being renamed.
  const label = markerLabelOf((await openLinkedFile({ ...place, name: "" }))?.info);
  if (label?.content?.cid === cid) return label;
  throw linkRefused("paused");
}

/** Whether a link's folder is its data set, with all files. True for any other link. */
export async function hasItsDataSet(
  pool: Pool,
  { folder, dataSet }: Pick<LinkRecord, "folder" | "dataSet">,
): Promise<boolean> {
  if (dataSet === undefined) return true;
  const frozen = await describeFrozen(pool, folder);
  return frozen?.cid === dataSet && frozen.isComplete;
}

/** The permanent links, or those that a user has published or has in their folder. */
export async function permanentLinks(
  own: OwnRecords,
  user?: string,
): Promise<{ readonly id: string; readonly folder: string }[]> {
  const index = await own.index(linkRecords, { tolerate: true });
  return [...index.at(linkKeys.all, permanentIdPrefix)]
    .filter(({ value: { publisher, folder } }) =>
      user === undefined || publisher === user || folder.startsWith(`${user}/`)
    ).map(({ id, value: { folder } }) => ({ id, folder }));
}
