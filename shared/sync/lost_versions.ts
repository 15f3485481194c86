// A pool that was put back to an earlier state, as from a snapshot of its disks, looks as if
// somebody had deleted the newest files and undone the newest edits. The synced folder may then
// have the only copy of them.

import { isFolder } from "../base/paths.ts";
import type { CommonFile, Content, Sides } from "./sides.ts";

/** Writes that lie closer together may reach a snapshot in another order. */
const orderSlackMs = 60_000;

/** A common version that is no longer the pool's file. */
export interface DoubtedVersion {
  readonly name: string;
  readonly base: CommonFile;
  /** Whether the pool's file was written before it. No edit or restore gives such a file. */
  readonly isOlderThere: boolean;
}

/**
 * The common versions that the pool may have lost. It has lost none that was written before a file
 * which it still has, so only the last writes are in doubt.
 */
export function doubtedVersions(
  { there, common }: Pick<Sides, "there" | "common">,
): DoubtedVersion[] {
  let knownUntil = -Infinity;
  for (const [name, { cid, modifiedAt = -Infinity }] of common) {
    const file = there.get(name);
    if (file?.cid === cid && file.modifiedAt === modifiedAt) {
      knownUntil = Math.max(knownUntil, modifiedAt - orderSlackMs);
    }
  }
  const cids = new Set([...there.values()].map(({ cid }) => cid));
  return [...common].flatMap(([name, base]) => {
    const file = there.get(name);
    if (isFolder(name) || file?.cid === base.cid || base.wasIgnored === true) return [];
    const isOlderThere = (file?.modifiedAt ?? Infinity) < (base.modifiedAt ?? -Infinity);
    const isLate = (base.modifiedAt ?? Infinity) > knownUntil && !cids.has(base.cid);
    return isOlderThere || isLate ? [{ name, base, isOlderThere }] : [];
  });
}

/** The time since which these missing versions prove that writes were lost; otherwise Infinity. */
export function rolledBackSince(missing: readonly DoubtedVersion[]): number {
  return missing.filter(({ isOlderThere }) => isOlderThere)
    .reduce((since, { base }) => Math.min(since, (base.modifiedAt ?? 0) - orderSlackMs), Infinity);
}

/**
 * Whether a file whose synced content has vanished from the pool still needs the user's decision.
 * It needs none once the content is back, or the local file was deleted or has clearly been edited.
 */
export function awaitsDecision({ base, local, remote }: {
  readonly base: Content | undefined;
  readonly local: Pick<Content, "size"> | undefined;
  readonly remote: Pick<Content, "cid"> | undefined;
}): boolean {
  return base !== undefined && base.size === local?.size && base.cid !== remote?.cid;
}
