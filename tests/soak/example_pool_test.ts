// The example program of the client library, with five real nodes.

import assert from "node:assert/strict";
import { testToken } from "../http/token_fetch.ts";
import { checkout } from "../e2e/node_child.ts";
import { NodePool } from "../e2e/node_pool.ts";

const members = 1_000;

Deno.test("the example stores a set through random nodes and checks it from each", () =>
  NodePool.with({ nodes: 5 }, async (pool) => {
    const urls = pool.nodes.map(({ url }) => url);
    const { code, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
      args: ["run", "--no-check", "-A", "server/apps/example/main.ts", `${urls}`, `${members}`],
      cwd: checkout,
      env: { SKYRING_TOKEN: testToken },
    }).output();
    const [out = "", err = ""] = [stdout, stderr].map((bytes) => new TextDecoder().decode(bytes));
    assert.equal(code, 0, err);
    assert.match(out, /^stored 1000 files through 5 nodes, root 0x[0-9a-f]{64}\n/);
    assert.equal(out.match(/^checked 50 files from /gm)?.length, urls.length, out);
  }));
