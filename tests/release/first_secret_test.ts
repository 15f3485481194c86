// A node generates the first secret in a pool that still has a member of the last release.

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { NodePool } from "../e2e/node_pool.ts";
import { until } from "../e2e/until.ts";
import { needing } from "../gate/needs.ts";
import { lastRelease, presentProgram, programOf } from "./releases.ts";

Deno.test({
  ...needing(["git"], "the first secret waits until the named older member is upgraded"),
  fn: async () =>
    await NodePool.with({ nodes: 3, program: await programOf(lastRelease) }, async (pool) => {
      const [opened, upgraded, old] = pool.nodes;
      await upgraded.stop();
      upgraded.program = presentProgram;
      await upgraded.start();
      await pool.settled({ membersOnly: true });
      await opened.stop();
      opened.program = presentProgram;
      // An address beyond loopback makes it generate a secret, as --host does.
      await opened.start(["--advertise=/dns4/pool.invalid/tcp/10090"]);
      const detail = () => opened.output() + upgraded.output();
      await until(
        "the advice",
        () =>
          /n2 runs 0\.9\.0, which cannot receive/.test(opened.output()) &&
          /first restart n2 with this one/.test(upgraded.output()),
        { detail },
      );
      assert.ok(!existsSync(`${upgraded.data}/secret`));
      const stored = await upgraded.request("/api/files/a", { method: "PUT", body: "a" });
      assert.ok(stored.ok, await stored.text());

      await old.stop();
      old.program = presentProgram;
      await old.start();
      await pool.settled({ membersOnly: true });
      const secrets = pool.nodes.map(({ data }) => Deno.readTextFileSync(`${data}/secret`));
      assert.equal(new Set(secrets).size, 1);
      assert.equal(await (await opened.request("/api/files/a")).text(), "a");
    }),
});
