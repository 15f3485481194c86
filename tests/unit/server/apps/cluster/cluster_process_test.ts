import assert from "node:assert/strict";
import { join } from "node:path";
import { chooseCredentials } from "../../../../../server/apps/cluster/cluster.ts";
import { planCluster } from "../../../../../server/apps/cluster/cluster_plan.ts";
import { shareSecrets } from "../../../../../server/apps/cluster/cluster_process.ts";
import { readProcessConfig } from "../../../../../server/apps/launch/process_config.ts";
import { openFirstSecret } from "../../../../../server/platform/disk/first_secret.ts";
import { retireSecrets } from "../../../../../server/platform/disk/pool_secret.ts";
import { writeSecret } from "../../../../../server/platform/disk/secret_file.ts";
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

Deno.test("a cluster gives the new secret to no node that missed the revocation", async () => {
  await using home = await tempFolder();
  const dataRoot = join(home.path, "data");
  const plan = planCluster(["--nodes", "3"], dataRoot);
  const folders = plan.nodes.map(({ folder }) => folder);
  for (const folder of folders) {
    await Deno.mkdir(folder, { recursive: true });
    await writeSecret(folder, "secret", "the-old-pool-secret");
    await writeSecret(folder, "token", "the-old-admin-token");
  }
  for (const folder of folders.slice(1)) {
    await retireSecrets(folder, { retired: ["the-old-pool-secret"], current: "the-new-secret" });
    await writeSecret(folder, "token", "the-new-admin-token");
  }
  const { secrets, token } = await shareSecrets({ ...readProcessConfig([]), dataRoot }, folders);
  assert.deepEqual([secrets, token], [["the-new-secret"], "the-new-admin-token"]);
  const credentials = { SKYRING_SECRET: secrets[0] };
  const credentialsOf = await chooseCredentials({ plan, dataRoot, credentials });
  assert.deepEqual(plan.nodes.map(credentialsOf), [undefined, credentials, credentials]);
});
