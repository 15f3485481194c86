// This node on the Chord ring (shared/cluster/chord). One loop does all that changes its state, one
// event after the other; questions of others are answered at any time. Nothing is stored: a restart
// is a join.
//
// On a quiet ring there is one round a minute. News travel at once: a node whose list changed tells
// its predecessor, which copies that list. A lost connection to the successor also starts a round.

import { backoffMs } from "../../../../shared/base/backoff.ts";
import { counted } from "../../../../shared/base/words.ts";
import { messageOf } from "../../../../shared/base/errors.ts";
import type { NodeId } from "../../../../shared/base/ids.ts";
import {
  acquaintancesMax,
  chordBusyMs,
  chordQuietMs,
  chordSuccessors,
  chordVainMsMax,
} from "../../../../shared/base/chord_limits.ts";
import { addressesMax, rosterMembersMax } from "../../../../shared/base/limits.ts";
import { Acquaintances } from "../../../../shared/cluster/chord/acquaintances.ts";
import {
  type ChordReply,
  type ChordRequest,
  decodeChordRequest,
  encodeChord,
} from "../../../../shared/cluster/chord/chord_message.ts";
import {
  findOwner,
  type Found,
  type OwnedRoute,
} from "../../../../shared/cluster/chord/find_owner.ts";
import {
  consider,
  type Contact,
  foundRing,
  joinRing,
  type Member,
  type Neighbours,
  nodeToRead,
  predecessorToCheck,
  rectify,
  stabilise,
} from "../../../../shared/cluster/chord/member.ts";
import { fullCircle, positionOf } from "../../../../shared/cluster/chord/position.ts";
import {
  dropFinger,
  type Fingers,
  fingerStart,
  isFingerStart,
  noFingers,
  routeTo,
  setFinger,
  successorAt,
} from "../../../../shared/cluster/chord/route.ts";
import type { Channel, Network } from "../../../platform/net/network.ts";
import type { Log } from "../../../platform/work/log.ts";
import type { StepReport, WorkerOptions } from "../../../platform/work/workers.ts";
import { type ChordCalls, createChordCalls } from "./chord_calls.ts";
import { type Walk, walkRing } from "./ring_walk.ts";

export interface ChordNodeOptions {
  readonly network: Pick<Network, "self" | "addresses" | "connected" | "dial" | "onPeer">;
  readonly channel: Channel;
  /** Runs something later, once. @returns a function that prevents it */
  readonly after?: (ms: number, run: () => void) => () => void;
  readonly log: Log;
  /** Members that live, by another protocol. The ring works without them, only slower. */
  readonly members: () => readonly NodeId[];
  /** Who keeps the content at a position, by this node's roster; empty without one. */
  readonly keepersOf: (position: bigint) => readonly NodeId[];
}

/** Fingers looked up in one round while the table is not complete. */
const fingersPerRound = 4;

/** Rounds without a change before a node rests, since notices of changes can get lost. */
const calmRounds = 3;

