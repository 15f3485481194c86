// Finds everything that one key or session has changed, as far as the caller can read it, and plans
// its recovery. Planning again after the restore checks the result.

import type { Period, RecoveryPlan } from "../../../../shared/api/recovery_plan.ts";
import { foldersOf, isWithin, topLevel } from "../../../../shared/base/paths.ts";
import { dayMs } from "../../../../shared/files/buckets/lifecycle.ts";
import { decodeEntry } from "../../../../shared/files/file_entry.ts";
import { hasFile } from "../../../../shared/files/timeline.ts";
import { timelineOf } from "../../../../shared/files/timeline_changes.ts";
import { isOwnName } from "../../../../shared/names/own_names.ts";
import {
  allowedBelow,
  type Caller,
  may,
  tokenHolder,
} from "../../../../shared/access/people/rights.ts";
import { isMadeBy } from "../../../../shared/jobs/undo/authors.ts";
import { culpritOf, type Hold, isAlarm } from "../../../../shared/jobs/undo/hold.ts";
import { Losses, massWindowMs, type Overwrite } from "../../../../shared/jobs/undo/mass_change.ts";
import type { Named } from "../../../../shared/jobs/undo/past_state.ts";
import {
  type Addition,
  isEarlierRename,
  looksOrdinary,
  startAfterOrdinaryWork,
  startBeforeAdditions,
  startBeforeDamage,
} from "../../../../shared/jobs/undo/recovery_start.ts";
import type { FolderPorts } from "../folders/attachments.ts";
import { scanChanged } from "../../names/changed_scan.ts";
import { evenSample, type Finding } from "./change_grading.ts";
import { readLosses } from "./folder_losses.ts";
import { viewpointOf } from "./past_pool.ts";
import type { UndoPorts } from "./undo_job.ts";
import { planUndo } from "./undo_plan.ts";

/** A request to plan undoing `author`'s changes after `at`. Without `at`, a time is suggested. */
export interface RecoveryQuery {
  readonly author: string;
  readonly at?: number | undefined;
  /** The detected mass changes that this recovery should undo. */
  readonly holds: readonly Hold[];
  readonly signal: AbortSignal;
}

/**
 * An overwrite, rename or deletion of a file. `isSuperseded` means that someone else changed the
 * file afterwards, so the recovery leaves the file alone.
 */
type Loss = Overwrite & { readonly isSuperseded: boolean; readonly current: Overwrite["after"] };

interface Activity {
  by: string | undefined;
  readonly periods: Period[];
  /** Maps each folder to restore to the time when the key or session last changed it. */
  readonly places: Map<string, number>;
  readonly losses: Loss[];
  readonly additions: Addition[];
  /** How many changes were discarded to limit memory use, and so not checked for encryption. */
  dropped: number;
}

/** How far before a recovery's start time the author's changes are listed and checked. */
const lookBackMs = 7 * dayMs;
/**
 * How many changes are kept in memory to be checked for encryption. Those nearest the restore point
 * are kept. This does not limit how many files are restored.
 */
const changesKeptMax = 10_000;
/** How many files to check for encryption per batch and in total. Each may fetch several blocks. */
const [batchFiles, examinedMax] = [16, 1_000];
/** How many ordinary changes the suggested start may skip. Each of them is examined. */
const skippedMax = 128;

