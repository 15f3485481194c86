// What "Open to my network" proposes for the nodes of a trial: which to retire, because they
// share a disk or were killed, and how much of each disk to use.

import { capacityDefaultBytes } from "../../base/disk_limits.ts";
import type { CallOutput } from "./node_calls.ts";

type Plan = Pick<CallOutput<"network.plan">, "nodes" | "killed">;
type PlannedNode = Plan["nodes"][number];

/** The proposals for the nodes that are about to be opened. */
export interface TrialSetup {
  /** The nodes that may leave. `beside` names the one that stays on its disk; null if killed. */
  readonly spare: readonly (Pick<PlannedNode, "id" | "name"> & {
    readonly beside: string | null;
  })[];
  /** The disks with space for more, and their nodes that have the default capacity. */
  readonly disks: readonly {
    readonly budgetBytes: number;
    readonly nodes: readonly PlannedNode[];
  }[];
}

/** The proposals for a pool that is being closed. */
export const noSetup: TrialSetup = { spare: [], disks: [] };

/** Makes the proposals. `self` runs the job, so it stays. */
export function trialSetupOf({ nodes, killed }: Plan, self: string): TrialSetup {
  const closed = nodes.filter(({ takesPart, state }) => takesPart && state?.setup && !state.isOpen);
  const groups = [...Map.groupBy(closed, ({ state }) => state?.setup?.disk).values()];
  const mayRetire = ({ id, state }: PlannedNode): boolean =>
    id !== self && state?.setup?.mayRetire === true;
  const spare = groups.flatMap((group) => {
    const kept = group.find((node) => !mayRetire(node)) ?? group[0];
    return group.filter((node) => node !== kept && mayRetire(node))
      .map(({ id, name }) => ({ id, name, beside: kept?.name ?? "" }));
  });
  const disks = groups.flatMap((group) => {
    const budgetOf = ({ state }: PlannedNode): number => state?.setup?.budgetBytes ?? 0;
    const growing = group.filter((node) => budgetOf(node) > capacityDefaultBytes);
    const budgetBytes = Math.min(...growing.map(budgetOf));
    return growing.length === 0 ? [] : [{ budgetBytes, nodes: growing }];
  });
  const down = killed.filter((node) => node.mayRetire)
    .map(({ id, name }) => ({ id, name, beside: null }));
  return { spare: [...spare, ...down], disks };
}
