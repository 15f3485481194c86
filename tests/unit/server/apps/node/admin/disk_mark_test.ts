import assert from "node:assert/strict";
import {
  bootIdVariable,
  machineZoneVariable,
} from "../../../../../../server/apps/launch/machine.ts";
import { diskMarkOf } from "../../../../../../server/apps/node/admin/automatic_capacity.ts";
import { blocksFolder } from "../../../../../../server/platform/disk/disk_space.ts";
import { tempFolder } from "../../../../../temp_folder.ts";

Deno.test("containers on one disk share its mark, and machines with one host name do not", async () => {
  await using home = await tempFolder();
  await Deno.mkdir(blocksFolder(home.path), { recursive: true });
  const markOn = (zone: string, boot: string) => {
    Deno.env.set(machineZoneVariable, zone);
    Deno.env.set(bootIdVariable, boot);
    return diskMarkOf(
      { config: { advertise: [] }, seat: { lock: { folder: home.path } } } as never,
    );
  };
  try {
    assert.equal(await markOn("one", "kernel"), await markOn("other", "kernel"));
    assert.notEqual(await markOn("clone", "kernel"), await markOn("clone", "another kernel"));
    assert.notEqual(await markOn("one", ""), await markOn("other", ""), "only Linux has a boot ID");
  } finally {
    for (const name of [machineZoneVariable, bootIdVariable]) Deno.env.delete(name);
  }
});