/** Plans a recovery with the permissions of `folders.caller`. @throws as planUndo() */
export async function planRecovery(
  ports: UndoPorts,
  { folders: records, ...query }: RecoveryQuery & { readonly folders: FolderPorts },
): Promise<RecoveryPlan> {
  const [{ author, holds, signal }, { caller }] = [query, records];
  await ports.assertReadable();
  const isStale = !await ports.freshCatalog();
  const sources = holds.some(({ isRelated }) => !isRelated)
    ? holds.filter(({ isRelated }) => !isRelated)
    : holds;
  let at = query.at ?? Math.min(ports.now(), ...sources.map(({ since }) => since - 1));
  const activity = await readActivity(ports, { caller, author, at, signal });
  let { periods } = activity;
  const { places, losses, additions, by = holds[0]?.by ?? undefined } = activity;
  if (query.at === undefined && holds.every(isAlarm)) {
    const latest = holds.length === 0 ? periods.find(({ isAddition }) => !isAddition) : undefined;
    if (latest !== undefined) at = latest.since - 1;
    const findings = await examine(ports, losses.filter((loss) => loss.at <= at));
    at = startBeforeDamage(at, findings.map((one) => ({ ...one, at: firstTimeOf(one) })));
    const later = await examineUntilDamage(ports, losses.filter((loss) => loss.at > at));
    at = startAfterOrdinaryWork(at, { findings: later, additions });
    at = startBeforeAdditions(at, {
      additions,
      lostNames: new Set(losses.map(({ name }) => name)),
    });
    // The plan groups changes into periods of activity. If the adjusted restore point falls inside
    // a period, regroup the changes, so that each period is entirely before or after that point.
    if (periods.some(({ since, lastAt }) => since <= at && at < lastAt)) {
      periods = (await readActivity(ports, { caller, author, at, signal })).periods;
    }
  }
  for (const { withheld } of holds) {
    if (withheld) places.set(placeOf(caller, withheld.folder), Infinity);
  }
  const [folders, unreachable] = [
    new Array<RecoveryPlan["folders"][number]>(),
    new Array<string>(),
  ];
  for (const [folder] of [...places].filter(([, last]) => last > at).sort()) {
    if (folder.endsWith("/") && may(caller, "write", folder)) {
      const view = { ...viewpointOf({ caller, at }, folder), author, trashesNewer: true, signal };
      folders.push((await planUndo(ports, { ...view, folders: records })).plan);
    } else unreachable.push(folder);
  }
  const staying = keptLosses(losses, at);
  const findings = (await Promise.all(staying.map((part) => examine(ports, part)))).flat();
  const damaged = findings.filter(({ evidence }) => evidence === "encrypted").map((one) => ({
    name: one.copy?.name ?? one.change.renamedTo ?? one.change.name,
    at: firstTimeOf(one),
  })).filter(({ name }) => may(caller, "list", name));
  const unchecked = activity.dropped + staying.flat().length -
    findings.filter(({ evidence }) => evidence !== "unread").length;
  const recent = losses.filter((loss) => loss.at <= at && at - loss.at <= massWindowMs);
  const earlier = [...new Set(recent.map(({ name }) => name))];
  return { author, by, at, periods, earlier, folders, unreachable, damaged, unchecked, isStale };
}

/** Whether a recovery that starts at `at` skips only ordinary work from an alarm's changes. */
export async function skipsOnlyOrdinaryWork(
  ports: UndoPorts,
  { hold, at, signal }: { readonly hold: Hold; readonly at: number; readonly signal: AbortSignal },
): Promise<boolean> {
  if (!isAlarm(hold) || at < hold.since || at >= hold.lastAt) return false;
  const query = { caller: tokenHolder, author: culpritOf(hold), at: hold.since, signal };
  const skipped = (await readActivity(ports, query)).losses
    .filter((loss) => loss.at >= hold.since && loss.at <= at);
  const findings = await examineUntilDamage(ports, skipped);
  return findings.length === skipped.length && findings.every(looksOrdinary);
}

/**
 * The changes that a recovery keeps: superseded ones, and those up to `at`. In each, `after` is the
 * version that the file will have after the recovery.
 */
function keptLosses(losses: readonly Loss[], at: number): Loss[][] {
  const later = losses.filter((loss) => loss.at > at);
  // The losses are sorted newest first, so the map keeps the oldest version of each name.
  const restored = new Map(
    later.filter((one) => !one.isSuperseded).map((one) => [one.name, one.before]),
  );
  return [later.filter((loss) => loss.isSuperseded), losses.filter((loss) => loss.at <= at)]
    .map((part) =>
      part.map((loss) => ({ ...loss, after: restored.get(loss.name) ?? loss.current }))
    );
}

async function readActivity(
  ports: UndoPorts,
  { caller, author, at, signal }: Pick<RecoveryQuery, "author" | "signal"> & {
    readonly caller: Caller;
    readonly at: number;
  },
): Promise<Activity> {
  const [since, lineage] = [at - lookBackMs, await ports.renames.lineage()];
  const [kept, undone] = [newTallies(), newTallies()];
  const found: Activity = {
    by: undefined,
    periods: [],
    places: new Map(),
    losses: [],
    additions: [],
    dropped: 0,
  };
  const counted = {
    from: since,
    counts: () => true,
    wasCopied: () => false,
    includesTemporary: true,
  };
  const rewrittenAt = new Map<string, number>();
  const note = ({ name, entry }: Named): void => {
    const timeline = timelineOf(entry);
    for (const [index, state] of timeline.entries()) {
      if (state.from < since || !isMadeBy(state, author)) continue;
      found.by ??= state.by;
      const current = lineage.currentName(name, state.from);
      const place = placeOf(caller, may(caller, "list", current) ? current : name);
      found.places.set(place, Math.max(state.from, found.places.get(place) ?? 0));
      if (name.endsWith("/")) continue;
      const previous = timeline[index + 1];
      const followsRename = previous && isEarlierRename(previous, { name, at: state.from });
      if (followsRename && rewrittenAt.size < changesKeptMax) rewrittenAt.set(name, state.from);
      // Count a rename once, under its new name, and skip the deletion of its old name.
      const isRename = state.other !== undefined && !state.isCopy;
      if (isRename && !hasFile(state)) continue;
      const kind = isRename ? "renamed" : hasFile(state) ? "replaced" : "deleted";
      const change = { ...state, by: state.by, kind, at: state.from, bytes: 0 } as const;
      const { changed, added } = state.from > at ? undone : kept;
      if (isRename || previous?.content) changed.add(change);
      else if (hasFile(state)) {
        added.add(change);
        found.additions.push({ name, at: state.from });
      }
    }
    const isSuperseded = !isMadeBy(timeline[0] ?? {}, author);
    for (const loss of readLosses(ports, { name, entry }, counted)) {
      if (isMadeBy(loss, author)) {
        // Some WebDAV clients empty a file before they write its new content.
        const after = loss.after?.size === 0 ? entry.current : loss.after;
        found.losses.push({ ...loss, after, current: entry.current, isSuperseded });
      }
    }
  };
  for (const prefix of allowedBelow(caller, { action: "read", prefix: "" })) {
    for await (const page of scanChanged(ports, { prefix, since, signal })) {
      for (const { key: { name }, value } of page) {
        if (!isOwnName(name) && may(caller, "list", name)) {
          note({ name, entry: decodeEntry(value) });
        }
      }
      found.dropped +=
        keepNearest(found.losses, at).filter((loss) => loss.at <= at || loss.isSuperseded).length;
      keepNearest(found.additions, at);
    }
  }
  const losses = found.losses.flatMap((loss) => splitRename(loss, rewrittenAt));
  for (const list of [losses, found.additions]) list.sort((one, other) => other.at - one.at);
  const periods = [kept, undone].flatMap(periodsOf);
  return { ...found, losses, periods: periods.sort((one, other) => other.since - one.since) };
}

