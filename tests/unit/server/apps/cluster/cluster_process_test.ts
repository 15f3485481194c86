import assert from "node:assert/strict";
import { join } from "node:path";
import { shareSecrets } from "../../../../../server/apps/cluster/cluster_process.ts";
import { readProcessConfig } from "../../../../../server/apps/launch/process_config.ts";
import { openFirstSecret } from "../../../../../server/platform/disk/first_secret.ts";

Deno.test("--https gives a new cluster a lasting secret, and an existing one none", async () => {
  const root = await Deno.makeTempDir();
  const start = async (name: string, args = ["--https=files.example"]) =>
    (await shareSecrets(readProcessConfig(args), join(root, name))).secrets;
  try {
    const secrets = await start("new");
    assert.equal(secrets?.length, 1);
    assert.deepEqual(await start("new"), secrets);
    assert.equal(await start("old", []), undefined);
    assert.equal(await start("old"), undefined);
    await Deno.writeTextFile(join(root, "old", "skyring.db"), "used");
    await start("old", ["--host=0.0.0.0"]);
    assert.ok(
      await openFirstSecret(join(root, "old"), "lineage"),
      "its links will be carried over",
    );
  } finally {
    await Deno.remove(root, { recursive: true });
  }
});
