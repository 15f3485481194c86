// The ring as a lesson: a small ring in this process, changed one event at a time, with a sentence
// about each event. The members are those of real nodes (shared/cluster/chord).

import { counted } from "../../../shared/base/words.ts";
import type { Contact, Member } from "../../../shared/cluster/chord/member.ts";
import { nodeToRead } from "../../../shared/cluster/chord/member.ts";
import {
  deliver,
  fingersOf,
  fixFinger,
  idealRing,
  isIdeal,
  join,
  type LocalRing,
  lookUp,
  playRound,
  stabiliseOnce,
} from "../../../shared/cluster/chord/local_ring.ts";
import { fingerStart } from "../../../shared/cluster/chord/route.ts";
import type { LessonNode, LessonView } from "../../../web/pages/pool/ring/playground_page.tsx";

/** What the page orders; `at` is a position on the ring. */
export type LessonOrder =
  | { readonly kind: "new"; readonly bits: number; readonly successors: number }
  | { readonly kind: "join"; readonly at: number }
  | { readonly kind: "fail" | "stabilise" | "finger"; readonly at: number }
  | { readonly kind: "lookup"; readonly at: number; readonly key: number }
  | { readonly kind: "next" | "round" };

/** Bits of a position: the circle has 8 to 256 places. */
export const bitsRange = [3, 8] as const;
/** Entries of a successor list. */
export const successorsRange = [1, 4] as const;
const logMax = 40;

/** A lesson; act() changes it. Methods never throw. */
export class Lesson {
  #bits = 6;
  #ring: LocalRing = ringOf(6, 2);
  /** Whose turn it is in `next`, and the finger that each node looks up next. */
  #turn = 0n;
  readonly #nextFinger = new Map<bigint, number>();
  #log: string[] = ["Four nodes form a ring. Add more nodes, or make one fail."];
  #lookup: LessonView["lookup"] = null;

  act(order: LessonOrder): void {
    switch (order.kind) {
      case "new":
        return this.#begin(order.bits, order.successors);
      case "join":
        return this.#join(BigInt(order.at));
      case "next":
        return this.#next();
      case "round":
        return this.#round();
    }
    const member = this.#ring.members.get(BigInt(order.at));
    if (member === undefined) return;
    if (order.kind === "lookup") this.#lookUp(member, BigInt(order.key));
    else if (order.kind === "fail") this.#fail(member);
    else if (order.kind === "stabilise") this.#stabilise(member);
    else this.#fixFinger(member);
  }

  view(selected: number | null): LessonView {
    const order = [...this.#ring.members.values()]
      .sort((left, right) => left.self.position < right.self.position ? -1 : 1);
    return {
      bits: this.#bits,
      successors: order[0]?.successors.length ?? 0,
      nodes: order.map((member) => this.#nodeView(member)),
      selected: selected !== null && selected < this.#ring.circle ? selected : null,
      waiting: this.#ring.notifications.map(({ to, from }) => ({
        to: Number(to),
        from: Number(from.position),
      })),
      isRight: isIdeal(this.#ring),
      lookup: this.#lookup,
      log: this.#log,
    };
  }

