// Publishes a data set on real nodes, and reads it through their gateway as a stranger.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { MiB } from "../../shared/base/limits.ts";
import { SkyringClient } from "../../web/library/skyring.ts";
import { testToken } from "../http/token_fetch.ts";
import { runSkyring } from "./built_command.ts";

/** `url` is the gateway's. */
export async function readDataSetAt(url: string): Promise<void> {
  const client = new SkyringClient(url, { token: testToken });
  const large = randomBytes(5 * MiB);
  await client.files.put("survey/sub/large.bin", large);
  await client.files.put("survey/a.txt", "a");
  await client.folders.freeze("survey", "cited");
  const { address, cid } = await client.links.toFolder("cited", { expires: "never", crowd: true });
  const link = url + new URL(address).pathname;
  const get = async (path: string): Promise<Buffer> => {
    const response = await fetch(link + path);
    const body = Buffer.from(await response.arrayBuffer());
    assert.equal(response.status, 200, `${path}: ${body.subarray(0, 200)}`);
    return body;
  };
  // A gateway checks a file against its CID, and must not take its blocks for that file.
  assert.ok(large.equals(await get("sub/large.bin")));
  assert.ok((await get("sub/large.bin?format=raw")).length < 1_000);
  assert.ok((await get("sub/large.bin?format=car")).includes(large.subarray(-MiB)));
  assert.equal(JSON.parse(String(await get("sub/large.bin?view=leaves"))).leaves.length, 5);
  const home = await Deno.makeTempDir({ prefix: "skyring-outsider-" });
  try {
    for (const line of [["download", link, "copy"], ["verify", "copy", String(cid)]]) {
      const { code, err } = await runSkyring(line, { home });
      assert.equal(code, 0, err);
    }
    assert.ok(large.equals(await Deno.readFile(join(home, "copy/sub/large.bin"))));
  } finally {
    await Deno.remove(home, { recursive: true });
  }
}
