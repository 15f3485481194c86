import assert from "node:assert/strict";
import {
  afterSwitch,
  formsInUse,
  pendingSwitchOf,
  switchAdvice,
} from "../../../../../shared/upkeep/health/zones_first.ts";
import { formText, parseForm } from "../../../../../shared/upkeep/policies/form.ts";

/** "4+4 4" is a machine with the disks a0 and a1 of 4 GB, and another with b0. */
function poolOf(machines: string, forms: string, storedGB = 0) {
  const members = machines.split(" ").flatMap((sizes, machine) =>
    sizes.split("+").map((size, disk) => {
      const zone = "abcdef"[machine];
      return { id: zone + disk, name: zone + disk, zone, capacity: Number(size) * 1e9, used: 0 };
    })
  );
  const use = {
    forms: forms.split(" ").map(parseForm),
    disks: members,
    storedBytes: storedGB * 1e9,
  };
  return [{ members, placement: 2 }, use];
}

Deno.test("a pool switches only if that protects a code or two copies", () => {
  const table = [
    ["4+4 4 4", "2+1", 3],
    ["4+4 4 4", "3 2+1", 3],
    ["4+4 4", "2", 3],
    ["4+4+4 4+4 4+4", "4+2", 3],
    // Its small files have two copies.
    ["4+4 4", "2+1", 3],
    ["4+4 4 4", "3 1", 2],
    ["4+4+4+4 1 1", "3", 2],
    // These are safe already.
    ["9 4 1", "2+1 2", 2],
    ["4+4 4+4 4+4", "4+2", 2],
    // No placement can make these safe.
    ["4+4+4", "2+1 2", 2],
    ["4+4+4 4+4", "3+2", 2],
  ];
  for (const [machines, forms, rule] of table) {
    assert.equal(afterSwitch(...poolOf(machines, forms)).placement, rule, `${forms}: ${machines}`);
  }
});

Deno.test("a pool whose data would not fit stays, and is told what to add", () => {
  assert.equal(afterSwitch(...poolOf("4+4 4 4", "2+1", 10.7)).placement, 3);
  const crowded = poolOf("4+4 4 4", "2+1", 13.4);
  assert.equal(afterSwitch(...crowded).placement, 2);
  assert.match(
    switchAdvice(pendingSwitchOf(...crowded)),
    /^Add at least 963 MB to b0 and 963 MB to c0,/,
  );
  assert.equal(afterSwitch(...poolOf("4+4 5 5", "2+1", 13.4)).placement, 3);
  // Two copies would fit, but most files may have the default of three.
  assert.equal(afterSwitch(...poolOf("9+9 9 1", "2", 6)).placement, 3);
  assert.equal(afterSwitch(...poolOf("9+9 9 1", "3 2", 6)).placement, 2);
});

Deno.test("formsInUse() ignores unset policies, and a default that a policy replaces", () => {
  const formsOf = (...policies) =>
    formsInUse(new Map(policies.map((one) => [one.folder, one])), 2).map(formText);
  const films = { folder: "films/", need: 4, replicas: 3 };
  assert.deepEqual(formsOf(films), ["2", "4+2"]);
  assert.deepEqual(formsOf({ ...films, isUnset: true }), ["2"]);
  assert.deepEqual(formsOf(films, { ...films, folder: "" }), ["4+2"]);
});
