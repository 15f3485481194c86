// Finds the changes in record messages. A member sends its own changes, and may repeat those of
// others. Listings need both, since a repeated value may include a change of the sender.

import type { NodeId } from "../../../../shared/base/ids.ts";
import type {
  ConsensusInput,
  ConsensusMessage,
  ConsensusOutput,
} from "../../../../shared/cluster/consensus/consensus_port.ts";

/**
 * A change that the sender has made since its start; undefined for other messages. A value of an
 * earlier start keeps its stamp when it is repeated, though the clock may have been corrected: a
 * node starts again when its clock is set far back.
 */
export function ownChange(from: NodeId, message: ConsensusMessage) {
  const made = changeBy(from, message);
  const { body } = message;
  const isOfEarlierStart = body.kind === "accept" && body.ballot[3] !== made?.version[3];
  return isOfEarlierStart ? undefined : made;
}

function changeBy(from: NodeId, { body }: ConsensusMessage) {
  if (body.kind !== "accept" && body.kind !== "create") return undefined;
  if (body.value?.version[2] !== from) return undefined;
  return { key: body.key, version: body.value.version, stamp: body.value.stamp };
}

/**
 * The proposed value, if this node accepted it in the step with these outputs. Of rivals that
 * create one key, most are refused: a list must not look for them. @throws never
 */
export function acceptedChange(
  { message: { body } }: Pick<Extract<ConsensusInput, { kind: "message" }>, "message">,
  outputs: readonly ConsensusOutput[],
) {
  if (body.kind !== "accept" && body.kind !== "create" || body.value === null) return undefined;
  const isAccepted = outputs.some((output) =>
    output.kind === "send" && output.message.body.kind === "accepted"
  );
  return isAccepted ? { key: body.key, version: body.value.version } : undefined;
}
