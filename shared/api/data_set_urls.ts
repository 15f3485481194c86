// The URL of a link to a data set: ORIGIN/s/frozen.ID.MAC/ipfs/CID/PATH. The grant gives access,
// and the CID lets a visitor check whatever the pool sends.

import type { Cid } from "../base/ids.ts";
import { isCid } from "../blocks/cid.ts";

/** The subject in the grant of such a link. */
export const dataSetSubject = "frozen";

/** The ID of a permanent link encodes the latest possible expiry, so it sorts last. */
export const permanentIdPrefix = "zzzzzzzz";
/** That expiry, in ms since the epoch. */
export const neverMs: number = parseInt(permanentIdPrefix, 36) * 1_000;

/** Whether a link with this expiry is permanent. */
export function isPermanent(expiresAt: number): boolean {
  return expiresAt >= neverMs;
}

const dataSetUrl = /^([^?#]*?\/s\/frozen\.[^/?#]+\/ipfs\/(\w+))(\/[^?#]*)?(?:[?#]|$)/;

/** What a URL names in a data set. */
export interface DataSetUrl {
  /** The URL without its query. */
  readonly path: string;
  readonly root: Cid;
  /** The decoded names from the root to a file or subfolder. */
  readonly segments: readonly string[];
}

/** Parses a URL or its path; undefined unless it is in a data set's link. @throws never */
export function parseDataSetUrl(url: string): DataSetUrl | undefined {
  const [, top = "", root = "", below = "/"] = dataSetUrl.exec(url) ?? [];
  if (!isCid(root)) return undefined;
  try {
    const segments = below.split("/").filter(Boolean).map(decodeURIComponent);
    return { path: top + below, root, segments };
  } catch {
    return undefined; // its escapes are not UTF-8
  }
}

/** The path below a link's grant at which a data set begins. */
export function dataSetPath(root: string): string {
  return `ipfs/${root}/`;
}
