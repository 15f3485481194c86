import assert from "node:assert/strict";
import { join } from "node:path";
import { holdersIn, lockFolder } from "../../../../../server/platform/disk/folder_lock.ts";
import { retireSecrets } from "../../../../../server/platform/disk/pool_secret.ts";
import { writeSecret } from "../../../../../server/platform/disk/secret_file.ts";
import { tokenOf } from "../../../../../server/apps/gateway/gateway_process.ts";

Deno.test("tokenOf() finds the token of a node that runs here, and asks for all others", async () => {
  const dataRoot = await Deno.makeTempDir({ prefix: "skyring-gateway-" });
  const folder = join(dataRoot, "node-1");
  const http = "http://127.0.0.1:7000";
  const lock = await lockFolder(folder);
  try {
    await lock.publish({
      pid: Deno.pid,
      bootId: "b",
      name: "n",
      group: "g",
      id: "",
      http,
      p2p: [],
      line: null,
      startedAt: 0,
    });
    await writeSecret(folder, "token", "its token");
    const holders = await holdersIn(dataRoot);
    assert.equal(await tokenOf(["http://10.0.0.1:7000", http], holders), "its token");
    await assert.rejects(tokenOf(["http://10.0.0.1:7000"], holders), /set --token/);
    // The node beside it has retired its secret, so this one may be revoked.
    await writeSecret(folder, "secret", "the-old-secret");
    const survivor = join(dataRoot, "node-2");
    await Deno.mkdir(survivor);
    await retireSecrets(survivor, { retired: ["the-old-secret"], current: "the-new-secret" });
    await assert.rejects(tokenOf([http], holders), /set --token/);
  } finally {
    await lock.release();
    await Deno.remove(dataRoot, { recursive: true });
  }
});
