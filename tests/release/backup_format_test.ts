// Encrypted backups keep the format of docs/internals/backup-format.md. The reader here
// follows that page, and uses nothing of the product.

import * as dagPb from "@ipld/dag-pb";
import { decode } from "cborg";
import { UnixFS } from "ipfs-unixfs";
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { createDecipheriv, createHmac, randomBytes } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { gunzipSync } from "node:zlib";
import { operate } from "../pool/backup_fixture.ts";
import { inProcess, LocalPool } from "../pool/local_pool.ts";

/** A key and a backup as 0.5.0 wrote them: each file in base64. It must never change. */
const sample = new URL("backup_sample.json", import.meta.url);

/** The files of the last run. */
function readBackup(folder: string, keyFile: string): Record<string, string> {
  const key = Buffer.from(readFileSync(keyFile, "utf8").replace(/#.*|\s/g, ""), "hex");
  const open = (name: string, { range = [0], label = "" } = {}) => {
    const sealed = readFileSync(join(folder, name)).subarray(...range);
    const objectKey = createHmac("sha256", key).update(`skyring backup 2\n${name}`).digest();
    const [nonce, body] = [sealed.subarray(0, 12), sealed.subarray(12, -16)];
    const cipher = createDecipheriv("chacha20-poly1305", objectKey, nonce, { authTagLength: 16 });
    cipher.setAAD(Buffer.from(label), { plaintextLength: body.length });
    cipher.setAuthTag(sealed.subarray(-16));
    return Buffer.concat([cipher.update(body), cipher.final()]);
  };
  const document = (name: string) => JSON.parse(gunzipSync(open(name)).toString());
  const blocks = new Map<string, Buffer>();
  for (const id of readdirSync(join(folder, "index"), { recursive: true })) {
    for (const [cid, offset, length] of id.length > 2 ? document(`index/${id}`).blocks : []) {
      blocks.set(cid, open(`packs/${id}`, { range: [offset, offset + length], label: cid }));
    }
  }
  const contentOf = (cid: string): Uint8Array => {
    const bytes = blocks.get(cid) ?? assert.fail(cid);
    if (cid.startsWith("bafkrei")) return bytes;
    const { Data, Links } = dagPb.decode(bytes);
    const own = UnixFS.unmarshal(Data ?? assert.fail()).data ?? Buffer.of();
    return Buffer.concat([own, ...Links.map(({ Hash }) => contentOf(String(Hash)))]);
  };
  const { records } = document(`runs/${readdirSync(join(folder, "runs")).sort().at(-1)}`);
  const lines = records.map((cid: string) => gunzipSync(contentOf(cid))).join("").split("\n");
  const files = lines.filter(Boolean).map((line: string) => JSON.parse(line))
    .filter(({ kind, deleted }) => kind === "file" && !deleted);
  return Object.fromEntries(
    files.map((
      { name, body },
    ) => [name, Buffer.from(contentOf(decode(Buffer.from(body, "base64")).c)).toString()]),
  );
}

Deno.test({
  ...inProcess,
  name: "an encrypted backup of 0.5.0 is restored and continued, and reads as its page says",
  async fn() {
    await using pool = await LocalPool.start({ nodes: 1 });
    const { run, send } = operate(pool);
    for (const [name, text] of Object.entries(JSON.parse(Deno.readTextFileSync(sample)))) {
      Deno.mkdirSync(dirname(join(pool.folder, name)), { recursive: true });
      Deno.writeFileSync(join(pool.folder, name), Buffer.from(String(text), "base64"));
    }
    const restored = await run("backup --restore --key-file key vault");
    assert.match(restored, /^restored 2 files, 1 deleted file, 1 key.*added user anna/ms);
    const large = randomBytes(1_500_000).toString("hex");
    await send("PUT /api/files/large", large);
    await run("backup --check --keep 1 --key-file key vault");
    const files = readBackup(join(pool.folder, "vault"), join(pool.folder, "key"));
    assert.ok(files["large"] === large);
    assert.deepEqual([files["docs/ä.txt"], files["docs/empty"]], ["second", ""]);
    assert.equal(Object.keys(files).filter((name) => name.endsWith("/")).length, 2, "folders");
  },
});
