import assert from "node:assert/strict";
import { fc } from "../../../../property.ts";
import { forEachConcurrent, Semaphore } from "../../../../../server/platform/work/semaphore.ts";

const turn = () => new Promise((resolve) => setTimeout(resolve, 0));

Deno.test("take() waits while too much is held, in order, and one too large goes alone", async () => {
  const semaphore = new Semaphore(() => 10);
  const order: string[] = [];
  const first = await semaphore.take(6);
  const large = semaphore.take(25).then((release) => (order.push("large"), release));
  const small = semaphore.take(1).then((release) => (order.push("small"), release));
  await turn();
  assert.deepEqual(order, [], "the small one does not overtake");
  assert.equal(semaphore.waiting, 2);
  first();
  first();
  const releaseLarge = await large;
  await turn();
  assert.deepEqual(order, ["large"]);
  releaseLarge();
  (await small)();
  assert.equal(semaphore.held, 0);
});

Deno.test("a semaphore that shrinks starts nobody until enough came back, and grows at once", async () => {
  let places = 3;
  const semaphore = new Semaphore(() => places);
  const held = await Promise.all([semaphore.take(), semaphore.take(), semaphore.take()]);
  places = 1;
  const next = semaphore.take();
  for (const release of held.slice(1)) release();
  assert.equal(semaphore.waiting, 1, "one is still held");
  held[0]?.();
  await next;
  places = 2;
  await semaphore.take();
});

Deno.test("held places stay within the limit, and all come back", async () => {
  const steps = fc.array(fc.integer({ min: 1, max: 10 }), { maxLength: 40 });
  await fc.assert(fc.asyncProperty(steps, async (counts) => {
    const semaphore = new Semaphore(() => 16);
    await Promise.all(counts.map(async (count, index) => {
      const release = await semaphore.take(count);
      assert.ok(semaphore.held <= 16, `${semaphore.held} held`);
      for (let wait = 0; wait < index % 3; wait++) await Promise.resolve();
      release();
    }));
    assert.equal(semaphore.held, 0);
  }));
});

Deno.test("forEachConcurrent() runs a few at once, begins no more after a failure, and waits", async () => {
  let running = 0;
  let most = 0;
  const begun: number[] = [];
  const failed = forEachConcurrent(Array(100).keys(), 8, async (index) => {
    begun.push(index);
    most = Math.max(most, ++running);
    await turn();
    running--;
    if (index === 20) throw new Error("twenty");
  });
  await assert.rejects(failed, /twenty/);
  assert.equal(running, 0);
  assert.equal(most, 8);
  assert.deepEqual(begun, [...Array(begun.length).keys()], "in order");
  assert.ok(begun.length < 40, `${begun.length} begun`);
});
