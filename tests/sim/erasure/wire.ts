// The network between simulated processes: streams for the real block protocol, and a channel for
// the requests of upkeep. Everything arrives after a random delay, and a kill cuts it.

import type { Uint8ArrayList } from "uint8arraylist";
import { SkyringError } from "../../../shared/base/errors.ts";
import type { NodeId } from "../../../shared/base/ids.ts";
import type { Prng } from "../../../shared/base/prng.ts";
import type { ByteStream, StreamListener } from "../../../shared/peer/link.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import type { Channel, ChannelHandler } from "../../../server/platform/net/network.ts";
import type { StreamPort } from "../../../server/platform/net/stream_port.ts";
import { createTimingDriver } from "../../../server/platform/net/streams/timing_driver.ts";

/** What one process has of the network. */
export interface Socket {
  readonly streams: StreamPort;
  readonly channel: Channel;
  close(): void;
}

interface Listening {
  readonly ends: Set<StreamEnd>;
  accept?: Parameters<StreamPort["accept"]>[2];
  answer?: ChannelHandler;
}

/** Connects the processes that run. */
export class Wire {
  readonly #prng: Prng;
  readonly #listening = new Map<NodeId, Listening>();

  constructor(prng: Prng) {
    this.#prng = prng;
  }

  /** Milliseconds for one message. A few take long. */
  delay(): number {
    return this.#prng.between(1, this.#prng.chance(0.03) ? 900 : 40);
  }

  /** Puts a process on the network. */
  open(self: NodeId): Socket {
    const own: Listening = { ends: new Set() };
    this.#listening.set(self, own);
    const isOn = () => this.#listening.get(self) === own;
    const reach = async (peer: NodeId) => {
      await waitFor(this.delay());
      const other = this.#listening.get(peer);
      if (other !== undefined && isOn()) return other;
      throw new SkyringError("unreachable", `Cannot reach ${peer}: it is dead`, {
        retriable: true,
      });
    };
    const timing = createTimingDriver((probe) =>
      reach(probe.peer).then(
        () => timing.answered(probe, performance.now()),
        () => timing.reset(probe.peer, { isConnected: false }),
      )
    );
    const streams: StreamPort = {
      timing,
      reachable: (peer) => this.#listening.has(peer),
      open: async (peer) => {
        const other = await reach(peer);
        if (timing.roundTrip(peer) === undefined) timing.reset(peer, { isConnected: true });
        const [near, far] = StreamEnd.pair(() => this.delay());
        own.ends.add(near);
        other.ends.add(far);
        other.accept?.(far as unknown as ByteStream, { id: self, role: "member" });
        return near as unknown as ByteStream;
      },
      accept: (_protocol, _options, handler) => own.accept = handler,
      onPeer: () => undefined,
    };
    const channel: Channel = {
      name: "repair",
      request: async (peer, message) => {
        const other = await reach(peer);
        // A process that dies meanwhile never answers.
        const reply = await Promise.race([other.answer?.(self, message), waitFor(15_000)]);
        await reach(peer);
        return reply ?? new Uint8Array(0);
      },
      notify: () => undefined,
      handle: (handler) => void (own.answer = handler),
    };
    const close = () => {
      this.#listening.delete(self);
      for (const end of own.ends) end.abort();
    };
    return { streams, channel, close };
  }
}

/** As much of a stream as a link uses. Bytes keep their order. */
class StreamEnd extends EventTarget {
  status = "open";
  readonly readStatus = "readable";
  readonly writeStatus = "writable";
  readonly writeBufferLength = 0;
  readonly writableNeedsDrain = false;
  #other: StreamEnd = this;
  #listener: StreamListener | undefined;
  #sent: Promise<unknown> = Promise.resolve();
  #delay: () => number = () => 0;

  static pair(delay: () => number): readonly [StreamEnd, StreamEnd] {
    const [one, other] = [new StreamEnd(), new StreamEnd()];
    [one.#other, other.#other, one.#delay, other.#delay] = [other, one, delay, delay];
    return [one, other];
  }

  listen(listener: StreamListener): void {
    this.#listener = listener;
  }

  send(list: Uint8ArrayList): boolean {
    const bytes = list.slice();
    this.#after(() => this.#other.#listener?.onBytes(bytes));
    return true;
  }

  pause(): void {}

  resume(): void {}

  abort(): void {
    if (this.status !== "open") return;
    this.status = "closed";
    this.dispatchEvent(new Event("close"));
    this.#after(() => this.#other.abort());
  }

  #after(arrive: () => void): void {
    this.#sent = Promise.all([this.#sent, waitFor(this.#delay())]).then(arrive);
  }
}
