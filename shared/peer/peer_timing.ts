// Distinguishes a slow peer from a failed one. Callers state a deadline as it would be on a LAN,
// and this state machine extends it by what it has measured for that peer.
//
// It probes a peer while data arrives from it or a caller waits for it. The responses give the
// round trip. Any byte from the peer counts as progress, including the peer's own probes. So a
// sender sees progress even while its probes are queued behind the data that it sends.
//
// Deadlines advance only in tick(), and by a limited step. Time in which this process was paused
// or waited for a CPU therefore does not count against a peer.

import type { NodeId } from "../base/ids.ts";
import { KiB } from "../base/limits.ts";
import { type RoundTrip, RoundTripEstimator } from "../base/round_trip.ts";

/** The interval between tick() calls while timing is active. It limits deadline precision. */
export const timingTickMs = 50;
const stepMsMax = 2 * timingTickMs;
const probeEveryMs = 250;
/** The interval while data arrives from a peer on a LAN without queues, since little can change. */
const calmProbeEveryMs = 1_000;
const probesPendingMax = 256;
/**
 * A peer is probed each time this many bytes have arrived from it. An idle connection takes many
 * seconds to reach this amount, so it is rarely probed.
 */
const probeAfterBytes = 8 * KiB;
/** The number of initial probes on a connection. Handshakes inflate the first few samples. */
const firstProbes = 8;
/**
 * The margin for detecting an outdated latency estimate. If the timeout computed from the estimate
 * exceeds twice the latest measured round trip by more than this, the peer is probed again.
 */
const outdatedMs = 100;
/**
 * The number of retransmission timeouts added to a deadline. TCP doubles its timer after each loss,
 * so four cover two consecutive losses.
 */
const allowedTimeouts = 4;
/**
 * Extra time in deadlines for distant peers, because other traffic can fill a home router's queue
 * faster than probes can detect the delay.
 */
const suddenQueueMs = 3_000;
/**
 * The network delay that LAN timeouts already allow for. A timeout is extended only by the part of
 * a peer's delay that exceeds this amount.
 */
const lanSlackMs = 400;
/** The sustained round-trip time from which even a LAN peer is treated as distant. */
const delayedMsMin = 50;
const allowanceMsMax = 60_000;
/** The transfer rate assumed when extending a large request's timeout: an eighth of 1 Mbit/s. */
const bytesPerMsMin = 16;

/** The deadline of one response. */
export interface ReplyDeadline {
  /** The timeout that would apply on a LAN. */
  readonly workMs: number;
  /** The size of the request. A large one gets extra time unless the peer has stalled. */
  readonly sentBytes?: number;
  /** Reports, at each tick, whether the request has made progress. True restarts the deadline. */
  readonly isProgressing?: () => boolean;
}

/** Round-trip estimates and deadlines for all peers. The `on…` methods return a cancel function. */
export interface PeerTiming {
  /** The peer's round-trip estimate; undefined until it answers a probe on this connection. */
  roundTrip(peer: NodeId): RoundTrip | undefined;
  /** The round trip to a distant or congested peer, used to prefer closer peers. Zero on a LAN. */
  distanceMs(peer: NodeId): number;
  /** Probes the peer once, to update its round-trip estimate and the result of isStalled(). */
  refresh(peer: NodeId): void;
  /** The time to add to a LAN deadline for one exchange with the peer. Zero on a LAN. */
  allowanceMs(peer: NodeId): number;
  /** Whether the peer has been silent after a probe for `baseMs` plus allowanceMs(). */
  isStalled(peer: NodeId, baseMs: number): boolean;
  /** Probes the peer, and calls back once the peer is silent for `baseMs` plus allowanceMs(). */
  onStall(peer: NodeId, baseMs: number, callback: () => void): () => void;
  /** Calls back once a response is overdue, even if the peer still sends other data. */
  onOverdue(peer: NodeId, deadline: ReplyDeadline, callback: () => void): () => void;
}

/** A probe that the driver must send. The peer echoes its ID. */
export interface Probe {
  readonly peer: NodeId;
  readonly id: number;
}

interface Wait {
  readonly deadline: ReplyDeadline;
  readonly callback: () => void;
  waitedMs: number;
}

