// The rows of `bench features` that store three copies under a content address, beside Kubo.

import assert from "node:assert/strict";
import { startKubo } from "./data_set_rows.ts";
import { forEach } from "./request_rows.ts";
import { sidesOn } from "./row.ts";
import { type Group, request } from "./scene.ts";

/** One Kubo daemon adds the files, and two others pin them. */
export const pinning: Group = {
  needs: ["ipfs"],
  async *rows(scene) {
    const pool = await scene.pool({ nodes: 3 });
    const first = await startKubo(scene, "first");
    const others = [await startKubo(scene, "second"), await startKubo(scene, "third")];
    for (const [kind, title] of [["small", "small files"], ["large", "a large file"]] as const) {
      const input = await scene.inputs[kind]();
      for (const other of others) await other.run("swarm", "connect", first.address);
      const addAndPin = async () => {
        const cid = await first.run("add", "-r", "--quieter", input.path);
        // `pin add` succeeds only once the daemon has every block.
        for (const other of others) await other.run("pin", "add", cid);
      };
      yield {
        name: `store-${kind}`,
        title: `three nodes: upload ${title}`,
        peer: "three Kubo nodes that pin",
        sides: sidesOn([pool], [first, ...others])(
          () => scene.skyring(`upload -r --as ${kind}`, input.path),
          addAndPin,
        ),
        check: () =>
          forEach(input.names, async (name) => {
            const info = await request(`${pool.url}/api/files/${kind}/${name}?view=info`);
            assert.equal(JSON.parse(`${info}`).replicas.least, 3, name);
          }),
      };
    }
  },
};
