// Questions to other nodes of the Chord ring, each with a deadline. A node that is not connected is
// dialled at the addresses that came with its name, so the ring needs no other list of members.

import { SkyringError } from "../../../../shared/base/errors.ts";
import type { NodeId } from "../../../../shared/base/ids.ts";
import { chordAskMs, chordMessageBytesMax } from "../../../../shared/base/chord_limits.ts";
import {
  type ChordReply,
  type ChordRequest,
  decodeChordReply,
  encodeChord,
} from "../../../../shared/cluster/chord/chord_message.ts";
import type { Contact } from "../../../../shared/cluster/chord/member.ts";
import type { Channel, ChannelLimits, Network } from "../../../platform/net/network.ts";

/** Limits of the channel "chord". A tab may look up keys, too. */
export const chordChannelLimits: ChannelLimits = {
  messageBytesMax: chordMessageBytesMax,
  concurrencyMax: 8,
  queueMax: 64,
  roles: ["member", "tab"],
};

export interface ChordCalls {
  /** Questions, notices and answers that this node has sent. */
  readonly sent: number;
  /** The answer; null if the node gave none in time or is not on the ring. @throws never */
  ask(to: Contact, request: ChordRequest): Promise<Exclude<ChordReply, { kind: "absent" }> | null>;
  /** Sends a notice, if the node is connected. @throws never */
  tell(to: Contact, notice: ChordRequest): void;
}

/** @throws never */
export function createChordCalls({ channel, network, stopped, answer, onBadReply }: {
  readonly channel: Channel;
  readonly network: Pick<Network, "connected" | "dial">;
  /** Ends all questions. */
  readonly stopped: AbortSignal;
  /** Answers the questions of others; undefined for a notice. */
  readonly answer: (from: NodeId, bytes: Uint8Array) => Uint8Array | undefined;
  readonly onBadReply: (from: string, reason: string) => void;
}): ChordCalls {
  const reach = async ({ peer, addresses }: Contact, signal: AbortSignal) => {
    if (peer === null || network.connected().includes(peer)) return;
    for (const address of addresses) {
      try {
        await network.dial(address, signal);
        return;
      } catch (error) {
        if (!(error instanceof SkyringError) || signal.aborted) throw error;
      }
    }
  };
  let sent = 0;
  channel.handle((from, bytes) => {
    const reply = answer(from, bytes);
    if (reply !== undefined) sent += 1;
    return reply;
  });
  return {
    get sent() {
      return sent;
    },
    async ask(to, request) {
      if (to.peer === null || stopped.aborted) return null;
      const signal = AbortSignal.any([stopped, AbortSignal.timeout(chordAskMs)]);
      try {
        await reach(to, signal);
        sent += 1;
        const options = { timeoutMs: chordAskMs, signal: stopped };
        const reply = decodeChordReply(
          await channel.request(to.peer, encodeChord(request), options),
        );
        return reply.kind === "absent" ? null : reply;
      } catch (error) {
        if (error instanceof SkyringError) {
          if (error.code === "bad_message") onBadReply(to.peer, error.message);
          return null;
        }
        if (signal.aborted) return null;
        throw error;
      }
    },
    tell: ({ peer }, notice) => {
      if (peer === null) return;
      sent += 1;
      channel.notify(peer, encodeChord(notice));
    },
  };
}
