// What keeps a data set frozen. Every change of a file's record passes guardFrozen():
//
//   1. A labelled file keeps its content, mode, date and content headers. Only a job for its whole
//      data set, or for a folder above it, may remove it. The record alone decides this.
//   2. Below a data set's marker, only its own files may arrive.
//   3. A label arrives only with such a job: a freeze, a move or a restore. Every other write drops
//      it, so a copy of a frozen file is an ordinary file.

import { hasCode, SkyringError } from "../base/errors.ts";
import type { FileEntry } from "./file_entry.ts";
import { isImplied, labelsOfContent } from "./file_labels.ts";
import type { FileLabels, FileRecord } from "./file_record.ts";
import {
  dataSetOf,
  type FrozenFolder,
  frozenHeader,
  type FrozenLabel,
  frozenRootOf,
  isPartOf,
  labelOf,
} from "./frozen.ts";

/** The circumstances of a change. */
export interface FrozenChange {
  readonly name: string;
  /** The folder or prefix that the change's job handles as a whole. */
  readonly wholeFolder?: string | undefined;
  /** The data set that contains the name, if any. */
  readonly above?: FrozenFolder | undefined;
}

/**
 * Applies the three rules to a change of a record.
 * @returns `after`, without its label if rule 3 drops it @throws {SkyringError} forbidden
 */
export function guardFrozen(before: FileEntry, after: FileEntry, change: FrozenChange): FileEntry {
  const { name, above } = change;
  const [old, next] = [before, after].map(({ current }) =>
    isImplied(current) ? undefined : current
  );
  const [was, label] = [labelOf(old), labelOf(next)];
  if ((was ?? label ?? above) === undefined) return after;
  if (old !== undefined && next !== undefined && isSameFile(old, next)) return after;
  const isCompletion = was?.depth === 0 && was.content === undefined && label?.id === was.id;
  assertMayLeave(old, next === undefined || isCompletion ? change : { name });
  if (next === undefined) return after;
  const keepsLabel = label !== undefined && isWhole(label, change);
  if (above !== undefined && !(keepsLabel && isPartOf(above, { ...next, name }))) {
    throw frozenError(name, above.root);
  }
  if (keepsLabel || label === undefined) return after;
  // Without its label, this marker would be a file that consists of directory blocks.
  if (label.depth === 0 && next.size > 0) {
    const text = `Cannot restore ${name} without its files: it is a data set`;
    throw new SkyringError("forbidden", text, { data: { name } });
  }
  return { ...after, current: { ...next, headers: withoutLabel(next).headers } };
}

/** The data set that a restored file becomes part of again, if the job restores all of it. */
export function rejoinedDataSet(
  file: Pick<FileLabels, "headers">,
  change: Pick<FrozenChange, "name" | "wholeFolder">,
): FrozenFolder | undefined {
  const label = labelOf(file);
  return label && isWhole(label, change) ? dataSetOf(change.name, file) : undefined;
}

/** Refuses to take a labelled file from its name, by rule 1. @throws {SkyringError} forbidden */
export function assertMayLeave(
  file: Pick<FileLabels, "headers"> | undefined,
  change: Pick<FrozenChange, "name" | "wholeFolder">,
): void {
  const label = labelOf(file);
  if (label === undefined || isWhole(label, change)) return;
  throw frozenError(change.name, frozenRootOf(change.name, label));
}

/** The refusal of a change in the data set `root`. */
export function frozenError(name: string, root: string): SkyringError {
  const why = name === root ? "it is a frozen data set" : `${root} is a frozen data set`;
  const data = { name, frozen: root };
  return new SkyringError("forbidden", `Cannot change ${name}: ${why}`, { data });
}

/** Whether an error is such a refusal. */
export function isFrozenError(error: unknown): error is SkyringError {
  return hasCode(error, "forbidden") && "frozen" in error.data;
}

/** The labels of a file's content outside any data set. */
export function withoutLabel(file: FileLabels): FileLabels {
  const { [frozenHeader]: _label, ...headers } = file.headers ?? {};
  return { etag: file.etag, headers: Object.keys(headers).length > 0 ? headers : undefined };
}

/** Whether a change keeps everything that a data set freezes, including the label. */
function isSameFile(old: FileRecord, next: FileRecord): boolean {
  const factsOf = (file: FileRecord): string => {
    const { etag, headers = {} } = labelsOfContent(file);
    return JSON.stringify([file.cid, file.mode, etag, Object.entries(headers).sort()]);
  };
  // Upkeep writes a missing date into a record. A frozen file always has one.
  const hasSameDate = (old.mtime ?? next.mtime) === next.mtime;
  return old === next || hasSameDate && factsOf(old) === factsOf(next);
}

function isWhole(label: FrozenLabel, { name, wholeFolder }: FrozenChange): boolean {
  return wholeFolder !== undefined && frozenRootOf(name, label).startsWith(wholeFolder);
}
