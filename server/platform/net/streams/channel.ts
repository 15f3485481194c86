// Channels: messages with replies over one long-lived stream per peer and direction. The asking
// side opens the stream, and the replies return on it. When a stream fails, its requests fail
// (unreachable). The next request opens a new one, after a growing delay.
//
// Both sides limit the size of messages, the requests handled at once per peer, and the queue. More
// requests wait in the peer's stream. When the queue is full, request() fails with busy and
// notify() drops its message.

import { assert } from "../../../../shared/base/assert.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import type { NodeId } from "../../../../shared/base/ids.ts";
import { createFrameGatherer, encodeFrame, type Frame } from "../../../../shared/peer/frame.ts";
import type { Caller } from "../../../../shared/peer/caller.ts";
import { type ByteStream, Link } from "../../../../shared/peer/link.ts";
import { channelProtocol } from "../../../../shared/peer/protocol.ts";
import type { Channel, ChannelHandler, ChannelLimits, RequestOptions } from "../network.ts";
import { createDemandLinks, heavyBytes } from "./demand_links.ts";
import type { PeerTurns } from "./peer_turns.ts";
import type { StreamPort } from "../stream_port.ts";
import type { PeerTiming, ReplyDeadline } from "../../../../shared/peer/peer_timing.ts";

const frameKind = { request: 1, reply: 2, notify: 3, failed: 4 } as const;
/** While a stream is replaced, the old and the new one exist. */
const streamsPerConnectionMax = 4;
const idCount = 2 ** 32;

/** A channel that its owner can end. */
export interface OwnedChannel extends Channel {
  stop(): void;
}

/** Opens a channel over the host's streams. */
export function createChannel(options: {
  readonly streams: StreamPort;
  readonly group: string;
  readonly name: string;
  readonly limits: ChannelLimits;
  /** All channels of a node share it. */
  readonly turns: PeerTurns;
  readonly onFailure?: (error: unknown) => void;
}): OwnedChannel {
  const { name, limits, streams } = options;
  const { timing } = streams;
  const protocol = channelProtocol(options.group, name);
  const onFailure = options.onFailure ?? (() => {});
  const servers = new Set<Link>();
  let handler: ChannelHandler | undefined;

  const links = createDemandLinks({
    streams,
    protocol,
    attach: (peer, stream) => attachAsker(stream, { name, peer, limits, timing }),
  });
  function count(peer: NodeId, { length }: Uint8Array): void {
    if (limits.overTls === undefined) return;
    const mayQueue = limits.overTls === "notices" && timing.distanceMs(peer) > 0 &&
      streams.firstHop?.(peer) !== undefined;
    links.count(peer, mayQueue ? heavyBytes : length);
  }
  streams.accept(protocol, {
    roles: limits.roles,
    strangers: false,
    streamsPerConnectionMax,
    overTls: limits.overTls !== undefined,
    isOneWay: limits.overTls === "notices",
  }, (stream, caller) => {
    const link = attachAnswerer(stream, {
      caller,
      limits,
      turns: options.turns,
      handle: (from, message) => handler?.(from, message),
      onFailure,
      onClosed: () => servers.delete(link),
    });
    servers.add(link);
  });

  return {
    name,
    handle(newHandler) {
      assert(handler === undefined, `channel ${name} has one handler`);
      handler = newHandler;
    },
    async request(to, message, requestOptions) {
      judgeSize(message, { name, limits });
      count(to, message);
      const asker = links.peek(to) ??
        await within(links.get(to), { name, to, requestOptions, timing });
      const reply = await asker.ask(message, requestOptions);
      count(to, reply);
      return reply;
    },
    notify(to, message) {
      judgeSize(message, { name, limits });
      count(to, message);
      const open = links.peek(to);
      if (open !== undefined) return void open.tell(message);
      links.get(to).then((asker) => asker.tell(message)).catch((error) => {
        // The peer is away, and notify() gives no guarantee.
        if (!(error instanceof SkyringError)) onFailure(error);
      });
    },
    stop() {
      links.stop();
      for (const link of [...servers]) link.close("stopping");
    },
  };
}

