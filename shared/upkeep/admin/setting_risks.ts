// The values of settings that are valid, but that an admin must confirm because they are probably
// slips. What a lower value deletes is in `lossOf`.

import { replicasDefault } from "../../base/limits.ts";
import { counted } from "../../base/words.ts";

/** The shortest timeout that a pool uses by default. A node needs about as long to restart. */
const timeoutMsMin = 30_000;

/** The consequence of a risky value; undefined if the value needs no confirmation. */
export function riskOf(
  flag: string,
  { value, nodeCount }: { readonly value: number; readonly nodeCount: number },
): string | undefined {
  if ((flag === "grace" || flag === "away") && value < timeoutMsMin) {
    return "a node that only restarts or loses its connection briefly is then removed from the " +
      "pool, and all its copies are recreated";
  }
  if (flag === "replicas" && value > Math.max(nodeCount, replicasDefault)) {
    return `the pool has only ${counted(nodeCount, "node")}, and a node stores one copy. New ` +
      `nodes would add no space for these files until the pool has ${value}`;
  }
  return undefined;
}
