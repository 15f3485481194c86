// An outdated catalog may be the only one with the last changes before a stop of the whole pool.

import assert from "node:assert/strict";
import { planRenewal } from "../../../../shared/names/catalog_age.ts";

Deno.test("an outdated catalog is emptied only if another member has a current one", () => {
  const actionOf = (others, hasQuorum = true) => planRenewal(5, { others, hasQuorum }).action;
  assert.equal(actionOf([{ comparedAt: Infinity }, undefined]), "empty");
  assert.equal(actionOf([{ comparedAt: 4 }]), "keep");
  assert.equal(actionOf([{ comparedAt: 6 }]), "wait", "the newest catalog goes first");
  assert.equal(actionOf([{ comparedAt: 4 }, undefined]), "wait", "a member does not respond");
  assert.equal(actionOf([{ comparedAt: 4 }], false), "wait", "the majority may have kept running");
});
