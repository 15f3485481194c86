// An upgraded node leaves a pool whose other node still runs the last release.

import assert from "node:assert/strict";
import { NodePool } from "../e2e/node_pool.ts";
import { until } from "../e2e/until.ts";
import { needing } from "../gate/needs.ts";
import { corrupt, storedOn } from "../pool/years/data_folder.ts";
import { currentCli, lastRelease, presentProgram, programOf } from "./releases.ts";

Deno.test({
  ...needing(["git"], "leave replaces a rotten last copy on a node of the last release"),
  fn: async () =>
    await NodePool.with({ nodes: 2, program: await programOf(lastRelease) }, async (pool) => {
      const [stays, leaves] = pool.nodes;
      await leaves.stop();
      leaves.program = presentProgram;
      await leaves.start();
      await pool.settled({ membersOnly: true });
      const send = async (path: string, init: RequestInit) => {
        const response = await stays.request(path, init);
        assert.ok(response.ok, await response.text());
      };
      await send("/api/workers/scrubber/pause", { method: "POST" });
      // The files with one copy get a new owner, which verifies them before the roster changes.
      const texts = Array.from({ length: 12 }, (_, at) => `file ${at} `.padEnd(5_000, "text "));
      for (const [at, body] of texts.entries()) {
        await send(`/api/files/${at}?replicas=${at === 0 ? 2 : 1}`, { method: "PUT", body });
      }
      const disk = { folder: stays.data };
      await until("the copy", () => storedOn(disk, [texts[0]]).length === 1);
      corrupt(disk, [texts[0]]);
      await currentCli({ url: stays.url, folder: pool.folder })("leave", "--erase", leaves.name);
      for (const [at, text] of texts.entries()) {
        assert.equal(await (await stays.request(`/api/files/${at}`)).text(), text);
      }
    }),
});
