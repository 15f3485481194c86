// Adapts a plan to the changes that the pool refuses: those of locked files and read-only folders.

import type { Step } from "../../shared/sync/sides.ts";
import type { SyncPlan } from "../../shared/sync/sync_plan.ts";
import { readOnlyReason } from "./sync_host.ts";
import type { Pass } from "./sync_pass.ts";
import { sendingDeeds } from "./sync_restores.ts";
import type { Survey } from "./sync_survey.ts";

/** Turns the uploads that a lock has refused into conflict copies. */
export function keepingInUse(
  { inUse, state }: Pass,
  { plan, survey }: { readonly plan: SyncPlan; readonly survey: Survey },
): SyncPlan {
  if (state.direction === "upload-only") return plan;
  const steps = plan.steps.map((step): Step =>
    step.deed === "push" && inUse.has(step.name) && survey.there.has(step.name)
      ? { ...step, deed: "keep both" }
      : step
  );
  return { ...plan, steps };
}

/** Removes the steps that would change a read-only pool folder, and reports them as errors. */
export function withoutForbidden({ host, folder }: Pass, plan: SyncPlan): SyncPlan {
  const isForbidden = ({ deed, name, from = name }: Step) =>
    sendingDeeds.has(deed) && deed !== "keep both" && deed !== "set aside" &&
    [name, from].some((one) => host.isReadOnly?.(`${folder}/${one}`));
  const faults = plan.steps.filter(isForbidden).map(({ name }) => ({ name, why: readOnlyReason }));
  const steps = plan.steps.filter((step) => !isForbidden(step));
  return { ...plan, steps, faults: [...plan.faults, ...faults] };
}

/**
 * Forgets that the files missing from a read-only folder were synced, so they are downloaded again.
 * @returns whether the round must be planned again
 */
export async function restoreReadOnly(
  { host, folder, state, awaitRemovals }: Pass,
  { plan, survey }: { readonly plan: SyncPlan; readonly survey: Survey },
): Promise<boolean> {
  const missing = plan.steps.filter(({ deed }) => sendingDeeds.has(deed))
    .map(({ name, from = name }) => from)
    .filter((name) =>
      !survey.here.has(name) && state.common.has(name) && host.isReadOnly?.(`${folder}/${name}`)
    );
  if (missing.length === 0) return false;
  // The user may be removing the whole share, which downloads would obstruct.
  if (await awaitRemovals()) return true;
  for (const name of missing) state.common.delete(name);
  return true;
}
