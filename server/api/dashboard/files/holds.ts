// Finds the holds that the Space and trash pages show, and releases them for those pages' forms.

import { undefinedIf } from "../../../../shared/base/errors.ts";
import { type Hold, isAlarm } from "../../../../shared/jobs/undo/hold.ts";
import { releasable, releaseValue } from "../../../../web/pages/files/holds.tsx";
import type { ShownHold } from "../../../../web/pages/files/times.tsx";
import type { Services } from "../../app/services.ts";
import { unlessRefused } from "../base/page_routes.ts";
import { shownHold } from "../views/file_views.ts";

/** The holds on the folders that overlap a prefix. */
export function holdsBelow({ undoFor, caller }: Services, prefix: string): ShownHold[] {
  return undoFor(caller).holds()
    .filter(({ folder }) => folder.startsWith(prefix) || prefix.startsWith(folder))
    .map((hold) => shownHold(caller, hold));
}

/** Releases the ticked holds. One that has ended or become an alarm is left as it is. */
export async function releaseTicked(services: Services, ticked: readonly string[]): Promise<void> {
  for (const hold of releasable(holdsBelow(services, ""))) {
    if (!ticked.includes(releaseValue(hold))) continue;
    const { folder, id } = hold;
    await services.undoFor(services.caller).accept(folder, { id, always: false });
  }
}

/**
 * Releases the hold on the visitor's own deletion, once a restore has left nothing of it in the
 * trash. @returns a sentence that begins with a space, or ""
 */
export async function releaseRestored(services: Services, prefix: string): Promise<string> {
  const { pool, undoFor, caller } = services;
  const only = (hold: Hold) => !isAlarm(hold) && hold.replaced + hold.renamed === 0;
  let words = "";
  for (const hold of holdsBelow(services, prefix)) {
    const { folder, id, since } = hold;
    if (!hold.mayAccept || (hold.by ?? undefined) !== caller.name || !only(hold)) continue;
    const rest = pool.trashSize(folder, { since, skipsMarkers: true });
    if ((await undefinedIf("forbidden", rest))?.files !== 0) continue;
    const released = undoFor(caller).accept(folder, { id, always: false, only });
    if (await unlessRefused(released)) words = " The hold after that deletion was released.";
  }
  return words;
}
