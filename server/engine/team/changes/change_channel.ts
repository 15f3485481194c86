// Lets a node read another node's change log. A cursor refers to the log of the node that issued
// it, but a gateway or proxy may send the next request anywhere.

import * as v from "valibot";
import { utf8Of } from "../../../../shared/base/bytes.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import type { NodeId } from "../../../../shared/base/ids.ts";
import type { Channel, ChannelLimits } from "../../../platform/net/network.ts";
import { parseJsonAs } from "../../../platform/work/json.ts";
import {
  type ChangeSourcePorts,
  readChanges,
  type SourcePage,
  sourcePage,
  type SourceRequest,
  sourceRequest,
} from "./change_source.ts";

/** The limits of the channel on which nodes read each other's change logs. */
export const changeChannelLimits: ChannelLimits = {
  messageBytesMax: 1.75 * 2 ** 20,
  concurrencyMax: 32,
  queueMax: 1_024,
  roles: ["member"],
};

/** Reads a page from a peer's log. @throws as Channel.request(); {SkyringError} not_ready */
export type ReadPeerChanges = (
  peer: NodeId,
  request: SourceRequest,
  signal: AbortSignal,
) => Promise<SourcePage | null>;

const timeoutMs = 15_000;
const reply = v.union([v.object({ page: sourcePage }), v.object({ error: v.string() })]);

/** Serves this node's log on a channel, and returns the function that reads a peer's. */
export function connectChangeChannel(channel: Channel, ports: ChangeSourcePorts): ReadPeerChanges {
  channel.handle(async (_from, bytes) => {
    try {
      return encode({ page: await readChanges(ports, decode(sourceRequest, bytes)) });
    } catch (error) {
      if (!(error instanceof SkyringError)) throw error;
      return encode({ error: error.message });
    }
  });
  return async (peer, request, signal) => {
    const bytes = await channel.request(peer, encode(request), { timeoutMs, signal });
    const response = decode(reply, bytes);
    if ("page" in response) return response.page;
    throw new SkyringError("not_ready", response.error, { retriable: true });
  };
}

function encode(message: SourceRequest | v.InferOutput<typeof reply>): Uint8Array {
  return utf8Of(JSON.stringify(message));
}

function decode<Message>(schema: v.GenericSchema<unknown, Message>, bytes: Uint8Array): Message {
  const message = parseJsonAs(schema, bytes);
  if (message !== undefined) return message;
  throw new SkyringError("bad_message", "Cannot read changes: a peer sent a malformed message");
}
