// Registers that hold nothing are eventually removed from every voter (CONSENSUS.md T5, T6).

import assert from "node:assert/strict";
import { asSlot } from "../../shared/base/ids.ts";
import { tombstonesAtOnceMax } from "../../shared/base/limits.ts";
import { letters } from "./schedules.ts";
import { createStage } from "./stage.ts";

function startStage() {
  const stage = createStage(3, { tombstoneAgeMs: 1_000 });
  stage.pass(5_000);
  return stage;
}

const rowsOf = (stage, node) => stage.node(node).disk.open().rows;

function untilEmpty(stage) {
  stage.until(() => [1, 2, 3].every((node) => rowsOf(stage, node).empty()), "removal of all rows");
  assert.equal(stage.answered(3, { kind: "get" }).version, null);
  assert.deepEqual(stage.violations(), []);
}

Deno.test("a deletion that a voter missed expires, even if that voter has promised more", () => {
  const stage = startStage();
  stage.answered(1);
  stage.pass(100);
  const reconnect = stage.drop(letters(stage, ["prepare", "accept"], { to: [3] }));
  stage.answered(1, { kind: "delete" });
  reconnect();
  const slot = asSlot(0);
  const promised = [stage.epoch(3), 1e6, stage.id(3), 1];
  const row = { ...rowsOf(stage, 3).get(slot, "k0"), promised };
  const { disk } = stage.node(3);
  disk.write([{ kind: "row", slot, row }]);
  disk.sync(1);
  untilEmpty(stage);
});

Deno.test("a tombstone expires on a voter that missed its removal", () => {
  const stage = startStage();
  stage.answered(1);
  stage.answered(1, { kind: "delete" });
  const reconnect = stage.drop(letters(stage, ["drop", "tomb", "have"], { to: [3] }));
  stage.until(() => rowsOf(stage, 1).empty() && rowsOf(stage, 2).empty(), "removal on two voters");
  assert.ok(!rowsOf(stage, 3).empty());
  reconnect();
  untilEmpty(stage);
});

Deno.test("refused requests and settling reads leave no rows", () => {
  const stage = startStage();
  const refused = stage.answered(1, { key: "k1", kind: "delete", condition: { kind: "present" } });
  assert.notEqual(refused.outcome, "ok");
  stage.answered(1, { kind: "get", settle: true });
  assert.ok(!rowsOf(stage, 1).empty());
  untilEmpty(stage);
});

Deno.test("tombstones that a voter does not confirm cause no writes, and block no others", () => {
  const stage = startStage();
  stage.drop(({ body }) => body.kind === "tomb" && body.key !== "k0");
  for (let index = 0; index <= tombstonesAtOnceMax; index++) {
    stage.ask(1, { key: `stuck${index}`, kind: "delete" });
  }
  stage.pass(2_000);
  stage.answered(1, { kind: "delete" });
  let rounds = 0;
  stage.drop(({ body }) => body.kind === "prepare" && body.key !== "k0" && ++rounds > 0);
  stage.until(() => rowsOf(stage, 1).get(asSlot(0), "k0") === undefined, "removal of the last row");
  assert.ok(rowsOf(stage, 1).get(asSlot(0), "stuck0"));
  assert.equal(rounds, 0);
});
