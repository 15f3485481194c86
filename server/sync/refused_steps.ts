// Adapts a plan to the changes that the pool refuses: those of locked files and read-only folders.

import type { Step } from "../../shared/sync/sides.ts";
import type { SyncPlan } from "../../shared/sync/sync_plan.ts";
import { readOnlyReason } from "./sync_host.ts";
import type { Pass } from "./sync_pass.ts";
import { sendingDeeds } from "./sync_restores.ts";
import type { Survey } from "./sync_survey.ts";
import { foldersOf } from "../../shared/base/paths.ts";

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
export function withoutForbidden(pass: Pass, plan: SyncPlan): SyncPlan {
  const [steps, faults] = [new Array<Step>(), [...plan.faults]];
  for (const step of plan.steps) {
    const { deed, name, from = name } = step;
    const isChange = sendingDeeds.has(deed) && deed !== "keep both" && deed !== "set aside";
    const why = isChange ? whyReadOnly(pass, name) ?? whyReadOnly(pass, from) : undefined;
    if (why === undefined) steps.push(step);
    else faults.push({ name, why });
  }
  return { ...plan, steps, faults };
}

function whyReadOnly({ host, folder, frozen }: Pass, name: string): string | undefined {
  const path = `${folder}/${name}`;
  if (host.isReadOnly?.(path)) return readOnlyReason;
  const root = frozen.size === 0 ? undefined : foldersOf(path).find((one) => frozen.has(one));
  return root && `${root} is a frozen data set, so your change stays on this computer; ` +
      "undo the change, or move your copy elsewhere";
}

/**
 * Forgets that the files missing from a read-only folder were synced, so they are downloaded again.
 * @returns whether the round must be planned again
 */
export async function restoreReadOnly(
  pass: Pass,
  { plan, survey }: { readonly plan: SyncPlan; readonly survey: Survey },
): Promise<boolean> {
  const { state, awaitRemovals } = pass;
  const missing = plan.steps.filter(({ deed }) => sendingDeeds.has(deed))
    .map(({ name, from = name }) => from)
    .filter((name) =>
      !survey.here.has(name) && state.common.has(name) && whyReadOnly(pass, name) !== undefined
    );
  if (missing.length === 0) return false;
  // The user may be removing the whole share, which downloads would obstruct.
  if (await awaitRemovals()) return true;
  for (const name of missing) state.common.delete(name);
  return true;
}
