// Finds the mass changes in one top folder. Each author is judged separately: against the files
// that they can change, and by what their changes look like.

import { isSkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { allowedBelow, type Caller } from "../../../../shared/access/people/rights.ts";
import { isMadeBy } from "../../../../shared/jobs/undo/authors.ts";
import {
  countedFrom,
  credentialsOf,
  culpritOf,
  type FoundChange,
  type Hold,
  type HoldRecord,
  openChange,
} from "../../../../shared/jobs/undo/hold.ts";
import {
  type Amount,
  type Author,
  type Counted,
  isMassChange,
  largeFilesLeast,
  type MassChange,
  massFilesLeast,
  massWindowMs,
  noAmount,
  type Overwrite,
  pauseMs,
  secondChangeAt,
  sumOf,
} from "../../../../shared/jobs/undo/mass_change.ts";
import type { ChangedScanPorts } from "../../names/changed_scan.ts";
import type { Grader } from "./change_grading.ts";
import { type AuthorCount, countLosses, type FolderCount } from "./folder_losses.ts";

/** What a search needs. */
export interface FinderPorts extends ChangedScanPorts {
  /** The current permissions of an author; undefined if they are not known. */
  readonly callerOf: (author: Author) => Promise<Caller | undefined>;
}

/** Where to search, and what is already known. */
export interface Search extends Pick<Counted, "wasCopied"> {
  readonly folder: string;
  readonly record: HoldRecord | undefined;
  readonly now: number;
  readonly bytesLeast: number;
  readonly grader: Grader;
  /** The unresolved ransomware alarms of folders other than the one being scanned. */
  readonly alarms: readonly Hold[];
  /** Returns an upper bound on how many files the user `by` recently changed in other folders. */
  readonly filesElsewhere: (by: string | null) => number;
  readonly signal: AbortSignal | undefined;
}

/** The result of a search. Its counts tell when the next search can find more. */
export interface Found {
  readonly changes: readonly FoundChange[];
  readonly folder: Amount;
  /** The authors without a mass change: their losses, and the files that they can change. */
  readonly others: ReadonlyMap<string | null, { readonly lost: Amount; readonly reach: Amount }>;
  /** The authors whose files could not all be read. */
  readonly ungraded: readonly (string | null)[];
}

/** When only the sum of several authors is a mass change, those with this share are reported. */
const jointShareLeast = 0.2;

/** Scans a folder. @throws as scanCatalog() */
export async function findChanges(ports: FinderPorts, search: Search): Promise<Found> {
  const { record, now, bytesLeast } = search;
  const counted = countedOf(search);
  const { folder, authors } = await countLosses(ports, { ...search, ...counted });
  const unreported = [...authors].filter(([by]) => !openChange(record, { by, now }))
    .flatMap(([, { change }]) => change ?? []);
  const reaches = await reachesOf(ports, search, { folder, authors });
  const isMass = (change: Amount & Author) =>
    isMassChange(change, { folder: reaches.get(change.by) ?? folder, bytesLeast });
  const joint = mainAuthorsOf(unreported.filter((one) => !isMass(one)), { folder, bytesLeast });

  const changes: FoundChange[] = [];
  const others = new Map<string | null, { lost: Amount; reach: Amount }>();
  const ungraded: (string | null)[] = [];
  for (const [by, author] of authors) {
    const { change, lost } = author;
    others.set(by, { lost, reach: reaches.get(by) ?? noAmount });
    if (change === undefined) continue;
    const open = openChange(record, { by, now });
    if (open?.grade === "encrypted") {
      changes.push(await asAttack(search, { author, change, known: credentialsOf(open) }));
      continue;
    }
    const isReported = open !== undefined || isMass(change) || joint.includes(change);
    const related = relatedTo(search.alarms, author);
    const isLarge = change.files + search.filesElsewhere(by) >= massFilesLeast;
    if (!isReported && !related && !isLarge) continue;
    const ordinaryUntil = open?.grade === "ordinary" ? open.lastAt : undefined;
    const { attack, isPartial } = await search.grader.grade(author, ordinaryUntil);
    const samples = { samples: author.overwrites, stride: author.stride };
    const from = ordinaryUntil && secondChangeAt(samples, (lost) => isMass({ ...lost, by }));
    if (isPartial && !attack) ungraded.push(by);
    if (attack) {
      const { later, earlier } = await splitAt(ports, search, { change, ...attack });
      const keepsEarlier = earlier && (open !== undefined || isMass(earlier));
      const found = await asAttack(search, { author, change: later, known: [] });
      changes.push({ ...found, ...keepsEarlier && { earlier } });
    } else if (related) {
      const { later } = await splitAt(ports, search, { change, from: related.at });
      const keys = { keyId: related.keyId, otherKeyIds: undefined };
      changes.push({ ...later, ...keys, grade: "encrypted", isRelated: true });
    } else if (from) {
      const { later, earlier } = await splitAt(ports, search, { change, from });
      changes.push({ ...later, grade: "ordinary", ...earlier && { earlier } });
    } else if (isReported) changes.push({ ...change, grade: open ? open.grade : "ordinary" });
  }
  for (const { by } of changes) others.delete(by);
  return { changes, folder, others, ungraded };
}

/**
 * Finds the scanned folder's earliest change that was made with a suspect key or session: one that
 * has triggered a ransomware alarm in another folder.
 */
function relatedTo(alarms: readonly Hold[], { overwrites }: AuthorCount): Overwrite | undefined {
  return overwrites.filter((loss) =>
    alarms.some((alarm) => loss.at >= alarm.since - pauseMs && isMadeBy(loss, culpritOf(alarm)))
  ).sort((one, other) => one.at - other.at)[0];
}

/**
 * Narrows a ransomware alarm to the keys and sessions whose changes look encrypted, so that a
 * recovery keeps the work from the user's other devices.
 */
async function asAttack(
  { grader }: Search,
  { author, change, known }: {
    readonly author: AuthorCount;
    readonly change: MassChange;
    readonly known: readonly string[];
  },
): Promise<FoundChange> {
  const infected = [...known];
  for (const id of change.keyId === undefined ? [] : credentialsOf(change)) {
    if (!known.includes(id) && await grader.isInfected(author, id)) infected.push(id);
  }
  const [keyId, ...others] = infected;
  const otherKeyIds = others.length > 0 ? others : undefined;
  return { ...change, ...keyId !== undefined && { keyId, otherKeyIds }, grade: "encrypted" };
}

function countedOf({ record, now, wasCopied }: Search): Counted {
  const open = record?.changes.flatMap(({ by }) => openChange(record, { by, now }) ?? []) ?? [];
  const unacceptedFrom = Math.max(now - massWindowMs, record?.acceptedAt ?? 0);
  return {
    from: Math.min(unacceptedFrom, ...open.map(({ since }) => since)),
    counts: (by, at) => at >= countedFrom(record, { by, now }),
    wasCopied,
  };
}

async function reachesOf(
  ports: FinderPorts,
  search: Search,
  { folder, authors }: FolderCount,
): Promise<Map<string | null, Amount>> {
  const reaches = new Map<string | null, Amount>();
  for (const [by, { lost, change }] of authors) {
    const isAttack = openChange(search.record, { by, now: search.now })?.grade === "encrypted";
    if (lost.files < largeFilesLeast || isAttack) continue;
    reaches.set(by, await reachOf(ports, search, change ?? { by }) ?? folder);
  }
  return reaches;
}

/** The files of the folder that an author can change; undefined if that may be all of them. */
async function reachOf(
  ports: FinderPorts,
  search: Search,
  author: Author,
): Promise<Amount | undefined> {
  const caller = await undefinedIf(isSkyringError, ports.callerOf(author));
  if (!caller) return undefined;
  const prefixes = [
    ...new Set((["replace", "delete"] as const)
      .flatMap((action) => allowedBelow(caller, { action, prefix: search.folder }))),
  ];
  if (prefixes.length === 0 || prefixes.includes(search.folder)) return undefined;
  let reach = noAmount;
  for (const folder of prefixes) {
    if (prefixes.some((other) => other !== folder && folder.startsWith(other))) continue;
    const count = await countLosses(ports, { ...search, ...countedOf(search), folder });
    reach = sumOf(reach, count.folder);
  }
  return reach;
}

/** The largest of some changes, if together they are a mass change. */
function mainAuthorsOf(
  changes: readonly MassChange[],
  limits: Parameters<typeof isMassChange>[1],
): MassChange[] {
  const all = changes.reduce(sumOf, noAmount);
  if (!isMassChange(all, limits)) return [];
  return changes.toSorted((one, other) => other.files - one.files)
    .filter(({ files }, at) => at === 0 || files >= jointShareLeast * all.files);
}

/** Counts an author's changes from a time on, and their ordinary work before it. */
async function splitAt(
  ports: FinderPorts,
  search: Search,
  { change, change: { by }, from, copiedAt = Infinity }: {
    readonly change: MassChange;
    readonly from: number | undefined;
    readonly copiedAt?: number;
  },
): Promise<{ readonly later: MassChange; readonly earlier: MassChange | undefined }> {
  const counted = countedOf(search);
  const count = async (isPart: (at: number) => boolean) => {
    const counts: Counted["counts"] = (one, at) =>
      one === by && counted.counts(one, at) && isPart(at);
    return (await countLosses(ports, { ...search, ...counted, counts })).authors.get(by)?.change;
  };
  const later = from === undefined ? change : await count((at) => at >= from);
  const earlier = from === undefined ? undefined : await count((at) => at < from);
  const earliest = from ?? countedFrom(search.record, { by, now: search.now });
  const since = Math.max(earliest, Math.min(later?.since ?? Infinity, copiedAt));
  return { later: later ? { ...later, since } : change, earlier };
}
