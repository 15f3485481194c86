import assert from "node:assert/strict";
import { asNodeId } from "../../../../../shared/base/ids.ts";
import { formText, parseForm } from "../../../../../shared/upkeep/policies/form.ts";
import {
  outlookOf,
  planOf,
  suggestionFor,
} from "../../../../../shared/upkeep/health/policy_plan.ts";

const TB = 2 ** 40;
const none = { files: 0, bytes: 0, diskBefore: 0, diskAfter: 0, weakened: 0, isComplete: true };

function poolOf(sizes: readonly number[], zones = sizes.length) {
  const members = sizes.map((size, at) => {
    return {
      id: asNodeId(`node-${at}`),
      since: at + 1,
      capacity: size * TB,
      zone: `z${at % zones}`,
    };
  });
  return { members, nameOf: String };
}

const equal = poolOf([4, 4, 4, 4, 4, 4]);
const unequal = poolOf([8, 4, 4, 2, 2, 1]);
const threeZones = poolOf([1, 1, 1, 1, 1, 1, 1], 3);
const oldThreeZones = { ...threeZones, hasOldNodes: true };

function warningsOf(pool: typeof equal, change: string, stored = none): readonly string[] {
  const [from = "", to = ""] = change.split(" to ");
  const forms = { from: parseForm(from), to: parseForm(to) };
  return planOf(pool, { ...forms, folder: "", stored, freeBytes: 1_000 }).warnings;
}

Deno.test("outlookOf() gives the room of the real placement, which small disks limit", () => {
  const rooms = (pool: typeof equal, forms: string) =>
    forms.split(" ").map((form) => (outlookOf(pool, parseForm(form)).room / TB).toFixed(1)).join(
      " ",
    );
  assert.equal(rooms(equal, "3 2+1 3+2 4+2"), "7.2 14.4 12.9 14.4");
  assert.equal(rooms(unequal, "3 2+1 3+2 4+2"), "5.2 10.4 6.1 3.6");
  assert.equal(
    rooms(poolOf([8, 8, 4, 4, 4, 4, 2, 2, 2, 2, 1, 1]), "3 2+1 3+2 4+2 8+3"),
    "10.9 21.8 19.5 21.0 10.8",
  );
});

Deno.test("outlookOf() counts only the space that keeps machines apart, if zones come first", () => {
  const roomOf = (pool: typeof equal, form: string) =>
    (outlookOf(pool, parseForm(form)).room / TB / 0.9).toFixed(1);
  const secondDisk = poolOf([4, 4, 4, 4], 3);
  assert.equal(roomOf(secondDisk, "2+1"), "8.0");
  assert.equal(roomOf(poolOf([4, 4, 4], 2), "2"), "4.0");
  assert.equal(roomOf(threeZones, "4+2"), "4.0");
  assert.equal(roomOf({ ...secondDisk, placement: 3 }, "3"), "4.0");
  assert.ok(Number(roomOf(secondDisk, "3")) >= 4.8);
});

Deno.test("outlookOf() says which nodes and zones may fail", () => {
  const { nodesMayFail, zones } = outlookOf(oldThreeZones, parseForm("4+2"));
  assert.equal(nodesMayFail, 2);
  assert.deepEqual(zones.map(({ lost }) => Math.round(100 * lost)), [23, 0, 0]);
  assert.equal(outlookOf(poolOf([1, 1]), parseForm("3")).nodesMayFail, 1);
});

Deno.test("planOf() warns of less room and less safety, and of nothing else", () => {
  assert.deepEqual(warningsOf(equal, "3 to 4+2"), []);
  assert.match(
    warningsOf(unequal, "3 to 4+2").join(),
    /^The pool's capacity decreases: .* node-5 limits it$/,
  );
  assert.match(warningsOf(equal, "4+2 to 3").join(), /^The pool's capacity decreases: [^,]*$/);
  assert.deepEqual(warningsOf(equal, "3 to 2+1"), [
    "Only 1 node failure would be tolerated, instead of 2",
  ]);
  assert.deepEqual(warningsOf(equal, "3 to 1"), [
    "No node failure would be tolerated, instead of 2",
  ]);
  assert.deepEqual(warningsOf(threeZones, "3 to 4+2"), []);
  assert.match(
    warningsOf(oldThreeZones, "3 to 4+2").join(),
    /^Files would be lost if zone z0 failed/,
  );
  assert.match(warningsOf(equal, "3 to 4+2", { ...none, weakened: 2 }).join(), /^2 files would/);
  assert.match(warningsOf(equal, "3 to 3", { ...none, diskAfter: 2_000 }).join(), /needs 2.*more/);
});

Deno.test("planOf() says that a full node stops a conversion that needs every node", () => {
  const change = { folder: "", from: parseForm("3"), stored: { ...none, files: 1 }, freeBytes: 1 };
  const warningsFor = (to: string) =>
    planOf(equal, { ...change, to: parseForm(to), full: ["attic"] }).warnings;
  assert.match(warningsFor("4+2").join(), /^The conversion cannot begin: attic is full/);
  assert.deepEqual(warningsFor("3+2"), []);
});

Deno.test("suggestionFor() names a code only if it gains much and costs no safety", () => {
  const suggested = (pool: typeof equal) => {
    const after = suggestionFor(pool, parseForm("3"))?.after;
    return after && formText(after);
  };
  assert.equal(suggested(equal), "4+2");
  assert.equal(suggested(threeZones), "4+2");
  assert.equal(suggested(oldThreeZones), "2+2");
  assert.equal(suggested(poolOf([4, 4, 4])), undefined);
  assert.equal(suggested(poolOf([8, 8, 8, 1])), undefined);
});

Deno.test("a pool that has shrunk below its code is planned with the copies that it stores", () => {
  const members = ["a", "b", "c", "d"]
    .map((zone) => ({ id: asNodeId(zone), since: 1, capacity: 1e9, zone }));
  const { cost, nodesMayFail } = outlookOf({ members, nameOf: String }, { need: 4, replicas: 3 });
  assert.deepEqual([cost, nodesMayFail], [3, 0]);
});
