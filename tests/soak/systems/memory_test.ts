// A node and its launcher fit a machine of 512 MB, of which the system leaves about 400 MiB.

import assert from "node:assert/strict";
import { needing } from "../../gate/needs.ts";
import { Box } from "./box.ts";

const peakMiBMax = 400;
const photos = [[4_000, 3_000, ""], [8_160, 6_120, "-progressive"], [9_248, 6_920, ""]] as const;

Deno.test({
  ...needing(["cjpeg", "ip", "curl"], "a large upload and large photos fit a small machine"),
  fn: async () => {
    await using box = await Box.open();
    await box.startNode("", { program: `env SKYRING_MACHINE_MEMORY=${512 * 2 ** 20} $SKYRING` });
    const fits = async (what: string, script: string) => {
      await box.run(script);
      // The launcher shares the pages of Deno's file with the node.
      const sizes = await box.run(`node=/proc/$(cat home/data/node-1/lock)/status
        grep VmHWM $node; grep RssAnon /proc/$(awk '/PPid/ { print $2 }' $node)/status`);
      const MiB = (sizes.match(/\d+/g) ?? []).reduce((sum, KiB) => sum + Number(KiB) / 1_024, 0);
      console.log(`${what}: ${Math.round(MiB)} MiB`);
      assert.ok(MiB > 50 && MiB <= peakMiBMax, sizes);
    };
    await fits("idle", "true");
    await fits("300 MiB", "head -c 300M /dev/urandom > big; api files/big -T big");
    for (const [width, height, kind] of photos) {
      await fits(
        `${width} x ${height}`,
        `{ echo P6 ${width} ${height} 255; head -c ${width * height * 3} /dev/urandom; } |
          cjpeg -quality 40 ${kind} > a.jpg
        api files/a.jpg -T a.jpg; api 'files/a.jpg?view=thumbnail' | djpeg > thumbnail
        [ -n '${kind}' ] || api 'files/a.jpg?view=preview&screen=1080' | djpeg > preview`,
      );
    }
  },
});
