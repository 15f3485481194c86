// The ports of lossesOf() for a test pool and a fixed list of records.

import { SkyringError } from "../../../../../../shared/base/errors.ts";
import type { LossesPorts } from "../../../../../../server/engine/upkeep/replication/losses.ts";
import type { TestPool } from "../../blocks/test_pool.ts";
import { fixedRetention } from "../../../../../fixed_retention.ts";

/** The ports of the pool's first node. The records in `changed` are written during the scan. */
export function lossPorts(
  pool: TestPool,
  entries: readonly { readonly key: unknown }[],
  changed: readonly unknown[] = [],
): LossesPorts {
  let notify: ((changes: unknown[]) => void) | undefined;
  const catalog = {
    whenCached: (reads: () => unknown) => reads(),
    count: (kind: string) => kind === "file" ? entries.length : 0,
    onChange: (listener: typeof notify) => void (notify = listener),
    page({ after, limit }: { after: unknown; limit: number }) {
      notify?.(changed.map((entry) => ({ entry })));
      const start = entries.findIndex(({ key }) => key === after) + 1;
      return entries.slice(start, start + limit);
    },
  };
  return {
    ...pool.ports(0),
    catalog: catalog as unknown as LossesPorts["catalog"],
    syncCatalog: () => Promise.resolve(true),
    retention: fixedRetention(Infinity),
    alive: () => pool.nodes.filter(({ manner }) => manner !== "dead").map(({ id }) => id),
    badBlocksOf: () => 0,
    nameOf: (id) => id,
    loadInner: () => Promise.reject(new SkyringError("unavailable", "Cannot fetch block")),
  };
}
