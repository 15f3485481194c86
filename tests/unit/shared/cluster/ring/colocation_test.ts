// Checks shares and suggested capacities against the owners that the ring assigns.

import assert from "node:assert/strict";
import { colocationOf, withRemedy } from "../../../../../shared/cluster/ring/colocation.ts";
import { allSlots, placement } from "../../../../../shared/cluster/ring/placement.ts";
import { colocationWarning } from "../../../../../shared/upkeep/admin/colocation_warning.ts";

/** "10+60 10" is a machine a with disks a0 and a1 of 10 and 60 GB, and a machine b with one. */
function nodesOf(machines: string, used = 0) {
  return machines.split(" ").flatMap((disks, machine) =>
    disks.split("+").map((size, disk) => {
      const zone = "abcde"[machine];
      return { id: zone + disk, name: zone + disk, zone, capacity: Number(size) * 1e9, used };
    })
  );
}

function trueShare(members) {
  const { ownersOf } = placement({ members });
  const zonesOf = (slot) => new Set(ownersOf(slot, 3).map((id) => id[0]));
  return allSlots().filter((slot) => zonesOf(slot).size < 3).length / allSlots().length;
}

function warningOf(nodes, changed?: string) {
  const question = { replicas: 3, changed };
  return colocationWarning(colocationOf(nodes, question), { ...question, nodes });
}

Deno.test("colocationOf() gives the true share, and capacities that bring it to zero", () => {
  for (const machines of ["10+60 10 10", "10+10+10 10 10", "10+10 10+10 10", "10+60 10 10 10 10"]) {
    const nodes = nodesOf(machines);
    const { share, shrink, grow } = colocationOf(nodes, { replicas: 3 });
    assert.equal(share, trueShare(nodes), machines);
    assert.ok(shrink && grow, machines);
    for (const remedy of [shrink, grow]) assert.equal(trueShare(withRemedy(nodes, remedy)), 0);
  }
});

Deno.test("colocationWarning() offers only what can work", () => {
  assert.equal(warningOf(nodesOf("10+10 20 20")), undefined);
  assert.equal(warningOf(nodesOf("900 10 10")), undefined);
  assert.match(warningOf(nodesOf("10+10 10")).action, /start a node on another machine/);
  assert.match(warningOf(nodesOf("10+10")).action, /start a node on another machine/);
  assert.match(warningOf(nodesOf("10+10+10 10"), "b0").message, /would have two or more copies/);
  assert.equal(warningOf(nodesOf("11+11 11 11"), "a1").safeBytes, 3e9);
  const full = warningOf(nodesOf("11+11 11 11", 9e9), "a1");
  assert.equal(full.safeBytes, undefined);
  assert.match(full.action, /^To avoid this, enlarge b0 and c0 to/);
});
