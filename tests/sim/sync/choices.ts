// A user who deselects, frees and selects folders. The loss and sole writer invariants then prove
// that this deleted nothing in the pool and lost no edit, once everything is selected again.

import { isFolder } from "../../../shared/sync/sides.ts";
import type { Computer } from "./computer.ts";
import { bytesOf, poolFolder } from "./ledger.ts";
import type { Office } from "./office.ts";

/** Restarts sync with a random choice. */
export function chooseRandomly(computer: Computer): void {
  const { ledger, ledger: { world: { prng } }, place } = computer;
  const action = prng.pick(["deselect", "free", "free", "select"]) ?? "free";
  const folders = action === "select" ? computer.chosen : place.contents().keys().filter(isFolder);
  const folder = prng.pick([...folders]);
  if (folder === undefined) return;
  ledger.count(action);
  computer.chosen.add(folder);
  void computer.sync("--once", `--${action}=${poolFolder}${folder}`);
}

/** Leaves space for one large file at most. */
export function shrinkDisk({ ledger, machine, place }: Computer): void {
  ledger.count("small disk");
  const used = () => place.contents().values().reduce((sum, one) => sum + bytesOf(one).length, 0);
  const capacity = ledger.world.prng.pick([400_000, 2_000_000, 4_000_000]) ?? 0;
  machine.disk.freeBytes = () => Math.max(1, capacity - used());
}

/** Gives every computer enough space, and selects all of its folders again. */
export async function selectEverything({ ledger, computers }: Office): Promise<void> {
  ledger.faults = [];
  for (const computer of computers) {
    computer.machine.disk.freeBytes = undefined;
    const { text } = await computer.sync("--once", `--select=${poolFolder}`);
    if (!text.includes(`selected ${poolFolder}`)) ledger.violate(`choice: ${text}`);
  }
}

/** Requires that a disk has exactly these files in a folder. */
export function expectFiles({ ledger, place }: Computer, folder: string, names: string[]): void {
  const found = [...place.contents().keys()].filter((one) =>
    one.startsWith(folder) && !isFolder(one)
  );
  if (`${found}` !== `${names}`) ledger.violate(`choice: ${folder} has [${found}], not [${names}]`);
}
