// In a pool of two, one member decides alone about names. It still does when others join, until one
// of them has read the slot. Its decisions are on one disk only. So the client gets its answer when
// the catalog of another member also has the change, with its content. In larger pools two deciders
// have each name on disk, and lists ask them (voted_changes.ts).

import type { Lineage, NodeId } from "../../../shared/base/ids.ts";
import { secondCatalogMs } from "../../../shared/base/limits.ts";
import { isSkyringError, undefinedIf } from "../../../shared/base/errors.ts";
import type { CatalogEntry } from "../../../shared/names/catalog_entry.ts";
import { decodeCatalogReply, encodeCatalogRequest } from "../../../shared/names/catalog_message.ts";
import type { Channel } from "../../platform/net/network.ts";
import type { Catalog } from "./catalog.ts";

export interface SecondCatalogOptions {
  readonly self: NodeId;
  readonly catalog: Pick<Catalog, "keep">;
  readonly channel: Pick<Channel, "request">;
  /** Our roster's lineage; undefined before the first roster. */
  readonly lineage: () => Lineage | undefined;
  /** Another living member, if any. */
  readonly other: () => NodeId | undefined;
}

/**
 * Returns a function that gives an entry to the catalog of another node than `sole`, which decided
 * alone. It resolves with true once the entry is on disk there. It resolves with false without such
 * a node, or without an answer within secondCatalogMs. The change is decided in any case. It never
 * rejects.
 */
export function createSecondCatalog(
  { self, catalog, channel, lineage, other }: SecondCatalogOptions,
): (entry: CatalogEntry, sole: NodeId) => Promise<boolean> {
  async function give(entry: CatalogEntry, sole: NodeId): Promise<boolean> {
    if (sole !== self) {
      await catalog.keep([entry]);
      return true;
    }
    const [member, of] = [other(), lineage()];
    if (member === undefined || of === undefined) return false;
    const message = encodeCatalogRequest({ lineage: of, request: { kind: "keep", entry } });
    const reply = await channel.request(member, message, { timeoutMs: secondCatalogMs });
    return decodeCatalogReply(reply)?.kind === "done";
  }

  // The member may be unreachable, or its disk full.
  return async (entry, sole) => await undefinedIf(isSkyringError, give(entry, sole)) ?? false;
}
