import assert from "node:assert/strict";
import { type TlsPair, validityOf } from "../../../../../../server/engine/access/https/pem.ts";
import { createCa, signLeaf } from "../../../../../../server/engine/access/https/pool_ca.ts";
import { PoolCertificates } from "../../../../../../server/engine/access/https/pool_certificates.ts";
import { renewalTime } from "../../../../../../shared/access/https/renewal.ts";
import { until } from "../../../../../e2e/until.ts";
import { createFixture } from "../../../../../http/app_fixture.ts";
import { createOldCa } from "./old_ca.ts";

const minuteMs = 60_000;
const request = { names: ["files.example"], acme: { directory: "https://ca.invalid/dir" } };
const pair = await signLeaf(await createCa(), request.names);

/** Two nodes of one pool. The test decides the time, and the outcome of each ACME order. */
function createNodes(firstCas: TlsPair[] = []) {
  const { own, log } = createFixture().services;
  const clock = { now: Date.now() + minuteMs };
  const orders: PromiseWithResolvers<TlsPair>[] = [];
  const advice: { window?: { from: number; to: number } } = {};
  const warnings: string[] = [];
  const createNode = () =>
    new PoolCertificates({
      own,
      log: { ...log, warn: (event) => void warnings.push(event) },
      now: () => clock.now,
      async issue(task, signal) {
        if (task.kind === "check") return advice;
        if (task.kind === "ca") return { pair: firstCas.pop() ?? await createCa(task.previous) };
        if (task.kind === "leaf") return { pair: await signLeaf(task.ca, task.names) };
        const order = Promise.withResolvers<TlsPair>();
        signal.addEventListener("abort", order.reject);
        orders.push(order);
        return { pair: await order.promise };
      },
    });
  const [one, other] = [createNode(), createNode()];
  const askBoth = () => Promise.all([one.request(request), other.request(request)]);
  const settled = () =>
    until("the end of the order", async () => {
      const [status] = await askBoth();
      return status.askAgainMs >= minuteMs && status;
    }, { everyMs: 1 });
  return { one, other, advice, clock, orders, warnings, askBoth, settled };
}

Deno.test("nodes share one account, one order and one backoff", async () => {
  const { one, other, clock, orders, askBoth, settled } = createNodes();
  const [first, second] = await askBoth();
  assert.equal(first.thumbprint, second.thumbprint);
  assert.equal(orders.length, 1);
  orders.pop()?.resolve(pair);
  assert.equal((await settled()).askAgainMs, 360 * minuteMs);
  clock.now = renewalTime(validityOf(pair.cert));

  const attemptMinutes = [];
  for (let minute = 0; minute < 190; minute += 2, clock.now += 2 * minuteMs) {
    await askBoth();
    if (orders.length === 0) continue;
    attemptMinutes.push(minute);
    if (minute === 0) orders.pop()?.resolve({ cert: "<html>", key: "" });
    else orders.pop()?.reject(new Error("no DNS"));
    assert.deepEqual((await settled()).pair, pair);
  }
  assert.deepEqual(attemptMinutes, [0, 2, 6, 14, 30, 62, 126]);
  assert.equal(other.failure()?.text, "files.example: no DNS");
  clock.now += 5 * minuteMs;
  assert.equal(other.failure(), undefined, "no server wants the certificate any more");
  await one.request({ ...request, isRestart: true });
  assert.equal(orders.length, 1);
  await one.stop();
});

Deno.test("another node takes over the order of one that hangs or stops", async () => {
  const { one, other, clock, orders, settled } = createNodes();
  await one.request(request);
  clock.now += 3 * minuteMs;
  await other.request(request);
  orders[1]?.resolve(pair);
  await settled();
  orders[0]?.reject(new Error("too late"));
  const { failure } = await settled();
  assert.equal(failure, undefined);
  clock.now = renewalTime(validityOf(pair.cert));
  await other.request(request);
  await other.stop();
  await one.request(request);
  assert.equal(orders.length, 4);
  await one.stop();
});

Deno.test("nodes agree on one pool CA, and replace a leaf that is due or foreign", async () => {
  const { one, other, clock } = createNodes();
  const names = ["nas.local", "192.168.1.2"];
  const issued = await Promise.all([one.request({ names }), other.request({ names })]);
  const isReplaced = async (current?: string) => "pair" in await one.request({ names, current });
  for (const { pair } of issued) assert.equal(await isReplaced(pair?.cert), false);
  assert.ok(await isReplaced(pair.cert));
  clock.now += issued[0].askAgainMs;
  assert.ok(await isReplaced(issued[0].pair?.cert));
  for (const name of ["bank.example", "11.0.0.1", "milan", "com"]) {
    await assert.rejects(one.request({ names: [name] }), /not a private name/);
  }
});

Deno.test("a certificate is replaced when the CA or an admin asks", async () => {
  const { one, other, advice, clock, orders, askBoth, settled } = createNodes();
  await assert.rejects(one.change({ action: "renew" }), /Cannot renew: no server uses --https/);
  await askBoth();
  orders.pop()?.resolve(pair);
  clock.now += (await settled()).askAgainMs;
  advice.window = { from: clock.now - 2, to: clock.now - 1 };
  const order = await until("the order", () => askBoth().then(() => orders.pop()), { everyMs: 1 });
  order.resolve(await signLeaf(await createCa(), request.names));
  const { thumbprint } = await settled();
  await other.change({ action: "renew" });
  assert.notEqual((await one.request(request)).thumbprint, thumbprint, "a leaked key is useless");
  assert.deepEqual([orders.length, (await one.list()).items[0]?.isPending], [1, true]);
  orders.pop()?.resolve(pair);
  assert.deepEqual((await settled()).pair, pair);
  clock.now += 1_500 * minuteMs;
  assert.deepEqual((await one.list()).items, [], "no server uses it any more");
});

Deno.test("an old pool CA keeps working, and is upgraded once", async () => {
  const { one, other, warnings } = createNodes([await createOldCa()]);
  const names = ["nas.local"];
  const current = (await one.request({ names })).pair?.cert;
  await one.request({ names, current });
  assert.deepEqual(warnings, ["pool_ca_outdated"]);
  assert.equal((await one.list()).ca?.isOutdated, true);
  await other.change({ action: "upgrade-ca" });
  assert.equal((await one.list()).ca?.isOutdated, false);
  assert.ok((await one.request({ names, current })).pair);
  const upgraded = await one.list();
  await other.change({ action: "upgrade-ca" });
  assert.deepEqual(await one.list(), upgraded);
});
