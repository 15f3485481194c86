// Connects the events of a running node's parts, and holds the rules for them: what counts as
// activity, what the other nodes are told, and when the node restarts itself.

import { expelledIn } from "../../../shared/upkeep/health/expelled.ts";
import { automaticFeatures } from "../../../shared/base/version.ts";
import type { NodeId } from "../../../shared/base/ids.ts";
import type { Roster } from "../../../shared/cluster/ring/roster.ts";
import { safeCouncilMin } from "../../../shared/upkeep/health/vote_wait.ts";
import { yieldToOtherPool } from "./beginning.ts";
import { createRefusalLog } from "./refusal_log.ts";
import { createSetBackCheck } from "../../platform/work/clock.ts";
import { idleBeatMs } from "../../platform/work/idle_scheduler.ts";
import { copied } from "./node_refusals.ts";
import { auditRoster } from "./engines/node_accounts.ts";
import { isBarred, isDirectAdmin } from "../../engine/access/people/seeders.ts";
import { publishFileChange } from "./file_activity.ts";
import type { NodeParts } from "./node_parts.ts";

/** How long a node runs before an expelled one no longer delays checksums. */
const expelledWaitMs = 86_400_000;

/** How often refresh() runs. */
export const refreshDelay = { ms: 500, idleMs: 5_000, isGradual: true };

/** Connects the events of one part with the actions of others. */
export function connect(parts: NodeParts): void {
  const { engines, workers, events, history, tokens, log, fail } = parts;
  const { host, swim, netmap, consensus, scheduler } = parts.network;
  const trouble = (event: string) => (error: unknown) => log.warn(event, { error });
  reportFacts(parts);
  host.barTabs((id) => isBarred({ accounts: engines.accounts, tokens }, { id }));
  engines.directTabs.trust((id) => isDirectAdmin({ accounts: engines.accounts, tokens }, id));
  consensus.onRoster((roster) => void adopt(parts, roster).catch(trouble("roster_not_followed")));
  consensus.onDecided((key, value) =>
    void engines.records.decided(key, value)?.catch(trouble("catalog_merge_failed"))
  );
  host.onDiscovered((found) => engines.mesh.discovered(found));
  const isRevoked = (id: NodeId): boolean => {
    const roster = consensus.roster();
    return roster?.revocation !== undefined && roster.lost.includes(id);
  };
  host.onPeer(createRefusalLog(log, { nameOf: netmap.nameOf, isRevoked }));
  host.onPeer((event) => {
    scheduler.noteActivity();
    if (event.kind === "gone") {
      swim.lost(event.id);
      // It may have answered clients just before, without telling the other catalogs.
      engines.settle([event.id]).catch((error) => log.debug("votes_not_settled", { error }));
    }
    if (event.kind === "refused") yieldToOtherPool(parts);
    if (event.kind === "copied_identity") fail(copied(parts.seat, event.address));
    if (event.kind === "restored_disk") parts.restored.shownBy(event.id);
    if (event.kind === "admitted") consensus.wake();
    if (event.kind === "admitted") engines.sync.wake();
  });
  netmap.onEvent((event) => {
    if (event.kind === "profile" && event.isRoutine) return;
    scheduler.noteActivity();
    if (event.kind === "profile") {
      engines.mesh.wake();
      engines.repair.profilesChanged();
      // A new pool's nodes are not ready until they have council seats, which wait for profiles.
      const { council = [], members = [] } = netmap.roster() ?? {};
      if (council.length < safeCouncilMin && members.length >= safeCouncilMin) consensus.wake();
    }
    if (event.kind !== "state") return;
    if (event.state === "alive") engines.repair.memberBack();
    const level = event.state === "suspect" ? "debug" : "info";
    log[level]("member_state", { id: event.id, state: event.state });
    events.publish("member", { id: event.id, state: event.state });
  });
  engines.catalog.onChange((changes) => {
    scheduler.noteActivity();
    workers.noteDiskUse();
    for (const change of changes) publishFileChange(change, { events, history });
  });
}