interface Path {
  estimator: RoundTripEstimator;
  /** The send times of unanswered probes by ID, oldest first. */
  readonly pending: Map<number, number>;
  readonly waits: Set<Wait>;
  isConnected: boolean;
  nextId: number;
  probesWanted: number;
  probedAt: number;
  bytesSinceProbe: number;
  isHeard: boolean;
  /** The time of the last tick that followed bytes from the peer. */
  heardAt: number;
  silentMs: number;
  /**
   * An estimate of the queueing delay to the peer: how long the oldest unanswered probe had been
   * waiting when data last arrived from the peer.
   */
  backlogMs: number;
}

/** The state machine behind PeerTiming. It reads no clock, and no method throws. */
export class PeerTimingMachine implements PeerTiming {
  readonly #paths = new Map<NodeId, Path>();
  readonly #active = new Map<NodeId, Path>();
  readonly #wake: () => void;

  /** @param wake asks the driver to call tick() until `isIdle` */
  constructor(wake: () => void) {
    this.#wake = wake;
  }

  get isIdle(): boolean {
    return this.#active.size === 0;
  }

  roundTrip(peer: NodeId): RoundTrip | undefined {
    return this.#paths.get(peer)?.estimator.current;
  }

  distanceMs(peer: NodeId): number {
    const trip = this.roundTrip(peer);
    return trip && (trip.isDistant || trip.floorMs >= delayedMsMin) ? trip.floorMs : 0;
  }

  allowanceMs(peer: NodeId): number {
    const path = this.#paths.get(peer);
    if (path === undefined || !path.isConnected) return 0;
    const { timeoutMs = 0, isDistant = true } = path.estimator.current ?? {};
    const measuredMs = Math.max(allowedTimeouts * timeoutMs, 2 * path.backlogMs);
    const marginMs = isDistant || this.distanceMs(peer) > 0 ? suddenQueueMs : 0;
    return Math.min(allowanceMsMax, Math.max(0, measuredMs + marginMs - lanSlackMs));
  }

