// The consensus machine of one node: the roster chain and the registers (CONSENSUS.md). This file
// checks each input by rule M1, and passes it to the part that handles it. The contract with the
// driver is in consensus_port.ts. Reading order: chain, acceptor, proposer, handover, settle.

import type { NodeId, Slot } from "../../base/ids.ts";
import { type CouncilHost, createCouncilProposer } from "./council_proposer.ts";
import { has, majority } from "./roster_change.ts";
import { type Roster, rosterName } from "../ring/roster.ts";
import type { RosterBody } from "./roster_message.ts";
import { ballotMsMax, tombstoneAgeMs, tombstoneRestMs } from "../../base/limits.ts";
import { answers, decide } from "./acceptor.ts";
import { type Core, createCore, hasCouncil, isMember, rosterOf } from "./consensus_core.ts";
import type {
  Consensus,
  ConsensusInput,
  ConsensusMessage,
  ConsensusOptions,
  ConsensusOutput,
  ConsensusSettings,
  ConsensusStatus,
} from "./consensus_port.ts";
import {
  adopt,
  arrivingSlots,
  end,
  follows,
  found,
  isOf,
  mustRejoin,
  sendEnd,
  sendRosters,
  trim,
} from "./chain.ts";
import { createCouncilSeat } from "./council_seat.ts";
import { repairRow } from "./damage.ts";
import { createForcing } from "./forcing.ts";
import { createHandover } from "./handover.ts";
import { createMeeting } from "./meeting.ts";
import { createMembership } from "./membership.ts";
import { createProposer } from "./proposer.ts";
import type { RecordBody } from "./register_message.ts";
import { createSettling } from "./settle.ts";
import { createRosterClaims } from "./roster_claims.ts";
import { createRosterRecovery } from "./roster_recovery.ts";
import { answerSlotRead } from "./slot_reader.ts";
import { createTombstones } from "./tombstone.ts";

/** The timers and sizes of CONSENSUS.md. */
export const consensusSettings: ConsensusSettings = {
  fewReadMs: 150,
  fastReadMs: 500,
  createMs: 250,
  attemptMs: [400, 600],
  attemptMsMax: ballotMsMax,
  backoffMs: { first: 20, most: 1_000 },
  arrivingRetryMs: 100,
  rosterAttemptMs: 1_500,
  rosterBackoffMs: { least: 300, first: 200, most: 5_000 },
  batchMs: 200,
  helloMs: 1_000,
  handoverRetryMs: [700, 1_200],
  handoverPatienceMs: 300,
  settleMs: 1_000,
  tombstoneAgeMs,
  tombstoneRestMs,
  tombstoneScanMs: 60_000,
  tombstoneStepMs: 1_000,
  pauseMs: 2_000,
  handoverSlots: 4_096,
  slotsPerMessage: 1_024,
  rowsPerPage: 256,
  pageBytes: 524_288,
  historyKeep: 64,
  operationsMax: 4_096,
  lookMs: 2_000,
};

/** Maximum number of waiting slots that the status lists. */
const waitingShown = 16;

