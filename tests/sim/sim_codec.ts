// Sends some messages of every run through the real codecs. Simulated nodes exchange objects, but
// real peers would refuse a message with an unknown field.

import { isDeepStrictEqual } from "node:util";
import type { ConsensusMessage } from "../../shared/cluster/consensus/consensus_port.ts";
import {
  decodeRecordMessages,
  RecordBatch,
} from "../../shared/cluster/consensus/record_message.ts";
import {
  decodeRosterMessage,
  encodeRosterMessage,
} from "../../shared/cluster/consensus/roster_codec.ts";

const rosterKinds: ReadonlySet<string> = new Set(["hello", "rosters", "want", "meet"]);

/** Why a message would not arrive unchanged; undefined when it would. @throws never */
export function codecFault(message: ConsensusMessage): string | undefined {
  const { kind } = message.body;
  const isRoster = rosterKinds.has(kind) || kind.startsWith("r-");
  const decoded = isRoster ? decodeRosterMessage(encodeRosterMessage(message)) : coded(message);
  if (!decoded.ok) return `${kind} would be refused: ${decoded.reason}`;
  return isDeepStrictEqual(decoded.message, message) ? undefined : `${kind} arrives otherwise`;
}

function coded(message: ConsensusMessage) {
  const batch = new RecordBatch();
  batch.add(message);
  const decoded = decodeRecordMessages(batch.done());
  return decoded.ok ? { ok: true, message: decoded.messages[0] } as const : decoded;
}
