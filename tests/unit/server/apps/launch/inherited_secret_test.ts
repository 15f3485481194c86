import assert from "node:assert/strict";
import { join } from "node:path";
import { inheritSecret } from "../../../../../server/apps/launch/inherited_secret.ts";
import {
  choosePoolSecret,
  retireSecrets,
} from "../../../../../server/platform/disk/pool_secret.ts";
import { tempFolder } from "../../../../temp_folder.ts";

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

Deno.test("a new disk inherits nothing from one that a second revocation excluded", async () => {
  await using root = await tempFolder();
  const disks = ["revoked", "survivor", "added"].map((name) => join(root.path, name));
  const [revoked, survivor, added] = disks;
  const [first, second, third] = ["first", "second", "third"].map((it) => `the-${it}-pool-secret`);
  for (const disk of [revoked, survivor]) {
    await Deno.mkdir(disk);
    await retireSecrets(disk, { retired: [first], current: second });
  }
  await retireSecrets(survivor, { retired: [second], current: third });
  inheritSecret(added, disks);
  assert.equal(await choosePoolSecret(added, { secrets: [first] }), third);
});
