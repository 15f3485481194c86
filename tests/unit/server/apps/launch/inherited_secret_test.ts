import assert from "node:assert/strict";
import { join } from "node:path";
import { inheritSecret } from "../../../../../server/apps/launch/inherited_secret.ts";
import {
  choosePoolSecret,
  retireSecrets,
} from "../../../../../server/platform/disk/pool_secret.ts";

Deno.test("a new disk ignores a retired --secret, and a revoked disk learns nothing", async () => {
  const root = await Deno.makeTempDir();
  const disks = ["revoked", "survivor", "added"].map((name) => join(root, name));
  const [revoked, survivor, added] = disks;
  const old = "the-secret-of-the-first-day";
  const current = "the-secret-after-the-revocation";
  const start = (disk) => choosePoolSecret(disk, { secrets: [old] });
  try {
    for (const disk of [revoked, survivor]) await Deno.mkdir(disk).then(() => start(disk));
    await retireSecrets(survivor, { retired: [old], current });
    for (const disk of disks) inheritSecret(disk, disks);
    assert.equal(await start(added), current);
    assert.equal(await start(revoked), old);
  } finally {
    await Deno.remove(root, { recursive: true });
  }
});
