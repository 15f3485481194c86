// What a form means on the real roster: how much the pool holds, and what may fail. Neither follows
// from k and m alone. Each of k+m owners gets an equal part of a leaf, so small disks limit a wide
// code. And a zone may get more than m shards, if zones are few or do not come first.

import { formatSize } from "../../base/units.ts";
import { counted, listed } from "../../base/words.ts";
import { needPossible } from "../replication/push_rule.ts";
import { allSlots, type Placement, placement } from "../../cluster/ring/placement.ts";
import type { Member } from "../../cluster/ring/roster.ts";
import { limitingZones } from "./layout.ts";
import { afterSwitch } from "./zones_first.ts";
import { emptyRoomOf, type Holder } from "./room.ts";
import { type Form, formWords, isForm, isThinner, nodesOfForm } from "../policies/form.ts";
import { whyFull } from "../policies/room.ts";
import { votersAdvice, type Voting, type Writing, writingOf } from "../policies/writing.ts";

/** A pool in which all files have one form. */
export interface Outlook extends Form {
  /** Bytes on disks for each byte of a file. */
  readonly cost: number;
  /** Bytes of files that fit. It is the free space that an empty pool reports. */
  readonly room: number;
  /** The node that fills up while the others have much space left. */
  readonly limitedBy: string | null;
  /** How many nodes may be lost at once, whichever they are. */
  readonly nodesMayFail: number;
  /** For each zone, the part of all blocks that is lost with it: 0 if it may fail. */
  readonly zones: readonly { readonly zone: string; readonly lost: number }[];
  /** What may fail while every write goes on. */
  readonly writing: Writing;
}

/** The stored contents that a change would convert. */
export interface StoredFiles {
  /** Each version counts as a file. */
  readonly files: number;
  readonly bytes: number;
  /** Identical files count once. Blocks that different files share count for each of them. */
  readonly diskBefore: number;
  readonly diskAfter: number;
  /** Those that would bear fewer losses than now. */
  readonly weakened: number;
  /** False if there were too many names to count them all. */
  readonly isComplete: boolean;
}

/** A change of a policy, before it is made. */
export interface PolicyPlan {
  readonly folder: string;
  readonly before: Outlook;
  readonly after: Outlook;
  readonly stored: StoredFiles;
  /** What gets worse. With any of these, the change needs force. */
  readonly warnings: readonly string[];
  /** What else the operator should know. */
  readonly notes: readonly string[];
}

/** The members of a roster, and what people call them. */
export interface PlannedPool extends Voting {
  readonly nameOf: (id: Member["id"]) => string;
  /** What a member has reported about its disk, which may hold less than its capacity. */
  readonly diskOf?: (id: Member["id"]) => Pick<Holder, "used" | "report">;
  /** The forms that the pool uses now. */
  readonly forms?: readonly Form[];
  /** Set if some member's release cannot put zones first. */
  readonly hasOldNodes?: boolean;
}

/** The placement is not exact, so a smaller difference in room means nothing. */
const roomSlack = 0.02;
/** A code is suggested from this gain on. */
const gainMin = 1.3;
/** Wider codes gain little more, and each repair reads k shards. */
const suggestedNeeds = [2, 3, 4];

const zoneLosses = new WeakMap<Placement, Map<string, Outlook["zones"]>>();

/** What a pool with at least one member holds and bears in a form, once it has adapted to it. */
export function outlookOf(now: PlannedPool, form: Form): Outlook {
  const { members, nameOf, diskOf, forms = [], hasOldNodes } = now;
  const disks = members.map(({ id, capacity }) => (
    { id, name: nameOf(id), capacity, used: 0, ...diskOf?.(id) }
  ));
  const pool = hasOldNodes ? now : afterSwitch(now, { forms: [...forms, form], disks });
  const { need } = form;
  const width = Math.min(nodesOfForm(form), members.length);
  // A pool that has shrunk too far for its code stores new files as copies.
  const isCoded = needPossible(form, members.length) > 1;
  const holders = isCoded ? width : Math.min(form.replicas, members.length);
  const cost = isCoded ? holders / need : holders;
  const layout = { loads: placement(pool).shares(holders), zoneOf: limitingZones(pool) };
  const { free, limitedBy } = emptyRoomOf({
    members: disks,
    replicas: form.replicas,
    layout,
    codes: isCoded ? [{ need, folders: [""], layout }] : [],
  });
  return {
    need,
    replicas: form.replicas,
    cost,
    room: free,
    limitedBy,
    nodesMayFail: Math.max(0, width - need),
    zones: zonesOf(pool, form),
    writing: writingOf(pool),
  };
}

/** For each zone, the part of all slots that keep fewer than k holders without it. */
function zonesOf(pool: Voting, form: Form): Outlook["zones"] {
  const placed = placement(pool);
  const known = zoneLosses.get(placed) ?? new Map<string, Outlook["zones"]>();
  zoneLosses.set(placed, known);
  const key = formWords(form);
  const zones = known.get(key) ?? countZones(placed, form);
  known.set(key, zones);
  return zones;
}

