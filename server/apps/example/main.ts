// An example of the client library: `deno task example URL,URL [COUNT]`. It stores many small files
// as one set, each through a node chosen at random. Then it reads members back from every node, and
// the client checks each one against the set's Merkle root.

import { SkyringClient } from "../../../web/client/skyring_client.ts";

/** Members that are read from each node. */
const readsMax = 50;
const startSecondsMax = 120;

const [nodes = "http://127.0.0.1:7000", count = "1000"] = Deno.args;
const urls = nodes.split(",");
const token = Deno.env.get("SKYRING_TOKEN");
const id = `example-${crypto.randomUUID()}`;

const members = Array.from({ length: Number(count) }, (_, index) => {
  return new TextEncoder().encode(`This is file ${index} of ${id}.\n`);
});
await Promise.all(urls.map(waitUntilReady));
const pool = new SkyringClient(urls, { token, spread: true });
const { root, size } = await pool.sets.put(id, members);
console.log(`stored ${size} files through ${urls.length} nodes, root ${root}`);

for (const url of urls) {
  const { sets } = new SkyringClient(url, { token });
  await sets.trust(id, { root, size });
  const step = Math.max(1, Math.floor(size / readsMax));
  let checked = 0;
  for (let index = 0; index < size; index += step) {
    const bytes = await sets.get(id, index);
    if (bytes.length !== members[index]?.length) throw new Error(`Cannot use file ${index}`);
    checked++;
  }
  console.log(`checked ${checked} files from ${url}`);
}
await pool.sets.delete(id);

/** The nodes may have been started together with this program. */
async function waitUntilReady(url: string): Promise<void> {
  for (let seconds = 0; seconds < startSecondsMax; seconds++) {
    const response = await fetch(new URL("/ready", url), { method: "HEAD" }).catch(() => undefined);
    if (response?.ok) return;
    if (seconds === 0) console.error(`waiting for ${url}`);
    await new Promise((resolve) => setTimeout(resolve, 1_000));
  }
  throw new Error(`Cannot use ${url}: it is not ready after ${startSecondsMax} seconds`);
}
