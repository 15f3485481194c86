// Runs the consensus machine of one node: its clock, disk and channels, and a promise for each
// operation. The machine decides everything. It gets one input at a time, and its outputs wait in
// the outbox until its state is on disk. While the disk is full, the node casts no vote, and the
// other deciders decide its operations.

import type { TimeOfDay } from "../../../../shared/base/maintenance_window.ts";
import { BusyMap } from "../../../../shared/base/busy_map.ts";
import type { Lineage, NodeId, Slot } from "../../../../shared/base/ids.ts";
import { largePoolMembers, operationDeadlineMs } from "../../../../shared/base/limits.ts";
import { createPrng } from "../../../../shared/base/prng.ts";
import {
  consensusSettings,
  createConsensus,
} from "../../../../shared/cluster/consensus/consensus.ts";
import type {
  Change,
  Consensus,
  ConsensusInput,
  ConsensusMessage,
  ConsensusStatus,
  Outcome,
  Proposal,
  RegisterRows,
  Repair,
  VoterPaths,
} from "../../../../shared/cluster/consensus/consensus_port.ts";
import { questions } from "../../../../shared/cluster/consensus/acceptor.ts";
import { isOf } from "../../../../shared/cluster/consensus/chain.ts";
import { stampIsPlausible } from "../../../../shared/cluster/consensus/clock.ts";
import { membersToCome } from "../../../../shared/cluster/consensus/offer.ts";
import { recordKeyOf, registerKey } from "../../../../shared/cluster/consensus/register_key.ts";
import type {
  Ballot,
  RecordKey,
  Stamp,
  Value,
} from "../../../../shared/cluster/consensus/value.ts";
import type { Roster } from "../../../../shared/cluster/ring/roster.ts";
import { lacksContent } from "../../../../shared/names/key_record.ts";
import { idlePollMs, IdleScheduler } from "../../../platform/work/idle_scheduler.ts";
import type { Database } from "../../../platform/disk/database.ts";
import { withDailyTombstones } from "./daily_tombstones.ts";
import { DeferredVotes } from "./deferred_votes.ts";
import { createRegisterTable, type RegisterTable } from "./register_rows.ts";
import { loadConsensus } from "./roster_table.ts";
import type { Network } from "../../../platform/net/network.ts";
import { openConsensusChannels } from "./consensus_channels.ts";
import type {
  SlotAnswer,
  SlotQuestion,
} from "../../../../shared/cluster/consensus/register_message.ts";
import { Outbox, type Released } from "./consensus_outbox.ts";
import { acceptedChange, ownChange } from "./own_change.ts";
import { ringPlacement } from "./ring_placement.ts";
import { isRoutine, type Later, TickTimer } from "./tick_timer.ts";
import type { RegisterHead } from "./written_rows.ts";
import { firstReadsOf } from "../../../../shared/cluster/consensus/slot_reader.ts";
import type { StrictTime } from "../../../../shared/base/trusted_time.ts";

/** What this node believes about the members. The driver asks once a second. */
export interface ConsensusOpinions {
  /** Peers to talk to: members that seem alive, and admitted peers outside the roster. */
  alive(): readonly NodeId[];
  /**
   * Members that were dead for longer than `--grace` while this node reached the council. It has
   * done so for `inTouchMs`. After a network cut, a node of the smaller side believes that the
   * others are dead. It must hear from them before it may expel anyone.
   */
  overdue(inTouchMs: number): readonly NodeId[];
  /** Facts from the members' profiles. They allow the machine to trim old rosters. */
  reports(): readonly {
    readonly id: NodeId;
    readonly epoch: number;
    readonly arriving: number;
  }[];
}

