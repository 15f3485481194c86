// The health of the pool as this node sees it: gathers the facts for shared/upkeep/health/, and
// keeps what must outlive a restart. A report is made when somebody asks, so it is never older than
// the facts. It also starts the switch to zones-first placement, which depends on the same facts.

import { counted } from "../../../../shared/base/words.ts";
import type { RoomChange } from "../../../../shared/upkeep/admin/job.ts";
import { hasCode, SkyringError } from "../../../../shared/base/errors.ts";
import { asNodeId, idEnding, type NodeId } from "../../../../shared/base/ids.ts";
import {
  newerAcceptance,
  nextAcceptance,
  presentAcceptance,
} from "../../../../shared/upkeep/health/acceptance.ts";
import { expelledIn } from "../../../../shared/upkeep/health/expelled.ts";
import type { CodeFacts, PoolFacts } from "../../../../shared/upkeep/health/facts.ts";
import { healthOf } from "../../../../shared/upkeep/health/health.ts";
import { type Layout, layoutOf } from "../../../../shared/upkeep/health/layout.ts";
import type { HealthReport } from "../../../../shared/upkeep/health/problem.ts";
import { freeRoomAfter, gainedShare, roomOf } from "../../../../shared/upkeep/health/room.ts";
import {
  afterSwitch,
  formsInUse,
  pendingSwitchOf,
  type PoolUse,
} from "../../../../shared/upkeep/health/zones_first.ts";
import { zonesFirstFeature } from "../../../../shared/base/version.ts";
import type { Features } from "../../cluster/membership/features.ts";
import { repairBacklog } from "../../../../shared/upkeep/health/copy_problems.ts";
import { isGone } from "../../../../shared/cluster/membership/status.ts";
import { copiesOf } from "../../../../shared/upkeep/health/survey.ts";
import { BacklogHistory } from "../../../../shared/upkeep/health/zone_backlog.ts";
import {
  type NodeReport,
  reportedNodesMax,
} from "../../../../shared/cluster/membership/node_report.ts";
import {
  type Form,
  formText,
  nodesOfForm,
  parseForm,
} from "../../../../shared/upkeep/policies/form.ts";
import type { PolicyTable } from "../../../../shared/upkeep/policies/policy.ts";
import { needsZonesFirst } from "../../../../shared/upkeep/policies/zone_risk.ts";
import { placement, usualRule } from "../../../../shared/cluster/ring/placement.ts";
import { hasPoints } from "../../../../shared/cluster/ring/points.ts";
import type { Roster } from "../../../../shared/cluster/ring/roster.ts";
import type {
  StepReport,
  WorkerFailure,
  WorkerOptions,
  Workers,
} from "../../../platform/work/workers.ts";
import type { Netmap } from "../../cluster/membership/netmap.ts";
import type { HealthFile, HealthMemory } from "./health_file.ts";
import { type OutagePorts, OutageWatch } from "./outage_watch.ts";
import type { Outage } from "../../../../shared/upkeep/health/outage.ts";
import type { ProblemCode } from "../../../../shared/upkeep/health/problem_kinds.ts";

/** The health of the pool, for the API and the pages. */
export interface PoolHealth {
  report(): HealthReport;
  /** A report that is at most a second old, for frequent requests. A large pool's is expensive. */
  recentReport(): HealthReport;
  /** The `room` of a report, at a fraction of its cost. */
  room(): HealthReport["room"];
  /** The current outage, or one that has just healed. */
  outage(): Outage | undefined;
  /**
   * Accepts the pool as it is, or only the problems with `code`, or takes all that back.
   * @throws {SkyringError} not_ready, disk_failed
   */
  accept(isOn: boolean, code?: ProblemCode): Promise<void>;
}

