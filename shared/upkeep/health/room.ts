// How much more a pool can store, in the form that a file gets where no folder has a policy.

import { GiB } from "../../base/limits.ts";
import { isGone } from "../../cluster/membership/status.ts";
import { costOfForm } from "../policies/form.ts";
import { fillingOf } from "../policies/room.ts";
import type { MemberFacts, PoolFacts } from "./facts.ts";
import type { Room } from "./problem.ts";

/** The rest of each node stays free for repair. */
export const usableShare = 0.9;
/** A node limits the room if more than this part of the free space is left over. */
const strandedShareMax = 0.2;

/** A member, as far as its room depends on it. */
export type Holder = Pick<MemberFacts, "id" | "name" | "capacity" | "used" | "report">;

interface RoomFacts<Member> {
  readonly members: readonly Member[];
  readonly replicas: number;
  readonly layout: Pick<PoolFacts["layout"], "loads" | "zoneOf">;
  readonly codes: readonly {
    readonly need: number;
    readonly folders: readonly string[];
    readonly layout: RoomFacts<Member>["layout"];
  }[];
}

type Taker = Holder & Pick<MemberFacts, "state"> & {
  readonly phase: Pick<MemberFacts["phase"], "phase">;
};

/** The room of the members that run. */
export function roomOf({ members, layout, replicas, codes }: RoomFacts<Taker>): Room {
  const alive = withSharedDisks(members.filter(({ state }) => !isGone(state)));
  const pools = codes.find(({ folders }) => folders.includes(""));
  // Without a shard to spare, new files are stored as copies.
  const code = pools && alive.length > pools.need ? pools : undefined;
  const need = code?.need ?? 1;
  const form = { need, replicas: Math.min(replicas, Math.max(1, alive.length - need + 1)) };
  const { loads, zoneOf } = code?.layout ?? layout;
  const nodes = alive.map((node) => {
    const { id, name } = node;
    return { name, load: loads.get(id) ?? 0, free: freeOf(node), zone: zoneOf?.get(id) };
  });
  const { bytes, last, stranded } = fillingOf(nodes, form);
  const isLimited = stranded > sum(nodes.map(({ free }) => free)) * strandedShareMax;
  return {
    used: Math.floor(sum(alive.map(({ used }) => used)) / costOfForm(form)),
    free: Math.max(0, Math.round(bytes)),
    copies: form.replicas,
    ...code && { need },
    limitedBy: isLimited ? last ?? null : null,
  };
}

/** The room that a pool would have without any files, and with all its members running. */
export function emptyRoomOf(pool: RoomFacts<Holder>): Room {
  const members = withSharedDisks(pool.members).map((node) => ({
    ...node,
    capacity: capacityOf(node),
    used: 0,
    state: "alive" as const,
    phase: { phase: "seeding" as const },
    report: undefined,
  }));
  return roomOf({ ...pool, members });
}

/** The free room once the present files lie on `then`, which is the pool after a change. */
export function freeRoomAfter(now: Room, then: RoomFacts<Holder>): number {
  return Math.max(0, emptyRoomOf(then).free - now.used);
}

/** Of the blocks that a member does not own `now`, the part that it owns `then`: 0 to 1. */
export function gainedShare(
  id: string,
  { now, then }: Readonly<Record<"now" | "then", Pick<PoolFacts, "layout" | "codes">>>,
): number {
  const loadIn = ({ layout, codes }: typeof now): number =>
    (codes.find(({ folders }) => folders.includes(""))?.layout ?? layout).loads.get(id) ?? 0;
  const [before, after] = [loadIn(now), loadIn(then)];
  return after > before ? Math.min(1, (after - before) / (1 - before)) : 0;
}

/** Whether a member takes no more blocks. */
export function isFull({ phase, report }: Pick<Taker, "phase" | "report">): boolean {
  return phase.phase === "full" || report?.diskFull === true;
}

/** The bytes of blocks that a member can hold: its capacity, unless its disk has less room. */
export function capacityOf(
  { capacity, used, report }: Pick<MemberFacts, "capacity" | "used" | "report">,
): number {
  return Math.min(capacity, report?.diskFull ? used : report?.diskCapacity ?? Infinity);
}

/** Divides each disk's free space among its members, in proportion to what each could take. */
export function withSharedDisks<Node extends Pick<MemberFacts, "capacity" | "used" | "report">>(
  members: readonly Node[],
): Node[] {
  const disks = Map.groupBy(members, ({ report }) => report?.disk?.mark);
  const wantedBy = (node: Node): number => Math.max(0, capacityOf(node) - node.used);
  return members.map((node) => {
    const { used, report } = node;
    const sharers = disks.get(report?.disk?.mark) ?? [];
    const wanted = sum(sharers.map(wantedBy));
    if (!report?.disk || sharers.length < 2 || wanted <= report.disk.freeBytes) return node;
    const diskCapacity = used + Math.floor(wantedBy(node) / wanted * report.disk.freeBytes);
    return { ...node, report: { ...report, diskCapacity } };
  });
}

/** Whether other files leave a member that still takes blocks little room on its disk. */
export function isDiskNearlyFull(node: MemberFacts): boolean {
  if (node.report?.diskCapacity === undefined || isFull(node)) return false;
  const tenthOf = (bytes: number) => bytes * (1 - usableShare);
  const littleBytes = Math.max(tenthOf(capacityOf(node)), Math.min(GiB, tenthOf(node.capacity)));
  return capacityOf(node) - node.used < littleBytes;
}

/** Returns the `diskCapacity` of a node's report, or undefined while the disk has enough room. */
export function diskCapacityOf(capacityBytes: number, possibleBytes: number): number | undefined {
  return possibleBytes >= capacityBytes * usableShare ? undefined : roundForReport(possibleBytes);
}

/** A node tells each change of its report to all others, so this rounds down, by at most a 32nd. */
export function roundForReport(bytes: number): number {
  const step = 2 ** Math.max(0, Math.floor(Math.log2(bytes)) - 5);
  return Math.floor(bytes / step) * step;
}

function freeOf(node: Taker): number {
  return isFull(node) ? 0 : Math.max(0, capacityOf(node) * usableShare - node.used);
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((all, each) => all + each, 0);
}
