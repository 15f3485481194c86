// Fetches folder renames that this node may have missed. A write must get a later timestamp than
// the last rename of its parent folders, or it is attributed to the folder that was renamed away
// (shared/files/history_time.ts). Renames do not wait for unreachable nodes, so after a start or an
// outage, a node reads rename records from a quorum until its catalog has caught up.

import { isRefusal } from "../../../../shared/base/errors.ts";
import { fileKey } from "../../../../shared/files/file_record.ts";
import { clockSkewMsMax } from "../../../../shared/files/history_time.ts";
import { foldersOf } from "../../../../shared/files/lineage.ts";
import type { StreamPort } from "../../../platform/net/stream_port.ts";
import type { Netmap } from "../../cluster/membership/netmap.ts";
import type { FreshCatalog } from "../../names/fresh_page.ts";
import { type Records, staleReadMs } from "../../names/records.ts";
import { renameRecordName } from "./rename_records.ts";

interface Ports {
  readonly netmap: Pick<Netmap, "onEvent" | "roster">;
  readonly streams: Pick<StreamPort, "onPeer">;
  readonly records: Pick<Records, "read">;
  readonly freshCatalog: FreshCatalog;
}

/**
 * Returns a function that takes a file name, and updates the local catalog with any renames of the
 * file's ancestor folders that this node has missed.
 */
export function watchMissedRenames(
  { netmap, streams, records, freshCatalog }: Ports,
): (name: string) => Promise<void> {
  let outage: { readonly seenAt: number; isRefreshing?: boolean; isOver?: boolean };
  const noteOutage = () => void (outage = { seenAt: performance.now() });
  noteOutage();
  netmap.onEvent(({ kind }) => (kind === "state" || kind === "resumed") && noteOutage());
  streams.onPeer((event) => event.kind === "admitted" && event.role === "member" && noteOutage());
  return async (name) => {
    const last = outage;
    // Look for missed renames only for `clockSkewMsMax` after an outage. After that, a new write
    // gets a later timestamp than any rename during the outage, even if this node's clock is slow.
    const isRecent = performance.now() - last.seenAt < clockSkewMsMax;
    if (last.isOver || !isRecent || (netmap.roster()?.members.length ?? 0) < 2) return;
    if (!last.isRefreshing) {
      last.isRefreshing = true;
      freshCatalog().catch(() => false).then((isOver) =>
        Object.assign(last, { isOver, isRefreshing: false })
      );
    }
    await Promise.all(
      foldersOf(name).map((folder) =>
        records.read(fileKey(renameRecordName(folder)), { deadlineMs: staleReadMs }).catch(
          (error) => {
            // Continue if the rename record cannot be read. Its voters may be offline, and a write
            // must succeed whenever the written file's own voters have a quorum.
            if (!isRefusal(error)) throw error;
          },
        )
      ),
    );
  };
}