/** The parts of a node that know the facts. */
export interface PoolHealthPorts extends OutagePorts {
  readonly netmap:
    & OutagePorts["netmap"]
    & Pick<
      Netmap,
      | "self"
      | "roster"
      | "snapshot"
      | "profileOf"
      | "nameOf"
      | "aliveOthers"
      | "undecided"
      | "stateOf"
    >;
  /** The rosters that this node keeps, oldest first. */
  readonly history: () => readonly Roster[];
  readonly file: HealthFile;
  readonly features: Pick<Features, "ask" | "isSupported">;
  readonly workers: Pick<Workers, "snapshot" | "failures">;
  readonly name: string;
  readonly replicas: () => number;
  readonly policies: () => PolicyTable;
  /** Whether a member does not answer this node, whatever others hear. */
  readonly isCut: (id: NodeId) => boolean;
  readonly own: () => Pick<
    PoolFacts,
    | "settled"
    | "refusal"
    | "connected"
    | "hasFiles"
    | "unreadableFiles"
    | "unreadableRecords"
    | "holds"
    | "backups"
    | "computers"
    | "revocation"
    | "earlyPurges"
    | "retentionMs"
  >;
  /** Milliseconds since the epoch, by the wall clock. */
  readonly now: () => number;
  /** Milliseconds that this process has run, without the time in which it was suspended. */
  readonly awake: () => number;
  /** The sum of the long pauses of this process. */
  readonly sleptMs: () => number;
  readonly onNotSaved: (error: unknown) => void;
}

const everyMs = 1_000;
/** A member that has just died does not answer either. The others notice that within this time. */
const unreachedMs = 6_000;
/** After a member is back, connections and the work that waited for it need so long. */
const settleMs = 20_000;
/** A full disk is not asked again for so long. */
const saveAgainMs = 60_000;

/** The errors of work that needs an answer of another member. */
const waitingCodes = [
  "no_quorum",
  "outcome_unknown",
  "unreachable",
  "timeout",
  "unavailable",
  "busy",
  "read_only",
  "not_ready",
  "too_few_copies",
] as const;

/** Follows the pool. */
export class HealthWatch implements PoolHealth {
  readonly #ports: PoolHealthPorts;
  readonly #layouts = new WeakMap<Roster, Map<number, Layout>>();
  readonly #outages: OutageWatch;
  readonly #backlog = new BacklogHistory();
  readonly #repair = new BacklogHistory();
  #recent: { readonly report: HealthReport; readonly at: number } | undefined;
  #cutSince = new Map<NodeId, number>();
  #saveFrom = -Infinity;
  /** When each member was last seen not to be alive, by the time in which this process ran. */
  readonly #awayAt = new Map<NodeId, number>();
  /** When some member was last away or cut off, in milliseconds since the epoch. */
  #troubledAt = -Infinity;
  #sleptMs = 0;

  constructor(ports: PoolHealthPorts) {
    this.#ports = ports;
    this.#outages = new OutageWatch(ports, () => this.#facts());
  }

