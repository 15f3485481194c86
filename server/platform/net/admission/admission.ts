// Finds out who is behind each connection. A connection starts as pending, and its dialler begins
// the admission exchange at once. A connection that is not admitted by the deadline is closed.
// Before admission, only identify, ping and admission are served. With `public`, a limited number
// of peers that never ask for admission stay as strangers.
//
// Invariant: a connection settles once, as admitted, stranger or refused, and never changes.

import type { Connection, Libp2p, Stream } from "@libp2p/interface";
import { messageOf } from "../../../../shared/base/errors.ts";
import { asNodeId, type NodeId } from "../../../../shared/base/ids.ts";
import { connectionsPerPeerMax, strangersMax } from "../../../../shared/base/connection_limits.ts";
import { admissionDeadlineMs, admissionMessageBytesMax } from "../../../../shared/base/limits.ts";
import { tabConnectionsMax, tabsMax } from "../../../../shared/base/tab_limits.ts";
import {
  admissionProtocol,
  type RefusalReason,
  secretRefusals,
  type Ticket,
} from "../../../../shared/peer/admission.ts";
import { isRestored, type StartProof } from "../../../../shared/peer/start_proof.ts";
import {
  type DialContext,
  dialExchange,
  type Objection,
  type PeerStart,
} from "../../../../shared/peer/admission_dial.ts";
import type { ExchangeOutcome } from "../../../../shared/peer/admission_words.ts";
import {
  clashOf,
  otherVersion,
  ownSpeech,
  type Speaks,
  speechTo,
  type VersionClash,
} from "../../../../shared/peer/speech.ts";
import type { PeerRole } from "../../../../shared/peer/caller.ts";
import { createMailbox } from "../../../../shared/peer/mailbox.ts";
import { dialOrder } from "../addresses/address.ts";
import { type AcceptContext, acceptExchange } from "./admission_accept.ts";
import { equalInConstantTime } from "./group_keys.ts";
import type { PeerEvent } from "../network.ts";
import { Penalties } from "./penalties.ts";
import { hasSigned, type StartMarks, type StartProofs } from "./start_proofs.ts";
import { watchFloods } from "./stream_floods.ts";
import type { PeerKeys } from "./peer_keys.ts";

/** The state of a connection. */
export type ConnectionStanding =
  | { readonly kind: "pending" }
  | { readonly kind: "admitted"; readonly role: PeerRole; readonly bootId: string }
  | { readonly kind: "stranger" }
  | {
    readonly kind: "refused";
    readonly reason: RefusalReason;
    readonly by: "us" | "them";
    /** The full reason, if there are details. */
    readonly detail?: string;
  };

export interface AdmissionOptions {
  readonly group: string;
  readonly selfId: NodeId;
  readonly bootId: string;
  readonly keys: PeerKeys;
  readonly public: boolean;
  readonly now: () => number;
  readonly deadlineMs?: number;
  /** If set, this side is a tab with this permit. */
  readonly ticket?: Ticket;
  /** What this node speaks, and which features its pool needs now. */
  readonly speech?: () => Speaks;
  /** Signs and checks starts, and knows those of members. */
  readonly proofs: StartProofs;
  /** The round trip to a connected peer that is distant or congested; zero on a LAN. */
  readonly distanceMs: (peer: NodeId) => number;
  /** The last known starts of members. */
  readonly marks?: StartMarks | undefined;
  /** Whether the ticket of a tab has ended before its time. */
  readonly isBarred: (tab: NodeId) => Promise<boolean>;
  readonly onEvent: (event: PeerEvent) => void;
}

interface Entry {
  standing: ConnectionStanding;
  asked: boolean;
  /** What an admitted peer said about its program. */
  speaks?: Speaks | undefined;
  /** The pool key behind an admitted peer's proof or ticket. */
  key?: Uint8Array | undefined;
  readonly settled: PromiseWithResolvers<ConnectionStanding>;
  readonly over: AbortController;
  readonly timer: ReturnType<typeof setTimeout>;
}

