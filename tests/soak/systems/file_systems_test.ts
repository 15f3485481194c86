// A node on each kind of disk that people attach, also after kill -9.

import assert from "node:assert/strict";
import { needing } from "../../gate/needs.ts";
import { Box } from "./box.ts";

/** These store no modes, so a node needs the mount option. */
const openMounts = {
  exfat: "mkfs.exfat image; mount -t exfat-fuse -o loop image disk",
  ntfs: "mkfs.ntfs -qFf image; ntfs-3g image disk",
};
const mounts = {
  exfat: "mkfs.exfat image; mount -t exfat-fuse -o loop,umask=077 image disk",
  ntfs: "mkfs.ntfs -qFf image; ntfs-3g -o umask=077 image disk",
  btrfs: "mkfs.btrfs -q image; mount -o loop image disk",
  xfs: "mkfs.xfs -q image; mount -o loop image disk",
  tmpfs: "mount -t tmpfs -o size=400M none disk",
};

Deno.test({
  ...needing(
    ["mkfs.exfat", "mkfs.ntfs", "mkfs.btrfs", "mkfs.xfs", "ip", "curl"],
    "a node keeps its files on five file systems, and refuses those where its token is not private",
  ),
  fn: async (test) => {
    await using box = await Box.open();
    await box.run("head -c 40M /dev/urandom > big; mkdir disk");
    for (const mount of Object.values(openMounts)) {
      await box.run(`rm -rf image home; truncate -s 400M image; ${mount}`);
      assert.match(await box.refused("skyring node --no-mdns --data disk/node"), /umask=077/);
      await box.run("test ! -e disk/node/token; umount disk");
    }
    for (const [name, mount] of Object.entries(mounts)) {
      await test.step(name, async () => {
        await box.run(`rm -rf image home; truncate -s 400M image; ${mount}`);
        const first = await box.startNode("--data disk/node");
        await box.run('api files/big -T big; kill -9 "$(cat disk/node/lock)"');
        await first.ended;
        const asOther = "setpriv --reuid=65534 --regid=65534 --clear-groups cat disk/node/token";
        await box.refused(asOther);
        const doctor = await box.refused("skyring doctor");
        assert.match(doctor, /free at \S+disk\/node/);
        assert.doesNotMatch(doctor, /can read the admin token/);
        const second = await box.startNode("--data disk/node");
        await box.run("api files/big | cmp - big");
        assert.equal(await second.signal("TERM"), 0);
        await box.run("umount disk");
      });
    }
  },
});
