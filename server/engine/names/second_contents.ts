// Copies small values of keys to a second disk. In a pool of two, one member decides alone, and
// only its registers have these values. So the catalog of the other one gets them, too. New changes
// bring theirs along (second_catalog.ts). This loop adds older ones, from a time when more members
// decided or when this one was away. It looks at all keys once under each roster, and then only at
// those that come without their values.
//
// Once all are here, consensus hears of it. Until then, former deciders keep their registers, and a
// leaver stays (CONSENSUS.md H4, R8). In larger pools, three registers have each value.

import { counted } from "../../../shared/base/words.ts";
import { isSkyringError, undefinedIf } from "../../../shared/base/errors.ts";
import { asSlot, type NodeId } from "../../../shared/base/ids.ts";
import { sameBallot } from "../../../shared/cluster/consensus/ballot.ts";
import { registerKey } from "../../../shared/cluster/consensus/register_key.ts";
import type { CatalogEntry } from "../../../shared/names/catalog_entry.ts";
import { decodeKeyRecord, keyOf } from "../../../shared/names/key_record.ts";
import type { Roster } from "../../../shared/cluster/ring/roster.ts";
import type { Database } from "../../platform/disk/database.ts";
import { forEachConcurrent } from "../../platform/work/semaphore.ts";
import type { StepReport, WorkerOptions } from "../../platform/work/workers.ts";
import type { ConsensusDriver } from "../cluster/consensus/consensus_driver.ts";
import { readRegister } from "../cluster/consensus/committed_rows.ts";
import { ringPlacement } from "../cluster/consensus/ring_placement.ts";
import type { Catalog } from "./catalog.ts";
import { dropContents, hasContents, readEntry, readKeys } from "./catalog_table.ts";
import type { Records } from "./records.ts";
import { nextTurn } from "../../platform/work/clock.ts";

/**
 * Whether this catalog also has the small values of keys. `second`: it has, since another member
 * decides alone. `spare`: enough registers have them. `unknown`: some are still being read.
 */
type CatalogRole = "second" | "spare" | "unknown";

export interface SecondContentsOptions {
  readonly database: Database;
  readonly catalog: Pick<Catalog, "keep" | "onChange" | "era" | "isSaved">;
  readonly self: NodeId;
  readonly consensus: Pick<ConsensusDriver, "status" | "roster" | "copied">;
  /** Compares the catalog with all others. @returns whether all of them answered */
  readonly fresh: () => Promise<boolean>;
  readonly read: Records["read"];
}

export interface SecondContents {
  readonly worker: WorkerOptions;
  /** Values known to be at the deciding member only; undefined before this loop has looked. */
  lacking(): number | undefined;
}

const everyMs = 500;
/** The steps between checks for unneeded copies of values. Each check may wake a reader thread. */
const spareCheckSteps = 20;
const pageRows = 500;
/** Names that wait in memory. With more of them, the loop looks at all keys again. */
const lateMax = 16_384;
const readsAtOnce = 16;

/** What was looked at under one roster. */
interface Pass {
  readonly under: Roster;
  /** The last key of the pages so far; undefined after the last page. */
  after: string | undefined;
  /** Keys that came without their values since the pass began. */
  readonly late: Set<string>;
}

