// Keeps the mesh whole: every peer that should be connected is dialled, and dialled again with
// jittered exponential back-off, until forgotten. Of two nodes that keep each other, the one with
// the lower id dials at once and the other a little later. So most pairs end with one connection.
// When both dial, both connections are good and streams use either.

import { backoffMs } from "../../../../shared/base/backoff.ts";
import type { NodeId } from "../../../../shared/base/ids.ts";
import type { Admission } from "../admission/admission.ts";
import { isBusy } from "../dial_refusal.ts";
import type { PeerEvent } from "../network.ts";

const backoff = { firstMs: 250, maxMs: 15_000 };
/** How long the higher id waits for the lower one's dial. */
const courtesyMs = 1_000;
/** After this many failed dials, other nodes are asked for the peer's address. */
const findEvery = 3;
/** The same after handshake timeouts, which a proxy at a peer's former address also causes. */
const findBusyEvery = 9;
/** The peer is not dialled meanwhile, and a question to silent nodes could take minutes. */
const findMsMax = 5_000;
/**
 * Most dials at the same time. A peer that answers but does not admit this node in time is busy,
 * perhaps with the dials of a whole group that starts. Then half as many go on, or all fail again.
 */
const dialsMax = 16;
/** One hung peer must not block the dials to all others. */
const dialsMin = 3;

export interface KeepPeers {
  keep(id: NodeId, addresses: readonly string[]): void;
  forget(id: NodeId): void;
  /** Whether a kept peer has this IP address. */
  isAt(ip: string): boolean;
  /**
   * Whether all peers that this node should stay connected to are connected. False if none exist.
   */
  isComplete(): boolean;
  onEvent(event: PeerEvent): void;
  stop(): Promise<void>;
}

interface Kept {
  addresses: readonly string[];
  failures: number;
  timer: ReturnType<typeof setTimeout> | undefined;
  dialling: boolean;
  /** The last dial connected and then timed out, so the peer is probably overloaded. */
  isBusy?: boolean;
}

/** Keeps the connections of one node. `dial` resolves when the peer is admitted. */
export function createKeepPeers(options: {
  readonly self: NodeId;
  readonly dial: (id: NodeId, addresses: readonly string[], signal: AbortSignal) => Promise<void>;
  /** The addresses of a peer as others know them. Never rejects. */
  readonly find: (id: NodeId, signal: AbortSignal) => Promise<readonly string[]>;
  /** Whether the present connection is as good as any that these addresses could give. */
  readonly isConnected: (id: NodeId, addresses: readonly string[]) => boolean;
  readonly admission: Pick<Admission, "connections" | "standing">;
}): KeepPeers {
  const kept = new Map<NodeId, Kept>();
  const stopping = new AbortController();
  const running = new Set<Promise<void>>();
  let dialsNow = dialsMax;

  const retryDelayMs = (failures: number) =>
    backoffMs(failures, backoff) * (0.5 + Math.random() / 2);

  function schedule(id: NodeId, delayMs: number): void {
    const peer = kept.get(id);
    if (peer === undefined || peer.dialling || stopping.signal.aborted) return;
    clearTimeout(peer.timer);
    peer.timer = setTimeout(() => {
      const dialling = attempt(id, peer).finally(() => running.delete(dialling));
      running.add(dialling);
    }, delayMs);
  }

  async function attempt(id: NodeId, peer: Kept): Promise<void> {
    if (stopping.signal.aborted || peer.addresses.length === 0) return;
    if (options.isConnected(id, peer.addresses)) return;
    if (running.size >= dialsNow || isArriving(id, options.admission)) {
      return schedule(id, retryDelayMs(0));
    }
    peer.dialling = true;
    // After any failure the next try comes later. Admission reports refusals itself.
    peer.isBusy = await options.dial(id, peer.addresses, stopping.signal).then(() => {
      dialsNow = Math.min(dialsMax, dialsNow + 1);
      return false;
    }, isBusy);
    if (peer.isBusy) dialsNow = Math.max(dialsMin, Math.ceil(dialsNow / 2));
    const lost = !options.isConnected(id, peer.addresses) && !stopping.signal.aborted;
    const every = peer.isBusy ? findBusyEvery : findEvery;
    if (lost && peer.failures % every === every - 1) await lookFor(id);
    peer.dialling = false;
    const reached = options.isConnected(id, peer.addresses);
    peer.failures = reached ? 0 : peer.failures + 1;
    if (!reached && kept.get(id) === peer) schedule(id, retryDelayMs(peer.failures));
  }

  /** The peer may have moved while it was not connected. */
  async function lookFor(id: NodeId): Promise<void> {
    const signal = AbortSignal.any([stopping.signal, AbortSignal.timeout(findMsMax)]);
    const found = await options.find(id, signal);
    if (found.length === 0) return;
    await options.dial(id, found, stopping.signal).catch(() => undefined); // as above
  }

  /** A new member may relay to those that have not been reached for long. */
  function hurry(): void {
    for (const [id, peer] of kept) {
      if (peer.failures > findEvery && !peer.isBusy) schedule(id, retryDelayMs(2));
    }
  }

  return {
    keep(id, addresses) {
      if (id === options.self) return;
      const known = kept.get(id);
      if (known !== undefined) {
        const changed = known.addresses.join() !== addresses.join();
        known.addresses = addresses;
        if (!changed || options.isConnected(id, addresses)) return;
        known.failures = 0;
        return schedule(id, 0);
      }
      kept.set(id, { addresses, failures: 0, timer: undefined, dialling: false });
      schedule(id, options.self < id ? 0 : courtesyMs * (0.5 + Math.random() / 2));
    },
    forget(id) {
      clearTimeout(kept.get(id)?.timer);
      kept.delete(id);
    },
    isComplete: () => kept.size > 0 && kept.keys().every((id) => options.isConnected(id, [])),
    isAt: (ip) =>
      [...kept.values()].some(({ addresses }) =>
        addresses.some((address) => address.split("/")[2] === ip)
      ),
    onEvent(event) {
      if (event.kind === "admitted" && event.role === "member") return hurry();
      if (event.kind !== "gone") return;
      const peer = kept.get(event.id);
      if (peer === undefined) return;
      peer.failures = 0;
      schedule(event.id, retryDelayMs(options.self < event.id ? 0 : 2));
    },
    async stop() {
      stopping.abort();
      for (const peer of kept.values()) clearTimeout(peer.timer);
      await Promise.allSettled([...running]);
      kept.clear();
    },
  };
}

/** Whether the peer has dialled this node and is not admitted yet. */
function isArriving(
  id: NodeId,
  admission: Pick<Admission, "connections" | "standing">,
): boolean {
  return admission.connections().some((connection) =>
    connection.direction === "inbound" && connection.remotePeer.toString() === id &&
    admission.standing(connection).kind === "pending"
  );
}
