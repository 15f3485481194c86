import assert from "node:assert/strict";
import {
  planOrder,
  unordered,
  withAdvice,
  withOutcome,
  withRenewalForced,
} from "../../../../../../server/engine/access/https/order_record.ts";
import { validityOf } from "../../../../../../server/engine/access/https/pem.ts";
import { createCa, signLeaf } from "../../../../../../server/engine/access/https/pool_ca.ts";
import { acceptsSubset, renewalTime } from "../../../../../../shared/access/https/renewal.ts";

const dayMs = 86_400_000;
const [ca, alive] = [await createCa(), ["files.example"]];
const [pair, partial] = [await signLeaf(ca, [...alive, "old.example"]), await signLeaf(ca, alive)];
const validity = validityOf(pair.cert);
const start = validity.from + dayMs;
const issued = withOutcome(unordered, { pair }, start);
const failure = "old.example: no DNS";

Deno.test("a dead name is dropped late, and then retried daily without duplicates", () => {
  let [record, now] = [issued, renewalTime(validity)];
  while (!acceptsSubset(alive, planOrder(record, now).need)) {
    record = withOutcome(record, { failure }, now);
    now = planOrder(record, now).orderAt;
  }
  assert.equal(Math.floor((validity.to - now) / dayMs), 17);
  const dropped = withOutcome(record, { pair: partial, failure }, start);
  const { orderAt, need } = planOrder(dropped, start);
  assert.equal(orderAt, start + dayMs);
  assert.equal(acceptsSubset(alive, need), false);
  assert.ok(acceptsSubset([...alive, "back.example"], need));
  assert.ok(acceptsSubset(alive, planOrder(dropped, start + 61 * dayMs).need));
});

Deno.test("Retry-After delays orders and checks, even after a restart or a command", () => {
  const record = withOutcome(issued, { failure, retryAfterMs: 3 * dayMs }, start);
  assert.equal(planOrder(withRenewalForced(record), start, true).dueAt, start + 3 * dayMs);
});

Deno.test("the CA's window moves the renewal of its certificate only", () => {
  const window = { from: start + 2 * dayMs, to: start + 3 * dayMs };
  const record = withAdvice(withAdvice(issued, { window }, start), { checkAfterMs: 1 }, start);
  const { orderAt, dueAt } = planOrder(record, start);
  assert.ok(orderAt >= window.from && orderAt <= window.to);
  assert.equal(dueAt, start + 60_000);
  assert.ok(planOrder(record, window.to + 1).need.isUrgent);
  const renewedByOldNode = { ...withRenewalForced(record), pair: partial };
  assert.equal(planOrder(renewedByOldNode, start).orderAt, renewalTime(validityOf(partial.cert)));
});

Deno.test("an expired certificate is retried hourly for a week, and then daily", () => {
  const waitsMs = [0, 6, 7].map((days) => {
    const now = validity.to + days * dayMs;
    return planOrder(withOutcome({ ...issued, failures: 40 }, { failure }, now), now).orderAt - now;
  });
  assert.deepEqual(waitsMs, [dayMs / 24, dayMs / 24, dayMs]);
});
