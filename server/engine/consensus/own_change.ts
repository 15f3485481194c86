// Finds the changes in record messages. A member sends its own changes, and may repeat those of
// others. Only its own ones count as votes for lists (voted_changes.ts).

import type { NodeId } from "../../../shared/base/ids.ts";
import { sameBallot } from "../../../shared/consensus/ballot.ts";
import type {
  ConsensusInput,
  ConsensusMessage,
  ConsensusOutput,
} from "../../../shared/consensus/consensus_port.ts";

/**
 * A change that the sender makes now; undefined for other messages. A value that it repeats keeps
 * its stamp, which may come from a clock that has been corrected since.
 */
export function ownChange(from: NodeId, message: ConsensusMessage) {
  const made = changeBy(from, message);
  const { body } = message;
  const isRepeated = body.kind === "accept" && !sameBallot(body.ballot, made?.version ?? null);
  return isRepeated ? undefined : made;
}

function changeBy(from: NodeId, { body }: ConsensusMessage) {
  if (body.kind !== "accept" && body.kind !== "create") return undefined;
  if (body.value?.version[2] !== from) return undefined;
  return { key: body.key, version: body.value.version, stamp: body.value.stamp };
}

/**
 * The sender's own change, if this node accepted it in the step with these outputs. Of rivals that
 * create one key, most are refused: a list must not look for them. @throws never
 */
export function acceptedChange(
  { from, message }: Pick<Extract<ConsensusInput, { kind: "message" }>, "from" | "message">,
  outputs: readonly ConsensusOutput[],
) {
  const made = changeBy(from, message);
  const isAccepted = made !== undefined &&
    outputs.some((output) => output.kind === "send" && output.message.body.kind === "accepted");
  return isAccepted ? made : undefined;
}