/** The state of every connection, and the admitted ones by peer. */
export class Admission {
  readonly #options: AdmissionOptions;
  readonly #entries = new Map<Connection, Entry>();
  readonly #admitted = new Map<NodeId, Connection[]>();
  readonly #refusals = new Map<RefusalReason, number>();
  readonly #penalties = new Penalties();
  readonly #protocol: string;

  constructor(options: AdmissionOptions) {
    this.#options = options;
    this.#protocol = admissionProtocol(options.group);
  }

  /** Adds admission to a libp2p node before its start. */
  async attach(node: Libp2p): Promise<void> {
    node.addEventListener("connection:open", ({ detail: connection }) => {
      this.#track(connection);
      watchFloods(connection, {
        now: this.#options.now,
        onFlood: () => this.#onFlood(connection),
      });
      if (connection.direction === "outbound") void this.#ask(connection);
    });
    node.addEventListener("connection:close", ({ detail }) => this.#untrack(detail));
    const limits = { maxInboundStreams: 1, maxOutboundStreams: 1 };
    await node.handle(this.#protocol, (stream, from) => this.#accept(stream, from), limits);
    await this.#options.proofs.attach(node, (from) => this.#roleOf(from) === "member");
  }

  standing(connection: Connection): ConnectionStanding {
    return this.#entries.get(connection)?.standing ?? { kind: "pending" };
  }

  /** The state after the exchange, at the latest at the deadline. Never rejects. */
  settled(connection: Connection): Promise<ConnectionStanding> {
    return this.#track(connection).settled.promise;
  }

  /** Like settled(), but a public node treats a caller that began no handshake as a stranger. */
  async callerStanding(connection: Connection): Promise<ConnectionStanding> {
    const isSilent = this.standing(connection).kind === "pending" &&
      !this.#entries.get(connection)?.asked;
    return this.#options.public && isSilent ? { kind: "stranger" } : await this.settled(connection);
  }

  /** Open admitted connections of a peer: TCP before WebSockets, then the oldest first. */
  connectionsOf(peer: NodeId): readonly Connection[] {
    return (this.#admitted.get(peer) ?? []).filter(({ status }) => status === "open");
  }

  /** All open connections. */
  connections(): readonly Connection[] {
    return [...this.#entries.keys()];
  }

  /** Connections refused since the start, by reason. */
  refusals(): ReadonlyMap<RefusalReason, number> {
    return this.#refusals;
  }

  /** The number of admitted tabs. */
  tabs(): number {
    const isTab = ({ standing }: Entry) => standing.kind === "admitted" && standing.role === "tab";
    const all = [...this.#entries].filter(([, entry]) => isTab(entry));
    return new Set(all.map(([connection]) => connection.remotePeer.toString())).size;
  }

  /** Ends all connections of a tab and blocks it for a while. Other peers are not affected. */
  punish(peer: NodeId, reason: string): void {
    const connections = this.#admitted.get(peer) ?? [];
    if (!connections.some((each) => this.#roleOf(each) === "tab")) return;
    this.#penalties.add(peer, this.#options.now());
    this.#refusals.set("penalty", (this.#refusals.get("penalty") ?? 0) + 1);
    this.dropTab(peer, reason);
  }

  /** Closes a tab's connections without a penalty. */
  dropTab(peer: NodeId, reason: string): void {
    this.#options.onEvent({ kind: "refused", id: peer, reason: `dropped: ${reason}` });
    for (const connection of this.#admitted.get(peer) ?? []) {
      connection.abort(new Error(`Disconnecting tab: ${reason}`));
    }
  }

  /** Milliseconds for which a tab is still blocked. */
  penaltyMs(peer: NodeId): number {
    return this.#penalties.leftMs(peer, this.#options.now());
  }

  /** Ends the connections of peers that lack a feature which the pool has just switched on. */
  dismissUnfit(): void {
    for (const [connection, { standing, speaks }] of this.#entries) {
      if (standing.kind !== "admitted") continue;
      const own = speechTo(standing.role, this.#speech());
      if (clashOf(own, speaks) === undefined) continue;
      connection.abort(new Error(`Closing connection: ${otherVersion(own, speaks)}`));
    }
  }

  /** Closes the connections that a new pool secret has invalidated. */
  dismissRevoked(): void {
    for (const [connection, { standing, ...shown }] of this.#entries) {
      if (standing.kind !== "admitted") continue;
      if (this.#options.keys.allows(peerOf(connection), shown)) continue;
      connection.abort(new Error("Closing connection: the pool secret has changed"));
    }
  }

  #speech(): Speaks {
    return this.#options.speech?.() ?? ownSpeech;
  }

  #roleOf(connection: Connection): PeerRole | undefined {
    const standing = this.#entries.get(connection)?.standing;
    return standing?.kind === "admitted" ? standing.role : undefined;
  }

  /** Members may open any number of streams, because the DHT opens many. */
  #onFlood(connection: Connection): void {
    const role = this.#roleOf(connection);
    if (role === "member" || connection.status !== "open") return;
    if (role === "tab") return this.punish(peerOf(connection), "it opens too many streams");
    connection.abort(new Error("Closing connection: too many streams"));
  }

  stop(): void {
    for (const connection of [...this.#entries.keys()]) this.#untrack(connection);
  }

  #settle(connection: Connection, standing: ConnectionStanding): void {
    const entry = this.#entries.get(connection);
    if (entry === undefined || entry.standing.kind !== "pending") return;
    clearTimeout(entry.timer);
    entry.standing = standing;
    if (standing.kind === "admitted") {
      const peer = peerOf(connection);
      const others = this.#admitted.get(peer) ?? [];
      this.#admitted.set(peer, [...others, connection].toSorted(byAddress));
      if (others.length === 0) {
        this.#options.onEvent({ kind: "admitted", id: peer, role: standing.role });
      }
    }
    entry.settled.resolve(standing);
  }

  #turnAway(
    connection: Connection,
    { clash, ...why }: {
      reason: RefusalReason;
      by: "us" | "them";
      detail?: string;
      clash?: VersionClash | undefined;
    },
  ) {
    const entry = this.#entries.get(connection);
    if (entry === undefined || entry.standing.kind !== "pending") return;
    this.#refusals.set(why.reason, (this.#refusals.get(why.reason) ?? 0) + 1);
    this.#settle(connection, { kind: "refused", ...why });
    const text = why.detail ?? why.reason;
    this.#options.onEvent({
      kind: "refused",
      id: peerOf(connection),
      reason: why.by === "us" ? text : `refused by peer: ${text}`,
      refusal: { code: why.reason, by: why.by },
      ...(clash === undefined ? {} : { clash }),
    });
    connection.close().catch((error) => connection.abort(error));
  }

  /** Closes a connection that failed only because the pool's first secret is being handed over. */
  #postpone(connection: Connection): void {
    this.#settle(connection, { kind: "refused", reason: "wrong_secret", by: "us" });
    connection.close().catch((error) => connection.abort(error));
  }

  #onDeadline(connection: Connection): void {
    // The connection closed before it was added here, so nothing else would remove it.
    if (connection.status !== "open") return this.#untrack(connection);
    const strangers = [...this.#entries.values()].filter((each) =>
      each.standing.kind === "stranger"
    );
    const entry = this.#entries.get(connection);
    if (this.#options.public && entry?.asked === false && strangers.length < strangersMax) {
      return this.#settle(connection, { kind: "stranger" });
    }
    this.#turnAway(connection, { reason: "timeout", by: "us" });
    entry?.over.abort();
  }

  #track(connection: Connection): Entry {
    const known = this.#entries.get(connection);
    if (known !== undefined) return known;
    // Use the handshake's duration to estimate the network delay of the admission protocol, since
    // both take about the same number of round trips.
    const handshakeMs = Math.max(
      0,
      Math.min(Date.now() - connection.timeline.open, admissionDeadlineMs),
    );
    const entry: Entry = {
      standing: { kind: "pending" },
      asked: false,
      settled: Promise.withResolvers(),
      over: new AbortController(),
      timer: setTimeout(
        () => this.#onDeadline(connection),
        (this.#options.deadlineMs ?? admissionDeadlineMs) + 2 * handshakeMs,
      ),
    };
    this.#entries.set(connection, entry);
    return entry;
  }

  #untrack(connection: Connection): void {
    const entry = this.#entries.get(connection);
    if (entry === undefined) return;
    const wasAdmitted = entry.standing.kind === "admitted";
    this.#settle(connection, { kind: "refused", reason: "timeout", by: "them" });
    this.#entries.delete(connection);
    entry.over.abort();
    if (!wasAdmitted) return;
    const peer = peerOf(connection);
    const rest = (this.#admitted.get(peer) ?? []).filter((each) => each !== connection);
    if (rest.length > 0) return void this.#admitted.set(peer, rest);
    this.#admitted.delete(peer);
    this.#options.onEvent({ kind: "gone", id: peer });
  }

  /**
   * Refuses a peer if its twin still runs or a later start is known. Connections of an older start
   * that has ended are closed.
   */
  async #objectionTo(
    connection: Connection,
    { role, boot, start }: PeerStart,
  ): Promise<Objection | undefined> {
    const { proofs, marks } = this.#options;
    const peer = peerOf(connection);
    if (role === "tab" && await this.#options.isBarred(peer)) return { reason: "expired_ticket" };
    for (const older of this.#admitted.get(peer) ?? []) {
      const standing = this.#entries.get(older)?.standing;
      if (standing?.kind !== "admitted" || standing.bootId === boot) continue;
      const boots = { boot: standing.bootId, beside: boot };
      const distanceMs = this.#options.distanceMs(peer);
      const proof = role === "member" ? await proofs.twinOf(older, boots, distanceMs) : undefined;
      if (proof !== undefined) return { reason: "copied_identity", proof };
      older.abort(new Error("Closing connection: the peer has restarted"));
    }
    if (role !== "member" || start === undefined) return undefined;
    if (!await hasSigned(connection, start)) return { reason: "bad_message" };
    const last = marks?.last(peer);
    if (last === undefined || !isRestored(start, last)) return undefined;
    return { reason: "restored_disk", proof: last };
  }

  /** This node ends only because of its own signature, never because of a peer's claim. */
  async #weigh(proof: StartProof, connection: Connection): Promise<void> {
    const shown = await this.#options.proofs.believes(proof);
    const address = connection.remoteAddr.toString();
    if (shown === "twin") this.#options.onEvent({ kind: "copied_identity", address });
    if (shown !== "later_start") return;
    this.#options.onEvent({ kind: "restored_disk", id: peerOf(connection), address });
  }

  #contextOf(connection: Connection): AcceptContext & DialContext {
    const { proofs, tickets, generation } = this.#options.keys.forPeer(peerOf(connection));
    const firstSecret = this.#options.keys.handover?.offerFor(peerOf(connection));
    return {
      ...this.#options,
      proofs,
      tickets,
      equal: equalInConstantTime,
      speaks: {
        ...this.#speech(),
        ...generation > 0 && { generation },
        ...firstSecret && { firstSecret },
      },
      remoteId: peerOf(connection),
      start: this.#options.proofs.own,
      objectionTo: (beginning) => this.#objectionTo(connection, beginning),
      refusalOf: (role) => this.#refusalOf(peerOf(connection), role),
    };
  }

