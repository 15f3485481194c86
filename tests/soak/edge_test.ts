// The memory of `skyring edge` while it serves large files, and text that reaches the client
// library unchanged. The script for edge runtimes runs on the Deno of a host with 512 MB, which
// comes from npm, unless SKYRING_EDGE_DENO has the path of its program.

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { createRequire } from "node:module";
import { join } from "node:path";
import { promisify } from "node:util";
import { GetObjectCommand, S3Client } from "../packages/aws_s3.ts";
import { getSignedUrl } from "../packages/aws_presigner.ts";
import { SkyringClient } from "../../web/client/skyring_client.ts";
import { peakBytesOf } from "../bench/process_meter.ts";
import { digestOfBody, digestOfSeed, pushStream, store } from "../e2e/content.ts";
import { withEdge } from "../e2e/edge_child.ts";
import { checkout } from "../e2e/node_child.ts";
import { NodePool } from "../e2e/node_pool.ts";
import { needing } from "../gate/needs.ts";
import { fetchWithToken, testToken } from "../http/token_fetch.ts";
import { denoServe } from "../edge/runtimes.ts";
import { edgeScriptPath } from "../../web/pages/pool/nodes/edge_nodes.tsx";

const run = promisify(execFile);
const MiB = 2 ** 20;
/** The version that Deno Deploy runs. */
const hostVersion = "2.5.0";
/** The default cache, and 256 MiB for the rest of the process. */
const commandPeakBytesMax = (64 + 256) * MiB;
const large = { seed: 7, size: 600 * MiB };
const text = "A line that compresses well.\n".repeat(10_000);

async function hostDeno(folder: string): Promise<string> {
  const given = Deno.env.get("SKYRING_EDGE_DENO");
  if (given !== undefined) return given;
  await run("npm", ["install", "--ignore-scripts", "--prefix", folder, `deno@${hostVersion}`]);
  const program = `@deno/linux-${Deno.build.arch === "x86_64" ? "x64" : "arm64"}-glibc/deno`;
  return createRequire(join(folder, "package.json")).resolve(program);
}

async function s3Link(endpoint: string): Promise<string> {
  const asked = { method: "POST", headers: { "content-type": "application/json" }, body: "{}" };
  const { id, secret } = await (await fetchWithToken(`${endpoint}/api/access`, asked)).json();
  const credentials = { accessKeyId: id, secretAccessKey: secret };
  const s3 = new S3Client({ endpoint, region: "here", forcePathStyle: true, credentials });
  return await getSignedUrl(s3, new GetObjectCommand({ Bucket: "films", Key: "large.bin" }));
}

async function check(url: string, pid: number): Promise<void> {
  const headers = { "accept-encoding": "gzip, br" };
  const plain = await fetchWithToken(`${url}/api/files/notes.txt`, { headers });
  assert.equal(plain.headers.get("content-length"), String(text.length));
  assert.match(plain.headers.get("etag") ?? "", /^"b/);
  assert.equal(await plain.text(), text);
  const client = new SkyringClient(url, { token: testToken });
  assert.equal(await (await client.files.get("notes.txt")).text(), text);
  const file = `${url}/api/files/films/large.bin`;
  const tellPeak = (what: string) =>
    console.log(`  ${Math.round(peakBytesOf(pid) / MiB)} MiB ${what}`);
  const digest = digestOfSeed(large.seed, large.size);
  assert.equal((await digestOfBody((await fetchWithToken(file)).body)).digest, digest);
  tellPeak("after the download");
  // Short reads fill the cache, as on a host that has run for a while.
  for (let at = 0; at < 80 * MiB; at += 16 * MiB) {
    const range = `bytes=${at}-${at + 16 * MiB - 1}`;
    const part = await fetchWithToken(file, { headers: { range } });
    assert.equal((await digestOfBody(part.body)).size, 16 * MiB);
  }
  tellPeak("with a full cache");
  assert.equal((await digestOfBody((await fetch(await s3Link(url))).body)).digest, digest);
  tellPeak("after the same download by S3");
  assert.ok(peakBytesOf(pid) < commandPeakBytesMax, "the peak is too high");
}

Deno.test({
  ...needing(["npm"], "an edge node serves 600 MiB in bounded memory, and compresses nothing"),
  fn: (test) =>
    NodePool.with({ nodes: 1 }, async (pool) => {
      const older = await hostDeno(join(pool.folder, "host"));
      assert.match((await run(older, ["--version"])).stdout, new RegExp(`^deno ${hostVersion} `));
      const packaged = join(pool.folder, "package");
      await run(Deno.execPath(), ["task", "--quiet", "package", packaged], { cwd: checkout });
      const entry = join(packaged, "apps/edge/main.js");
      await store(pool.node(0), "notes.txt", text);
      const pushed = await pushStream(pool.node(0), "films/large.bin", large);
      assert.equal(pushed.status, 201, await pushed.text());
      const args = ["run", "--no-config", "--no-lock", "--allow-net", "--allow-env", entry];
      const present = { deno: Deno.execPath(), args };
      await test.step(`Deno ${Deno.version.deno}`, () => withEdge(pool, check, present));
      await test.step(`the script for edge runtimes, on Deno ${hostVersion}`, async () => {
        const script = join(pool.folder, "edge.js");
        await Deno.writeFile(script, await (await pool.node(0).request(edgeScriptPath)).bytes());
        const variables = { SKYRING_JOIN: pool.node(0).url, SKYRING_EDGE_API: "true" };
        await using edge = await denoServe(script, variables, older);
        for (const cache of ["cold", "warm"]) {
          const { body } = await fetchWithToken(`${edge.url}/api/files/films/large.bin`);
          assert.equal((await digestOfBody(body)).digest, digestOfSeed(large.seed, large.size));
          assert.ok(peakBytesOf(edge.pid) < 256 * MiB, `${cache}: the peak is 256 MiB or more`);
        }
      });
    }),
});
