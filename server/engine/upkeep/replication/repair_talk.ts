// The "repair" channel between members. Owners confirm their copies, nodes are told to heal, and a
// collector asks for running pushes. shared/upkeep/replication/repair_message.ts defines the
// messages.

import type { NodeId } from "../../../../shared/base/ids.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { repairMessageBytesMax } from "../../../../shared/base/limits.ts";
import {
  decodeRepairReply,
  decodeRepairRequest,
  encodeRepairReply,
  encodeRepairRequest,
  type RepairReply,
  type RepairRequest,
} from "../../../../shared/upkeep/replication/repair_message.ts";
import type { Channel } from "../../../platform/net/network.ts";

/** The limits are low, because owners read and hash blocks for an answer. */
export const repairChannelLimits = {
  messageBytesMax: repairMessageBytesMax,
  concurrencyMax: 2,
  queueMax: 64,
  roles: ["member"],
} as const;

const requestTimeoutMs = 8_000;

/** Sends questions to members, and answers theirs. */
export interface RepairTalk {
  /** @returns the answer, or undefined when none comes in time; throws never */
  ask<Kind extends RepairRequest["kind"]>(
    peer: NodeId,
    request: Extract<RepairRequest, { kind: Kind }>,
    signal?: AbortSignal,
  ): Promise<RepairReply | undefined>;
  /** Sets the function that answers other members; undefined means no answer. */
  answer(handler: (request: RepairRequest) => Promise<RepairReply | undefined>): void;
}

/** Creates the talk over a channel. @throws never */
export function createRepairTalk(channel: Channel): RepairTalk {
  return {
    ask: async (peer, request, signal) => {
      try {
        const options = { timeoutMs: requestTimeoutMs, signal };
        const bytes = await channel.request(peer, encodeRepairRequest(request), options);
        return decodeRepairReply(bytes);
      } catch (error) {
        if (error instanceof SkyringError || signal?.aborted) return undefined;
        throw error;
      }
    },
    answer: (handler) =>
      channel.handle(async (_from, message) => {
        let request: RepairRequest;
        try {
          request = decodeRepairRequest(message);
        } catch (error) {
          if (error instanceof SkyringError) return undefined; // the asker gets no answer
          throw error;
        }
        const reply = await handler(request);
        return reply && encodeRepairReply(reply);
      }),
  };
}
