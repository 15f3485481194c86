// The command line and client library of 0.4.3 work with current nodes. They get an empty pool,
// because the pool of stored_data_test.ts has object lock and therefore refuses `invite`.

import { join } from "node:path";
import { NodePool } from "../e2e/node_pool.ts";
import { needing } from "../gate/needs.ts";
import { useClientLibrary, useCommandLine } from "./earlier_programs.ts";
import { cliOf, programOf, secondRelease } from "./releases.ts";

Deno.test({
  ...needing(["git"], `the clients of ${secondRelease.version} work with current nodes`),
  async fn(test) {
    const program = await programOf(secondRelease);
    await NodePool.with({ nodes: 3, flags: ["--secret=secret-of-the-release"] }, async (pool) => {
      const user = { url: pool.node(0).url, folder: join(pool.folder, "home") };
      await Deno.mkdir(user.folder);
      const cli = cliOf(program, { ...user, entry: secondRelease.cli });
      await test.step("command line", () => useCommandLine(cli, user.folder));
      await test.step("client library", () => useClientLibrary(program, user.url));
    });
  },
});