function judgeSize(message: Uint8Array, channel: { name: string; limits: ChannelLimits }): void {
  if (message.length <= channel.limits.messageBytesMax) return;
  throw new SkyringError(
    "too_large",
    `Cannot send ${message.length} bytes on channel ${channel.name}: the limit is ` +
      `${channel.limits.messageBytesMax} bytes`,
    { data: { bytes: message.length, max: channel.limits.messageBytesMax } },
  );
}

/** Waits for a promise until the request's deadline. @throws {SkyringError} timeout */
async function within<T>(
  promise: Promise<T>,
  request: {
    name: string;
    to: NodeId;
    requestOptions: RequestOptions;
    timing: PeerTiming;
    progress?: Omit<ReplyDeadline, "workMs">;
  },
): Promise<T> {
  const { promise: late, reject } = Promise.withResolvers<never>();
  const fail = () => reject(timeout(request.name, request.to));
  const deadline = { workMs: request.requestOptions.timeoutMs, ...request.progress };
  const cancel = request.timing.onOverdue(request.to, deadline, fail);
  request.requestOptions.signal?.addEventListener("abort", fail, { once: true });
  try {
    if (request.requestOptions.signal?.aborted) fail();
    return await Promise.race([promise, late]);
  } finally {
    cancel();
    request.requestOptions.signal?.removeEventListener("abort", fail);
  }
}

interface Asker {
  ask(message: Uint8Array, options: RequestOptions): Promise<Uint8Array>;
  tell(message: Uint8Array): void;
  close(reason: string): void;
  /** Closes after the last running request. The peer accepts few streams at once. */
  retire(): void;
  readonly open: boolean;
}

/** The asking side of one stream. */
function attachAsker(
  stream: ByteStream,
  options: {
    readonly name: string;
    readonly peer: NodeId;
    readonly limits: ChannelLimits;
    readonly timing: PeerTiming;
  },
): Asker {
  const { name, peer, limits, timing } = options;
  const waiting = new Map<number, PromiseWithResolvers<Uint8Array>>();
  let nextId = 0;
  let unansweredBytes = 0;
  let retired = false;

  function onFrame(frame: Frame): boolean {
    const waiter = waiting.get(frame.id);
    waiting.delete(frame.id);
    // Without a waiter, the caller has given up this request.
    if (frame.kind === frameKind.reply) waiter?.resolve(frame.payload);
    else if (frame.kind === frameKind.failed) waiter?.reject(failed(name, peer));
    else return false;
    return true;
  }
  const link = new Link(stream, {
    sink: createFrameGatherer({ onFrame }),
    payloadBytesMax: limits.messageBytesMax,
    queueMax: limits.queueMax,
    onClosed(reason) {
      for (const waiter of waiting.values()) waiter.reject(lost(name, peer, reason));
      waiting.clear();
    },
  });

  async function ask(message: Uint8Array, request: RequestOptions): Promise<Uint8Array> {
    const id = nextId;
    nextId = (nextId + 1) % idCount;
    const waiter = Promise.withResolvers<Uint8Array>();
    // Running requests use memory too, so they have the same limit as queued ones.
    const room = waiting.size < Math.max(limits.queueMax, limits.concurrencyMax);
    const sent = room &&
      link.send(encodeFrame({ kind: frameKind.request, id, payload: message }));
    if (!sent) throw link.open ? busy(name, peer) : lost(name, peer, "closed");
    waiting.set(id, waiter);
    const progress = {
      sentBytes: unansweredBytes += message.length,
      isProgressing: watchReplies(link),
    };
    try {
      return await within(waiter.promise, {
        name,
        to: peer,
        requestOptions: request,
        timing,
        progress,
      });
    } finally {
      waiting.delete(id);
      unansweredBytes -= message.length;
      if (retired) retire();
    }
  }

  function retire(): void {
    retired = true;
    if (waiting.size === 0) link.close("another stream took its place");
  }

  return {
    ask,
    tell: (message) => {
      link.send(encodeFrame({ kind: frameKind.notify, id: 0, payload: message }));
    },
    close: (reason) => link.close(reason),
    retire,
    get open() {
      return link.open;
    },
  };
}

