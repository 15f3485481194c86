// A pool on slow but healthy connections fails no request and wastes no bandwidth. The cases mostly
// wait for their connections, so they run concurrently, in separate labs.

import assert from "node:assert/strict";
import { MiB } from "../../shared/base/limits.ts";
import { needing } from "../gate/needs.ts";
import { repairHome, requestBehindFullQueue, uploadAtOnce } from "../lab/site_workloads.ts";
import { Sites } from "../lab/sites.ts";

const bytesPerByteMax = 1.15;

const cases: Readonly<Record<string, () => Promise<void>>> = {
  async "twelve concurrent uploads at 10 Mbit/s"() {
    await using sites = await Sites.open("three sites");
    await sites.host(0).shape({ upMbit: 10 });
    const { failures, bytesPerByte } = await uploadAtOnce(sites, { count: 12, bytes: 2 * MiB });
    assert.deepEqual(failures, []);
    assert.ok(bytesPerByte <= bytesPerByteMax, `${bytesPerByte} bytes sent per byte`);
  },

  async "one upload at 1.5 Mbit/s, then requests behind a full router queue"() {
    await using sites = await Sites.open("three sites");
    await sites.host(0).shape({ upMbit: 1.5 });
    assert.deepEqual((await uploadAtOnce(sites, { count: 1, bytes: 2 * MiB })).failures, []);
    const { failures, durationsMs } = await requestBehindFullQueue(sites, 15);
    assert.deepEqual(failures, []);
    assert.ok(Math.max(...durationsMs) > 600, "the queue never filled");
  },

  async "repair of a backlog that takes over 30 seconds"() {
    await using sites = await Sites.open("office");
    await sites.host(2).shape({ downMbit: 5 });
    const { bytesPerByte } = await repairHome(sites, 20 * MiB);
    assert.ok(bytesPerByte <= bytesPerByteMax, `${bytesPerByte} bytes received per byte`);
  },
};

Deno.test({
  ...needing(["ip"], "a pool works across home connections"),
  async fn(test) {
    const concurrent = { sanitizeOps: false, sanitizeResources: false, sanitizeExit: false };
    await Promise.all(
      Object.entries(cases).map(([name, fn]) => test.step({ ...concurrent, name, fn })),
    );
  },
});