/**
 * A rename and a later overwrite are read as one loss at the time of the rename. This separates
 * them, so that the damage has its own time and the rename has no content to examine.
 */
function splitRename(loss: Loss, rewrittenAt: ReadonlyMap<string, number>): Loss[] {
  const at = rewrittenAt.get(loss.renamedTo ?? "") ?? 0;
  return at > loss.at ? [{ ...loss, before: undefined }, { ...loss, at }] : [loss];
}

function newTallies(): Record<"changed" | "added", Losses> {
  return { changed: new Losses(), added: new Losses() };
}

function periodsOf({ changed, added }: ReturnType<typeof newTallies>): Period[] {
  return [changed, added].flatMap((all) =>
    all.runs().map((run) => ({ ...run, isAddition: all === added }))
  );
}

/**
 * Bounds memory: once a list has more than twice `changesKeptMax` changes, it keeps those made
 * closest to the time `at`, and returns the ones it removed.
 */
function keepNearest<Change extends Addition>(changes: Change[], at: number): Change[] {
  if (changes.length <= 2 * changesKeptMax) return [];
  return changes.sort((one, other) => Math.abs(one.at - at) - Math.abs(other.at - at)).splice(
    changesKeptMax,
  );
}

/** The outermost ancestor of `name` that the caller can write to or, failing that, can list. */
function placeOf(caller: Caller, name: string): string {
  const folders = isWithin(name, topLevel) ? [topLevel] : foldersOf(name);
  return folders.find((one) => may(caller, "write", one)) ??
    folders.find((one) => may(caller, "list", one)) ?? name;
}

/**
 * Looks for ransomware damage in changed files, batch by batch. It stops when neither a batch nor a
 * sample of the remaining files shows damage, or after `examinedMax` files.
 */
async function examine(
  { holds: { grader } }: UndoPorts,
  changes: readonly Loss[],
): Promise<Finding[]> {
  const findings: Finding[] = [];
  const hasDamage = (batch: readonly Finding[]) =>
    batch.some(({ evidence }) => evidence === "encrypted");
  for (;;) {
    const batch = await grader.examineAll(
      changes.slice(findings.length, findings.length + batchFiles),
    );
    if (findings.push(...batch) < examinedMax && hasDamage(batch)) continue;
    const rest = await grader.examineAll(evenSample(changes.slice(findings.length), batchFiles));
    if (findings.length >= examinedMax || !hasDamage(rest)) return [...findings, ...rest];
  }
}

/** Examines changes, oldest first, until one looks encrypted. `changes` are sorted newest first. */
async function examineUntilDamage(
  { holds: { grader } }: UndoPorts,
  changes: readonly Loss[],
): Promise<Finding[]> {
  const pending = changes.slice(-skippedMax).reverse();
  const findings: Finding[] = [];
  while (pending.length > 0 && !findings.some(({ evidence }) => evidence === "encrypted")) {
    const batch = pending.splice(0, batchFiles);
    findings.push(...await grader.examineAll(batch));
  }
  return findings;
}

/**
 * When the attack on a file began. Ransomware may write an encrypted copy before it deletes the
 * original, so this is the earlier of the two times.
 */
function firstTimeOf({ change, copy }: Finding): number {
  return Math.min(change.at, copy?.writtenAt ?? Infinity);
}
