// A pool of the last release that has no secret gets one when its first node is upgraded.

import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { waitFor } from "../../shared/peer/wait.ts";
import { NodePool } from "../e2e/node_pool.ts";
import { until } from "../e2e/until.ts";
import { needing } from "../gate/needs.ts";
import { testToken } from "../http/token_fetch.ts";
import { assertAccess, giveAccess, operate } from "../pool/backup_fixture.ts";
import { inProcess, LocalPool } from "../pool/local_pool.ts";
import { bearer, must } from "../pool/revocation/credentials.ts";
import { cliOf, lastRelease, presentProgram, programOf } from "./releases.ts";

/** Writes through a node until `work` has ended. @returns the names that it has stored */
async function writeDuring(url: string, work: () => Promise<void>): Promise<string[]> {
  const names: string[] = [];
  let isWorking = true;
  const write = async () => {
    for (; isWorking; await waitFor(100)) {
      const name = `load/${crypto.randomUUID()}`;
      // As clients do, it retries while the nodes reconnect with the secret.
      await must(bearer(url, testToken), `PUT /api/files/${name}`, name);
      names.push(name);
    }
  };
  await Promise.all([write(), work().finally(() => isWorking = false)]);
  return names;
}

Deno.test({
  ...inProcess,
  ...needing(["git"], "a pool without a secret upgrades under load with links, keys and backup"),
  async fn() {
    const program = await programOf(lastRelease);
    await NodePool.with({ nodes: 3, program }, async (pool) => {
      const at = (index: number) => operate({ node: () => pool.node(index) } as never, pool.folder);
      const secretFiles = pool.nodes.map(({ data }) => join(data, "secret"));
      const access = await giveAccess(at(0));
      await cliOf(program, { url: pool.node(0).url, folder: pool.folder })("backup", "saved");
      assert.ok(!secretFiles.some((path) => existsSync(path)));

      const names: string[] = [];
      for (const [index, node] of pool.nodes.entries()) {
        const written = await writeDuring(pool.node((index + 1) % 3).url, async () => {
          await node.stop();
          node.program = presentProgram;
          await node.start();
          await until("the secret", () => secretFiles.every((path) => existsSync(path)));
          await pool.settled({ membersOnly: true });
        });
        names.push(...written);
        assert.equal(new Set(secretFiles.map((path) => readFileSync(path, "utf8"))).size, 1);
        for (const other of pool.nodes.keys()) await assertAccess(at(other), access);
      }
      for (const name of names) assert.equal(await at(0).read(name), name);

      // The earlier run has the keys of its time, so any new pool can restore it.
      await using next = await LocalPool.start({ nodes: 1 });
      await operate(next, pool.folder).run("backup --restore saved");
      await assertAccess(operate(next), access);

      assert.match(await at(0).run("backup saved"), /Keep a copy of the file named secret/);
      const files = [...Deno.readDirSync(join(pool.folder, "saved/snapshots"))];
      assert.equal(files.filter(({ name }) => name.endsWith(".keys")).length, 1);
      await using last = await LocalPool.start({
        nodes: 1,
        flags: [`--secret-file=${secretFiles[0]}`, `--group=${pool.group}`],
      });
      await operate(last, pool.folder).run("backup --restore saved");
      await assertAccess(operate(last), access);
    });
  },
});
