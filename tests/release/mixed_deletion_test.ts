// Deleting a public folder and revoking links while one node still runs the last release.

import assert from "node:assert/strict";
import { NodePool } from "../e2e/node_pool.ts";
import { needing } from "../gate/needs.ts";
import { currentCli, lastRelease, presentProgram, programOf } from "./releases.ts";
import { ask, outcomeOf, post, put, withJson } from "./requests.ts";
import { tomorrow } from "./stored/kind.ts";

Deno.test({
  ...needing(["git"], "a mixed pool deletes a folder only if it can pause all its access"),
  fn: async () =>
    await NodePool.with({ nodes: 2, program: await programOf(lastRelease) }, async (pool) => {
      const [old, upgraded] = pool.nodes;
      const upgrade = async (node) => {
        await node.stop();
        node.program = presentProgram;
        await node.start();
        await pool.settled({ membersOnly: true });
      };
      const remove = (node, folder: string) =>
        currentCli({ url: node.url, folder: pool.folder })("rm", "-r", folder);
      for (const name of ["site/a", "anna/trip/a"]) await put(old, `/api/files/${name}`, "shared");
      await ask(old, "/api/buckets/site", withJson("PATCH", { public: "download" }));
      const link = { kind: "folder", names: ["anna/trip/"], expires: tomorrow() };
      const { url } = await post(old, "/api/links", link);
      await upgrade(upgraded);

      const response = await upgraded.request("/api/folders?name=site", { method: "DELETE" });
      assert.match(await response.text(), new RegExp(`${old.name}.*--keep-access`));
      for (const node of pool.nodes) {
        await assert.rejects(remove(node, "site"), /not deleted.*--keep-access.*a node runs/);
      }
      assert.equal(await outcomeOf(`${old.url}/site/a`), "shared");
      await remove(upgraded, "anna/trip");
      await put(old, "/api/files/anna/trip/private", "private");
      assert.equal(await outcomeOf(`${old.url}${url}private`), 403);

      const cli = currentCli({ url: old.url, folder: pool.folder });
      await cli("user", "add", "ben");
      const reset = cli("user", "invite", "ben", "--revoke-sessions", "--revoke-keys");
      await assert.rejects(reset, /Cannot revoke the links .* on an upgraded node/);

      await upgrade(old);
      await remove(old, "site");
      await put(old, "/api/files/site/private", "private");
      assert.equal(await outcomeOf(`${upgraded.url}/site/private`), 403);
    }),
});
