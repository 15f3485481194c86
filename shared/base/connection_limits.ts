// Limits on connections between peers, each with its reason.

import { KiB, rosterMembersMax } from "./limits.ts";

/** Connections of one host: a full mesh, doubled by simultaneous dials, tabs and strangers. */
export const connectionsMax = 2 * rosterMembersMax + 256;
/** Inbound connections that are not admitted yet: a whole roster may dial at once. */
export const handshakesMax = rosterMembersMax;
/** Inbound connections a second from one address. On loopback all nodes share one address. */
export const inboundConnectionsPerSecond = 10;
export const inboundConnectionsPerSecondLoopback = 1_000;
/** Peers dialled after an announcement nearby: for one sender and for all, in one window. */
export const announcedDialsPerSenderMax = 4;
export const announcedDialsMax = 16;
export const announcedWindowMs = 5_000;
/** Connections kept to one peer: two dials that crossed, and the two that replace them. */
export const connectionsPerPeerMax = 4;
/** Strangers connected at once under --public. */
export const strangersMax = 32;

/** Provider records that a node keeps: for all peers, and for each. */
export interface RecordLimits {
  readonly all: number;
  readonly each: number;
}
/** Roots that members of a large group announce: some 200 bytes each. */
export const recordsOfMembers: RecordLimits = { all: 100_000, each: 20_000 };
/** Roots that strangers announce under --public. A stranger can use any number of ids. */
export const recordsOfStrangers: RecordLimits = { all: 10_000, each: 1_000 };
/** Providers announce again before a record is this old. Source: libp2p kad-dht specification */
export const providerRecordLifeMs = 48 * 3_600_000;
/** Peers that the DHT asks about one key. In a smaller group it asks everybody. */
export const dhtReplication = 20;
/** Bytes of one stranger's DHT stream, which is one question. The rate counts all strangers. */
export const strangerQuestionBytesMax = 4 * KiB;
export const strangerQuestionsPerSecond = 50;
export const strangerQuestionsBurst = 200;
/** Strangers whose addresses a node keeps: each may take some KiB. */
export const strangersKnownMax = 1_000;
/** Milliseconds a second that one member's messages may keep a node busy, and the longest burst. */
export const peerBusyMsPerSecond = 700;
export const peerBusyBurstMs = 50;
/** Wrong blocks that a node counts for one peer. A peer with more has lost its disk, or lies. */
export const doubtsMax = 1_000;
/** A node trusts nothing from a peer that lied for this long. */
export const liarMs = 3_600_000;
/**
 * The timeout of a connection handshake. It is long because a handshake takes several round trips,
 * and a congested router can delay each of them.
 */
export const handshakeMsMax = 30_000;
