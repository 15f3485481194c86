// Joins two records of one name when pools meet, or when a backup is restored. Nobody knows which
// of them has seen a delete, so no kept version is left out, and the stronger lock counts.
//
// Invariant: no version hides another one behind its id. Where two contents have the same id, as
// two versions `null` do, one of them gets an id that is made of its CID.

import { spareMax } from "../base/code_limits.ts";
import { hasVersions, type Written } from "../cluster/consensus/value.ts";
import { decodeEntry, encodeEntry, historyOf, withHistory } from "./file_entry.ts";
import { idOf, nullVersion } from "./file_history.ts";
import type { HistoryItem, KeptFile, OpenPage, Version } from "./kept_list.ts";
import { hasLock } from "./object_lock.ts";

/** The record that counts, with the versions below it that only the other one has. */
export function withHistoryOf(winner: Written, loser: Written | undefined): Written {
  if (loser === undefined || !(hasVersions(winner.body) || hasVersions(loser.body))) return winner;
  return withItems(winner, historyOf(decodeEntry(loser)));
}

/**
 * The record after a restore; `present` itself if it has all that the saved one has. The pool's
 * pages stay as they are, since a saved page may list versions whose blocks it does not keep.
 * @throws what `open` throws
 */
export function restoredOver(
  saved: Written,
  present: Written,
  { isLater, open }: { readonly isLater: boolean; readonly open: OpenPage },
): Written {
  if (!hasVersions(saved.body) && !(isLater && hasVersions(present.body))) {
    return isLater ? saved : present;
  }
  const [own, entry] = [historyOf(decodeEntry(present)), decodeEntry(saved)];
  const history = alignedTo(own, { items: historyOf(entry), open });
  if (!isLater || history[0]?.kind === "page") return withItems(present, history);
  return withItems({ ...encodeEntry(withHistory(entry, history)), stamp: saved.stamp }, own);
}

/** Items of another history, with each page of `own` in the place of the versions that it has. */
function alignedTo(
  own: readonly HistoryItem[],
  { items, open }: { readonly items: readonly HistoryItem[]; readonly open: OpenPage },
): readonly HistoryItem[] {
  const pages = own.filter((item) => item.kind === "page");
  const taken = new Map<string, { readonly version: Version; readonly item: HistoryItem }>(
    pages.flatMap((item) => open(item).map((version) => [idOf(version), { version, item }])),
  );
  const ids = new Set([...taken.keys(), ...own.flatMap(idsIn)]);
  const placed = (given: Version): readonly HistoryItem[] => {
    for (const version of [given, ...renamed(given)]) {
      const there = taken.get(idOf(version)) ?? { version, item: version };
      taken.set(idOf(version), there);
      if (identityOf(there.version) === identityOf(version)) return [there.item];
    }
    return [];
  };
  const aligned = items.flatMap((item) => {
    if (item.kind !== "page") return placed(item);
    const same = pages.find(({ cid }) => cid === item.cid);
    if (same !== undefined) return [same];
    return open(item).some((one) => ids.has(idOf(one))) ? open(item).flatMap(placed) : [item];
  });
  return [...new Set(aligned)];
}

function withItems(winner: Written, others: readonly HistoryItem[]): Written {
  const entry = decodeEntry(winner);
  const [listed, now] = [historyOf(entry), entry.changedAt];
  const own = listed.length > 0 ? listed : [{ kind: "marker", writtenAt: now } as const];
  const places = new Map(own.map((item, at) => [identityOf(item), at]));
  const ids = new Set(own.flatMap(idsIn));
  // Each item of the other history goes above the next one that both have.
  const above = new Map<number, HistoryItem[]>();
  const joined: HistoryItem[] = [...own];
  let place = own.length;
  for (const item of others.toReversed()) {
    const isHidden = item.kind !== "page" && !places.has(identityOf(item)) && ids.has(idOf(item));
    const [named] = isHidden ? renamed(item) : [item];
    if (named === undefined) continue;
    const at = places.get(identityOf(named));
    const same = at === undefined ? undefined : own[at];
    if (at !== undefined) {
      if (same?.kind === "file" && named.kind === "file") joined[at] = stronger(same, named, now);
      place = at;
      continue;
    }
    // A marker above the present version was removed, and a replaced `null` is in the trash.
    const isOver = item.kind === "marker" ? place === 0 : item.kind === "file" &&
      item.versionId === undefined && !hasLock(item) &&
      entry.expiring.some(({ cid }) => cid === item.cid);
    const below = Math.max(1, place);
    if (!isOver) above.set(below, [named, ...above.get(below) ?? []]);
  }
  if (above.size === 0 && joined.every((item, at) => item === own[at])) return winner;
  const history = joined.flatMap((item, at) => [item, ...above.get(at + 1) ?? []]);
  return { ...encodeEntry(withHistory(entry, history)), stamp: winner.stamp };
}

/** The ids that an item is known to have without reading a page. */
function idsIn(item: HistoryItem): readonly string[] {
  return item.kind !== "page" ? [idOf(item)] : item.hasNull ? [nullVersion] : [];
}

/** A version under another id. A marker has nothing to lose. */
function renamed(version: Version): readonly Version[] {
  return version.kind === "file" ? [{ ...version, versionId: version.cid.slice(-32) }] : [];
}

function identityOf(item: HistoryItem): string {
  if (item.kind === "page") return item.cid;
  return `${item.versionId ?? ""} ${item.kind === "file" ? item.cid : ""}`;
}

/** The same version with all that either lock forbids at the time `now`. */
function stronger(own: KeptFile, other: KeptFile, now: number): KeptFile {
  const both = [own.retention, other.retention].filter((one) => one !== undefined);
  const [longest] = both.toSorted((one, next) => next.until - one.until);
  const isStrict = both.some(({ mode, until }) => mode === "COMPLIANCE" && until > now);
  const retention = longest && isStrict ? { ...longest, mode: "COMPLIANCE" } as const : longest;
  const legalHold = other.legalHold || own.legalHold;
  const most = Math.max(own.replicas, hasLock(other) ? other.replicas : 0);
  // No code has that many spare shards. The other record's copies do.
  const isBeyondCode = own.need !== undefined && most > spareMax + 1;
  const [replicas, need] = [most, isBeyondCode ? other.need : own.need];
  const isSame = retention?.mode === own.retention?.mode && legalHold === own.legalHold &&
    retention?.until === own.retention?.until && replicas === own.replicas;
  return isSame ? own : { ...own, retention, legalHold, replicas, need };
}