  #nodeView(member: Member): LessonNode {
    const live = (contact: Contact) => this.#ring.members.has(contact.position);
    return {
      at: Number(member.self.position),
      predecessor: { at: Number(member.predecessor.position), lives: live(member.predecessor) },
      successors: knownSuccessors(member).map((contact) => ({
        at: Number(contact.position),
        lives: live(contact),
      })),
      candidate: member.candidate && Number(member.candidate.position),
      fingers: fingersOf(this.#ring, member).map((finger, index) => ({
        start: Number(fingerStart(member, index)),
        at: finger && Number(finger.position),
      })),
    };
  }

  #begin(bits: number, successors: number): void {
    this.#bits = bits;
    this.#ring = ringOf(bits, successors);
    this.#nextFinger.clear();
    this.#turn = 0n;
    this.#lookup = null;
    const known = counted(successors, "successor");
    this.#log = [`A new ring with ${2 ** bits} positions. Each node knows ${known}.`];
  }

  #say(text: string): void {
    this.#log = [text, ...this.#log].slice(0, logMax);
  }

  #join(position: bigint): void {
    const [first] = this.#ring.members.values();
    if (first === undefined || position >= this.#ring.circle) return;
    if (this.#ring.members.has(position)) return this.#say(`${position} is already on the ring.`);
    const { before } = lookUp(this.#ring, position, first);
    const member = before === null ? undefined : this.#ring.members.get(before.position);
    if (member !== undefined && join(this.#ring, position, member)) {
      this.#say(
        `${position} joins: it copies the successor list of its predecessor ` +
          `${member.self.position}.`,
      );
    } else {
      this.#say(
        `${position} cannot join yet: the lookup of its position failed. Let the ring stabilize.`,
      );
    }
  }

  #fail({ self: { position } }: Member): void {
    if (this.#ring.members.size === 1) return this.#say("The last node cannot be removed.");
    this.#ring.members.delete(position);
    this.#ring.fingers.delete(position);
    this.#say(`${position} fails. The other nodes notice when they next contact it.`);
  }

  #stabilise(member: Member): void {
    const { self: { position } } = member;
    const asked = nodeToRead(member);
    const lives = this.#ring.members.has(asked.position) && asked.peer !== null;
    const after = stabiliseOnce(this.#ring, member);
    const list = knownSuccessors(after).map(({ position }) => position).join(", ") || "unknown";
    const question = `${position} asks ${asked.position} for its neighbours`;
    const result = `The successors of ${position} are now ${list}.`;
    if (!lives) {
      this.#say(`${question}, but gets no answer. ${result}`);
    } else if (after.candidate !== null) {
      this.#say(`${question}, and learns of ${after.candidate.position} between them.`);
    } else this.#say(`${question}. ${result}`);
  }

  #fixFinger(member: Member): void {
    const { self: { position } } = member;
    const index = this.#nextFinger.get(position) ?? 0;
    this.#nextFinger.set(position, fixFinger(this.#ring, member, index));
    const node = fingersOf(this.#ring, member)[index]?.position ?? "nobody";
    const start = fingerStart(member, index);
    this.#say(`${position} looks up finger ${index}: ${node} follows ${start}.`);
  }

  #lookUp(member: Member, key: bigint): void {
    if (key >= this.#ring.circle) return this.#say(`The ring has no position ${key}.`);
    const { hops, owner } = lookUp(this.#ring, key, member);
    const path = hops.map(({ position, answered }) => ({ at: Number(position), answered }));
    this.#lookup = { key: Number(key), path, owner: owner && Number(owner.position) };
    const way = path.map(({ at, answered }) => answered ? at : `${at} (no answer)`).join(", ");
    this.#say(
      owner === null
        ? `The lookup of ${key} fails after asking ${way}.`
        : `The lookup of ${key} asks ${way}. Node ${owner.position} owns the key.`,
    );
  }

  /** One event: a notification that waits, else the next node's turn. */
  #next(): void {
    const [notification] = this.#ring.notifications;
    if (notification !== undefined) {
      deliver(this.#ring, 0);
      const member = this.#ring.members.get(notification.to);
      const { to, from } = notification;
      this.#say(
        member === undefined
          ? `${from.position} notifies ${to}, which is gone.`
          : `${from.position} notifies ${to}, whose predecessor is ${member.predecessor.position}.`,
      );
      return;
    }
    const order = [...this.#ring.members.keys()].sort((left, right) => left < right ? -1 : 1);
    const position = order.find((one) => one >= this.#turn) ?? order[0] ?? 0n;
    const member = this.#ring.members.get(position);
    if (member === undefined) return;
    this.#stabilise(member);
    const isFinished = this.#ring.members.get(position)?.candidate === null;
    this.#turn = isFinished ? (position + 1n) % this.#ring.circle : position;
  }

  /** Every node stabilises, all notifications arrive, and each node looks up all its fingers. */
  #round(): void {
    playRound(this.#ring);
    for (const member of this.#ring.members.values()) {
      let index = 0;
      for (let count = 0; count < this.#bits; count++) {
        index = fixFinger(this.#ring, member, index);
        if (index === 0) break;
      }
    }
    const state = isIdeal(this.#ring)
      ? "All pointers are correct."
      : "Some pointers are still wrong.";
    this.#say(`Every node has asked its successor, and looked up its fingers. ${state}`);
  }
}

/** The algorithm pads a short list with positions that no node has. */
function knownSuccessors({ successors }: Member): Contact[] {
  return successors.filter(({ peer }) => peer !== null);
}

/** At least four nodes, spread over the circle. Chord needs more nodes than each has successors. */
function ringOf(bits: number, successors: number): LocalRing {
  const [circle, count] = [2n ** BigInt(bits), Math.max(4, successors + 1)];
  const places = Array.from(
    { length: count },
    (_, at) => BigInt(2 * at + 1) * circle / BigInt(2 * count),
  );
  return idealRing(places, { circle, successors });
}