/** Tells the pool about this node's blocks, disk and clock. */
function reportFacts({ network, engines, disk, clock, control }: NodeParts): void {
  network.report.add(() => ({
    ...engines.repair.report(),
    diskFull: disk.blocks.isDiskFull() || undefined,
    cannotVote: network.consensus.stuck() || undefined,
    indexFailed: engines.catalog.index.hasFailed || undefined,
    slowDatabase: disk.database.isSlow() || undefined,
    slowDisk: disk.database.syncs.slowness(),
    clock: clock.report(),
    collectorWaits: disk.brake.waits(),
  }));
  network.report.add(control.growth.report);
}

/** Passes a new roster to every part that depends on the membership. */
export async function adopt(
  { network, engines, log, events, seat }: NodeParts,
  roster: Roster,
): Promise<void> {
  auditRoster(roster, { network, accounts: engines.accounts })
    .catch((error) => log.warn("audit_not_stored", { error }));
  seat.lock.publishWait(undefined).catch((error) => log.warn("not_published", { error }));
  network.netmap.setRoster(roster);
  const members = roster.members.length;
  log.info("roster_adopted", { epoch: roster.epoch, members });
  events.publish("member", { epoch: roster.epoch, members });
  engines.mesh.wake();
  engines.repair.rosterChanged();
  await engines.sync.follow(roster);
  engines.offers.rosterChanged();
}

/** Updates the phase and the profile that other nodes see. */
export function refresh(parts: NodeParts): void {
  const { view, network, engines, events, log, stayOut, address } = parts;
  parts.workers.reviewTasks(parts.disk.awake.now());
  void network.trustedClock.review();
  engines.repair.profilesChanged();
  if (network.consensus.status().forgotten) stayOut();
  if (view.update()) {
    const { phase, because } = view.profile().phase;
    log.info("phase", { phase, because });
    events.publish("phase", { phase, because });
  }
  const [profile, others] = [view.profile(), network.swim.others()];
  address.update(profile.addresses);
  network.swim.setProfile({ ...profile, report: network.report.read() });
  network.goodbyes.follow(others);
  network.absences.follow(others);
  // Outages, repair and handovers advance by timeouts and retries, without any event.
  const isSettled = profile.ready && profile.arriving + profile.blocks.surplus === 0 &&
    network.netmap.alive().filter(network.netmap.lacksNothing).length === others.length + 1;
  if (!isSettled) network.scheduler.noteActivity();
  network.features.carryOver();
  askForChecksums(parts);
  network.voters.follow();
}

/**
 * Enables checksums once every member supports them. An expelled node may be the last one of the
 * previous release, which could then no longer return. So it is waited for, but not forever.
 */
function askForChecksums({ network: { features, consensus }, disk }: NodeParts): void {
  const missing = automaticFeatures.find((name) => !features.isOn(name));
  if (missing === undefined) return;
  const isAwaited = disk.awake.now() < expelledWaitMs &&
    expelledIn(consensus.history(), () => undefined).length > 0;
  if (!isAwaited) features.ask(missing);
}

/**
 * Many loops and caches remember times of the wall clock. After it was set back, each of them would
 * wait until that time comes again. A new start forgets them all. After a jump forward, some of
 * their deadlines may have passed. @returns its stop function
 */
export function watchClock({ log, network }: NodeParts, startAgain: () => void): () => void {
  const setBackMs = createSetBackCheck({ wall: Date.now, monotonic: () => performance.now() });
  let sleptMs = 0;
  return network.scheduler.every({ ms: refreshDelay.ms, idleMs: idleBeatMs }, () => {
    if (network.sleptMs() > sleptMs) network.scheduler.noteActivity();
    sleptMs = network.sleptMs();
    const byMs = setBackMs();
    if (byMs === undefined) return;
    log.warn("clock_set_back", { byMs, next: "the node is restarting" });
    startAgain();
  });
}
