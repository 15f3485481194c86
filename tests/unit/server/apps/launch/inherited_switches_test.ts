import assert from "node:assert/strict";
import { join } from "node:path";
import { inheritSwitches } from "../../../../../server/apps/launch/inherited_switches.ts";
import { tempFolder } from "../../../../temp_folder.ts";

Deno.test("inheritSwitches() gives a new disk only the network switches", async () => {
  await using temp = await tempFolder();
  const disks = ["closed", "opened", "added"].map((name) => join(temp.path, name));
  const saved = [{ away: "1d" }, { away: "2d", network: "true" }];
  for (const [index, settings] of saved.entries()) {
    await Deno.mkdir(disks[index]);
    await Deno.writeTextFile(join(disks[index], "settings.json"), JSON.stringify(settings));
  }
  for (const disk of disks) inheritSwitches(disk, disks);
  const read = (disk: string) => JSON.parse(Deno.readTextFileSync(join(disk, "settings.json")));
  assert.deepEqual(disks.map(read), [...saved, { network: "true" }]);
});
