// One admin token in a pool of real nodes, of which one runs the last release.

import assert from "node:assert/strict";
import { join } from "node:path";
import { readSecret } from "../../server/platform/disk/secret_file.ts";
import { freePort } from "../e2e/free_port.ts";
import { checkout } from "../e2e/node_child.ts";
import { NodePool } from "../e2e/node_pool.ts";
import { until } from "../e2e/until.ts";
import { testToken } from "../http/token_fetch.ts";
import { cliOf, lastRelease, presentProgram, programOf } from "../release/releases.ts";

async function statusAt(url: string, token: string): Promise<number> {
  const answer = await fetch(`${url}/api/status`, {
    headers: { authorization: `Bearer ${token}` },
  });
  await answer.body?.cancel();
  return answer.status;
}

Deno.test("a pool has one token, which a gateway uses and one command changes", async () => {
  await NodePool.with({ nodes: 1 }, async (pool) => {
    const { folder, group } = pool;
    const [first, old] = [pool.node(0), pool.add({ flags: [pool.secretFlag] })];
    const ownToken = "the-token-of-this-node";
    const own = pool.add({ flags: [`--token=${ownToken}`] });
    old.program = await programOf(lastRelease);
    const ports = { joiner: freePort(), gateway: freePort(), edge: freePort() };
    const doors = [ports.gateway, ports.edge].map((port) => `http://127.0.0.1:${port}`);
    const joiner = `http://127.0.0.1:${ports.joiner}`;
    const run = (...args: string[]) =>
      new Deno.Command(Deno.execPath(), {
        args: ["run", "--quiet", "-A", "server/skyring_main.ts", ...args],
        cwd: checkout,
        env: { SKYRING_HOME: join(folder, "home") },
      }).spawn();
    const place = [`--port=${ports.joiner}`, "--p2p-port=0", "--no-mdns", `--group=${group}`];
    const children = [
      run("node", ...place, `--join=${first.url}`, pool.secretFlag),
    ];
    const accepts = (url: string, token: string) =>
      until(`${url} to accept a token`, async () => await statusAt(url, token) === 200);
    try {
      await Promise.all([old.start(), own.start()]);
      for (const url of [old.url, own.url, joiner]) await accepts(url, testToken);
      assert.equal(await statusAt(own.url, ownToken), 200);
      assert.equal(await statusAt(first.url, ownToken), 401);
      assert.equal(await readSecret(join(folder, "home/data/node-1"), "token"), testToken);
      const door = [`--port=${ports.gateway}`, `--line-port=${freePort()}`];
      children.push(run("gateway", ...door, `--nodes=${own.url}`, `--token=${testToken}`));
      children.push(
        run("edge", `--port=${ports.edge}`, `--join=${own.url}`, `--token=${testToken}`),
      );
      for (const url of doors) await accepts(url, testToken);
      await until("four members", async () => (await first.json("/api/nodes")).items?.length === 4);

      await old.stop();
      const cli = cliOf(presentProgram, { url: [first.url, ...doors].join(), folder });
      const { token, unconfirmed } = JSON.parse(await cli("token", "--new", "--json"));
      assert.deepEqual(unconfirmed, [old.name]);
      for (const url of [first.url, own.url, joiner, ...doors]) {
        assert.equal(await statusAt(url, token), 200);
        for (const ended of [testToken, ownToken]) assert.equal(await statusAt(url, ended), 401);
      }
      await old.start();
      await accepts(old.url, token);
      assert.equal(await statusAt(old.url, testToken), 401);
    } finally {
      for (const child of children) child.kill("SIGTERM");
      await Promise.all(children.map((child) => child.status));
    }
  });
});
