// Gives consensus the decided values of this node's catalog (CONSENSUS.md H5). If a register shows
// less than the catalog, disks that were declared lost had the rest. So each operation gets the
// catalog's value. A decider whose registers were lost reads its slots from the catalog, after a
// comparison with all living members.
//
// This cannot bring a deleted name back. Tombstones live for 30 days, and a catalog that was not
// compared for 15 days is used only if nobody has a newer one (T4).

import type { NodeId } from "../../../shared/base/ids.ts";
import { sameBallot } from "../../../shared/cluster/consensus/ballot.ts";
import { registerKey } from "../../../shared/cluster/consensus/register_key.ts";
import type { SlotAnswer } from "../../../shared/cluster/consensus/register_message.ts";
import type { Roster } from "../../../shared/cluster/ring/roster.ts";
import type { CatalogWitness } from "../cluster/consensus/consensus_driver.ts";
import { readRegister } from "../cluster/consensus/committed_rows.ts";
import { unlessDamaged } from "./catalog_damage.ts";
import { readSlot } from "./catalog_table.ts";
import type { Database } from "../../platform/disk/database.ts";
import type { Catalog } from "./catalog.ts";
import type { CatalogSync } from "./catalog_sync.ts";
import type { Clock } from "../../platform/work/clock.ts";

export interface CatalogWitnessOptions {
  readonly database: Database;
  readonly catalog: Pick<Catalog, "getAny" | "isInMemory" | "isSaved" | "reporting">;
  readonly roster: () => Roster | undefined;
  readonly sync: Pick<CatalogSync, "synced" | "isOurs" | "isOld" | "renewOld" | "compareWith">;
  /** Other members that seem alive. */
  readonly living: () => readonly NodeId[];
  readonly clock: Pick<Clock, "sleep">;
}

/** Entries in one answer: a few megabytes at most. */
const rowsMax = 4_096;
/**
 * How long this node keeps retrying to compare its catalog with those of all live peers. The limit
 * only prevents further retries; it does not abort a running comparison.
 */
const compareMsMax = 15_000;
const compareAgainMs = 250;
const recentMs = 1_000;

/** A witness for the catalog's table. @throws never */
export function createCatalogWitness(options: CatalogWitnessOptions): CatalogWitness {
  const { database, catalog, roster, sync, living, clock } = options;
  let recentAt = -Infinity;
  let compared: { readonly roster: Roster | undefined; readonly done: Promise<void> } | undefined;

  /** Whether the catalog is recent. The cache uses the wall clock, so a suspension expires it. */
  function isRecent(): boolean {
    const now = Date.now();
    if (Math.abs(now - recentAt) < recentMs) return true;
    if (sync.isOld()) return false;
    recentAt = now;
    return true;
  }

  async function compare(): Promise<void> {
    const signal = AbortSignal.timeout(compareMsMax);
    while (!signal.aborted) {
      if (await sync.renewOld(signal)) {
        const asked = living().map((peer) => sync.compareWith(peer, undefined));
        const answers = await Promise.allSettled(asked);
        if (answers.every(({ status }) => status === "fulfilled")) return;
      }
      await clock.sleep(compareAgainMs, signal);
    }
  }

  return {
    known(key) {
      return sync.isOurs() && isRecent()
        ? unlessDamaged(() => catalog.getAny(key))?.value
        : undefined;
    },
    isInMemory: (register) => catalog.isInMemory(register),
    isWhole: () => sync.synced && sync.isOurs(),
    async rows(questions) {
      if (compared?.roster !== roster()) compared = { roster: roster(), done: compare() };
      await compared?.done;
      // The catalog is being emptied, or waits for room on the disk: the machine asks again.
      if (!sync.isOurs() || !catalog.isSaved) return [];
      const answers: SlotAnswer[] = [];
      let count = 0;
      for (const { slot, last, after } of questions) {
        // An answer without a damaged row would lose its record.
        const entries = unlessDamaged(() => catalog.reporting(() => readSlot(database, slot)));
        if (entries === undefined) continue;
        const rows = entries.map(({ key, value }) => {
          const register = registerKey(key);
          const own = key.kind === "key" && value.content === undefined
            ? readRegister(database, register)
            : undefined;
          const isSame = own !== undefined && sameBallot(own.version, value.version);
          return { key: register, accepted: value.version, value: isSame ? own : value };
        });
        answers.push({ slot, last, after, yes: true, rows, next: null });
        count += rows.length;
        if (count >= rowsMax) break;
      }
      return answers;
    },
  };
}
