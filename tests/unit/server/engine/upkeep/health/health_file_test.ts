import assert from "node:assert/strict";
import { join } from "node:path";
import { openHealthFile } from "../../../../../../server/engine/upkeep/health/health_file.ts";
import { problem } from "../../../../../../shared/upkeep/health/problem.ts";

Deno.test("openHealthFile() keeps the last of several changes, and survives damage", async () => {
  const folder = await Deno.makeTempDir({ prefix: "skyring-health-" });
  try {
    const errors: unknown[] = [];
    const open = () => openHealthFile(folder, (error) => errors.push(error));
    const file = await open();
    const nodes = { id: { name: "attic", epoch: 3 } };
    const posted = [problem("node_down", { message: "m", action: "a" })];
    await Promise.all([file.save({ nodes }), file.save({ posted })]);
    assert.deepEqual((await open()).read(), { nodes, posted });
    assert.equal(errors.length, 0);
    await Deno.writeTextFile(join(folder, "health.json"), '{"nodes": [');
    assert.deepEqual((await open()).read(), { nodes: {}, posted: [] });
    assert.equal(errors.length, 1);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});