  worker(): WorkerOptions {
    return { name: "health", needs: [], everyMs, step: () => this.#step() };
  }

  report(): HealthReport {
    const report = healthOf(this.#facts());
    this.#recent = { report, at: this.#ports.awake() };
    return report;
  }

  recentReport(): HealthReport {
    const recent = this.#recent;
    return recent && this.#ports.awake() - recent.at < everyMs ? recent.report : this.report();
  }

  room(): HealthReport["room"] {
    return roomOf(this.#facts());
  }

  outage(): Outage | undefined {
    return this.#outages.current();
  }

  lastRepair(): ReturnType<OutageWatch["lastRepair"]> {
    return this.#outages.lastRepair();
  }

  /** Records who has killed a member through this node; "" is the admin token. */
  noteKill(id: NodeId, by: string): void {
    this.#outages.noteKill(id, by);
  }

  /** The pool's free room now, and once a member offers `capacity`; 0 if it leaves. */
  roomChange(id: NodeId, capacity: number): RoomChange {
    const facts = this.#facts();
    const resized = <Node extends { readonly id: string }>(nodes: readonly Node[]) =>
      nodes.flatMap((node) =>
        node.id !== id ? [node] : capacity > 0 ? [{ ...node, capacity }] : []
      );
    // The change outlasts an outage, so members that are off count with their last figures.
    const members = facts.members.map((node) => ({ ...node, state: "alive" as const }));
    const next = this.#rosterAfter(resized(this.#ports.netmap.roster()?.members ?? []), {
      disks: resized(members),
      storedBytes: members.reduce((sum, { used }) => sum + used, 0),
    });
    const { replicas } = facts;
    const placed = { layout: this.#layoutOf(next, replicas), codes: this.#codesOf(next) };
    const now = roomOf({ ...facts, members });
    const then = { ...placed, replicas, members: resized(members) };
    const widest = Math.max(...members.map(({ report }) => report?.widest ?? 0));
    const gainedBytes = gainedShare(id, { now: facts, then }) *
      (now.used / (now.need ?? 1) - (members.find((node) => node.id === id)?.used ?? 0));
    return {
      ...capacity === 0
        ? { copiesWanted: replicas, ...widest > replicas && { nodesWanted: widest } }
        : { gainedBytes: Math.round(Math.max(0, gainedBytes)) },
      roomBytes: now.free,
      roomAfterBytes: freeRoomAfter(now, then),
    };
  }

  async accept(isOn: boolean, code?: ProblemCode): Promise<void> {
    const facts = this.#facts();
    if (facts.roster === undefined) {
      const text =
        "Cannot change which warnings are dismissed: this node has not joined a pool yet";
      throw new SkyringError("not_ready", text, { retriable: true });
    }
    await this.#ports.file.save({ acceptance: nextAcceptance(facts, isOn, code) });
  }

  /** The fields of this node's report that come from here. */
  ownReport(): NodeReport {
    const { file, workers, awake } = this.#ports;
    const some = (all: readonly string[]) =>
      all.length === 0 ? undefined : all.slice(0, reportedNodesMax);
    const cut = [...this.#cutSince].filter(([id, since]) =>
      awake() - since >= unreachedMs && awake() - (this.#awayAt.get(id) ?? -Infinity) >= settleMs
    );
    const stopped = [
      ...workers.snapshot().filter(({ state }) => state === "paused"),
      ...workers.failures().filter((failure) => !this.#isEcho(failure)),
    ];
    return {
      ...this.#outages.ownReport(),
      accepted: file.read().acceptance,
      unreached: some(cut.map(([id]) => idEnding(id))),
      stoppedWorkers: some([...new Set(stopped.map(({ name }) => name))]),
    };
  }

  /** Whether a step only failed for want of a member, which is a problem of its own. */
  #isEcho({ error, beganAt, inARow }: WorkerFailure): boolean {
    const isSettled = beganAt - this.#troubledAt >= settleMs;
    return hasCode(error, ...waitingCodes) && (!isSettled || inARow === 1);
  }

  #facts(): PoolFacts {
    const { netmap, history, file, policies } = this.#ports;
    const replicas = policies().get("")?.replicas ?? this.#ports.replicas();
    const roster = netmap.roster();
    const members = netmap.snapshot().map((row) => {
      const { ready, report } = netmap.profileOf(asNodeId(row.id)) ?? {};
      return { ...row, ready, report };
    });
    const name = members.find(({ id }) => id === netmap.self)?.name ?? this.#ports.name;
    const expelled = expelledIn(history(), (id) => file.read().nodes[id]?.epoch);
    const { share, waitsFor } = netmap.undecided();
    const forms = this.#forms();
    const hasPairs = replicas !== 2 && forms.some((form) => form.replicas === 2);
    return {
      ...this.#ports.own(),
      backlogTrend: this.#backlog.trend,
      repairTrend: this.#repair.trend,
      undecided: { share, waitsFor: waitsFor.map((id) => ({ id, name: netmap.nameOf(id) })) },
      now: this.#ports.now(),
      self: { id: netmap.self, name },
      roster,
      members,
      replicas,
      layout: this.#layoutOf(roster, replicas),
      codes: this.#codesOf(roster),
      pairLayout: hasPairs ? this.#layoutOf(roster, 2) : undefined,
      pendingSwitch: roster && pendingSwitchOf(roster, { forms, disks: members }),
      hasShards: roster !== undefined && hasPoints(roster),
      expelled: expelled.filter(({ id }) => id !== netmap.self)
        .map(({ id, epoch }) => ({ id, epoch, name: netmap.nameOf(asNodeId(id)) })),
      acceptance: this.#acceptance(),
    };
  }

  #forms(): Form[] {
    return formsInUse(this.#ports.policies(), this.#ports.replicas());
  }

  /** The roster with other members, and with the placement rule that the pool would then choose. */
  #rosterAfter(members: Roster["members"], use: Omit<PoolUse, "forms">): Roster | undefined {
    const { netmap, features } = this.#ports;
    const roster = netmap.roster();
    if (roster === undefined) return undefined;
    const rule = roster.placement === 1 ? usualRule : roster.placement;
    const next: Roster = { ...roster, members, placement: rule };
    const forms = this.#forms();
    return features.isSupported(zonesFirstFeature) ? afterSwitch(next, { ...use, forms }) : next;
  }

  /** The switch replaces voters and needs every member's usage, so all must be online. */
  #switchIfNeeded(roster: Roster): void {
    const placed = placement(roster);
    if (!this.#forms().some((form) => needsZonesFirst(placed, form))) return;
    const { settled, members, pendingSwitch } = this.#facts();
    const isReady = settled && members.every(({ state, ready }) => state === "alive" && ready);
    if (isReady && pendingSwitch?.shortages.length === 0) {
      this.#ports.features.ask(zonesFirstFeature);
    }
  }

  #layoutOf(roster: Roster | undefined, owners: number): Layout {
    if (roster === undefined) return layoutOf({ members: [] }, owners);
    const known = this.#layouts.get(roster) ?? new Map<number, Layout>();
    const layout = known.get(owners) ?? layoutOf(roster, owners);
    this.#layouts.set(roster, known.set(owners, layout));
    return layout;
  }

