// `skyring node --temporary`: several at once, each ended in another way.

import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";

const main = fileURLToPath(new URL("../../server/task_main.ts", import.meta.url));
const command = [Deno.execPath(), "run", "-qA", main, "node", "--temporary"];

const namesIn = (folder) => [...Deno.readDirSync(folder)].map(({ name }) => name);
const homesIn = (folder) => namesIn(folder).filter((name) => name.startsWith("skyring-"));

function spawn([program, ...args], folder) {
  // None of these may reach the node.
  const settings = { SKYRING_HOME: `${folder}/real`, SKYRING_DATA: `${folder}/real/data` };
  const env = { ...settings, SKYRING_JOIN: "127.0.0.1:1", TMPDIR: folder };
  return new Deno.Command(program, { args, env, stdout: "piped", stderr: "piped" }).spawn();
}

/** `rest()` resolves once the launcher and the node have both closed their output. */
async function start(words, folder) {
  const child = spawn(words, folder);
  const complaints = new Response(child.stderr).text();
  const reader = child.stdout.getReader();
  const { value } = await reader.read();
  reader.releaseLock();
  const ready = JSON.parse(new TextDecoder().decode(value ?? assert.fail(await complaints)));
  const rest = async () => (await Array.fromAsync(child.stdout), await complaints);
  return { ...ready, child, rest };
}

Deno.test("temporary nodes are isolated, and leave nothing however they end", async () => {
  const folder = Deno.makeTempDirSync();
  // Of these, only the first is abandoned: the second has a launcher, and the third is in use.
  const homes = [2 ** 30, Deno.pid, 2 ** 30 + 1].map((pid) => `skyring-temporary-${pid}-a`);
  for (const name of homes) Deno.mkdirSync(`${folder}/${name}`);
  for (const name of homes.slice(0, 2)) Deno.utimeSync(`${folder}/${name}`, 0, 0);
  Deno.utimeSync(`${folder}/${homes[2]}`, 0, new Date(Date.now() + 3_600_000));
  const endings = [
    ["SIGTERM", command],
    ["SIGINT", command],
    ["SIGKILL", command],
    ["SIGKILL", ["sh", "-c", '"$@"; true', "parent", ...command]],
  ];
  const nodes = await Promise.all(endings.map(([, words]) => start(words, folder)));
  try {
    assert.equal(homesIn(folder).length, 2 + nodes.length);
    assert.equal(new Set(nodes.map(({ token }) => token)).size, nodes.length);
    for (const { url, token } of nodes) {
      const headers = { authorization: `Bearer ${token}`, "if-none-match": "*" };
      const stored = await fetch(`${url}/api/files/a`, { method: "PUT", headers, body: "a" });
      assert.equal(stored.status, 201, await stored.text());
    }
  } finally {
    for (const [at, { child }] of nodes.entries()) child.kill(endings[at][0]);
  }
  for (const [at, { child, rest }] of nodes.entries()) {
    assert.equal(await rest(), "");
    assert.equal((await child.status).success, at < 2);
  }
  const refused = await spawn([...command, "--data", `${folder}/real`], folder).output();
  assert.equal(refused.code, 2);
  assert.deepEqual(namesIn(folder).sort(), homes.slice(1).sort());
  Deno.removeSync(folder, { recursive: true });
});
