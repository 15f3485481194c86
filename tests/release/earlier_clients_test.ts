// Tests that the command line and client library of earlier releases work with current nodes. The
// test needs its own pool: the one in stored_data_test.ts uses object lock, which makes the
// `invite` command fail.

import { join } from "node:path";
import { NodePool } from "../e2e/node_pool.ts";
import { needing } from "../gate/needs.ts";
import { useClientLibrary, useCommandLine } from "./earlier_programs.ts";
import { cliOf, programOf, secondRelease, thirdRelease } from "./releases.ts";

for (const release of [secondRelease, thirdRelease]) {
  Deno.test({
    ...needing(["git"], `the clients of ${release.version} work with current nodes`),
    async fn(test) {
      const program = await programOf(release);
      await NodePool.with({ nodes: 3, flags: ["--secret=secret-of-the-release"] }, async (pool) => {
        const user = { url: pool.node(0).url, folder: join(pool.folder, "home") };
        await Deno.mkdir(user.folder);
        const cli = cliOf(program, { ...user, entry: release.cli });
        await test.step("command line", () => useCommandLine(cli, user.folder));
        await test.step("client library", () => useClientLibrary(program, user.url));
      });
    },
  });
}