  #codesOf(roster: Roster | undefined): CodeFacts[] {
    const coded = [...this.#ports.policies().values()].filter(({ need }) => need > 1);
    return [...Map.groupBy(coded, formText)].map(([text, policies]) => {
      const code = parseForm(text);
      const folders = policies.map(({ folder }) => folder).sort();
      return { ...code, folders, layout: this.#layoutOf(roster, nodesOfForm(code)) };
    });
  }

  #acceptance(): HealthMemory["acceptance"] {
    const { netmap, file } = this.#ports;
    const acceptance = netmap.aliveOthers().map((id) => netmap.profileOf(id)?.report?.accepted)
      .reduce(newerAcceptance, file.read().acceptance);
    const roster = netmap.roster();
    return presentAcceptance({ acceptance, roster, members: roster?.members ?? [] });
  }

  async #step(): Promise<StepReport> {
    const { netmap, file, isCut, awake } = this.#ports;
    this.#noteTroubles();
    this.#cutSince = new Map(
      netmap.aliveOthers().filter(isCut).map((id) => [id, this.#cutSince.get(id) ?? awake()]),
    );
    const roster = netmap.roster();
    if (roster === undefined) return { more: false, progress: "waiting for a pool" };
    this.#switchIfNeeded(roster);
    this.#outages.step();
    this.#backlog.sample(awake(), () => {
      const pool = { roster: netmap.roster(), members: netmap.snapshot(), hasFiles: false };
      return copiesOf(pool)?.zoneBacklog;
    });
    this.#repair.sample(
      awake(),
      () => repairBacklog(netmap.snapshot().filter(({ state }) => !isGone(state))).wanted,
    );
    const nodes = this.#knownNodes();
    if (awake() >= this.#saveFrom) {
      await file.save({ nodes, acceptance: this.#acceptance() }).catch((error) => {
        this.#saveFrom = awake() + saveAgainMs;
        this.#ports.onNotSaved(error);
      });
    }
    return {
      more: false,
      progress: `${counted(Object.keys(nodes).length, "other node")} known by name`,
    };
  }

  #noteTroubles(): void {
    const { netmap, awake, now, sleptMs } = this.#ports;
    // For a node that has slept, all others were away.
    const hasSlept = sleptMs() > this.#sleptMs;
    this.#sleptMs = sleptMs();
    const ids = netmap.roster()?.members.map(({ id }) => id) ?? [];
    const away = ids.filter((id) => hasSlept || netmap.stateOf(id) !== "alive");
    for (const id of this.#awayAt.keys()) if (!ids.includes(id)) this.#awayAt.delete(id);
    for (const id of away) this.#awayAt.set(id, awake());
    if (away.length + this.#cutSince.size > 0) this.#troubledAt = now();
  }

  /** The nodes of all kept rosters. An operator may have to name any of them. */
  #knownNodes(): HealthMemory["nodes"] {
    const { netmap, history, file } = this.#ports;
    const ids = new Set(history().flatMap(({ members }) => members.map(({ id }) => id)));
    ids.delete(netmap.self);
    return Object.fromEntries([...ids].flatMap((id) => {
      const known = netmap.profileOf(id) ?? file.read().nodes[id];
      if (known === undefined) return [];
      const { name, epoch, addresses = [] } = known;
      const start = netmap.profileOf(id)?.report?.start ?? file.read().nodes[id]?.start;
      return [[id, { name, epoch, addresses: [...addresses], start }]];
    }));
  }
}
