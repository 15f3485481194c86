// The operator's orders about voters: how many nodes vote on each name (CONSENSUS.md R11). A change
// is one new roster. The new voters then read their names from the former ones, as after a join.

import { SkyringError } from "../../../../shared/base/errors.ts";
import type { NodeId } from "../../../../shared/base/ids.ts";
import { operationDeadlineMs } from "../../../../shared/base/limits.ts";
import { secondZoneFeature, votersFeature } from "../../../../shared/base/version.ts";
import { isGone } from "../../../../shared/cluster/membership/status.ts";
import {
  type VotersPlan,
  votersPlanOf,
  type VotersState,
  whyNotVoters,
  writingOf,
  zonesFreedByVoters,
} from "../../../../shared/upkeep/policies/writing.ts";
import { needsSecondZone } from "../../../../shared/cluster/ring/placement.ts";
import type { Roster, VoterCount } from "../../../../shared/cluster/ring/roster.ts";
import { whyNotFive } from "../../../../shared/cluster/ring/voters.ts";
import type { Clock } from "../../../platform/work/clock.ts";
import type { ConsensusDriver } from "../consensus/consensus_driver.ts";
import type { Features } from "./features.ts";
import type { Netmap } from "./netmap.ts";

export interface VoterPorts {
  readonly consensus: Pick<ConsensusDriver, "roster" | "propose" | "history">;
  readonly features: Pick<Features, "use" | "ask">;
  readonly netmap: Pick<Netmap, "profileOf" | "stateOf" | "nameOf">;
  readonly clock: Clock;
}

/** What operators do about voters. */
export interface Voters {
  /** @throws {SkyringError} not_ready */
  state(): VotersState;
  /**
   * Resolves when the roster has the change, which is before the new voters have their names.
   * @throws {SkyringError} conflict: too few nodes run; not_ready,
   * outcome_unknown; the signal's reason
   */
  change(
    count: VoterCount,
    order: { readonly dryRun: boolean; readonly signal: AbortSignal },
  ): Promise<VotersPlan>;
}

const lookMs = 50;

/** The orders of one node. Call `follow` now and then. @throws never */
export function createVoters(ports: VoterPorts): Voters & { follow(): void } {
  const { consensus, features, netmap, clock } = ports;
  const present = (): Roster => consensus.roster() ?? notJoined();
  const isOffline = (id: NodeId) => isGone(netmap.stateOf(id));
  const earlierMembers = new Set(consensus.history().flatMap(idsOf));
  return {
    state: () => stateOf(present(), netmap),

    async change(count, { dryRun, signal }) {
      const roster = present();
      const why = whyNotVoters(roster, { count, isOffline, nameOf: netmap.nameOf });
      if (why !== undefined) {
        throw new SkyringError("conflict", `Cannot have ${count} voters: ${why}`);
      }
      const plan = votersPlanOf(roster, count);
      if (dryRun) return plan;
      await features.use(votersFeature, signal);
      const deadlineAt = clock.now() + operationDeadlineMs;
      while (present().voters?.count !== count) {
        if (clock.now() >= deadlineAt) {
          const text =
            "Cannot tell whether the voters were changed: too few nodes responded in time";
          throw new SkyringError("outcome_unknown", text, { retriable: true });
        }
        // Each roster needs its own request: another change of the voters makes earlier ones void.
        consensus.propose({ kind: "voters", count, at: present().epoch });
        await clock.sleep(lookMs, signal);
        signal.throwIfAborted();
      }
      return plan;
    },

    // Both changes replace voters, so they wait until no member is offline.
    follow() {
      const roster = consensus.roster();
      if (roster === undefined || idsOf(roster).some(isOffline)) return;
      if (needsSecondZone(roster)) features.ask(secondZoneFeature);
      // A pool that grows onto three machines should survive the loss of each without a command.
      // An upgrade or a restart does not set the voters.
      if (roster.voters !== undefined || idsOf(roster).every((id) => earlierMembers.has(id))) {
        return;
      }
      if (zonesFreedByVoters(roster).length === 0 || !features.ask(votersFeature)) return;
      consensus.propose({ kind: "voters", count: 3, at: roster.epoch });
    },
  };
}

function stateOf(roster: Roster, netmap: VoterPorts["netmap"]): VotersState {
  const nameOf = (id: NodeId) => netmap.nameOf(id);
  const pending = idsOf(roster).filter((id) => {
    const { epoch = 0, arriving = 0 } = netmap.profileOf(id) ?? {};
    return epoch < (roster.voters?.since ?? 0) || arriving > 0;
  });
  const waitsFor = pending.flatMap((id) => {
    const { cannotVote, awaited = [] } = netmap.profileOf(id)?.report ?? {};
    const isUnable = isGone(netmap.stateOf(id)) || cannotVote;
    return isUnable ? [nameOf(id)] : awaited.map(({ name }) => name);
  });
  return {
    count: roster.voters?.count ?? 3,
    whyNotFive: whyNotFive(roster.members) ?? null,
    writing: writingOf(roster),
    pending: pending.map(nameOf),
    waitsFor: [...new Set(waitsFor)],
    offline: idsOf(roster).filter((id) => isGone(netmap.stateOf(id))).map(nameOf),
  };
}

function idsOf({ members }: Roster): NodeId[] {
  return members.map(({ id }) => id);
}

function notJoined(): never {
  const text = "Cannot list the voters: this node has not joined a pool yet";
  throw new SkyringError("not_ready", text, { retriable: true });
}