  isStalled(peer: NodeId, baseMs: number): boolean {
    return (this.#paths.get(peer)?.silentMs ?? 0) >= baseMs + this.allowanceMs(peer);
  }

  onStall(peer: NodeId, baseMs: number, callback: () => void): () => void {
    return this.onOverdue(peer, { workMs: baseMs, sentBytes: Infinity }, callback);
  }

  onOverdue(peer: NodeId, deadline: ReplyDeadline, callback: () => void): () => void {
    // If the timer is already running, its next tick comes after less than a full interval. Start
    // the elapsed time one tick below zero, so that the deadline cannot expire early.
    const wait = { deadline, callback, waitedMs: this.isIdle ? 0 : -timingTickMs };
    const { waits } = this.#activate(peer);
    waits.add(wait);
    return () => void waits.delete(wait);
  }

  /** Discards the estimate after the peer's preferred connection has changed or closed. */
  reset(peer: NodeId, { isConnected }: { readonly isConnected: boolean }): void {
    const path = this.#activate(peer);
    const probesWanted = isConnected ? firstProbes : 0;
    const { waits, nextId } = path;
    Object.assign(path, newPath(), { waits, nextId, isConnected, probesWanted });
  }

  refresh(peer: NodeId): void {
    this.#activate(peer).probesWanted ||= 1;
  }

  /** Records bytes that arrived from the peer on any connection. */
  received(peer: NodeId, bytes: number): void {
    const path = this.#paths.get(peer);
    if (path === undefined) return;
    path.isHeard = true;
    path.silentMs = 0;
    path.bytesSinceProbe += bytes;
    if (path.bytesSinceProbe >= probeAfterBytes && !this.#active.has(peer)) this.#activate(peer);
  }

  /** Records the response to a probe. */
  answered({ peer, id }: Probe, now: number): void {
    const path = this.#paths.get(peer);
    const sentAt = path?.pending.get(id);
    if (path === undefined || sentAt === undefined) return;
    for (const earlier of path.pending.keys()) if (earlier <= id) path.pending.delete(earlier);
    this.received(peer, 0);
    const sampleMs = now - sentAt;
    path.estimator.add({ sampleMs, now });
    // Probe again if this sample is far above or below the round-trip estimate, so that the
    // estimate adapts quickly.
    const { timeoutMs = 0, floorMs = 0 } = path.estimator.current ?? {};
    if (timeoutMs > 2 * sampleMs + outdatedMs || sampleMs > 2 * floorMs + delayedMsMin) {
      this.refresh(peer);
    }
  }

  /** Advances all deadlines, and runs the callbacks of expired ones. @returns the probes to send */
  tick({ now, elapsedMs }: { readonly now: number; readonly elapsedMs: number }): Probe[] {
    const stepMs = Math.min(elapsedMs, stepMsMax);
    const probes: Probe[] = [];
    for (const [peer, path] of [...this.#active]) {
      const [oldestSentAt = now] = path.pending.values();
      if (path.isHeard) [path.backlogMs, path.heardAt] = [now - oldestSentAt, now];
      else if (path.pending.size > 0 || !path.isConnected) path.silentMs += stepMs;
      path.isHeard = false;
      const longestMs = advanceWaits(path, { stepMs, allowanceMs: this.allowanceMs(peer) });
      const isLate = longestMs > (path.estimator.current?.minMs ?? 0) + timingTickMs;
      const everyMs = isCalm(path, now) ? calmProbeEveryMs : probeEveryMs;
      const isDue = now - path.probedAt >= everyMs;
      // On a calm path, the next bytes restart the timer, so it need not run until a probe is due.
      const isBusy = path.bytesSinceProbe >= probeAfterBytes && (isDue || everyMs === probeEveryMs);
      const wantsProbe = path.isConnected && path.pending.size < probesPendingMax &&
        (isLate || path.probesWanted > 0 || isBusy);
      if (wantsProbe && isDue) {
        const id = path.nextId++;
        path.pending.set(id, now);
        [path.probedAt, path.bytesSinceProbe] = [now, 0];
        path.probesWanted = Math.max(0, path.probesWanted - 1);
        probes.push({ peer, id });
      }
      if (wantsProbe || path.waits.size > 0 || path.pending.size > 0) continue;
      this.#active.delete(peer);
      if (!path.isConnected) this.#paths.delete(peer);
    }
    return probes;
  }

  #activate(peer: NodeId): Path {
    const path = this.#paths.get(peer) ?? newPath();
    this.#paths.set(peer, path);
    this.#active.set(peer, path);
    this.#wake();
    return path;
  }
}

/** Whether the peer is near, answers probes quickly, and has just sent something. */
function isCalm(path: Path, now: number): boolean {
  const trip = path.estimator.current;
  return trip !== undefined && !trip.isDistant && trip.smoothedMs < delayedMsMin &&
    path.pending.size === 0 && path.probesWanted <= 1 && now - path.heardAt < probeEveryMs;
}

/**
 * Advances a peer's pending deadlines by `stepMs`, and runs the callbacks of those that expire.
 * @returns the longest time waited among all of these deadlines, expired or not
 */
function advanceWaits(
  path: Path,
  { stepMs, allowanceMs }: { readonly stepMs: number; readonly allowanceMs: number },
): number {
  let longestMs = 0;
  for (const wait of path.waits) {
    const { workMs, sentBytes = 0, isProgressing } = wait.deadline;
    wait.waitedMs = isProgressing?.() ? 0 : wait.waitedMs + stepMs;
    longestMs = Math.max(longestMs, wait.waitedMs);
    const limitMs = workMs + allowanceMs;
    const sendingMs = path.silentMs >= limitMs ? 0 : sentBytes / bytesPerMsMin;
    if (wait.waitedMs < limitMs + sendingMs) continue;
    path.waits.delete(wait);
    wait.callback();
  }
  return longestMs;
}

function newPath(): Path {
  return {
    estimator: new RoundTripEstimator(),
    pending: new Map(),
    waits: new Set(),
    isConnected: false,
    nextId: 0,
    probesWanted: 0,
    probedAt: -Infinity,
    bytesSinceProbe: 0,
    isHeard: false,
    heardAt: -Infinity,
    silentMs: 0,
    backlogMs: 0,
  };
}