  #refusalOf(peer: NodeId, role: PeerRole): RefusalReason | undefined {
    const open = (this.#admitted.get(peer) ?? []).length;
    if (role === "member") {
      return open < connectionsPerPeerMax ? undefined : "too_many_connections";
    }
    if (this.penaltyMs(peer) > 0) return "penalty";
    const fits = open === 0 ? this.tabs() < tabsMax : open < tabConnectionsMax;
    return fits ? undefined : "too_many_connections";
  }

  #conclude(connection: Connection, outcome: ExchangeOutcome): void {
    // A feature may have been switched on during the exchange.
    const own = speechTo(outcome.ok ? outcome.role : "member", this.#speech());
    const clash = clashOf(own, outcome.speaks);
    if (outcome.ok ? clash !== undefined : outcome.reason === "other_version") {
      const detail = otherVersion(own, outcome.speaks);
      const by = outcome.ok ? "us" : outcome.by;
      return this.#turnAway(connection, { reason: "other_version", by, detail, clash });
    }
    if (outcome.ok) {
      const { role, bootId, start, speaks, key } = outcome;
      const peer = peerOf(connection);
      if (!this.#options.keys.allows(peer, outcome)) {
        // This node got its first secret during the exchange.
        if (key === undefined) return this.#postpone(connection);
        return this.#turnAway(connection, { reason: "wrong_secret", by: "us" });
      }
      // Checked again, because other peers may have been admitted since.
      const isInbound = connection.direction === "inbound";
      const refusal = isInbound ? this.#refusalOf(peer, role) : undefined;
      if (refusal !== undefined) return this.#turnAway(connection, { reason: refusal, by: "us" });
      if (start !== undefined) this.#options.marks?.note(peer, start);
      const entry = this.#entries.get(connection);
      if (entry !== undefined) Object.assign(entry, { speaks, key });
      return this.#settle(connection, { kind: "admitted", role, bootId });
    }
    const { reason, by, proof } = outcome;
    if (reason === "wrong_secret") this.#options.keys.noteRefusal(peerOf(connection));
    if (proof !== undefined) void this.#weigh(proof, connection);
    this.#turnAway(connection, { reason, by });
  }

