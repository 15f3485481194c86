// One outgoing link per peer. It opens at the first use, and again after a failure with a growing
// delay. When there is a better route, a new link opens and then replaces the old one. Requests on
// the old one still finish. Channels and the block client use it; `T` is their type of link.

import { backoffMs } from "../../../../shared/base/backoff.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import type { NodeId } from "../../../../shared/base/ids.ts";
import type { ByteStream } from "../../../../shared/peer/link.ts";
import { waitFor } from "../../../../shared/peer/wait.ts";
import type { StreamPort } from "../stream_port.ts";
import { unlessStalled } from "./timing_driver.ts";

/** Timeouts for opening a stream: without any data from the peer, and in total. */
const openLimits = { stallMs: 10_000, msMax: 90_000 } as const;
const backoff = { firstMs: 50, maxMs: 5_000 };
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
  failures: number;
  notBefore: number;
}

export interface PeerLinkOptions<T> {
  readonly streams: StreamPort;
  readonly protocol: string;
  readonly attach: (peer: NodeId, stream: ByteStream) => T;
}

/** Links of one protocol to many peers, over their libp2p connections. */
export function createPeerLinks<T extends Closable>(options: PeerLinkOptions<T>): PeerLinks<T> {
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
    const route = options.streams.route?.(peer);
    if (route !== undefined && route !== slot.route && slot.opening === undefined) {
      slot.opening = open(peer, slot);
      slot.opening.catch(() => undefined); // then the next request opens a link
    }
    return slot.link;
  }

  async function open(peer: NodeId, slot: Slot<T>): Promise<T> {
    const route = options.streams.route?.(peer);
    try {
      const stream = await openStream(options, { peer, stopped: stopping.signal });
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
      slot.opening = undefined;
    }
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
      const slot = slots.get(peer) ?? { failures: 0, notBefore: 0 };
      if (slot.opening !== undefined) return slot.opening;
      if (!options.streams.reachable(peer)) return Promise.reject(unreachable(peer));
      if (Date.now() < slot.notBefore) return Promise.reject(unreachable(peer));
      slots.set(peer, slot);
      return slot.opening = open(peer, slot);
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
  { peer, stopped }: { readonly peer: NodeId; readonly stopped: AbortSignal },
): Promise<ByteStream> {
  return unlessStalled({ timing: streams.timing, peer, baseMs: openLimits.stallMs }, (stalled) => {
    const signal = AbortSignal.any([stopped, stalled, AbortSignal.timeout(openLimits.msMax)]);
    return streams.open(peer, protocol, signal);
  });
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
