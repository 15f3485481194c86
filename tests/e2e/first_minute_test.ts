// The README's first minute with five real node processes: a folder goes in through one node,
// one node is killed with kill -9 in the middle of a pull, and the same bytes come back through
// another.

import assert from "node:assert/strict";
import { lookAt, type Reachable, untilSettled } from "../settled.ts";
import { runSkyring } from "./built_command.ts";
import { assertSameBytes } from "./content.ts";
import { join } from "node:path";
import { withRealCluster } from "./cluster_child.ts";

const nodes = 5;

async function cli(folder: string, args: string[]): Promise<string> {
  const { code, out, err } = await runSkyring(args, { home: folder });
  assert.equal(code, 0, `${args.join(" ")}: ${err}`);
  return out;
}

/** The token that a node has, once it has started. */
async function tokenIn(folder: string): Promise<string> {
  try {
    return (await Deno.readTextFile(join(folder, "token"))).trim();
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return "";
    throw error;
  }
}

async function writeTree(folder: string): Promise<Map<string, Uint8Array>> {
  const files = new Map<string, Uint8Array>([["empty", new Uint8Array()]]);
  for (let index = 1; index <= 6; index++) {
    const bytes = new Uint8Array(index * 1_300_007);
    for (let at = 0; at < bytes.length; at += 65_536) {
      crypto.getRandomValues(bytes.subarray(at, Math.min(bytes.length, at + 65_536)));
    }
    files.set(`in/${index}.bin`, bytes);
  }
  await Deno.mkdir(join(folder, "tree/in"), { recursive: true });
  for (const [name, bytes] of files) await Deno.writeFile(join(folder, "tree", name), bytes);
  return files;
}

Deno.test("five nodes give a folder back through another node while one is killed", async () => {
  await withRealCluster({ nodes, token: null }, async (cluster) => {
    const { basePort, folder, node: url } = cluster;
    const data = (index: number) => `data/${basePort + 2 * index}`;
    const files = await writeTree(folder);
    const members = Array.from({ length: nodes }, (_, index): Reachable => ({
      async request(path, init) {
        const token = await tokenIn(join(folder, data(index)));
        return await fetch(url(index) + path, {
          ...init,
          headers: { authorization: `Bearer ${token}` },
        });
      },
    }));
    await untilSettled(() => Promise.all(members.map(lookAt)));
    // Each node is named by its data folder, which holds the token that the cluster made.
    await cli(folder, ["push", "-r", "tree", "--quiet", "--node", data(1)]);
    const listed = JSON.parse(await cli(folder, ["ls", "tree/", "--json", "--node", data(4)]));
    assert.equal(listed.items.length, files.size);
    const victim = Number(await Deno.readTextFile(join(folder, data(2), "lock")));
    const pulling = cli(folder, ["pull", "-r", "tree", "back", "--quiet", "--node", data(3)]);
    Deno.kill(victim, "SIGKILL");
    await pulling;
    for (const [name, bytes] of files) {
      assertSameBytes(await Deno.readFile(join(folder, "back", name)), bytes, name);
    }
  });
});
