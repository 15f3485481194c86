// What links ask of the catalog, for a pool that has none.

import { undefinedIf } from "../../shared/base/errors.ts";
import type { Pool } from "../../server/engine/files/pool.ts";
import type { LinkEngine } from "../../server/engine/links/link_records.ts";

/** Finds a content under the name that its link knows, and follows no rename. */
export function memoryLinks(pool: Pick<Pool, "versions">): LinkEngine {
  const findContents: LinkEngine["findContents"] = async (sought) => {
    const kept = await Promise.all(sought.map(async ({ name, cid, mayRead }) => {
      const past = await undefinedIf("not_found", pool.versions(name));
      return mayRead(name) && [past, ...past?.items ?? []].some((one) => one?.cid === cid);
    }));
    return sought.filter((_, at) => kept[at]);
  };
  return { findContents, useFeature: () => Promise.resolve() };
}
