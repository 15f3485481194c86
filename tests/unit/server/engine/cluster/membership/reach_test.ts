import assert from "node:assert/strict";
import { SkyringError } from "../../../../../../shared/base/errors.ts";
import { asNodeId } from "../../../../../../shared/base/ids.ts";
import { createReach } from "../../../../../../server/engine/cluster/membership/reach.ts";

const peer = asNodeId("12D3KooWTestNodeA");
const turn = () => new Promise((resolve) => setTimeout(resolve, 0));

Deno.test("createReach() leaves out a member that stays silent, and asks it again until it answers", async () => {
  let now = 0;
  let asked = 0;
  let error: SkyringError | undefined = new SkyringError("timeout", "no answer");
  let isStalled = false;
  const timing = { onStall: () => () => {}, isStalled: () => isStalled };
  const reach = createReach(() => now, { timing, reachable: () => true });
  const ask = () => {
    asked++;
    return error === undefined ? Promise.resolve() : Promise.reject(error);
  };
  assert.deepEqual([reach.isSilent(peer), reach.isCut(peer)], [false, false]);
  reach.doubt(peer, ask);
  assert.deepEqual([reach.isSilent(peer), reach.isCut(peer)], [true, false]);
  await turn();
  assert.ok(!reach.isCut(peer), "its bytes still arrive");
  isStalled = true;
  assert.deepEqual([reach.isSilent(peer), reach.isCut(peer)], [true, true]);
  reach.doubt(peer, ask);
  assert.equal(asked, 1, "it is asked already");
  error = undefined;
  now = 60_000;
  assert.ok(reach.isCut(peer), "until it answers");
  await turn();
  assert.deepEqual([reach.isSilent(peer), reach.isCut(peer), asked], [false, false, 2]);
  error = new SkyringError("not_ready", "it is joining");
  reach.doubt(peer, ask);
  await turn();
  assert.ok(!reach.isSilent(peer), "a refusal is an answer");
});
