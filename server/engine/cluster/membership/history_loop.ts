// Looks at the pool once a second and remembers what has happened, so that pages opened later can
// tell it.

import { counted } from "../../../../shared/base/words.ts";
import { copyBasis, poolCopies } from "../../../../shared/upkeep/replication/copy_count.ts";
import type {
  FinishedRepair,
  PoolHistory,
} from "../../../../shared/cluster/membership/pool_history.ts";
import type { NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import type { Roster } from "../../../../shared/cluster/ring/roster.ts";
import type { WorkerOptions } from "../../../platform/work/workers.ts";

const everyMs = 1_000;

/** Creates the worker. */
export function createHistoryWorker(options: {
  readonly history: PoolHistory;
  readonly nodes: () => readonly NodeSnapshot[];
  readonly roster: () => Pick<Roster, "lineage" | "epoch" | "revocation"> | undefined;
  /** Whether this node has heard from the others since its start. */
  readonly settled: () => boolean;
  readonly repair: () => FinishedRepair | undefined;
  readonly save: () => Promise<void>;
  readonly now: () => number;
}): WorkerOptions {
  const { history, nodes, roster, settled, repair, save, now } = options;
  let isSettled = false;
  return {
    name: "history",
    needs: [],
    everyMs,
    step: async () => {
      const at = roster();
      isSettled ||= settled();
      if (at === undefined || !isSettled) {
        return { more: false, progress: "waiting for the other nodes" };
      }
      const rows = nodes();
      const isGone = ({ state }: NodeSnapshot) => state === "dead" || state === "left";
      const basis = copyBasis({ ...at, gone: rows.filter(isGone).map(({ id }) => id) });
      const counts = rows.filter((row) => !isGone(row)).map(({ copies }) => copies);
      const pool = poolCopies(counts, basis);
      const least = pool?.blocks.findIndex((blocks) => blocks > 0) ?? -1;
      history.look({
        now: now(),
        revocations: at.revocation?.generation ?? 0,
        nodes: rows.map(({ id, name, state, phase }) => ({
          id,
          name,
          state,
          isLeaving: phase.phase === "leaving",
        })),
        copies: least < 0 ? null : { least },
        repair: repair(),
      });
      await save();
      return { more: false, progress: `${counted(rows.length, "node")} seen` };
    },
  };
}
