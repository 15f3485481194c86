// The two channels of consensus, "roster" and "record". They carry notices, not requests: if an
// answer is missing, the machine asks again. Record messages for one peer wait for the end of the
// turn of the event loop, and leave together: under load most of their cost is the cost of sending.

import type { NodeId } from "../../../../shared/base/ids.ts";
import {
  controlMessageBytesMax,
  joinedFramesBytesMax,
  recordMessageBytesMax,
} from "../../../../shared/base/limits.ts";
import { isRosterBody } from "../../../../shared/cluster/consensus/consensus.ts";
import type { ConsensusMessage } from "../../../../shared/cluster/consensus/consensus_port.ts";
import {
  decodeRecordMessages,
  RecordBatch,
} from "../../../../shared/cluster/consensus/record_message.ts";
import {
  decodeRosterMessage,
  encodeRosterMessage,
} from "../../../../shared/cluster/consensus/roster_codec.ts";
import type { Network } from "../../../platform/net/network.ts";

const limits = { concurrencyMax: 64, queueMax: 1_024, roles: ["member"] } as const;

/**
 * So many reads leave before the end of the turn. The peer answers them while this node takes the
 * next requests. Else all clients of a busy node would wait for the same message.
 */
const readsPerBatchMax = 10;

/** Gets what arrives: a message, or the reason why bytes are none. */
export interface Receiver {
  message(from: NodeId, message: ConsensusMessage): void;
  bad(from: NodeId, reason: string): void;
}

/**
 * Opens both channels.
 * @returns a function that sends to other nodes and never throws
 */
export function openConsensusChannels(
  network: Pick<Network, "channel">,
  receiver: Receiver,
): (to: NodeId, message: ConsensusMessage) => void {
  const roster = network.channel("roster", { ...limits, messageBytesMax: controlMessageBytesMax });
  const record = network.channel("record", {
    ...limits,
    messageBytesMax: recordMessageBytesMax,
    overTls: "notices",
  });
  roster.handle((from, bytes) => {
    const decoded = decodeRosterMessage(bytes);
    if (decoded.ok) receiver.message(from, decoded.message);
    else receiver.bad(from, decoded.reason);
    return undefined;
  });
  record.handle((from, bytes) => {
    const decoded = decodeRecordMessages(bytes);
    if (!decoded.ok) receiver.bad(from, decoded.reason);
    else for (const message of decoded.messages) receiver.message(from, message);
    return undefined;
  });
  const batches = new Map<NodeId, RecordBatch>();
  const sendAll = () => {
    for (const [to, batch] of batches) record.notify(to, batch.done());
    batches.clear();
  };
  return (to, message) => {
    if (isRosterBody(message.body)) return roster.notify(to, encodeRosterMessage(message));
    if (batches.size === 0) setImmediate(sendAll);
    const batch = batches.get(to) ?? new RecordBatch();
    batches.set(to, batch);
    batch.add(message);
    const hasEnoughReads = message.body.kind === "get" && batch.count >= readsPerBatchMax;
    if (batch.length < joinedFramesBytesMax && !hasEnoughReads) return;
    batches.delete(to);
    record.notify(to, batch.done());
  };
}
