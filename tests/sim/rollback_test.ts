// Two of three voters have forgotten a decided value, which the catalogs still know (B1, B2).

import assert from "node:assert/strict";
import { compareBallots } from "../../shared/cluster/consensus/ballot.ts";
import type { Outcome } from "../../shared/cluster/consensus/consensus_port.ts";
import { ask } from "./clients.ts";
import { createStage, type Stage, stageKey } from "./stage.ts";

function forget(stage: Stage): void {
  const slot = stage.world.placement.slotOf(stageKey);
  for (const number of [1, 2]) {
    const { disk } = stage.node(number);
    disk.write([{ kind: "drop row", slot, key: stageKey }]);
    disk.sync(disk.unsynced);
  }
}

Deno.test("a proposer reports forgetful voters, and waits for the one that has the content", () => {
  const stage = createStage(3, { hasCatalogs: true });
  stage.pass(3_000);
  const { body } = stage.answered(3, { asEdit: true });
  stage.pass(1_000);
  forget(stage);
  // The sweep of the intact voter would repair the others first.
  const release = stage.hold(({ from }) => from === stage.id(3));
  let found: Outcome | undefined;
  const request = {
    key: stageKey,
    kind: "get",
    settle: true,
    needsContent: true,
    condition: { kind: "none" },
  } as const;
  ask(stage.world, { node: stage.node(1), request, then: (_, outcome) => found = outcome });
  stage.pass(500);
  assert.equal(found, undefined);
  assert.match(stage.world.violations[0], /n01 reports a rollback/);
  release();
  stage.until(() => found !== undefined, "answer");
  assert.equal(new TextDecoder().decode(found?.kind === "ok" && found.value?.content), body);
});

Deno.test("a change gets a higher version than the value that its voters have forgotten", () => {
  const stage = createStage(3, { hasCatalogs: true });
  stage.pass(3_000);
  const versionAfter = (number: number) => {
    let found: Outcome | undefined;
    const request = { key: stageKey, kind: "put", asEdit: true, condition: { kind: "none" } };
    ask(stage.world, { node: stage.node(number), request, then: (_, outcome) => found = outcome });
    stage.until(() => found !== undefined, "answer");
    return found.version;
  };
  const forgotten = Array.from({ length: 20 }, () => versionAfter(3)).at(-1);
  stage.pass(1_000);
  forget(stage);
  stage.drop(({ from }) => from === stage.id(3));
  for (const number of [1, 2]) stage.restart(number);
  stage.pass(1_000);
  assert.ok(compareBallots(versionAfter(1), forgotten) > 0);
});