export interface ConsensusDriverOptions {
  readonly self: NodeId;
  /** Number of this start, already on disk: see roster_table.ts. */
  readonly boot: number;
  readonly database: Database;
  readonly network: Pick<Network, "channel">;
  readonly opinions: ConsensusOpinions;
  readonly paths?: VoterPaths;
  readonly scheduler?: IdleScheduler;
  /** Milliseconds that never go back (clock.ts): deadlines and pacing. */
  readonly now: () => number;
  /** Milliseconds since the epoch: stamps and the age of tombstones. */
  readonly wallNow: () => number;
  /** The time against which the age of tombstones is measured. */
  readonly strictNow: () => StrictTime;
  /** The pool's time of daily maintenance, at which tombstones expire. */
  readonly maintenanceTime?: () => TimeOfDay;
  /** Whether the wall clock agrees with the other members' clocks. */
  readonly clockIsRight: () => boolean;
  /** Seed for the random pauses. */
  readonly seed: number;
  /** While it says no, nothing is decided through this node, and it answers nobody. */
  readonly mayVote?: () => boolean;
  /** Whether enough other members can vote to do without this node. */
  readonly othersVote?: () => boolean;
  /** The disk is full, so this node cannot vote. The driver tries again. */
  readonly onNoRoom?: (isNew: boolean) => void;
  /** A write failed: the node must stop. */
  readonly onFailed: (error: unknown) => void;
  /** A peer sent bytes that are no message. */
  readonly onBadMessage?: (from: NodeId, reason: string) => void;
  /** Another member proposed a change with this stamp. */
  readonly onStamp?: (stamp: Stamp) => void;
  /** This node accepted another member's change. */
  readonly onVote?: (key: string, vote: { proposer: NodeId; version: Ballot }) => void;
}

/** What this node's catalog knows about registers (CONSENSUS.md H5). */
export interface CatalogWitness {
  /** The decided value under a key, if this catalog is recent enough. */
  known(key: RecordKey): Value | undefined;
  /** Whether known() needs no query for this register key. */
  isInMemory(register: string): boolean;
  /** Whether a key that this catalog does not know is probably new. */
  isWhole(): boolean;
  /**
   * Entries of the first of these slots, up to the limit of an answer. Once for each roster it
   * first compares the catalog with the other members. @throws as Database.read()
   */
  rows(questions: readonly SlotQuestion[]): Promise<readonly SlotAnswer[]>;
}

/** How a node begins: see the input of the same kind. */
export type ConsensusBeginning =
  | Omit<Extract<ConsensusInput, { kind: "begin" }>, "wallMs">
  /** The node is still leaving: it does not ask to be a member. */
  | { readonly kind: "leave" };

const opinionsMs = 1_000;
/** The limit on peer requests waiting for a disk read. Senders retry those that are dropped. */
const loadingMessagesMax = 4_096;
/** What deciders answer to a proposer. */
const replies: ReadonlySet<string> = new Set(["have", "promise", "accepted", "no", "arriving"]);

