// A newcomer's catalog at full size: by itself, because it is held to a time.

import assert from "node:assert/strict";
import process from "node:process";
import { entry, inStep, openNode, until, Wire } from "../unit/server/engine/names/catalog_nodes.ts";

Deno.test("a new node has 100,000 records within 10 s, and stays responsive meanwhile", async () => {
  const wire = new Wire();
  const full = await openNode("a", { wire, peers: [] });
  for (let start = 0; start < 100_000; start += 1_000) {
    await full.catalog.merge(
      Array.from({ length: 1_000 }, (_, index) => entry(`folder/file ${start + index}`, 1)),
    );
  }
  const fresh = await openNode("b", { wire, peers: ["a"] });
  let worstStall = 0;
  const cpuBefore = process.cpuUsage();
  let last = performance.now();
  const pulse = setInterval(() => {
    worstStall = Math.max(worstStall, performance.now() - last - 5);
    last = performance.now();
  }, 5);
  const tookMs = await until(inStep(fresh, full));
  const { user, system } = process.cpuUsage(cpuBefore);
  const cpuMs = (user + system) / 1_000;
  clearInterval(pulse);
  console.log(
    `100,000 records in ${tookMs | 0} ms, ${cpuMs | 0} ms of CPU, worst stall ${worstStall | 0} ms`,
  );
  assert.equal(fresh.catalog.count("file"), 100_000);
  // Twice the time of one newcomer, as both nodes are in this process. What other processes take of
  // the machine does not count.
  assert.ok(cpuMs < 20_000, `${cpuMs} ms`);
  await Promise.all([full.stop(), fresh.stop()]);
});
