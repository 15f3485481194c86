// A run in which one user rearranges files between passes, some of which fail or meet a full quota.
// Between two passes, the user combines only actions that the disk lets sync tell apart.

import type { Computer } from "./computer.ts";
import { FileIds } from "./file_ids.ts";
import type { Fault } from "./ledger.ts";
import { differenceOf, type Office, settle } from "./office.ts";
import { type Act, act, chainActs, mirrored, renameActs } from "./user.ts";
import { failNode } from "./pool_faults.ts";

interface Batch {
  readonly acts: readonly Act[];
  readonly countMax: number;
  readonly faults: readonly Fault[];
}

const passes = 6;
const mildFaults: readonly Fault[] = ["lost lookup", "delayed request"];
const faults: readonly Fault[] = [...mildFaults, "kill", "lost request", "node failure"];
const onAnyDisk: readonly Batch[] = [
  { acts: ["save", "save with backup", "edit", "duplicate"], countMax: 3, faults },
  { acts: ["extract again", "extract again", "rename all", "move file"], countMax: 1, faults },
];
const withBirthTimes: readonly Batch[] = [
  ...onAnyDisk,
  { acts: [...renameActs, ...chainActs], countMax: 4, faults },
  { acts: ["reuse name", ...chainActs], countMax: 3, faults },
  // If sync misses the response to the rename of an edited file, it keeps both versions.
  { acts: ["revise all"], countMax: 1, faults: mildFaults },
  {
    acts: ["revise all", "edit", "reuse name", "rotate names"],
    countMax: 3,
    faults: mildFaults,
  },
];

export async function playIdentities(office: Office): Promise<void> {
  const { ledger, ledger: { world: { prng } }, colleague } = office;
  const computer = office.computers[0] as Computer;
  const ids = new FileIds(office, mirrored(ledger, computer.place));
  const batches = computer.machine.disk.hasBirthTimes ? withBirthTimes : onAnyDisk;
  ledger.allowsLargeFiles = false;
  // Equal files are the hardest to tell apart.
  for (let count = 0; count < 3; count++) act(ledger, ids.place, ["duplicate"]);
  let batch: Batch = { acts: ["create"], countMax: 1, faults: [] };
  for (let pass = 0; pass < passes; pass++, batch = prng.pick(batches) as Batch) {
    for (let left = prng.int(batch.countMax); left >= 0; left--) act(ledger, ids.place, batch.acts);
    const hasFaults = batch.faults.length > 0 && prng.chance(0.7);
    ledger.allowsTransfers = hasFaults || !ledger.wanted.isSubsetOf(ledger.stored);
    if (hasFaults) await syncWithFaults(office, batch.faults);
    await computer.sync("--once");
    // A folder rename that the pool refuses waits for the user.
    if (computer.takenNames.size > 0) await settle(office, ids.place);
    const difference = differenceOf(ids.place, await colleague.contents());
    ledger.check("sole writer", difference === "", difference);
    await ids.check();
  }
}

async function syncWithFaults(office: Office, faults: readonly Fault[]): Promise<void> {
  const { ledger, ledger: { world: { prng } } } = office;
  const computer = office.computers[0] as Computer;
  const isFull = prng.chance(0.6);
  if (isFull) await office.setQuota("full");
  ledger.faults = faults;
  computer.onEvent = (event) => {
    if (!/^(PUT|POST|DELETE) /.test(event)) return;
    if (ledger.fault("kill", 0.1)) computer.kill();
    if (ledger.fault("node failure", 0.05)) failNode(office);
  };
  await computer.syncUntilExit();
  await ledger.endFaults();
  if (isFull) await office.setQuota("ample");
}
