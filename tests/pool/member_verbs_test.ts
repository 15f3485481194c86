// Verbs that ask for more after their change must not fail for a member, who may not ask for it.

import assert from "node:assert/strict";
import { SkyringClient } from "../../web/client/skyring_client.ts";
import { LocalPool } from "./local_pool.ts";
import { runVerb } from "./local_verbs.ts";
import { simulatedTest } from "../sim/world/simulate.ts";

simulatedTest(
  "a member's copies and trash --empty end with 0 when their change is made",
  async () => {
    await using pool = await LocalPool.start({ nodes: 1 });
    const node = pool.node(0);
    const post = (path: string, value: object) => {
      const headers = { "content-type": "application/json" };
      return node.json(path, { method: "POST", headers, body: JSON.stringify(value) });
    };
    await post("/api/users", { name: "anna" });
    const { secret: token } = await post("/api/users/anna/keys", { label: "laptop" });
    await node.json("/api/files/anna/a.txt", { method: "PUT", body: "text" });
    for (const line of ["copies anna/a.txt 2", "rm anna/a.txt", "trash --empty --force anna"]) {
      const { code, text } = await runVerb(line.split(" "), { url: node.url, token, folder: "." });
      assert.equal(code, 0, `${line}: ${text}`);
    }
    assert.deepEqual((await node.json("/api/trash")).items, []);

    // One request handles several pages only if it starts a job.
    for (const name of ["b", "c", "d"]) {
      await node.json(`/api/files/anna/job/${name}`, { method: "PUT", body: name });
    }
    const member = new SkyringClient(node.url, { token });
    for (const method of ["POST", "DELETE"]) {
      await member.folders.delete("anna/job/");
      const { bytes, next } = await member.json(method, "/api/trash?limit=1&wait=15000");
      assert.deepEqual([bytes, next], [3, null]);
    }
  },
);