/**
 * Returns a function that reports whether a partly received reply is still arriving, that is,
 * whether more bytes have come in since the function's previous call.
 */
function watchReplies(link: Link): () => boolean {
  let seen = link.bytesIn;
  return () => {
    const hasMoved = link.bytesIn > seen;
    seen = link.bytesIn;
    return hasMoved && link.isMidFrame;
  };
}

/** The answering side of one stream. */
function attachAnswerer(stream: ByteStream, options: {
  readonly caller: Caller;
  readonly limits: ChannelLimits;
  readonly turns: PeerTurns;
  readonly handle: ChannelHandler;
  readonly onFailure: (error: unknown) => void;
  readonly onClosed: () => void;
}): Link {
  const { caller, limits, turns } = options;
  const pending: Frame[] = [];
  let running = 0;
  let resting = false;

  /** Messages that arrived before the pause wait here; at most one window of them. */
  function onFrame(frame: Frame): boolean {
    if (frame.kind !== frameKind.request && frame.kind !== frameKind.notify) return false;
    pending.push(frame);
    next();
    if (pending.length > 0) link.pause();
    return true;
  }

  function next(): void {
    while (running < limits.concurrencyMax && !resting) {
      const [frame] = pending;
      if (frame === undefined) return link.resume();
      resting = turns.rest(caller.id, () => {
        resting = false;
        next();
      });
      if (resting) return;
      pending.shift();
      running += 1;
      void run(frame).finally(() => {
        running -= 1;
        next();
      });
    }
  }

  async function run(frame: Frame): Promise<void> {
    try {
      const reply = await turns.run(caller.id, () => options.handle(caller.id, frame.payload));
      if (frame.kind !== frameKind.request || reply === undefined) return;
      const tooLarge = reply.length > limits.messageBytesMax;
      if (tooLarge) {
        throw new RangeError(`Cannot reply with ${reply.length} bytes: the message is too large`);
      }
      answer(encodeFrame({ kind: frameKind.reply, id: frame.id, payload: reply }));
    } catch (error) {
      options.onFailure(error);
      if (frame.kind !== frameKind.request) return;
      answer(encodeFrame({ kind: frameKind.failed, id: frame.id, payload: new Uint8Array(0) }));
    }
  }

  function answer(frame: Uint8Array): void {
    if (!link.send(frame)) link.close("the peer has stopped reading replies");
  }

  const link = new Link(stream, {
    sink: createFrameGatherer({ onFrame }),
    payloadBytesMax: limits.messageBytesMax,
    // All running requests can queue a reply. A full queue means that the peer does not read.
    queueMax: limits.queueMax + limits.concurrencyMax,
    onClosed: options.onClosed,
  });
  return link;
}

function timeout(name: string, peer: NodeId): SkyringError {
  return new SkyringError(
    "timeout",
    `Timed out waiting for ${peer} on channel ${name}`,
    {
      data: { peer, channel: name },
      retriable: true,
    },
  );
}

function busy(name: string, peer: NodeId): SkyringError {
  const message = `Cannot queue request to ${peer} on channel ${name}: the queue is full`;
  return new SkyringError("busy", message, { data: { peer, channel: name }, retriable: true });
}

function lost(name: string, peer: NodeId, reason: string): SkyringError {
  return new SkyringError("unreachable", `Cannot reach ${peer} on channel ${name}: ${reason}`, {
    data: { peer, channel: name, reason },
    retriable: true,
  });
}

function failed(name: string, peer: NodeId): SkyringError {
  return new SkyringError(
    "unavailable",
    `Cannot complete request on channel ${name}: ${peer} reported an error`,
    {
      data: { peer, channel: name },
      retriable: true,
    },
  );
}
