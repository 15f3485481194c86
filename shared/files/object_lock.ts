// The one rule of object lock: each locked version of a record is in the next one, with no weaker
// lock and no fewer copies. Every change of a file's record passes it (engine/names/records.ts), so
// it binds all APIs and all loops. It reads the records alone: stale settings cannot weaken a lock.

import { SkyringError } from "../base/errors.ts";
import { hasVersions, type Written } from "../cluster/consensus/value.ts";
import { decodeEntry, historyOf } from "./file_entry.ts";
import { idOf } from "./file_history.ts";
import type { VersionLock } from "./file_record.ts";
import type { HistoryItem, KeptFile, OpenPage, VersionPage } from "./kept_list.ts";
import { isoTime } from "../base/times.ts";
import type { TrustedTime } from "../base/trusted_time.ts";

/** What a change may do about locks. */
export interface LockRights {
  /** Whether a retention in governance mode yields. */
  readonly bypassesGovernance?: boolean | undefined;
  /** Whether it may end legal holds. Their versions must stay all the same. */
  readonly liftsHold?: boolean | undefined;
  /** Without it, no page with a locked version can change. */
  readonly open?: OpenPage | undefined;
}

/** A change of one name's record. */
interface RecordChange extends LockRights {
  readonly name: string;
  readonly before: Written | undefined;
  readonly after: Omit<Written, "stamp">;
  readonly now: TrustedTime;
  /** The wall clock, only to explain a lock that seems to have ended. */
  readonly wall?: () => number;
}

/** Whether a version cannot be removed at this time. */
export function isLocked({ retention, legalHold }: VersionLock, now: TrustedTime): boolean {
  return legalHold === true || (retention?.until ?? 0) > now;
}

/** Whether a version has a lock, even one that has ended. */
export function hasLock({ retention, legalHold }: VersionLock): boolean {
  return legalHold === true || retention !== undefined;
}

/** Refuses a change that breaks the rule. @throws {SkyringError} forbidden; what `open` throws */
export function assertLocksKept(change: RecordChange): void {
  const { name, before, after, now, open = () => refusePage(name) } = change;
  if (before === undefined || !hasVersions(before.body)) return;
  const old = historyOf(decodeEntry(before));
  // A restored record may claim a lock without the flag, and the next change would not see it.
  const next = hasVersions(after.body)
    ? historyOf(decodeEntry({ ...after, stamp: before.stamp }))
    : [];
  const lockedIn = (item: HistoryItem): readonly KeptFile[] => {
    if (item.kind !== "page") return item.kind === "file" && isLocked(item, now) ? [item] : [];
    const isFree = item.holds === 0 && item.lockedUntil <= now;
    return isFree || hasPage(next, item) ? [] : open(item).flatMap(lockedIn);
  };
  let folded: readonly HistoryItem[] | undefined;
  const inNewPages = () =>
    folded ??= next.flatMap((item) =>
      item.kind === "page" && !hasPage(old, item) ? open(item) : []
    );
  for (const version of old.flatMap(lockedIn)) {
    const isIt = (item: HistoryItem): item is KeptFile =>
      item.kind === "file" && item.versionId === version.versionId && item.cid === version.cid &&
      item.size === version.size;
    const holds = (successor: KeptFile) => whyNot(version, { ...change, successor }) === undefined;
    // After two pools have met, a version may be listed twice, with different locks.
    const listed = next.filter(isIt);
    if (listed.some(holds)) continue;
    const all = [...listed, ...inNewPages().filter(isIt)];
    const successor = all.find(holds) ?? all[0];
    const why = whyNot(version, { ...change, successor });
    if (why === undefined) continue;
    const verb = successor === undefined ? "remove" : "weaken";
    const text = `Cannot ${verb} version ${idOf(version)} of ${name}: ${why}`;
    throw new SkyringError("forbidden", text, { data: { name, locked: idOf(version) } });
  }
}

function whyNot(
  { legalHold, retention, replicas }: KeptFile,
  { successor, now, wall, liftsHold, bypassesGovernance }: RecordChange & {
    readonly successor: KeptFile | undefined;
  },
): string | undefined {
  const stays = successor !== undefined && successor.replicas >= replicas;
  if (legalHold && !(stays && (successor.legalHold || liftsHold))) return "it is under legal hold";
  if (retention === undefined || retention.until <= now) return undefined;
  const { mode, until } = retention;
  if (mode === "GOVERNANCE" && bypassesGovernance) return undefined;
  if (stays && successor.retention?.mode === mode && successor.retention.until >= until) {
    return undefined;
  }
  const why = `it is locked until ${isoTime(until)} in ${mode.toLowerCase()} mode`;
  if (wall === undefined || until > wall()) return why;
  return `${why}, and this node's clock is not confirmed yet (see skyring health)`;
}

function hasPage(history: readonly HistoryItem[], page: VersionPage): boolean {
  const text = JSON.stringify(page);
  return history.some((item) =>
    item.kind === "page" && item.cid === page.cid && JSON.stringify(item) === text
  );
}

function refusePage(name: string): never {
  const text = `Cannot change ${name}: it has locked versions`;
  throw new SkyringError("forbidden", text, { data: { name, locked: "" } });
}
