// Suggests the time to which files should be restored after a ransomware attack. An attack usually
// begins before the changes that raised the alarm. For example, it may first write a ransom note,
// or encrypt files in another folder or of unknown formats.

import { lastSegment } from "../../base/paths.ts";
import { hasFile, type NameState } from "../../files/timeline.ts";
import type { Evidence } from "./file_evidence.ts";
import { extensionOf, massWindowMs, type Overwrite, pauseMs } from "./mass_change.ts";

/** The name and creation time of a file that the suspected attacker created. */
export interface Addition {
  readonly name: string;
  readonly at: number;
}

/** A change that was examined for encryption, with the encrypted copy that replaced its file. */
interface Examined {
  readonly change: Pick<Overwrite, "name" | "at" | "renamedTo" | "before">;
  readonly evidence: Evidence | "deleted" | "unread";
  readonly copy?: { readonly name: string };
  readonly hasSameContent?: boolean;
}

/** Deletions and renames that are at most this far apart may come from one program. */
const burstMs = 30_000;
/** More deletions than this just before an attack count as part of it. */
const ordinaryDeletionsMax = 10;
const noteName = /read.?me|decrypt|recover|restore|how.?to|instruction|ransom|unlock/i;
/** The minimum number of new files with the same new extension that counts as suspicious. */
const newExtensionFilesMin = 10;

/** Whether a change is a readable edit, a deletion, or a rename that keeps type and content. */
export function looksOrdinary({ change, evidence, hasSameContent = false }: Examined): boolean {
  const { name, renamedTo, before } = change;
  return evidence === "intact" || evidence === "deleted" ||
    (hasSameContent || before === undefined) && renamedTo !== undefined &&
      extensionOf(renamedTo) === extensionOf(name);
}

/** Whether a file was renamed as ordinary work, well before its next change at `at`. */
export function isEarlierRename(state: NameState, { name, at }: Addition): boolean {
  return hasFile(state) && state.other !== undefined && !state.isCopy &&
    extensionOf(state.other) === extensionOf(name) && at - state.from > burstMs;
}

/**
 * Moves a recovery's start time forward past the ordinary work that precedes the first damaged
 * file. `findings` are the consecutive changes after `start`, oldest first.
 */
export function startAfterOrdinaryWork(
  start: number,
  { findings, additions }: {
    readonly findings: readonly Examined[];
    readonly additions: readonly Addition[];
  },
): number {
  const damage = findings.find(({ evidence }) => evidence === "encrypted");
  const count = findings.findIndex((one) => !looksOrdinary(one));
  if (damage === undefined || count === 0) return start;
  let first = findings[count]?.change.at ?? start;
  const skipped = findings.slice(0, count);
  const deletions = skipped.filter(({ evidence }) => evidence === "deleted");
  if (deletions.length > ordinaryDeletionsMax) first = deletions[0]?.change.at ?? first;
  // Ransomware may delete backups first, or delete a file before its encrypted copy arrives.
  for (const { change: { at }, evidence } of skipped.reverse()) {
    if (evidence !== "intact" && first - at <= burstMs) first = Math.min(first, at);
  }
  const newName = damage.copy?.name ?? damage.change.renamedTo;
  if (newName !== undefined) {
    for (const { name, at } of additions) {
      if (at > start && extensionOf(name) === extensionOf(newName)) first = Math.min(first, at);
    }
  }
  return Math.max(start, first - 1);
}

/**
 * Moves a recovery's start time back to include the suspicious changes that directly precede it.
 * `changes` must be sorted newest first.
 */
export function startBeforeDamage(
  start: number,
  changes: readonly { readonly at: number; readonly evidence: Evidence | "deleted" | "unread" }[],
): number {
  let isAdjacent = true;
  for (const { at, evidence } of changes.filter((change) => change.at <= start)) {
    isAdjacent = evidence === "encrypted"
      ? start - at <= massWindowMs
      : isAdjacent && (evidence === "opaque" || evidence === "unread") && start - at <= pauseMs;
    if (isAdjacent) start = Math.min(start, at - 1);
  }
  return start;
}

/**
 * Moves a recovery's start time back to include the ransom notes and encrypted copies that were
 * created just before it.
 */
export function startBeforeAdditions(
  start: number,
  { additions, lostNames }: {
    /** The files that the suspected author created, newest first. */
    readonly additions: readonly Addition[];
    readonly lostNames: ReadonlySet<string>;
  },
): number {
  const later = additions.filter(({ at }) => at > start).map(({ name }) => name);
  const [byName, byExtension] = [Map.groupBy(later, lastSegment), Map.groupBy(later, extensionOf)];
  for (const name of lostNames) byExtension.delete(extensionOf(name));
  for (const { name, at } of additions.slice(later.length)) {
    const extension = extensionOf(name);
    const isSuspicious = noteName.test(lastSegment(name)) || byName.has(lastSegment(name)) ||
      lostNames.has(name.slice(0, -extension.length)) ||
      (byExtension.get(extension)?.length ?? 0) >= newExtensionFilesMin;
    // A file that the attack later damaged is not a ransom note, even if it is called README.
    if (!isSuspicious || lostNames.has(name) || start - at > pauseMs) break;
    start = Math.min(start, at - 1);
  }
  return start;
}
