import assert from "node:assert/strict";
import { createPersonLog } from "../../../../../server/platform/work/person_log.ts";

const known = "12D3KooWNPVqfoMprDsjcnKWu8GYrvQ8Nz5pnzqNzsL7quSYcELW";
const stranger = "12D3KooWGf5VyezwtgaTZFcUBz1aMrs2vErAxahevbd4TD46n8V9";

function opened() {
  const [told, clock] = [[] as string[], { now: 0 }];
  const log = createPersonLog({
    tell: (text) => void told.push(text),
    now: () => clock.now,
    nameOf: (id) => id === known ? "attic" : undefined,
    isInCluster: false,
  });
  return { log, told, clock };
}

Deno.test("createPersonLog() tells what needs attention, with names and without escapes", () => {
  const { log, told } = opened();
  log.debug("noise");
  log.info("roster_adopted", { epoch: 3 });
  log.info("mesh.join_failed", { address: "http://nas:8080", error: "refused" });
  log.warn("peer_lied", { peer: known, via: stranger });
  log.error("node_failed", { error: new Error("bad\x1b[2J\nline"), stack: "at x" });
  log.warn("peer_refused", { id: known, reason: "no_secret", help: "attic has no pool secret" });
  assert.deepEqual(told, [
    "Cannot join yet: http://nas:8080; refused",
    "Warning: peer lied: peer attic; via …TD46n8V9",
    "Error: node failed: bad?[2J?line",
    "Warning: peer refused: attic has no pool secret",
  ]);
});

Deno.test("createPersonLog() repeats a warning once a minute, and bounds those that differ", () => {
  const { log, told, clock } = opened();
  for (; clock.now < 90_000; clock.now += 1_000) log.warn("disk_full");
  assert.equal(told.splice(0).length, 2);
  for (let port = 0; port < 100; port++) log.warn("peer_refused", { port });
  assert.equal(told.length, 5);
});

Deno.test("a node that has left says only that", () => {
  const { log, told } = opened();
  log.info("node_left", { told: 2 });
  assert.deepEqual(told, ["This node has left the pool"]);
});