/** A machine over what its disk holds. @throws {AssertionError} when the saved chain has gaps */
export function createConsensus(options: ConsensusOptions): Consensus {
  const core = createCore(options);
  const { self } = core;
  let lastStepAt: number | undefined;
  /** The newest rosters that a peer sent and this node does not believe yet. */
  let claimed: { readonly from: NodeId; readonly message: ConsensusMessage } | undefined;
  const proposer = createProposer(core, (id, outcome) => {
    if (!tombstones.finished(id)) core.emit({ kind: "result", id, outcome });
  });
  const better = () => meeting.better();
  const councilProposer = createCouncilProposer({ ...councilHost(core), better, decided });
  const forcing = createForcing(core, { proposer: councilProposer, decided });
  const membership = createMembership(core, { proposer: councilProposer, forcing });
  const meeting = createMeeting(core, {
    found: (roster) => replace(roster, () => found(core, roster)),
    end: (last) => replace(last, () => end(core, last, { told: false })),
    owesNothing: () => settling.unsettled() === 0,
  });
  const holds = (roster: Roster) => claims.holds(roster);
  const seat = createCouncilSeat(core, { saved: options.disk.saved.council, better, holds });
  const claims = createRosterClaims(core, seat);
  const recovery = createRosterRecovery(core, councilProposer);
  const handover = createHandover(core, core.install);
  const settling = createSettling(core);
  const tombstones = createTombstones(core, proposer);
  if (rosterOf(core) !== undefined) restart();

  function restart(): void {
    // Epoch 0 has no deciders: a member that must join again reads nothing before.
    const isBack = mustRejoin(core);
    handover.begin(
      arrivingSlots(core),
      (slot) => isBack ? 0 : (core.slots.config[slot] ?? 1) - 1,
    );
    settling.adopted();
    membership.adopted();
    meeting.adopted();
  }

  /** Adopts the next roster, or the last (R5, F2). */
  function take(roster: Roster): void {
    const isLast = roster.into !== undefined;
    replace(roster, () => isLast ? end(core, roster, { told: true }) : adopt(core, roster));
  }

  /** Changes the chain, and restarts the parts that depend on it. */
  function replace(roster: Roster | undefined, change: () => void): void {
    change();
    core.catalogAheadSince = undefined;
    seat.adopted();
    claims.adopted();
    if (roster !== undefined) core.emit({ kind: "adopted", roster });
    councilProposer.adopted(core.now);
    forcing.adopted();
    proposer.adopted();
    tombstones.adopted();
    restart();
  }

  function decided(roster: Roster): void {
    const before = rosterOf(core)?.members ?? [];
    take(roster);
    const everyone = new Set([...before, ...roster.members].map(({ id }) => id));
    everyone.delete(self);
    for (const to of everyone) {
      if (roster.into !== undefined) sendEnd(core, to, roster);
      else sendRosters(core, { to, after: roster.epoch - 1 });
    }
  }

  function onRosters(from: NodeId, message: ConsensusMessage): void {
    const { body } = message;
    if (body.kind !== "rosters") return;
    const { oldest } = body;
    claims.heard(from, body.rosters.map(rosterName));
    if (rosterOf(core) === undefined) claims.joins(message.epoch);
    claimed = undefined;
    let adopted = 0;
    for (const roster of body.rosters) {
      if (!follows(core, { roster, oldest })) {
        membership.forcedOut(roster, from);
        continue;
      }
      if (!claims.holds(roster)) {
        claimed = { from, message };
        break;
      }
      take(roster);
      adopted += 1;
    }
    const present = rosterOf(core);
    if (adopted > 0 && present !== undefined && present.epoch < message.epoch) {
      core.send(from, { kind: "hello" });
    }
  }

  /** Checks a message by M1, then passes it to its part. */
  function onMessage(from: NodeId, message: ConsensusMessage): void {
    const { body, epoch, lineage } = message;
    claims.spoke(from);
    recovery.heard(from, message);
    if (body.kind === "rosters") return onRosters(from, message);
    if (body.kind === "meet") return meeting.met(from, body);
    const roster = rosterOf(core);
    if (roster === undefined || (lineage !== "" && !isOf(roster, message))) {
      return onStranger(from, message);
    }
    // A node that waits for a lost pool must not draw new nodes into it.
    if (lineage === "" && !isMember(core) && !hasCouncil(core)) return;
    const sameLine = lineage === roster.lineage;
    if (!sameLine || epoch < roster.epoch) {
      return sendRosters(core, { to: from, after: epoch });
    }
    if (epoch > roster.epoch) return core.send(from, { kind: "hello" });
    if (has(roster, from)) core.followers.add(from);
    if (body.kind === "hello") return seat.greet(from);
    if (isRosterBody(body)) return onRosterBody(from, body);
    onRecordBody(from, { body, epoch });
  }

  /** Handles a message of another chain. If that chain has ended here, the sender hears so. */
  function onStranger(from: NodeId, message: ConsensusMessage): void {
    const last = core.ended.find((one) => isOf(one, message));
    if (last !== undefined) sendEnd(core, from, last);
    else if (message.body.kind === "hello") meeting.greet(from, message.body);
  }

  function onRosterBody(from: NodeId, body: RosterBody): void {
    if (body.kind === "want") {
      return councilProposer.want(body.change, { own: false, now: core.now });
    }
    if (body.kind === "r-voted") {
      claims.heard(from, [body.roster]);
      return claimed === undefined ? undefined : onRosters(claimed.from, claimed.message);
    }
    if (body.kind === "r-force?" || body.kind === "r-force") return forcing.message(from, body);
    if (body.kind !== "r-prepare" && body.kind !== "r-accept") {
      return councilProposer.reply(from, body, core.now);
    }
    seat.answer(from, body);
  }

  function onRecordBody(
    from: NodeId,
    { body, epoch }: { readonly body: RecordBody; readonly epoch: number },
  ): void {
    switch (body.kind) {
      case "get":
      case "prepare":
      case "accept":
      case "create": {
        const slot = core.placement.slotOf(body.key);
        if (!answers(core, slot)) handover.hurry(slot);
        return decide(core, body, { from, epoch });
      }
      case "have":
      case "promise":
      case "accepted":
      case "no":
      case "arriving":
        tombstones.reply(body);
        return proposer.reply(from, body);
      case "slot-rows":
        return handover.rows(from, body);
      case "settled?": {
        const holds = (slot: Slot) => answers(core, slot) || settling.hasCopies(slot);
        const slots = body.slots.filter(holds);
        return core.send(from, { kind: "settled", ask: body.ask, slots });
      }
      case "settled":
        return settling.reply(from, body);
      case "tomb?":
      case "tomb":
      case "drop":
        return tombstones.message(from, body);
      case "slot-read":
        return answerSlotRead(core, body, { from, epoch });
      default:
        return body satisfies never;
    }
  }

  function tick(): void {
    meeting.tick();
    membership.tick();
    councilProposer.tick(core.now);
    forcing.tick();
    recovery.tick();
    proposer.tick();
    handover.tick();
    settling.tick();
    tombstones.tick();
  }

  function dispatch(input: ConsensusInput): void {
    switch (input.kind) {
      case "tick":
        core.wallMs = input.wallMs;
        core.strictMs = input.strictMs;
        return tick();
      case "message":
        return onMessage(input.from, input.message);
      case "installed":
        return core.installed(input);
      case "operation":
        return proposer.submit(input);
      case "repair":
        if (!repairRow(core, input)) return;
        return membership.propose({ kind: "renew", at: rosterOf(core)?.epoch ?? 0 });
      case "catalog rows":
        return handover.rows("catalog", { ...input, kind: "slot-rows" });
      case "begin":
        meeting.begin(input);
        return membership.begin(input);
      case "propose":
        return membership.propose(input.proposal);
      case "liveness": {
        const appeared = input.alive.filter((id) => !core.alive.has(id));
        meeting.appeared(appeared);
        recovery.appeared(appeared);
        core.alive = new Set([self, ...input.alive]);
        // A member that came back must not be expelled by an older request.
        councilProposer.withdraw(({ kind, ...change }) =>
          kind === "expel" && "id" in change && core.alive.has(change.id)
        );
        return;
      }
      case "reports":
        return trim(core, input.reports);
      case "copied":
        return settling.copied(input.epoch);
      case "stop":
        core.stopped = true;
        return proposer.abandon();
      default:
        return input satisfies never;
    }
  }

  function step(input: ConsensusInput, now: number): readonly ConsensusOutput[] {
    const sleptMs = now - (lastStepAt ?? now);
    core.now = now;
    lastStepAt = now;
    if (sleptMs > core.settings.pauseMs) proposer.abandon(sleptMs);
    dispatch(input);
    return core.flush();
  }

  function status(): ConsensusStatus {
    const roster = rosterOf(core);
    const unsettled = settling.unsettled();
    // Two simultaneous `forget --force` commands can split the council between two pools. A member
    // that has joined the other pool is alive, but cannot vote here.
    const council = roster?.council ?? [];
    const living = council.filter((id) => core.alive.has(id) && !meeting.isElsewhere(id)).length;
    return {
      roster,
      member: isMember(core),
      arriving: handover.remaining() + core.slots.unready.size,
      waiting: handover.waiting(waitingShown),
      awaited: handover.awaited(),
      unsettled,
      mayExit: mayExit(roster, unsettled),
      livingCouncil: living,
      readOnly: living < majority(council.length),
      // A leaver that is out of the roster may exit instead.
      forgotten: (!core.leaving || isMember(core)) && membership.forgotten(),
      operations: proposer.count(),
      toMeet: meeting.toMeet(),
      founds: meeting.founds(),
      settledEpoch: core.settledEpoch,
    };
  }

  function mayExit(roster: Roster | undefined, unsettled: number): boolean {
    if (!core.leaving) return false;
    if (roster === undefined) return !core.rows.offers();
    if (has(roster, self)) return roster.members.length === 1;
    // Nobody waits for the registers of a node that was declared lost (H5).
    if (membership.forgotten()) return true;
    if (membership.joining()) return false;
    return unsettled === 0 && settling.isKnown();
  }

  return {
    step,
    status,
    answers: (slot) => answers(core, slot),
    history: () => core.history,
    ended: () => core.ended,
  };
}

function councilHost(core: Core): Omit<CouncilHost, "better" | "decided"> {
  const { self, boot, prng, settings } = core;
  return {
    self,
    boot,
    prng,
    settings,
    history: () => core.history,
    alive: () => core.alive,
    distanceMs: (id) => core.paths.distanceMs(id),
    followers: () => core.followers,
    isCalm: () => [...core.followers].every((id) => core.settled.has(id)),
    send: (to, body) => core.send(to, body),
  };
}

/** Whether a message is about the roster rather than a register. */
export function isRosterBody(body: RosterBody | RecordBody): body is RosterBody {
  return body.kind === "hello" || body.kind === "rosters" || body.kind === "want" ||
    body.kind === "meet" || body.kind.startsWith("r-");
}
