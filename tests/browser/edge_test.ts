// The script that the dashboard offers, with `deno serve` and in workerd, in front of a real node.

import assert from "node:assert/strict";
import { join } from "node:path";
import { MiB } from "../../shared/base/limits.ts";
import { assertSameBytes, bytesOf } from "../e2e/content.ts";
import { NodePool } from "../e2e/node_pool.ts";
import { denoServe, workerd } from "../edge/runtimes.ts";
import { post, shareFile } from "../edge/shared_file.ts";
import { startUplink } from "../edge/uplink.ts";
import { needing } from "../gate/needs.ts";
import { shoot, withBrowser, withPage } from "./chromium.ts";

/** More than an instance keeps in its own memory, so that the Cache API must serve it. */
const size = 21 * MiB + 5;
const content = bytesOf(1, size);
const password = "open sesame";
const headers = { authorization: `Basic ${btoa(`:${password}`)}` };

async function saveDownload(page, name: RegExp, path: string): Promise<Uint8Array> {
  const saving = page.waitForEvent("download");
  await page.getByRole("link", { name }).click();
  await (await saving).saveAs(path);
  return await Deno.readFile(path);
}

async function checkRuntime(start, { node, page, script, key }): Promise<void> {
  await using failing = await startUplink(node.url);
  await using uplink = await startUplink(node.url);
  failing.onChunk = () => assert.ok(failing.sentBytes < 2.5 * MiB);
  const variables = { SKYRING_JOIN: `${failing.url},${uplink.url}`, SKYRING_EDGE_KEY: key };
  await using edge = await start(script, variables);
  const link = await shareFile(node.url, { size, password });
  const url = edge.url + link.url;
  await Promise.all([1, 2, 3].map(async () => {
    const response = await fetch(url, { headers: { ...headers, "cf-connecting-ip": "192.0.2.1" } });
    assert.equal(response.headers.get("content-length"), String(size));
    assertSameBytes(await response.bytes(), content);
  }));
  const address = start === workerd ? "192.0.2.1" : "127.0.0.1";
  assert.ok(uplink.requests.join().includes(`skyring-visitor: ${address}`));
  await (await fetch(url, { headers })).body.cancel();
  const part = await fetch(url, { headers: { ...headers, range: "bytes=3000000-4999999" } });
  assertSameBytes(await part.bytes(), content.subarray(3_000_000, 5_000_000));

  await page.goto(url);
  await page.getByRole("textbox", { name: "Password" }).fill(password);
  await page.keyboard.press("Enter");
  assertSameBytes(await saveDownload(page, /^Download/, `${script}.saved`), content);
  await shoot(page, `edge-link-${start.name}`);
  const copies = (failing.sentBytes + uplink.sentBytes) / size;
  assert.ok(copies < 1.1, `${copies} copies`);

  const inbox = { kind: "upload", names: ["media/"], expires: link.expires, bytesMax: size };
  const target = `${edge.url}${(await post(`${node.url}/api/links`, inbox)).url}${start.name}`;
  const upload = await fetch(target, { method: "PUT", body: content.subarray(0, MiB) });
  assert.equal(upload.status, 201, await upload.text());
  await node.request(`/api/links/${link.id}`, { method: "DELETE" });
  assert.match(await (await fetch(url, { headers })).text(), /revoked/);
}

Deno.test(
  needing(["chromium", "workerd"], "the dashboard's edge script serves a link"),
  (test) =>
    NodePool.with(
      { nodes: 1 },
      (pool) =>
        withBrowser((browser) =>
          withPage(browser, { width: 390 }, async ({ page }) => {
            const node = pool.node(0);
            const script = join(pool.folder, "skyring-edge.js");
            await page.goto(`${node.url}/ui/edge`);
            const { length } = await saveDownload(page, /skyring-edge\.js/, script);
            assert.ok(length < 100_000, `${length} bytes`);
            await page.getByPlaceholder("Cloudflare").fill("Test");
            await page.getByRole("button", { name: "Create a key" }).click();
            const key = await page.getByLabel("The new key").inputValue();
            await shoot(page, "edge-key");
            for (const start of [denoServe, workerd]) {
              await test.step(start.name, () => checkRuntime(start, { node, page, script, key }));
            }
          })
        ),
    ),
);
