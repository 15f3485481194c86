// Joins two records of one name when pools meet, or when a backup is restored. Nobody knows which
// of them has seen a delete, so no kept version is left out, and the stronger lock counts.

import { hasVersions, type Written } from "../consensus/value.ts";
import { historyOf, recordOfHistory } from "./file_edit.ts";
import { decodeFileRecord, versionsIn } from "./file_record.ts";
import type { KeptFile, KeptItem } from "./kept_list.ts";
import { isLocked } from "./object_lock.ts";

/** The record that counts, with the versions below it that only the other one has. */
export function withHistoryOf(winner: Written, loser: Written | undefined): Written {
  if (loser === undefined || !(hasVersions(winner.body) || hasVersions(loser.body))) return winner;
  const [own, others] = [historyOf(winner), historyOf(loser)];
  const versions = versionsIn(winner.body);
  const byIdentity = new Map(others.map((item) => [identityOf(item), item]));
  const known = new Set(own.map(identityOf));
  const added = others.flatMap((item): KeptItem[] => {
    if (known.has(identityOf(item))) return [];
    if (item.kind === "page" || item.versionId !== undefined) return [item];
    // Only one version can be `null`. One that the winner has replaced is in its trash.
    if (item.kind === "marker") return [];
    if (!isLocked(item, 0) && versions.some(({ cid }) => cid === item.cid)) return [];
    const named = { ...item, versionId: item.cid.slice(-32) };
    return known.has(identityOf(named)) ? [] : [named];
  });
  const locked = own.map((item) => {
    const other = byIdentity.get(identityOf(item));
    return item.kind === "file" && other?.kind === "file" ? stronger(item, other) : item;
  });
  if (added.length === 0 && locked.every((item, at) => item === own[at])) return winner;
  const marker = { kind: "marker", writtenAt: winner.stamp[0] } as const;
  const history = [...(own.length === 0 ? [marker] : locked), ...added];
  const gone = decodeFileRecord(winner.body);
  return { ...recordOfHistory(history, { versions, gone }), stamp: winner.stamp };
}

function identityOf(item: KeptItem): string {
  if (item.kind === "page") return item.cid;
  return `${item.versionId ?? ""} ${item.kind === "file" ? item.cid : ""}`;
}

function stronger(own: KeptFile, other: KeptFile): KeptFile {
  const isLonger = (other.retention?.until ?? 0) > (own.retention?.until ?? 0);
  const isHeld = other.legalHold === true && own.legalHold !== true;
  if (!isLonger && !isHeld) return own;
  return {
    ...own,
    ...(isLonger && { retention: other.retention }),
    ...(isHeld && { legalHold: true }),
  };
}
