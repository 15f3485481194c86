// Files of a pool that joins another one. Both pools may have a file of the same name. Then none
// replaces or deletes the other: the file of the joining pool gets a second name. If one is an
// earlier version of the other, both have one origin, and the later one counts as usual. Kept
// versions of both stay in any case (history_join.ts).

import { fromString } from "uint8arrays/from-string";
import type { Cid } from "../base/ids.ts";
import { nameBytesMax } from "../base/limits.ts";
import { bare, foldersOf, splitExtension } from "../base/paths.ts";
import type { Change } from "../cluster/consensus/consensus_port.ts";
import { offeredOver, type OfferedValue } from "../cluster/consensus/offer.ts";
import { hasVersions, type Value } from "../cluster/consensus/value.ts";
import {
  decodeCurrent,
  decodeEntry,
  encodeEntry,
  type FileEntry,
  historyOf,
  withFile,
} from "./file_entry.ts";
import { mergeVersions } from "./file_versions.ts";
import { withHistoryOf } from "./history_join.ts";
import { isImplied } from "./file_labels.ts";
import type { FileRecord } from "./file_record.ts";
import { labelOf, markerLabelOf } from "./frozen.ts";
import { withoutLabel } from "./frozen_rules.ts";

/** The change that offers a file, and whether the last value that it saw was another file. */
export interface FileOffer {
  readonly change: Change;
  readonly isOther: () => boolean;
}

/** Offers a file, but leaves another one alone. A free name is taken. @throws never */
export function offerOfFile(offered: OfferedValue): FileOffer {
  let isOther = false;
  const edit = (present: Value | undefined) => {
    isOther = present !== undefined && areStrangers(offered, present);
    if (present === undefined) return offeredOver(offered, present);
    const [here, there] = [decodeEntry(present), decodeEntry(offered)];
    const frozenId = labelOf(here.current)?.id;
    // Only the other pool's copy of the same data set may change or delete a frozen file.
    if (frozenId !== undefined && frozenId !== labelOf(there.current ?? there.gone)?.id) {
      isOther = there.current !== undefined && there.current.cid !== here.current?.cid;
      return undefined;
    }
    if (isOther && !offered.deleted && !present.deleted) return undefined;
    const won = isOther ? overStranger(offered, present) : offeredOver(offered, present);
    isOther &&= won === undefined;
    if (won !== undefined) return withHistoryOf(won, present);
    const { stamp, deleted, body } = present;
    const stays = { stamp, deleted, body };
    const grown = hasVersions(offered.body) ? withHistoryOf(stays, offered) : stays;
    return grown === stays ? undefined : grown;
  };
  return { change: { kind: "edit", edit }, isOther: () => isOther };
}

/** A file takes a name that was deleted here, and keeps what the trash has under it. */
function overStranger(offered: OfferedValue, present: Value): OfferedValue | undefined {
  const entry = decodeEntry(offered);
  if (entry.current === undefined) return undefined;
  const now = Math.max(offered.stamp[0], present.stamp[0]);
  const expiring = mergeVersions([...entry.expiring, ...decodeEntry(present).expiring], now);
  return { stamp: offered.stamp, ...encodeEntry(withFile({ ...entry, expiring }, entry.current)) };
}

/** Whether neither has the content of the other, now or as an earlier or kept version. */
export function areStrangers(
  one: Pick<OfferedValue, "body">,
  other: Pick<OfferedValue, "body">,
): boolean {
  // Of a tombstone, too, the last file counts.
  const [left, right] = [decodeEntry({ body: one.body }), decodeEntry({ body: other.body })];
  if (left.current === undefined || right.current === undefined) return false;
  return !hasContent(left, right.current.cid) && !hasContent(right, left.current.cid);
}

function hasContent(entry: FileEntry, content: Cid): boolean {
  const kept = historyOf(entry).filter((item) => item.kind === "file");
  return [...entry.expiring, ...kept].some(({ cid }) => cid === content);
}

/**
 * The name under which a file is offered. It never enters another data set: `paper/a.csv` becomes
 * `paper (from another pool)/a.csv`. `fileAt` looks up a name in the present pool.
 */
export function nameOutsideFrozen(
  name: string,
  { offered, fileAt }: {
    readonly offered: OfferedValue;
    readonly fileAt: (name: string) => FileRecord | undefined;
  },
): string {
  const { current } = decodeEntry(offered);
  if (current === undefined || isImplied(current)) return name;
  const root = foldersOf(name).find((folder) => {
    const id = markerLabelOf(fileAt(folder))?.id;
    return id !== undefined && id !== labelOf(current)?.id;
  });
  if (root === undefined) return name;
  const other = `${bare(root)} (from another pool)/${name.slice(root.length)}`;
  const fits = fromString(other, "utf8").length <= nameBytesMax;
  return fits ? nameOutsideFrozen(other, { offered, fileAt }) : name;
}

/** A frozen file's record as an ordinary one, for when it arrives without its data set. */
export function withoutFrozenLabel<Stored extends Pick<OfferedValue, "body" | "deleted">>(
  offered: Stored,
): Stored {
  const entry = decodeEntry(offered);
  if (entry.current === undefined || labelOf(entry.current) === undefined) return offered;
  const current = { ...entry.current, ...withoutLabel(entry.current) };
  return { ...offered, ...encodeEntry({ ...entry, current }) };
}

/** `IMG_1 (from node-2).jpg`, and with a number for further files of that node. @throws never */
export function secondName(
  name: string,
  { body }: Pick<OfferedValue, "body">,
  number: number,
): string {
  const writer = decodeCurrent(body)?.writer ?? "";
  const from = ` (from ${writer === "" ? "another pool" : writer}${
    number > 1 ? ` ${number}` : ""
  })`;
  const [start, extension] = splitExtension(name);
  const stem = [...start];
  const make = () => `${stem.join("")}${from}${extension}`;
  while (fromString(make(), "utf8").length > nameBytesMax && stem.length > 1) stem.pop();
  return make();
}
