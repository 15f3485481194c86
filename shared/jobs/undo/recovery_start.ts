// Suggests the time to which files should be restored after a ransomware attack. An attack usually
// begins before the changes that raised the alarm. For example, it may first write a ransom note,
// or encrypt files in another folder or of unknown formats.

import { lastSegment } from "../../base/name.ts";
import type { Evidence } from "./file_evidence.ts";
import { extensionOf, massWindowMs, pauseMs } from "./mass_change.ts";

/** The name and creation time of a file that the suspected attacker created. */
export interface Addition {
  readonly name: string;
  readonly at: number;
}

const noteName = /read.?me|decrypt|recover|restore|how.?to|instruction|ransom|unlock/i;
/** The minimum number of new files with the same new extension that counts as suspicious. */
const newExtensionFilesMin = 10;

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
