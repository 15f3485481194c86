// Whether this node can count copies. Right after its start it knows only its own, and low counts
// would look like lost files.

import type { NodeSnapshot, StatusSnapshot } from "../../../../shared/cluster/membership/status.ts";
import type { Services } from "../../app/services.ts";

/** After this time a node has heard from the others, or they are silent. */
const settleMs = 15_000;
/** The status of a node takes half a millisecond. */
const againMs = 1_000;
/** Phases after the start of a node. */
const settledPhases: ReadonlySet<string> = new Set([
  "seeding",
  "full",
  "fetching blocks",
  "leaving",
]);

/** Whether counts of copies are right. @throws never */
export function copiesKnown(services: Pick<Services, "status" | "nodes" | "now">): boolean {
  return isSettled(services.status(), services.nodes(), services.now());
}

/** For answers of the API. A node that knows the copies is asked again after a second. */
export function createCopiesKnown(services: Parameters<typeof copiesKnown>[0]): () => boolean {
  let knownUntil = -Infinity;
  return () => {
    const now = services.now();
    if (now < knownUntil && now >= knownUntil - againMs) return true;
    // A node without peers counts only its own copies. A program must not take that for a loss.
    const known = services.status().phase.phase !== "looking for peers" && copiesKnown(services);
    if (known) knownUntil = now + againMs;
    return known;
  };
}

/** Whether a node has heard from all others since its start, or has waited long enough. */
export function isSettled(
  { id, startedAt, phase }: StatusSnapshot,
  nodes: readonly NodeSnapshot[],
  now: number,
): boolean {
  if (now - startedAt >= settleMs) return true;
  // A node that has just started does not answer yet, and the whole pool may have just started.
  const isHeard = (node: NodeSnapshot) =>
    node.state === "alive" && node.lastSeenAt > 0 && settledPhases.has(node.phase.phase);
  return settledPhases.has(phase.phase) &&
    nodes.every((node) => node.id === id || node.state === "left" || isHeard(node));
}