/** Runs consensus, starting from the state saved in the database. */
export class ConsensusDriver {
  readonly #options: ConsensusDriverOptions;
  readonly #machine: Consensus;
  readonly #outbox: Outbox;
  readonly #rows: RegisterRows;
  readonly #table: RegisterTable;
  readonly #sendTo: ReturnType<typeof openConsensusChannels>;
  readonly #inbox: ConsensusInput[] = [];
  readonly #open = new BusyMap<number, (outcome: Outcome) => void>();
  readonly #rosterListeners: ((roster: Roster) => void)[] = [];
  readonly #decidedListeners: ((key: RecordKey, value: Value) => void)[] = [];
  #catalog: CatalogWitness | undefined;
  #onDamage: (key: string) => void = () => {};
  #onForgotten: (version: Ballot) => void = () => {};
  #onServing: () => void = () => {};
  readonly #timer: TickTimer;
  #opinionsAt = 0;
  #inTouchSince: number;
  readonly #loadingOperations = new Set<(outcome: Outcome) => void>();
  /** Handover requests that are waiting for a disk read. A retry has the same key. */
  readonly #slotReads = new Map<string, ConsensusMessage>();
  readonly #deferred: DeferredVotes = new DeferredVotes({
    isServed: (key) => this.answers(ringPlacement.slotOf(key)),
    isStalled: () => this.status().awaited.size > 0,
  });
  #nextId = 1;
  #loadingMessages = 0;
  #stepping = false;
  #ended = false;
  #draining: PromiseWithResolvers<void> | undefined;
  #stopping: Promise<void> | undefined;

  /** @throws {SkyringError} corrupt */
  constructor(options: ConsensusDriverOptions) {
    this.#options = options;
    const { self, boot, database, network, seed, now, scheduler = new IdleScheduler() } = options;
    this.#inTouchSince = options.now();
    const tick = () => this.#tick();
    const isAwaited = () => this.#open.size > 0;
    const isMoving = () => this.#machine.status().settledEpoch !== this.roster()?.epoch;
    const isLarge = () => (this.roster()?.members.length ?? 0) >= largePoolMembers;
    const later: Later = (ms, action) => scheduler.after({ ms, idleMs: idlePollMs }, action);
    const onBusy = () => scheduler.noteActivity("routine");
    this.#timer = new TickTimer({ tick, isAwaited, isMoving, isLarge, now, later, onBusy });
    const table = createRegisterTable(database, (key) => this.#onDamage(key));
    this.#table = table;
    this.#rows = withDailyTombstones(table.rows, options);
    this.#machine = createConsensus({
      self,
      boot,
      prng: createPrng(seed),
      placement: ringPlacement,
      paths: options.paths,
      disk: { saved: loadConsensus(database), rows: this.#rows },
      settings: consensusSettings,
    });
    this.#outbox = new Outbox({
      database,
      table,
      release: (output) => this.#release(output),
      later: (ms, action) => scheduler.after({ ms }, action),
      noRoom: (isNew) => {
        if (this.#isBlocked()) this.#endOperations(); // else they would wait in vain
        options.onNoRoom?.(isNew);
      },
      failed: (error) => this.#fail(error),
    });
    this.#sendTo = openConsensusChannels(network, {
      message: (from, message) => this.#receive(from, message),
      bad: (from, reason) => options.onBadMessage?.(from, reason),
    });
  }

  /** Begins with the state on disk. Call it once, when the network's channels exist. */
  start(beginning: ConsensusBeginning): void {
    if (this.#ended) return;
    this.#tellOpinions();
    if (beginning.kind === "leave") this.propose(beginning);
    else this.#input({ ...beginning, wallMs: Math.floor(this.#options.wallNow()) });
    this.#timer.start();
  }

  /** Runs one operation on a register. It never rejects: failures are outcomes. */
  operate(
    key: RecordKey,
    change: Change,
    { deadlineMs = operationDeadlineMs }: { readonly deadlineMs?: number } = {},
  ): Promise<Outcome> {
    const { now } = this.#options;
    const loading = this.roster() && this.#preload(registerKey(key), key);
    if (loading === undefined) return this.#begin(key, change, deadlineMs);
    const calledAt = now();
    const { promise, resolve } = Promise.withResolvers<Outcome>();
    this.#loadingOperations.add(resolve);
    loading.then(() => {
      if (!this.#loadingOperations.delete(resolve)) return;
      // Count the time spent loading rows from disk toward a write's deadline. Garbage collection
      // assumes that no write takes longer than its deadline.
      const leftMs = deadlineMs - (change.kind === "get" ? 0 : now() - calledAt);
      resolve(leftMs > 0 ? this.#begin(key, change, leftMs) : { kind: "busy" });
    }).catch(() => resolve({ kind: "no_quorum" }));
    return promise;
  }

  /**
   * Fails the operations that are waiting for a disk read. Called when the node leaves its pool to
   * merge with another, so that an operation meant for the old pool does not run in the new one.
   */
  #abandonLoadingOperations(): void {
    for (const resolve of this.#loadingOperations) resolve({ kind: "no_quorum" });
    this.#loadingOperations.clear();
  }

  /** Preloads a register's rows, because the consensus state machine cannot wait for the disk. */
  #preload(register: string, key?: RecordKey): Promise<unknown> | undefined {
    const needsCatalog = key !== undefined && this.#catalog?.isInMemory(register) === false;
    if (!needsCatalog && this.#table.isInMemory(register)) return undefined;
    return this.#options.database.preload([register], () => {
      if (needsCatalog) this.#catalog?.known(key);
      const slot = ringPlacement.slotOf(register);
      return this.#rows.get(slot, register) ?? this.#rows.floor(slot);
    });
  }

  #begin(key: RecordKey, change: Change, deadlineMs: number): Promise<Outcome> {
    if (this.#ended || this.#draining || this.#isBlocked() || this.#isHeld()) {
      return Promise.resolve({ kind: "no_quorum" });
    }
    if (this.#outbox.full() && !this.stuck()) return Promise.resolve({ kind: "busy" });
    const id = this.#nextId++;
    const deadlineAt = this.#options.now() + deadlineMs;
    const known = this.#catalog?.known(key);
    const isNew = known === undefined && this.#catalog?.isWhole() === true;
    const needsContent = known !== undefined && lacksContent({ key, value: known });
    const request = { id, key: registerKey(key), change, known, needsContent, isNew, deadlineAt };
    return new Promise((resolve) => {
      this.#open.set(id, resolve);
      this.#input({ kind: "operation", ...request });
    });
  }

  propose(proposal: Proposal): void {
    this.#input({ kind: "propose", proposal });
  }

  /** Begins the repair of a row (CONSENSUS.md D3). Resolves when its writes are on disk. */
  repair(key: string, copy?: Repair["copy"]): Promise<void> {
    this.#table.uncache(key);
    this.#input({ kind: "repair", key, copy });
    return this.stuck() ? Promise.resolve() : this.#outbox.flushed();
  }

  /** Asks for opinions now, since peers came or went. */
  wake(): void {
    this.#opinionsAt = 0;
    this.#timer.stir();
  }

  roster(): Roster | undefined {
    return this.#machine.history().at(-1);
  }

  /** The rosters that this node keeps, oldest first. */
  history(): readonly Roster[] {
    return this.#machine.history();
  }

  /** Members of this node's former pool that are on their way into the present one. */
  membersToCome(): readonly NodeId[] {
    const present = this.roster();
    return present === undefined ? [] : membersToCome(present, this.#machine.ended());
  }

  /** Whether the present chain has this lineage, or left it by force. */
  descendsFrom(lineage: Lineage): boolean {
    const present = this.roster();
    return present !== undefined && isOf(present, { lineage, epoch: 0 });
  }

  status(): ConsensusStatus {
    return this.#machine.status();
  }

  /** Whether this node answers for the slot's registers. */
  answers(slot: Slot): boolean {
    return this.#machine.answers(slot);
  }

  /** This node's catalog is the second copy of all registers under the roster of `epoch`. */
  copied(epoch: number): void {
    this.#input({ kind: "copied", epoch });
  }

  onRoster(listener: (roster: Roster) => void): void {
    this.#rosterListeners.push(listener);
  }

  /** Calls `listener` with each value that this node saw decided. */
  onDecided(listener: (key: RecordKey, value: Value) => void): void {
    this.#decidedListeners.push(listener);
  }

  /** Sets the listener for rows that fail their checksums. It runs inside a step. */
  onDamage(listener: (key: string) => void): void {
    this.#onDamage = listener;
  }

  /** Sets the listener for decided versions that a majority of their voters lacks. */
  onForgotten(listener: (version: Ballot) => void): void {
    this.#onForgotten = listener;
  }

  /** Sets the listener for the moment from which this node serves all its slots of a roster. */
  onServing(listener: () => void): void {
    this.#onServing = listener;
  }

  /** Sets the catalog. Slots that need it wait until then. */
  useCatalog(witness: CatalogWitness): void {
    this.#catalog = witness;
  }

  /** Whether this node cannot vote because its disk is full. */
  readonly stuck = () => this.#outbox.stuck();

  /** The version that this node has just accepted for a register key, if it remembers that. */
  justAccepted(register: string): Ballot | null {
    return this.#table.written.versionOf(register);
  }

  /** As WrittenRows.take(). It resolves when all that was accepted so far is on disk. */
  takeWritten(): Promise<Map<string, RegisterHead> | undefined> {
    const rows = this.#table.written.take();
    return this.#outbox.flushed().then(() => rows);
  }

  /**
   * Refuses new operations, and resolves when the open ones have ended. Without this, stop() would
   * leave the outcome of a write unknown, although its voters are about to answer.
   */
  drain(): Promise<void> {
    this.#draining ??= Promise.withResolvers();
    if (this.#open.size === 0) this.#draining.resolve();
    return this.#draining.promise;
  }

  /** Ends all operations and waits for the writes. It never rejects. */
  stop(): Promise<void> {
    return this.#stopping ??= this.#stop();
  }

  async #stop(): Promise<void> {
    this.#timer.stop();
    this.#input({ kind: "stop" });
    this.#ended = true;
    await this.#outbox.end();
    this.#endOperations();
  }

  #isBlocked(): boolean {
    return this.stuck() && this.#options.othersVote?.() !== true;
  }

  /** On a slow or full disk, a lost message is better than too little memory. */
  #takes({ body: { kind } }: ConsensusMessage): boolean {
    if (!this.stuck()) return !this.#outbox.full();
    if (questions.has(kind)) return kind === "get";
    return !this.#outbox.full() || replies.has(kind);
  }

  #isHeld(): boolean {
    return this.#options.mayVote?.() === false;
  }

  #tick(): void {
    if (this.#isHeld()) {
      this.#inTouchSince = this.#options.now();
      return;
    }
    const { now, wallNow, strictNow, clockIsRight } = this.#options;
    if (now() >= this.#opinionsAt) this.#tellOpinions();
    this.#input({ kind: "tick", wallMs: clockIsRight() ? wallNow() : null, strictMs: strictNow() });
  }

  #tellOpinions(): void {
    const { opinions, now } = this.#options;
    this.#opinionsAt = now() + opinionsMs;
    this.#input({ kind: "liveness", alive: opinions.alive() });
    this.#input({ kind: "reports", reports: opinions.reports() });
    const { member, readOnly } = this.#machine.status();
    if (!member || readOnly) this.#inTouchSince = now();
    for (const id of opinions.overdue(now() - this.#inTouchSince)) {
      this.propose({ kind: "expel", id });
    }
  }

  #receive(from: NodeId, message: ConsensusMessage): void {
    if (!this.#takes(message) || this.#isHeld()) return;
    const made = ownChange(from, message);
    if (made !== undefined && !stampIsPlausible(made.stamp, this.#options.wallNow())) {
      this.#options.onBadMessage?.(from, `clock off: its timestamp ${made.stamp[0]} is far ahead`);
      return;
    }
    if (made !== undefined) this.#options.onStamp?.(made.stamp);
    const { body } = message;
    if (body.kind === "slot-read") return this.#receiveSlotRead(from, message, body.slots);
    const needsRow = "key" in body && !replies.has(body.kind);
    if (needsRow && this.#loadingMessages >= loadingMessagesMax) return;
    const loading = needsRow ? this.#preload(body.key) : undefined;
    if (loading === undefined) return this.#input({ kind: "message", from, message });
    const expiresAt = this.#options.now() + operationDeadlineMs;
    this.#loadingMessages++;
    void loading.then(() => {
      this.#loadingMessages--;
      const isWanted = this.#options.now() < expiresAt && this.#takes(message);
      if (isWanted) this.#input({ kind: "message", from, message });
    });
  }

  /**
   * Answers a handover request once its rows are preloaded. Unlike a vote, it never expires: on an
   * overloaded node every retry would expire too. A retry replaces the request that is waiting.
   */
  #receiveSlotRead(from: NodeId, message: ConsensusMessage, slots: readonly SlotQuestion[]): void {
    if (this.#slotReads.size >= loadingMessagesMax) return;
    const key = `${from} ${slots[0]?.slot} ${slots.length}`;
    const isLoading = this.#slotReads.has(key);
    this.#slotReads.set(key, message);
    if (isLoading) return;
    const answer = () => {
      const newest = this.#slotReads.get(key) ?? message;
      this.#slotReads.delete(key);
      if (this.#takes(newest)) this.#input({ kind: "message", from, message: newest });
    };
    const loading = this.#options.database.preload(firstReadsOf(slots), (read) => read(this.#rows));
    if (loading === undefined) answer();
    else void loading.then(answer);
  }

  /** Runs one input at a time. A message to this node itself waits for the end of the step. */
  #input(input: ConsensusInput): void {
    if (this.#ended) return;
    this.#inbox.push(input);
    if (this.#stepping || this.#isHeld()) return;
    this.#stepping = true;
    try {
      for (let next = this.#inbox.shift(); next !== undefined; next = this.#inbox.shift()) {
        const now = this.#options.now();
        const outputs = this.#machine.step(next, now);
        if (!isRoutine(next, outputs)) this.#timer.stir(now);
        if (this.#loadingOperations.size > 0 && !this.roster()) this.#abandonLoadingOperations();
        this.#outbox.put(
          next.kind === "message" ? this.#deferred.defer(next, outputs, now) : outputs,
        );
        if (next.kind === "installed" || next.kind === "tick") this.#resumeDeferred(now);
        if (next.kind === "installed") this.#reportServing();
        if (next.kind !== "message" || next.from === this.#options.self) continue;
        const voted = acceptedChange(next, outputs);
        if (voted) {
          this.#options.onVote?.(voted.key, { proposer: next.from, version: voted.version });
        }
      }
    } catch (thrown) {
      this.#fail(thrown);
    } finally {
      this.#stepping = false;
    }
  }

  #reportServing(): void {
    // The listener must not run inside a step.
    if (this.status().arriving === 0) queueMicrotask(() => this.#onServing());
  }

  #resumeDeferred(now: number): void {
    const due = this.#deferred.takeDue(now);
    for (const request of due.requests) if (this.#takes(request.message)) this.#input(request);
    if (due.replies.length > 0) this.#outbox.put(due.replies);
  }

  #release(output: Released): void {
    switch (output.kind) {
      case "send": {
        const { to, message } = output;
        if (to !== this.#options.self) return this.#sendTo(to, message);
        if (this.stuck() && !this.#takes(message)) return;
        return this.#input({ kind: "message", from: to, message });
      }
      case "installed":
        return this.#input(output);
      case "result":
        this.#open.take(output.id)?.(output.outcome);
        if (this.#open.size === 0) this.#draining?.resolve();
        return;
      case "catalog read":
        this.#catalog?.rows(output.slots).then(
          (slots) => this.#input({ kind: "catalog rows", ask: output.ask, slots }),
          (error) => this.#fail(error),
        );
        return;
      case "adopted":
        this.#timer.moved();
        for (const listener of this.#rosterListeners) listener(output.roster);
        return this.#reportServing();
      case "forgotten":
        return this.#onForgotten(output.version);
      case "decided": {
        const key = recordKeyOf(output.key);
        if (key === undefined) return;
        for (const listener of this.#decidedListeners) listener(key, output.value);
        return;
      }
      default:
        return output satisfies never;
    }
  }

  #fail(error: unknown): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#timer.stop();
    this.#endOperations();
    this.#options.onFailed(error);
  }

  #endOperations(): void {
    for (const resolve of this.#open.takeAll()) resolve({ kind: "unknown" });
    this.#draining?.resolve();
  }
}
