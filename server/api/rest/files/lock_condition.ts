// A precondition for writes: nobody else may have locked the file through WebDAV. `sync` sets it,
// so that it does not replace a document that a colleague has open. A lock is in the file's record,
// so the check is atomic with the write. Locks of folders do not count.

import { unlessLockedHeader } from "../../../../shared/api/change_answers.ts";
import { hasCode, SkyringError } from "../../../../shared/base/errors.ts";
import { locksIn } from "../../../../shared/files/drive_locks.ts";
import { locksHeader } from "../../../../shared/files/file_labels.ts";
import type { KnownFile } from "../../../engine/files/read_results.ts";
import type { WriteCondition } from "../../../engine/files/write_options.ts";
import { writeCondition } from "../../http/conditions.ts";

/** The options that make one write obey its request's preconditions. */
export interface LockGuard {
  readonly condition: WriteCondition | undefined;
  /** Keeps the caller's own lock on the new version. */
  readonly inherits?: readonly string[];
  /** The same check for the source of a rename. */
  readonly isFree?: ((current: KnownFile) => boolean) | undefined;
}

/**
 * Runs a write with the request's preconditions. Locks are checked only together with If-Match.
 * @throws {SkyringError} precondition_failed, with `locked` if a lock is the reason
 */
export async function unlessLocked<Result>(
  { request: { headers }, now }: { readonly request: Request; readonly now: () => number },
  write: (guard: LockGuard) => Promise<Result>,
): Promise<Result> {
  const [holder, condition] = [headers.get(unlessLockedHeader), writeCondition(headers)];
  if (holder === null) return await write({ condition });
  let name: string | undefined;
  const isFree = (file: KnownFile): boolean => {
    if (file.name.endsWith("/")) return true;
    const isOthers = locksIn(file, now()).some(({ owner }) => !holder || !owner.includes(holder));
    if (isOthers) name = file.name;
    return !isOthers;
  };
  const guard = condition?.kind === "matches"
    ? { condition: { ...condition, isFree }, inherits: [locksHeader] }
    : { condition };
  try {
    return await write({ ...guard, isFree });
  } catch (error) {
    if (name === undefined || !hasCode(error, "precondition_failed")) throw error;
    const text = `Cannot change ${name}: it is in use on another computer`;
    throw new SkyringError("precondition_failed", text, { data: { name, locked: true } });
  }
}
