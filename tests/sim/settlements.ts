// Checks the promise that the collector of blocks uses
// (server/engine/upkeep/replication/settlement.ts). Each member looks through its registers twice,
// and each time finds only decided values. Then no write from long before can be decided any more.
// Here a member looks at all rows at once, and the time between two looks covers messages under
// way. Tombstones do not count, since they need no blocks.

import type { Roster } from "../../shared/cluster/ring/roster.ts";
import type { Ballot } from "../../shared/cluster/consensus/value.ts";
import { simKeys } from "./clients.ts";
import { compareVersions, type KeyHistory, type Settlement } from "./history.ts";
import type { SimNode } from "./sim_node.ts";
import type { World } from "./world.ts";

const everyMs = 250;

/** Looks again and again until `until`. @returns where the promises are noted */
export function startSettlement(world: World, until: number): Settlement[] {
  const found: Settlement[] = [];
  const { delayMax, slowMax } = world.profile.network;
  /** The maximum duration of a consensus attempt, including the delivery of its last messages. */
  const lifeMs = world.settings.attemptMsMax +
    2 * (Math.max(delayMax, slowMax) + (world.profile.slowness?.delayMsMax ?? 0));
  /** When no node waited for its disk. Older outputs have been sent by then. */
  const flushedAt: number[] = [];
  const quietSince = new Map<string, number>();
  const look = () => {
    const { now } = world.queue;
    if (now >= until) return;
    world.queue.put(now + everyMs, look);
    const nodes = [...world.nodes.values()];
    if (nodes.every(({ disk }) => disk.unsynced === 0)) flushedAt.push(now);
    const members = allMembers(world);
    for (const key of simKeys) {
      const since = quietSince.get(key);
      if (since !== undefined && now - since < lifeMs) continue;
      const last = lastDecided(world.history.get(key));
      if (members === undefined || !members.every((node) => isQuiet(world, { node, key, last }))) {
        quietSince.delete(key);
        continue;
      }
      quietSince.set(key, now);
      if (since === undefined) continue;
      const before = flushedAt.findLast((at) => at <= since - lifeMs);
      if (before === undefined) continue;
      world.counts.settled += 1;
      found.push({ key, before, last });
    }
  };
  look();
  return found;
}

/** All members of the newest roster, if each runs and has its registers. */
function allMembers(world: World): readonly SimNode[] | undefined {
  let newest: Roster | undefined;
  for (const { machine } of world.nodes.values()) {
    const roster = machine?.status().roster;
    if (roster !== undefined && roster.epoch > (newest?.epoch ?? 0)) newest = roster;
  }
  if (newest === undefined) return undefined;
  const members: SimNode[] = [];
  for (const { id } of newest.members) {
    const node = world.nodes.get(id);
    const status = node?.machine?.status();
    if (node === undefined || node.isPaused || status === undefined) return undefined;
    if (status.roster?.epoch !== newest.epoch || status.arriving > 0) return undefined;
    if (node.disk.unsynced > 0) return undefined;
    members.push(node);
  }
  return members;
}

function lastDecided(history: KeyHistory | undefined): Ballot | null {
  let last: Ballot | null = null;
  for (const version of history?.decided ?? []) {
    const ballot = history?.attempts.get(version)?.ballot;
    if (ballot !== undefined && (last === null || compareVersions(ballot, last) > 0)) last = ballot;
  }
  return last;
}

function isQuiet(
  { placement }: World,
  { node, key, last }: {
    readonly node: SimNode;
    readonly key: string;
    readonly last: Ballot | null;
  },
): boolean {
  const value = node.disk.open().rows.get(placement.slotOf(key), key)?.value ?? undefined;
  if (value === undefined || value.deleted) return true;
  return last !== null && compareVersions(value.version, last) <= 0;
}

/** Promises that were broken later, in words. @throws never */
export function checkSettlements(
  key: string,
  history: KeyHistory,
  settlements: readonly Settlement[],
): string[] {
  const shown = new Set([...history.decided, ...history.operations.map(({ version }) => version)]);
  const files = [...history.attempts.values()].filter(({ version, deleted }) =>
    !deleted && shown.has(version)
  );
  return settlements.filter((one) => one.key === key).flatMap(({ before, last }) =>
    files.filter(({ at, ballot }) =>
      at < before && (last === null || compareVersions(ballot, last) > 0)
    ).map(({ version, at }) =>
      `${key}: ${version}, made at ${Math.round(at)}, was decided after all of before ` +
      `${Math.round(before)} was settled`
    )
  );
}