function countZones(placed: Placement, form: Form): Outlook["zones"] {
  const [{ members }, slots] = [placed, allSlots()];
  const width = Math.min(nodesOfForm(form), members.length);
  const spare = width - form.need;
  const byZone = [...Map.groupBy(members, ({ zone }) => zone)];
  return byZone.sort(([one], [other]) => one < other ? -1 : 1).map(([zone, nodes]) => {
    if (nodes.length <= spare) return { zone, lost: 0 };
    const ids = new Set(nodes.map(({ id }) => id));
    const lost = slots.filter((slot) =>
      placed.ownersOf(slot, width).filter((id) => ids.has(id)).length > spare
    );
    return { zone, lost: lost.length / slots.length };
  });
}

/** The plan of a change. `freeBytes` is what all disks together have left. */
export function planOf(
  pool: PlannedPool,
  change: Pick<PolicyPlan, "folder" | "stored"> & {
    readonly from: Form;
    readonly to: Form;
    readonly freeBytes: number;
    /** The names of members that take no blocks. */
    readonly full?: readonly string[];
    readonly isUnset?: boolean;
    /** Whether the folder has no files. */
    readonly isEmpty?: boolean;
  },
): PolicyPlan {
  const { folder, stored, freeBytes, full = [], isUnset, isEmpty } = change;
  const [before, after] = [outlookOf(pool, change.from), outlookOf(pool, change.to)];
  const takesNoRoom = isUnset && isEmpty;
  const warnings = [...takesNoRoom ? [] : lessRoom(before, after), ...lessSafety(before, after)];
  const growth = stored.diskAfter - stored.diskBefore;
  if (growth > freeBytes) {
    warnings.push(
      `Converting the stored files needs ${formatSize(growth)} more, but only ` +
        `${formatSize(freeBytes)} is free`,
    );
  }
  const blocked = whyFull(change.to, { members: pool.members.length, full });
  if (blocked && stored.files > 0 && !isThinner(change.from, change.to)) {
    warnings.push(`The conversion cannot begin: ${blocked}`);
  }
  if (stored.weakened > 0 && after.nodesMayFail >= before.nodesMayFail) {
    warnings.push(
      `${counted(stored.weakened, "file")} would survive the loss of fewer nodes than now`,
    );
  }
  const advice = isUnset ? undefined : votersAdvice(pool, after.nodesMayFail);
  const notes = [
    // Its name may be mistyped.
    ...isEmpty && !isUnset && folder !== ""
      ? [`The folder ${folder} has no files yet. The policy applies to new files`]
      : [],
    ...advice === undefined ? [] : [advice],
  ];
  return { folder, before, after, stored, warnings, notes };
}

function lessRoom(before: Outlook, after: Outlook): string[] {
  if (after.room >= before.room * (1 - roomSlack)) return [];
  const why = after.limitedBy !== null && after.cost <= before.cost
    ? `, because the disks are unequal and ${after.limitedBy} limits it`
    : "";
  return [
    `The pool's capacity decreases: ${formatSize(after.room)} instead of ` +
    `${formatSize(before.room)}${why}`,
  ];
}

function lessSafety(before: Outlook, after: Outlook): string[] {
  const fewer = after.nodesMayFail === 0
    ? "No node failure would be tolerated"
    : `Only ${counted(after.nodesMayFail, "node failure")} would be tolerated`;
  const zones = after.zones
    .filter(({ lost }, at) => lost > 0 && before.zones[at]?.lost === 0).map(({ zone }) => zone);
  const named = zones.length > 3 ? [...zones.slice(0, 3), "others"] : zones;
  const isFewer = after.nodesMayFail < before.nodesMayFail;
  return [
    ...isFewer ? [`${fewer}, instead of ${before.nodesMayFail}`] : [],
    ...zones.length > 0 && after.nodesMayFail > 0
      ? [`Files would be lost if zone ${listed(named, "or")} failed. Currently they would survive`]
      : [],
  ];
}

/** A code with which a pool of copies would hold much more, and bear all that it bears now. */
export function suggestionFor(
  pool: PlannedPool,
  form: Form,
): { readonly before: Outlook; readonly after: Outlook } | undefined {
  const codes = suggestedNeeds.map((need) => ({ need, replicas: form.replicas }))
    .filter((code) => isForm(code) && nodesOfForm(code) <= pool.members.length);
  if (form.need > 1 || codes.length === 0) return undefined;
  const before = outlookOf(pool, form);
  const [after] = codes.map((code) => outlookOf(pool, code))
    .filter((one) => one.room >= before.room * gainMin && lessSafety(before, one).length === 0)
    .sort((one, other) => other.room - one.room);
  return after && { before, after };
}