  async #converse(
    stream: Stream,
    connection: Connection,
    side: typeof acceptExchange | typeof dialExchange,
  ) {
    const entry = this.#track(connection);
    entry.asked = true;
    const mail = createMailbox(stream, {
      messageBytesMax: admissionMessageBytesMax,
      signal: entry.over.signal,
    });
    const context = this.#contextOf(connection);
    const outcome = await side(mail, context);
    await mail.close();
    if (outcome.ok && outcome.role === "member" && this.#options.keys.hear(outcome)) {
      this.dismissRevoked();
      await this.#options.keys.saved();
    }
    if (!outcome.ok && secretRefusals.includes(outcome.reason)) {
      const { speaks } = outcome;
      const handshake = { peer: peerOf(connection), speaks };
      if (await this.#options.keys.handover?.resolve(handshake)) return this.#postpone(connection);
    }
    const isTab = outcome.ok && outcome.role === "tab";
    this.#conclude(connection, isTab ? { ...outcome, key: context.proofs[0] } : outcome);
  }

  async #ask(connection: Connection): Promise<void> {
    const entry = this.#track(connection);
    try {
      const stream = await connection.newStream(this.#protocol, { signal: entry.over.signal });
      await this.#converse(stream, connection, dialExchange);
    } catch (error) {
      const unknown = error instanceof Error && error.name === "UnsupportedProtocolError";
      if (unknown && this.#options.public) return this.#settle(connection, { kind: "stranger" });
      connection.log("admission failed: %s", messageOf(error));
      this.#turnAway(connection, { reason: unknown ? "other_group" : "timeout", by: "us" });
    }
  }

  async #accept(stream: Stream, connection: Connection): Promise<void> {
    const entry = this.#track(connection);
    if (connection.direction !== "inbound" || entry.asked) {
      stream.abort(
        new Error(
          "Cannot accept the handshake: the connection is outbound, or a handshake has begun",
        ),
      );
      return;
    }
    await this.#converse(stream, connection, acceptExchange);
  }
}

const byAddress = (left: Connection, right: Connection) =>
  dialOrder(left.remoteAddr, right.remoteAddr);

function peerOf(connection: Connection): NodeId {
  return asNodeId(connection.remotePeer.toString());
}
