// Commands on a file of which no node has an intact copy.

import assert from "node:assert/strict";
import { until } from "../e2e/until.ts";
import { testToken } from "../http/token_fetch.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { LocalPool } from "./local_pool.ts";
import { runVerb } from "./local_verbs.ts";
import { corrupt, storedOn } from "./years/data_folder.ts";

const end = "the end of the second file";
const texts = { one: "first", two: "second ".repeat(170_000) + end, three: "third" };

function run(pool: LocalPool, line: string) {
  return runVerb(line.split(" "), { url: pool.node(0).url, token: testToken, folder: pool.folder });
}

async function writeFolder(pool: LocalPool, files: Record<string, string>): Promise<void> {
  await Deno.mkdir(`${pool.folder}/d`);
  for (const [name, text] of Object.entries(files)) {
    await Deno.writeTextFile(`${pool.folder}/d/${name}`, text);
  }
}

function untilUnavailable(pool: LocalPool) {
  return until("the problem", async () => {
    const { problems } = await pool.node(0).json("/api/health");
    return problems.some(({ code }) => code === "blocks_unavailable");
  }, { withinMs: 120_000 });
}

/** Uploads a folder, and damages every copy of the last block of `d/two`. */
async function loseBlock(pool: LocalPool, two = texts.two): Promise<void> {
  await writeFolder(pool, { ...texts, two });
  assert.equal((await run(pool, "upload -r d")).code, 0);
  await until("the copies", () => pool.nodes.every((node) => storedOn(node, [end]).length > 0));
  for (const node of pool.nodes) corrupt(node, [end]);
  await run(pool, "heal --read");
  await untilUnavailable(pool);
}

simulatedTest("upload -r sends a file again that has lost a block, and no other", async () => {
  await using pool = await LocalPool.start({ nodes: 2 });
  await loseBlock(pool);
  const { code, text } = await run(pool, "upload -r d");
  assert.equal(code, 0, text);
  assert.match(text, /uploaded 1 file, .*already has the other 2/);
  assert.ok(await (await pool.node(0).fetch("/api/files/d/two")).text() === texts.two);
});

simulatedTest("upload -r sends nothing for an offline holder, but warns", async () => {
  await using pool = await LocalPool.start({ nodes: 3 });
  await writeFolder(pool, Object.fromEntries([..."abcdefghijklmnopqrst"].map((c) => [c, c])));
  assert.equal((await run(pool, "upload -r --replicas 1 d")).code, 0);
  assert.doesNotMatch((await run(pool, "upload -r d")).text, /offline/);
  await pool.node(2).stop();
  await untilUnavailable(pool);
  const { text } = await run(pool, "upload -r d");
  assert.match(text, /nodes are offline; keep your local files.*already has the other 20/s);
});

for (const [block, two] of Object.entries({ last: texts.two, only: end })) {
  simulatedTest(`download names a file whose ${block} block is lost, and the cause`, async () => {
    await using pool = await LocalPool.start({ nodes: 2 });
    await loseBlock(pool, two);
    for (const line of ["download d/two copy", "download d/two -", "download -r d copies"]) {
      const { code, text } = await run(pool, line);
      assert.notEqual(code, 0);
      assert.match(text, /Cannot download d\/two: no online node has an intact copy/, line);
    }
  });
}
