import assert from "node:assert/strict";
import { Absences } from "../../../../../shared/cluster/membership/absences.ts";

const minute = 60_000;
const hour = 60 * minute;

/** A node that observes the member "desk" once a minute. */
function createObserver() {
  let saved;
  let now = 0;
  const node = {
    absences: new Absences(),
    wallMs: 0,
    saves: 0,
    /** Without a state, desk is not in the roster. */
    run(ms: number, { hearsCouncil = true, ...desk }) {
      const members = desk.state ? [{ id: "desk", incarnation: 1, wasHeard: false, ...desk }] : [];
      for (const end = now + ms; now <= end; now += minute, node.wallMs += minute) {
        node.absences.observe(members, { now, wallMs: node.wallMs, hearsCouncil });
        if (node.absences.needsSaving) node.save();
      }
      return node.absences.countedMs("desk", desk.state);
    },
    save() {
      saved = JSON.stringify(node.absences.checkpoint());
      node.saves++;
    },
    restart() {
      node.absences = new Absences(JSON.parse(saved));
      now = 0;
    },
  };
  return node;
}

Deno.test("Absences counts running time across restarts, but not holidays or partitions", () => {
  const node = createObserver();
  assert.equal(node.run(9 * hour, { state: "dead" }), 9 * hour);
  node.save();
  node.wallMs += 1_000 * hour;
  node.restart();
  // After a start, SWIM first assumes that every member is alive.
  assert.equal(node.run(0, { state: "alive", incarnation: 0 }), 0);
  assert.equal(node.run(hour, { state: "dead", incarnation: 0, hearsCouncil: false }), 9 * hour);
  assert.equal(node.run(hour, { state: "dead", incarnation: 0 }), 10 * hour);
});

Deno.test("Absences keeps most of a count through a crash, with few writes", () => {
  const node = createObserver();
  node.run(9 * hour, { state: "left" });
  assert.ok(node.saves <= 10);
  node.restart();
  assert.ok(node.run(0, { state: "left" }) > 8 * hour);
});

Deno.test("Absences starts again after any sign of a return, even if a crash follows", () => {
  for (const sign of [{ state: "alive", wasHeard: true }, { incarnation: 2 }, { state: "dead" }]) {
    const node = createObserver();
    node.run(9 * hour, { state: "left" });
    node.run(0, { state: "left", ...sign });
    node.restart();
    assert.equal(node.run(0, { state: "left" }), 0);
  }
});

Deno.test("Absences reports only a member that was removed on two recent nights", () => {
  const cases = [
    { nights: 2, hours: 14, state: undefined, sleepers: 1 },
    { nights: 1, hours: 14, state: undefined, sleepers: 0 },
    { nights: 2, hours: 14, state: "dead", sleepers: 0 },
    { nights: 2, hours: 0.5, state: undefined, sleepers: 0 },
    { nights: 2, hours: 170, state: undefined, sleepers: 0 },
  ];
  for (const { nights, hours, state, sleepers } of cases) {
    const node = createObserver();
    for (let night = 0; night < nights; night++) {
      node.run(10 * minute, { state: "dead" });
      node.run(hours * hour, { state });
      node.run(hour, { state: "alive", wasHeard: true });
      node.restart();
    }
    assert.equal(node.absences.sleepers(node.wallMs).length, sleepers);
    assert.deepEqual(node.absences.sleepers(node.wallMs + 15 * 24 * hour), []);
  }
});
