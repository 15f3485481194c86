// The rows of the `terabytes` benchmark that check, rebuild and migrate `references.db`.

import assert from "node:assert/strict";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { referenceFileName } from "../../../server/engine/upkeep/replication/references/reference_file.ts";
import { until } from "../../e2e/until.ts";
import type { ModelNode } from "./model_node.ts";
import type { ModelRows } from "./model_row.ts";

export const referenceTableRows: ModelRows = {
  async heal(model) {
    const node = await model.node();
    await model.measure("heal, per GiB", async () => {
      const lines = await node.request("/api/heal", { method: "POST" });
      assert.match(lines, /"blocksLost":0/);
    }, model.gib);
  },

  async "drop-index"(model) {
    const node = await model.node();
    await node.stop();
    const path = join(node.data, referenceFileName);
    {
      using database = new DatabaseSync(path);
      // Inserting the uses again, file by file, scatters the index as uploads under 0.8.0 did.
      database.exec(`PRAGMA cache_size = -1000000; PRAGMA temp_store = MEMORY;
        CREATE TEMP TABLE uploads AS SELECT * FROM uses ORDER BY root, random();
        DELETE FROM uses; VACUUM;
        CREATE INDEX uses_by_root ON uses (root);
        INSERT INTO uses SELECT * FROM uploads`);
    }
    node.warm();
    // A node would add the seeks of its start.
    const script = `import { DatabaseSync } from "node:sqlite";
      using database = new DatabaseSync(Deno.args[0]);
      database.exec("DROP INDEX uses_by_root");`;
    await model.measure("the migration's last step", async () => {
      const options = { args: ["eval", "--ext=ts", script, path], env: node.disk.env };
      assert.ok((await new Deno.Command(Deno.execPath(), options).spawn().status).success);
    });
  },

  async "rebuild-references"(model) {
    const node = await model.node();
    await node.stop();
    await Deno.remove(join(node.data, referenceFileName));
    await model.measure("rebuilding references.db, per GiB", () => startAndFinish(node), model.gib);
  },
};

/** Starts the node, and waits until its reference table needs no more work. */
async function startAndFinish(node: ModelNode): Promise<void> {
  await node.start();
  await until("finished references", async () => {
    const { items } = JSON.parse(await node.request("/api/workers"));
    return items.find(({ name }) => name === "references")?.progress === "up to date";
  }, { everyMs: 500, withinMs: 3_600_000 });
  await node.settle();
}
