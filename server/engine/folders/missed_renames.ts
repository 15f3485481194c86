// A change must be dated after the last rename of its folders, or it counts as the earlier folder's
// (shared/files/history_time.ts). A rename waits only for the nodes that it can reach. So after a
// start or an outage, a node reads those rename records from a quorum until it has caught up.

import { isRefusal } from "../../../shared/base/errors.ts";
import { fileKey } from "../../../shared/files/file_record.ts";
import { clockSkewMsMax } from "../../../shared/files/history_time.ts";
import { foldersOf } from "../../../shared/files/lineage.ts";
import type { StreamPort } from "../../platform/net/stream_port.ts";
import type { Netmap } from "../membership/netmap.ts";
import type { FreshCatalog } from "../names/fresh_page.ts";
import { type Records, staleReadMs } from "../names/records.ts";
import { renameRecordName } from "./rename_records.ts";

interface Ports {
  readonly netmap: Pick<Netmap, "onEvent" | "roster">;
  readonly streams: Pick<StreamPort, "onPeer">;
  readonly records: Pick<Records, "read">;
  readonly freshCatalog: FreshCatalog;
}

/** Returns a function that adds any missed rename of a name's folders to the local catalog. */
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
    // After the largest allowed skew, even a slow clock has passed the time of a missed rename.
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
            // A file must stay writable while its own voters are online.
            if (!isRefusal(error)) throw error;
          },
        )
      ),
    );
  };
}
