// A user who deselects, frees and selects folders. The loss and sole writer invariants then prove
// that this deleted nothing in the pool and lost no edit, once everything is selected again.

import { isFolder, parentOf } from "../../../shared/base/paths.ts";
import type { Computer } from "./computer.ts";
import { bytesOf, poolFolder } from "./ledger.ts";
import type { Office } from "./office.ts";
import { ignoreFile, isIgnored } from "./user.ts";

/** Runs a command with a random choice, to which a running sync must yield. */
export function chooseRandomly(computer: Computer): void {
  const { ledger, ledger: { world: { prng } }, place } = computer;
  const action = prng.pick(["deselect", "free", "free", "select"]) ?? "free";
  const folders = action === "select" ? computer.chosen : place.contents().keys().filter(isFolder);
  const subfolder = prng.pick([...folders]);
  if (subfolder === undefined || computer.isChoosing) return;
  const folder = computer.setup.syncsAll && prng.chance(0.3) ? "" : subfolder;
  ledger.count(action);
  computer.chosen.add(folder);
  computer.isChoosing = true;
  void computer.syncConcurrently("--once", `--${action}=${poolFolder}${folder}`)
    .then(() => computer.isChoosing = false);
}

/** Frees a settled share, and selects one subfolder. Not even a crash may download its siblings. */
export async function selectPartOfShare(office: Office, computer: Computer): Promise<void> {
  const { ledger, ledger: { world: { prng } }, colleague } = office;
  const names = [...(await colleague.contents()).keys()].sort();
  const folder = prng.pick(names.filter(isFolder)) ?? "";
  const isFreeable = (name: string) =>
    !isFolder(name) && !isIgnored(name) && !name.endsWith(ignoreFile);
  const present = () => [...computer.place.contents().keys()].filter(isFreeable).sort();
  const wanted = names.filter(isFreeable)
    .filter((name) => name.startsWith(folder) || folder.startsWith(parentOf(name)));
  ledger.count("part of share");
  computer.onEvent = undefined;
  await computer.sync("--once", `--free=${poolFolder}`);
  await selectUntilCrash(computer, folder);
  await computer.sync("--once");
  if (present().length === 0) await computer.sync("--once", `--select=${poolFolder}${folder}`);
  ledger.check("choice", `${present()}` === `${wanted}`, `${folder} gives [${present()}]`);
  await selectEverything(office);
}

/** Selects a folder in a pass that is killed or loses power at a random point. */
export async function selectUntilCrash(computer: Computer, folder: string): Promise<void> {
  const { prng } = computer.ledger.world;
  // Otherwise a power failure could bring freed files back.
  computer.machine.disk.flushAll();
  let eventsLeft = prng.int(120);
  computer.onEvent = () => {
    if (eventsLeft-- === 0) computer[prng.chance(0.5) ? "kill" : "cutPower"]();
  };
  await computer.syncUntilExit(`--select=${poolFolder}${folder}`);
  computer.onEvent = undefined;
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
  await ledger.endFaults();
  for (const computer of computers) {
    computer.machine.disk.freeBytes = undefined;
    while (computer.isChoosing) await ledger.world.root.sleep(200);
    const { text } = await computer.syncConcurrently("--once", `--select=${poolFolder}`);
    ledger.check("choice", text.includes(`selected ${poolFolder}`), text);
  }
}

/** Requires that a disk has exactly these files in a folder. */
export function expectFiles({ ledger, place }: Computer, folder: string, names: string[]): void {
  const found = [...place.contents().keys()].filter((one) =>
    one.startsWith(folder) && !isFolder(one)
  );
  ledger.check("choice", `${found}` === `${names}`, `${folder} has [${found}], not [${names}]`);
}
