// Lets a job's pass over all blocks resume after a restart. The job stores the checkpoints
// (admin/jobs.ts). A crash can lose the latest ones, so a pass must tolerate repeating work.
//
// A check that resumes relies on what other nodes confirmed before the restart. It must ask
// isStillValid() first, and otherwise start over.

import * as v from "valibot";
import { asNodeId, type NodeId } from "../../../../shared/base/ids.ts";
import type { JobReport } from "../../../../shared/upkeep/admin/job.ts";
import type { HoldersPorts } from "../../blocks/holders.ts";
import { usableRemotes } from "../../blocks/place.ts";

/** The saved states of one job's passes, by name. */
export interface Checkpoints {
  /** Returns undefined if nothing was saved, or if it does not match the schema. */
  load<State>(pass: string, schema: v.GenericSchema<unknown, State>): State | undefined;
  /** Call it after every page: `stateOf` runs later, and only when a write is due. */
  save(pass: string, stateOf: () => unknown): Promise<void>;
}

/** What a pass needs from its job. Without `checkpoints`, it cannot resume. */
export interface PassRun {
  readonly signal: AbortSignal;
  readonly report?: ((report: JobReport) => void) | undefined;
  readonly checkpoints?: Checkpoints | undefined;
}

/** When a check began, and the nodes whose responses it has used. */
export const evidenceSchema = v.object({
  beganAt: v.number(),
  nodes: v.array(v.pipe(v.string(), v.transform(asNodeId))),
});

export type Evidence = Readonly<v.InferOutput<typeof evidenceSchema>>;

type Ports = Pick<HoldersPorts, "ring" | "clock">;

/** Enough for the largest node's check on a machine that runs for an hour a day. */
const evidenceMsMax = 7 * 86_400_000;
/** Enough for another node to reboot. */
const returnMsMax = 600_000;
const pollMs = 500;

/** Adds the nodes that are online now to a check's evidence, or begins a new one. */
export function extendEvidence({ ring, clock }: Ports, earlier?: Evidence): Evidence {
  const nodes = new Set([...earlier?.nodes ?? [], ...usableRemotes(ring)]);
  return { beganAt: earlier?.beganAt ?? clock.now(), nodes: [...nodes] };
}

/**
 * Whether the evidence is recent, and all its nodes are members that are online and `isIntact`.
 * Waits some minutes for that, because nodes often restart together. @throws the signal's reason
 */
export async function isStillValid(
  { ring, clock }: Ports,
  { beganAt, nodes }: Evidence,
  run: PassRun & { readonly isIntact?: ((id: NodeId) => Promise<boolean>) | undefined },
): Promise<boolean> {
  if (Math.abs(clock.now() - beganAt) > evidenceMsMax) return false;
  const awaited = new Set(nodes);
  const waitsSince = clock.now();
  while (Math.abs(clock.now() - waitsSince) < returnMsMax) {
    const members = ring.placement().members.map(({ id }) => id);
    if (!nodes.every((id) => members.includes(id))) return false;
    for (const id of awaited) {
      if (ring.isUsable(id) && await run.isIntact?.(id) !== false) awaited.delete(id);
    }
    if (awaited.size === 0 && nodes.every((id) => ring.isUsable(id))) return true;
    run.report?.({ state: "waiting", note: "waiting until the other nodes are ready" });
    await clock.sleep(pollMs, run.signal);
    run.signal.throwIfAborted();
  }
  return false;
}
