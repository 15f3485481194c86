import assert from "node:assert/strict";
import { asLineage, asNodeId } from "../../../../../../shared/base/ids.ts";
import type { ConsensusOutput } from "../../../../../../shared/cluster/consensus/consensus_port.ts";
import type { RecordBody } from "../../../../../../shared/cluster/consensus/register_message.ts";
import type { Ballot, Value } from "../../../../../../shared/cluster/consensus/value.ts";
import { acceptedChange } from "../../../../../../server/engine/cluster/consensus/own_change.ts";

const maker = asNodeId("A");
const ballot: Ballot = [1, 1, maker, 1];
const key = "key\0a";
const value: Value = {
  version: ballot,
  n: 1,
  stamp: [1, 0],
  deleted: false,
  recent: [ballot],
  body: new Uint8Array(0),
};
const message = (body: RecordBody) => ({ lineage: asLineage(""), epoch: 1, body });
const create = message({ kind: "create", key, ballot, value });
const reply = (body: RecordBody): ConsensusOutput[] => [
  { kind: "send", to: maker, message: message(body) },
];

Deno.test("acceptedChange() counts only a change that was accepted", () => {
  const accepted = reply({ kind: "accepted", key, ballot });
  const refused = reply({ kind: "no", key, ballot, promised: ballot, held: true });
  assert.deepEqual(acceptedChange({ message: create }, accepted)?.version, ballot);
  assert.equal(acceptedChange({ message: create }, refused), undefined);
});
