import assert from "node:assert/strict";
import { join } from "node:path";
import { shareSecrets } from "../../../../../server/apps/cluster/cluster_process.ts";
import { readProcessConfig } from "../../../../../server/apps/launch/process_config.ts";
import { openFirstSecret } from "../../../../../server/platform/disk/first_secret.ts";
import { tempFolder } from "../../../../temp_folder.ts";

Deno.test("a cluster has a lasting secret, even if its first node loses its folder", async () => {
  await using home = await tempFolder();
  const dataRoot = join(home.path, "data");
  const [first, second] = [join(dataRoot, "7000"), join(dataRoot, "7002")];
  const start = async () =>
    (await shareSecrets({ ...readProcessConfig([]), dataRoot }, [first, second])).secrets;
  await Deno.mkdir(first, { recursive: true });
  await Deno.writeTextFile(join(first, "skyring.db"), "used without a secret");
  const secrets = await start();
  assert.equal(secrets.length, 1);
  assert.ok(await openFirstSecret(first, "lineage"), "its links will be carried over");
  assert.deepEqual(await start(), secrets);
  await Deno.rename(first, second);
  assert.deepEqual(await start(), secrets);
});
