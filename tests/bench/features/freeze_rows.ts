// The row of `bench features` for freezing, beside a plain copy of the same folder.

import assert from "node:assert/strict";
import { settle, sidesOn } from "./row.ts";
import type { Group } from "./scene.ts";

export const freeze: Group = {
  needs: [],
  async *rows(scene) {
    const [pool, { path, names }] = [await scene.pool(), await scene.inputs.small()];
    await scene.skyring("upload -r --as small", path);
    // Otherwise the first side would pay for compiling the code that both use.
    await scene.skyring("cp -r small warm");
    await settle([pool]);
    yield {
      name: "small",
      title: "freeze a folder of small files",
      peer: "`skyring cp -r`",
      sides: sidesOn([pool], [pool])(
        () => scene.skyring("freeze small frozen"),
        () => scene.skyring("cp -r small copied"),
      ),
      async check() {
        const { frozen } = JSON.parse(await scene.skyring("stat --json frozen/"));
        assert.deepEqual([frozen.files, frozen.isComplete], [names.length, true]);
        await scene.skyring("verify", path, frozen.cid);
      },
    };
  },
};