/** Creates the worker. */
export function createSecondContents(options: SecondContentsOptions): SecondContents {
  const { database, catalog, consensus, fresh } = options;
  let pass: Pass | undefined;
  let wholeUnder: Roster | undefined;
  let lacking = 0;
  let copied = 0;
  let stepsUntilCheck = 0;
  catalog.onChange((changes) => {
    if (pass === undefined) return;
    for (const { entry } of changes) if (isBare(entry)) pass.late.add(entry.key.name);
    if (pass.late.size > lateMax) pass = undefined;
  });
  const report = (more: boolean): StepReport => {
    return { more, progress: `${counted(copied, "value")} copied for the key-value store` };
  };
  const waiting = { more: false, progress: "waiting for the responsible node" };
  const step = async (): Promise<StepReport> => {
    const present = consensus.roster();
    const is = roleOf(options);
    if (is !== "spare") stepsUntilCheck = 0;
    else if (--stepsUntilCheck < 0) {
      if (await database.whenCached(() => hasContents(database)) && roleOf(options) === is) {
        await database.write([dropContents(pageRows)]);
        return report(true);
      }
      stepsUntilCheck = spareCheckSteps;
    }
    if (is !== "second" || present === undefined) {
      [pass, lacking] = [undefined, 0];
      return report(false);
    }
    if (pass?.under !== present) {
      if (!await fresh()) return waiting;
      pass = { under: present, after: "", late: new Set() };
    }
    if (!catalog.isSaved) return { more: false, progress: "waiting for free disk space" };
    const now = pass;
    const done = await look(now, options);
    copied += done.copied;
    lacking = done.unanswered;
    if (lacking > 0) return waiting;
    if (!done.isAll || pass !== now) {
      await nextTurn(); // a step that copies nothing has waited for nothing
      return report(true);
    }
    if (wholeUnder !== present && consensus.roster() === present) consensus.copied(present.epoch);
    wholeUnder = present;
    return report(false);
  };
  return {
    worker: { name: "second copies", needs: [], everyMs, step },
    lacking: () => {
      const isKnown = lacking > 0 || wholeUnder === consensus.roster();
      return isKnown || roleOf(options) !== "second" ? lacking : undefined;
    },
  };
}

/** Copies what some late keys and the next page lack. `isAll`: nothing more was left to look at. */
async function look(
  pass: Pass,
  options: SecondContentsOptions,
): Promise<{ readonly copied: number; readonly unanswered: number; readonly isAll: boolean }> {
  const { database } = options;
  const { late, after } = pass;
  const names = [...late].slice(0, pageRows);
  for (const name of names) late.delete(name);
  const page = after === undefined
    ? []
    : await database.whenCached(() => readKeys(database, { after, limit: pageRows }));
  const without = page.flatMap(({ name, hasContent }) => hasContent ? [] : name);
  const keys = [...new Set([...names, ...without])].map(keyOf);
  await database.preload(keys, (key) => readEntry(database, key));
  const bare = keys.flatMap((key) => readEntry(database, key) ?? []).filter(isBare);
  const done = await copyContents(bare, options);
  if (done.unanswered > 0) { for (const name of names) late.add(name); }
  else pass.after = page.length < pageRows ? undefined : page.at(-1)?.name;
  return { ...done, isAll: pass.after === undefined && names.length < pageRows };
}

function roleOf({ self, consensus }: SecondContentsOptions): CatalogRole {
  const { roster, member, settledEpoch } = consensus.status();
  if (roster === undefined || !member) return "unknown";
  const deciders = ringPlacement.decidersOf(roster, asSlot(0));
  if (deciders.length === 1 && !deciders.includes(self)) return "second";
  return settledEpoch === roster.epoch ? "spare" : "unknown";
}

/** Whether an entry is a live key whose value lies in registers, and not here. */
function isBare({ key, value }: CatalogEntry): boolean {
  if (key.kind !== "key" || value.deleted || value.content !== undefined) return false;
  return decodeKeyRecord(value.body)?.blocks === undefined;
}

/**
 * Adds the values of these keys. One that nobody has any more is left out. @returns how many were
 * added, and for how many the deciding member did not answer
 */
async function copyContents(
  entries: readonly CatalogEntry[],
  { database, catalog, read }: SecondContentsOptions,
): Promise<{ readonly copied: number; readonly unanswered: number }> {
  const { era } = catalog;
  const found: CatalogEntry[] = [];
  let unanswered = 0;
  await forEachConcurrent(entries, readsAtOnce, async ({ key, value }) => {
    const own = readRegister(database, registerKey(key));
    const isOwn = own?.content !== undefined && sameBallot(own.version, value.version);
    if (isOwn) return found.push({ key, value: own });
    const decided = unanswered === 0 ? await undefinedIf(isSkyringError, read(key)) : undefined;
    if (decided === undefined || decided.stale) unanswered++;
    else if (decided.last?.content !== undefined) found.push({ key, value: decided.last });
  });
  if (found.length > 0) await catalog.keep(found, era);
  return { copied: found.length, unanswered };
}
