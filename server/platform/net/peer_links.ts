// One outgoing link per peer. It opens at the first use, and again after a failure with a growing
// delay. When there is a better route, a new link opens and then replaces the old one. Requests on
// the old one still finish. Channels and the block client use it; `T` is their type of link.
//
// A hasty link begins without TLS, because new connections take time. It looks for a better route
// only when it is used often. Any other link begins without TLS if that takes long, as it does
// behind a firewall, and moves when TLS is there.

import { backoffMs } from "../../../shared/base/backoff.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import type { NodeId } from "../../../shared/base/ids.ts";
import type { ByteStream } from "../../../shared/peer/link.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import { within } from "../work/until_aborted.ts";
import type { StreamPort } from "./stream_port.ts";
import { unlessStalled } from "./timing_driver.ts";

/** Timeouts for opening a stream: without any data from the peer, and in total. */
const openLimits = { stallMs: 10_000, msMax: 90_000 } as const;
/** Behind a router TLS never comes, and a vote must not wait long for that. */
const tlsWaitMsDefault = 50;
const backoff = { firstMs: 50, maxMs: 5_000 };
/** A hasty link moves to the best route after so many uses, each soon after the one before. */
const busyUses = 8;
const busyGapMs = 1_000;
/** A replaced link may still have notices to send. */
const retireMs = 1_000;

/** Something that wraps a stream and can end. */
export interface Closable {
  close(reason: string): void;
  /** Called when a better link has taken its place: closes after the last running request. */
  retire?(): void;
  readonly open: boolean;
}

export interface PeerLinks<T extends Closable> {
  /** The open link, or a new one. @throws {SkyringError} unreachable, stopped */
  get(peer: NodeId): Promise<T>;
  /** The link if it is open. */
  peek(peer: NodeId): T | undefined;
  stop(): void;
}

interface Slot<T> {
  link?: T;
  route?: object | undefined;
  opening?: Promise<T> | undefined;
  /** The first link, which may be there before `opening` has ended. */
  first?: Promise<T> | undefined;
  failures: number;
  notBefore: number;
  /** Uses that a hasty link still needs before it moves, and the time of the last one. */
  usesLeft: number;
  usedAt: number;
}

/** Links of one protocol to many peers. */
export function createPeerLinks<T extends Closable>(options: {
  readonly streams: StreamPort;
  readonly protocol: string;
  /** Whether the links are hasty. */
  readonly isHasty?: boolean;
  /** So long the first request of any other link waits for TLS. */
  readonly tlsWaitMs?: number;
  readonly attach: (peer: NodeId, stream: ByteStream) => T;
}): PeerLinks<T> {
  const slots = new Map<NodeId, Slot<T>>();
  const stopping = new AbortController();

  options.streams.onPeer((event) => {
    if (event.kind === "gone") {
      slots.get(event.id)?.link?.close("peer is gone");
      slots.delete(event.id);
    } else if (event.kind === "admitted") slots.delete(event.id);
  });

  /** The open link. It serves until the one over a better route is there. */
  function peek(peer: NodeId): T | undefined {
    const slot = slots.get(peer);
    if (!slot?.link?.open) return undefined;
    if (slot.usesLeft > 0 && !isBusy(slot)) return slot.link;
    const route = options.streams.route?.(peer, options.protocol);
    if (route !== undefined && route !== slot.route && slot.opening === undefined) {
      slot.opening = open(peer, slot);
      slot.opening.catch(() => undefined); // then the next request opens a link
    }
    return slot.link;
  }

  async function open(peer: NodeId, slot: Slot<T>): Promise<T> {
    const isHasty = options.isHasty === true && !slot.link?.open;
    const route = isHasty ? undefined : options.streams.route?.(peer, options.protocol);
    slot.usesLeft = isHasty ? busyUses : 0;
    try {
      const stream = await openStream(options, { peer, isHasty, stopped: stopping.signal });
      const link = options.attach(peer, stream);
      const old = slot.link;
      if (old?.open) void waitFor(retireMs, stopping.signal).then(() => old.retire?.());
      slot.link = link;
      slot.failures = 0;
      return link;
    } catch (error) {
      if (slot.link?.open) return slot.link;
      slot.failures += 1;
      const wait = backoffMs(slot.failures, backoff);
      slot.notBefore = Date.now() + wait * (0.5 + Math.random() / 2);
      throw unreachable(peer, error);
    } finally {
      slot.route = route; // even without a new link, so that it is tried once
      slot.opening = slot.first = undefined;
    }
  }

  /** The link of `opening`, or one without TLS that serves until then. */
  async function firstLink(peer: NodeId, slot: Slot<T>, opening: Promise<T>): Promise<T> {
    if (options.isHasty || !options.streams.triesTls?.(peer, options.protocol)) {
      return await opening;
    }
    const link = await within(opening, options.tlsWaitMs ?? tlsWaitMsDefault);
    if (link !== undefined) return link;
    const stream = await openStream(options, { peer, isHasty: true, stopped: stopping.signal })
      .catch(() => undefined); // `opening` tells the error
    if (stream === undefined || slot.opening !== opening) {
      stream?.abort(new Error("Closing stream: another stream to this peer is already open"));
      return await opening;
    }
    return slot.link = options.attach(peer, stream);
  }

  return {
    get(peer) {
      if (stopping.signal.aborted) {
        return Promise.reject(
          new SkyringError("stopped", "Cannot open stream: the node is stopping"),
        );
      }
      const present = peek(peer);
      if (present !== undefined) return Promise.resolve(present);
      const slot = slots.get(peer) ?? { failures: 0, notBefore: 0, usesLeft: 0, usedAt: 0 };
      if (slot.opening !== undefined) return slot.first ?? slot.opening;
      if (!options.streams.reachable(peer)) return Promise.reject(unreachable(peer));
      if (Date.now() < slot.notBefore) return Promise.reject(unreachable(peer));
      slots.set(peer, slot);
      slot.opening = open(peer, slot);
      return slot.first = firstLink(peer, slot, slot.opening);
    },
    peek,
    stop() {
      stopping.abort();
      for (const slot of slots.values()) slot.link?.close("stopping");
      slots.clear();
    },
  };
}

function openStream(
  { streams, protocol }: { readonly streams: StreamPort; readonly protocol: string },
  { peer, isHasty, stopped }: {
    readonly peer: NodeId;
    readonly isHasty: boolean;
    readonly stopped: AbortSignal;
  },
): Promise<ByteStream> {
  return unlessStalled({ timing: streams.timing, peer, baseMs: openLimits.stallMs }, (stalled) => {
    const signal = AbortSignal.any([stopped, stalled, AbortSignal.timeout(openLimits.msMax)]);
    return streams.open(peer, protocol, signal, isHasty);
  });
}

/** Counts a use of a hasty link. */
function isBusy(slot: Slot<unknown>): boolean {
  const now = Date.now();
  slot.usesLeft = now - slot.usedAt < busyGapMs ? slot.usesLeft - 1 : busyUses;
  slot.usedAt = now;
  return slot.usesLeft === 0;
}

function unreachable(peer: NodeId, cause?: unknown): SkyringError {
  return new SkyringError(
    "unreachable",
    `Cannot open stream to ${peer}: the node cannot be reached`,
    {
      data: { peer },
      cause,
      retriable: true,
    },
  );
}