/** The place of this node on the ring. */
export class ChordNode {
  readonly #options: ChordNodeOptions;
  readonly #calls: ChordCalls;
  readonly #met = new Acquaintances();
  /** Nodes that notified this one, by position. */
  readonly #notified = new Map<bigint, Contact>();
  #member: Member | null = null;
  #fingers: Fingers = noFingers(fullCircle);
  #finger = 0;
  #fingersDue = true;
  /** Whether the successor's last answer named this node as its predecessor. */
  #isFollowed = false;
  /** Rounds in a row that changed nothing. */
  #vainRounds = 0;
  #wake: () => void = () => undefined;
  #cancel: () => void = () => undefined;
  readonly #stopped = new AbortController();
  readonly #lookupPorts = {
    ask: (to: Contact, key: bigint) => this.#route(to, key),
    now: () => performance.now(),
  };

  constructor(options: ChordNodeOptions) {
    const { channel, network, log } = options;
    this.#options = options;
    this.#calls = createChordCalls({
      channel,
      network,
      stopped: this.#stopped.signal,
      answer: (from, bytes) => this.#answer(from, bytes),
      onBadReply: (from, reason) => log.warn("chord_bad_reply", { from, reason }),
    });
    network.onPeer((event) => {
      if (event.kind === "gone") this.suspect(event.id);
      if (event.kind === "admitted") {
        this.#meet({ position: positionOf(event.id), peer: event.id, addresses: [] });
      }
    });
  }

  /** The worker that joins the ring, and stays on it until stop(). */
  worker(): WorkerOptions {
    const step = () => this.#step();
    return {
      name: "ring",
      needs: [],
      everyMs: chordQuietMs,
      step,
      onStart: (wake) => this.#wake = wake,
    };
  }

  /** Ends all questions, so that the loop can end at once. */
  stop(): void {
    this.#stopped.abort();
    this.#cancel();
    this.#wake = () => undefined;
  }

  /** Asks a node now whether it lives, if it is the successor. */
  suspect(id: NodeId): void {
    if (id === this.#member?.successors[0]?.peer) this.#wake();
  }

  /** Messages of the ring that this node has sent since its start. @throws never */
  get sent(): number {
    return this.#calls.sent;
  }

  /** The state now; null before the node has joined. @throws never */
  view(): { readonly member: Member; readonly fingers: Fingers } | null {
    return this.#member && { member: this.#member, fingers: this.#fingers };
  }

  /** Looks up a position, hop by hop. @throws never */
  lookup(key: bigint): Promise<Found> {
    // Who is alone may have begun a ring of its own, just before it met the others.
    const known = isAlone(this.#member) ? [...this.#others(), this.#self()] : [this.#self()];
    return findOwner(key, known, this.#lookupPorts);
  }

  /** Walks the whole ring; null before the node has joined. @throws never */
  walk(): Promise<Walk | null> {
    const { after = later } = this.#options;
    return walkRing({ start: () => this.#member, ask: (to) => this.#read(to), after });
  }

  /** The nodes in another node's finger table; null if it does not answer. @throws never */
  async fingersOf(peer: NodeId): Promise<readonly NodeId[] | null> {
    if (peer === this.#options.network.self) return fingerNodes(this.#fingers);
    const to = { position: positionOf(peer), peer, addresses: [] };
    const reply = await this.#calls.ask(to, { kind: "fingers" });
    return reply?.kind === "fingers" ? reply.fingers : null;
  }

  #self(): Contact {
    const { self, addresses } = { self: this.#options.network.self, addresses: this.#addresses() };
    return { position: this.#member?.self.position ?? positionOf(self), peer: self, addresses };
  }

  #addresses(): readonly string[] {
    return this.#options.network.addresses().slice(0, addressesMax);
  }

  /** Nodes to join through. */
  #others(): readonly Contact[] {
    const { network, members } = this.#options;
    return [...new Set([...network.connected(), ...members()])]
      .filter((peer) => peer !== network.self)
      .map((peer) => ({ position: positionOf(peer), peer, addresses: [] }));
  }

  async #step(): Promise<StepReport> {
    const before = this.#member;
    if (isAlone(before)) await this.#join();
    for (const from of this.#notified.values()) await this.#rectify(from);
    await this.#stabilise();
    // If the ring is split, a node met long ago may know the other part.
    const old = this.#met.oldest();
    if (old !== null) await this.#read(old);
    const { successors = [], predecessor } = this.#member ?? {};
    const isChanged = before === null || !isSame(before.successors, successors);
    this.#vainRounds = isChanged ? 0 : this.#vainRounds + 1;
    if (isChanged) {
      this.#fingersDue = true;
      // The predecessor copies this list.
      if (predecessor !== undefined) this.#tell(predecessor, { kind: "look", at: null });
    }
    if (this.#vainRounds < calmRounds || !this.#isPlaced()) this.#stepSoon();
    await this.#fixFingers();
    const live = successors.filter(({ peer }) => peer !== null).length;
    return { more: false, progress: `${counted(live, "successor")} known` };
  }

  /**
   * Whether this node has its place as far as it can see: its successor names it as predecessor,
   * and it knows no node in between. Questions and notices get lost, so it looks until that is so.
   */
  #isPlaced(): boolean {
    if (this.#member === null) return false;
    if (isAlone(this.#member)) return this.#others().length === 0;
    return this.#isFollowed && this.#met.missedBy(this.#member) === null;
  }

  /** The next round comes soon, but less and less so while rounds change nothing. */
  #stepSoon(): void {
    if (this.#stopped.signal.aborted) return;
    this.#cancel();
    const ms = backoffMs(this.#vainRounds, { firstMs: chordBusyMs, maxMs: chordVainMsMax });
    this.#cancel = (this.#options.after ?? later)(ms, () => this.#wake());
  }

  /** Finds the place of this node. If nobody else is on a ring, it begins one. */
  async #join(): Promise<void> {
    const self = this.#self();
    const shape = { circle: fullCircle, successors: chordSuccessors };
    const others = this.#others();
    const { before } = await findOwner(self.position, others, this.#lookupPorts);
    const answer = before && before.peer !== self.peer ? await this.#read(before) : null;
    const joined = answer === null ? undefined : joinRing(self, { ...shape, before: answer });
    if (joined !== undefined) this.#member = joined;
    else if (before === null) this.#member ??= foundRing(self, shape);
    // The others still have this node from before its restart, and are about to notice.
    else this.#stepSoon();
  }

  async #rectify(from: Contact): Promise<void> {
    this.#notified.delete(from.position);
    const doubted = this.#member && predecessorToCheck(this.#member, from);
    const lives = doubted !== null && await this.#read(doubted) !== null;
    if (this.#member === null) return;
    const { predecessor } = this.#member;
    this.#member = rectify(this.#member, { from, lives });
    // The earlier predecessor now has a nearer successor.
    if (this.#member.predecessor.position !== predecessor.position) {
      this.#tell(predecessor, { kind: "look", at: from });
    }
  }

  async #stabilise(): Promise<void> {
    const hint = this.#member && this.#met.missedBy(this.#member);
    if (this.#member !== null && hint !== null) {
      // The hint may name a dead node. The successor is asked in any case.
      await this.#stabiliseOnce(consider(this.#member, hint));
    }
    if (this.#member !== null) await this.#stabiliseOnce(this.#member);
    if (this.#member !== null && this.#member.candidate !== null) {
      await this.#stabiliseOnce(this.#member);
    }
  }

  async #stabiliseOnce(member: Member): Promise<void> {
    const answer = await this.#read(nodeToRead(member));
    const { member: next, notify } = stabilise(member, answer);
    this.#member = { ...next, self: this.#self() };
    this.#isFollowed = answer?.self.position === next.successors[0]?.position &&
      answer?.predecessor.position === next.self.position;
    if (notify !== null) this.#tell(notify, { kind: "follows", from: this.#member.self });
  }

  /** Looks up some fingers of a table that may be wrong, else one to see whether it is right. */
  async #fixFingers(): Promise<void> {
    for (let count = 0; count < (this.#fingersDue ? fingersPerRound : 1); count++) {
      const member = this.#member;
      if (member === null || isAlone(member)) return;
      const key = fingerStart(member, this.#finger);
      const contact = successorAt(key, member) ?? (await this.lookup(key)).owner;
      if (contact === null) return this.#stepSoon();
      this.#met.hear(contact);
      const old = this.#fingers[this.#finger];
      const set = setFinger(member, this.#fingers, { index: this.#finger, contact });
      this.#fingers = set.fingers;
      this.#finger = set.next;
      if (old?.position !== contact.position) this.#fingersDue = true;
      else if (set.next === 0) this.#fingersDue = false;
    }
    if (this.#fingersDue) this.#stepSoon();
  }

  /** Reads the state of a node. */
  async #read(node: Contact): Promise<Neighbours | null> {
    if (node.peer === this.#options.network.self) return this.#member;
    const from = this.#member && this.#self();
    const reply = await this.#calls.ask(node, { kind: "neighbours", from });
    if (reply?.kind !== "neighbours" || reply.self.position !== node.position) {
      this.#lose(node);
      return null;
    }
    this.#met.meet(reply);
    if (reply.missed !== null) this.#met.hear(reply.missed);
    return reply;
  }

  async #route(node: Contact, key: bigint): Promise<OwnedRoute | null> {
    if (node.peer === this.#options.network.self) return this.#ownRoute(key, node.peer);
    const reply = await this.#calls.ask(node, { kind: "route", key });
    if (reply?.kind === "route") return reply;
    this.#lose(node);
    return null;
  }

  #ownRoute(key: bigint, asker: NodeId): OwnedRoute | null {
    if (this.#member === null) return null;
    const route = routeTo(key, this.#member, this.#fingers);
    const isNear = route.owns || route.after.length > 0;
    // Fingers are looked up after each join, when finding all owners would hold up the node.
    const tellsOwners = isNear && !isFingerStart(key, { ...this.#member, of: positionOf(asker) });
    return { ...route, owners: tellsOwners ? this.#options.keepersOf(key) : [] };
  }

  #lose(node: Contact): void {
    this.#met.lose(node);
    this.#fingers = dropFinger(this.#fingers, node);
  }

  #tell(to: Contact, notice: ChordRequest): void {
    if (to.peer !== this.#options.network.self) this.#calls.tell(to, notice);
  }

  #meet(node: Contact): void {
    this.#met.add(node);
    this.#wakeIfMissed();
  }

  /** Starts a round if a node lies where this one did not expect any. */
  #wakeIfMissed(): void {
    if (this.#member === null || this.#met.missedBy(this.#member) !== null) this.#wake();
  }

  #answer(from: NodeId, bytes: Uint8Array): Uint8Array | undefined {
    let request: ChordRequest;
    try {
      request = decodeChordRequest(bytes);
    } catch (error) {
      this.#options.log.warn("chord_message_refused", { from, reason: messageOf(error) });
      return encodeChord({ kind: "absent" });
    }
    // A tab may only look up keys. A member may only speak for itself.
    const isMember = this.#options.network.connected().includes(from);
    if (request.kind === "route") {
      const route = this.#ownRoute(request.key, from);
      return encodeChord(route === null ? { kind: "absent" } : { kind: "route", ...route });
    }
    if (request.kind === "fingers") {
      return encodeChord({ kind: "fingers", fingers: fingerNodes(this.#fingers) });
    }
    if (request.kind === "neighbours") {
      if (isMember && request.from?.peer === from) this.#meet(request.from);
      return encodeChord(this.#neighboursFor(request.from));
    }
    if (!isMember) return undefined;
    if (request.kind === "look") {
      if (request.at !== null) this.#met.hear(request.at);
      this.#wake();
    } else if (request.from.peer === from) this.#takeNotice(request.from);
    return undefined;
  }

  #neighboursFor(asker: Contact | null): ChordReply {
    if (this.#member === null) return { kind: "absent" };
    const { predecessor, successors } = this.#member;
    const self = this.#self();
    const missed = asker &&
      this.#met.missedBy({ ...this.#member, self: asker, successors: [self] });
    return { kind: "neighbours", self, predecessor, successors, missed };
  }

  #takeNotice(from: Contact): void {
    this.#met.add(from);
    if (from.position === this.#member?.predecessor.position) return;
    if (this.#notified.size < acquaintancesMax) this.#notified.set(from.position, from);
    this.#wake();
  }
}

/** Each node once, the nearest first. */
function fingerNodes(fingers: Fingers): readonly NodeId[] {
  const nodes = fingers.flatMap((finger) => finger?.peer ?? []);
  return [...new Set(nodes)].slice(0, rosterMembersMax);
}

function later(ms: number, run: () => void): () => void {
  const timer = setTimeout(run, ms);
  return () => clearTimeout(timer);
}

function isAlone(member: Member | null): boolean {
  const next = member?.successors[0];
  return next === undefined || next.position === member?.self.position;
}

function isSame(left: readonly Contact[], right: readonly Contact[]): boolean {
  return left.map(({ position }) => position).join() ===
    right.map(({ position }) => position).join();
}
