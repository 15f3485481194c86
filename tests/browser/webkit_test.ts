// Tests the most common user tasks in the WebKit browser engine, against a real node.

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { join } from "node:path";
import { MiB } from "../../shared/base/limits.ts";
import type { NodeChild } from "../e2e/node_child.ts";
import { NodePool } from "../e2e/node_pool.ts";
import { until } from "../e2e/until.ts";
import { needing } from "../gate/needs.ts";
import { testToken } from "../http/token_fetch.ts";
import { WebKit } from "./webkit.ts";
import { dropFiles } from "./in_page.ts";

/** Removes the APIs that Safari 16 lacks. */
const asSafari16 = "delete AbortSignal.any; delete Promise.withResolvers; delete URL.canParse; " +
  "delete Map.groupBy; delete Object.groupBy; delete URLSearchParams.prototype.size;";

/**
 * A script that simulates dropping files. It disables webkitGetAsEntry(), because WebKit returns
 * unreadable entries for a simulated drop.
 */
const drop = `DataTransferItem.prototype.webkitGetAsEntry = () => null; (${dropFiles})`;

Deno.test(
  needing(["WebKitWebDriver", "xvfb-run", "ps"], "WebKit logs in, uploads, downloads and seeds"),
  (t) =>
    NodePool.with({ nodes: 1 }, async (pool) => {
      const node = pool.node(0);
      await using browser = new WebKit(node.options.folder);
      await browser.open();

      await t.step(
        "an upload link reads a large file in bounded memory",
        () => uploadLargeFile(browser, node),
      );

      await t.step("the dashboard logs in, and uploads in parts", async () => {
        await browser.goto(`${node.url}/ui/files`);
        await browser.type("[name=token]", testToken);
        await browser.click("form:has([name=token]) button");
        await browser.shows(/Upload files/);
        await browser.goto(`${node.url}/ui/files`);
        await browser.run(`${asSafari16} ${drop}([{ name: "a.bin", bytes: 20e6 }])`);
        await until(
          "the file",
          async () => (await node.json("/api/files/a.bin?view=info")).size === 20e6,
        );
      });

      await t.step("Back stays in the document, and a draft outlasts a reload", async () => {
        await browser.goto(`${node.url}/ui/edit?name=a.txt&new=1`);
        await browser.type("textarea", "typed");
        await browser.run("globalThis.isSame = true");
        await browser.click(".brand");
        await browser.shows(/Next steps/i);
        await browser.run("history.back()");
        await browser.shows(/text was restored/);
        assert.equal(await browser.run("return isSame"), true);
        await browser.goto(`${node.url}/ui/edit?name=a.txt&new=1`);
        assert.equal(await browser.run(`return document.querySelector("textarea").value`), "typed");
      });

      await t.step("a link offers the file, and it arrives complete", async () => {
        await browser.goto(await createLink(node, { names: ["a.bin"] }));
        // WebDriver cannot operate the save dialog. Instead of clicking the download button, fetch
        // the button's URL with a script.
        const href = await browser.run(`return document.querySelector("a.btn-main").href`);
        await browser.goto(`${node.url}/ui/tab`);
        const digest = await browser.run(`
          const bytes = await (await fetch("${href}")).arrayBuffer();
          return [...new Uint8Array(await crypto.subtle.digest("SHA-256", bytes))];`);
        const stored = await (await node.request("/api/files/a.bin")).bytes();
        assert.deepEqual(digest, [...createHash("sha256").update(stored).digest()]);
      });

      await t.step("a tab seeds, and gives the node a file", async () => {
        await browser.click("main:has(#tab-browser[data-shown]) #tab-start");
        await browser.shows(/seeds (it|them) to 1 node/);
        await browser.run(`${drop}([{ name: "b.bin", bytes: 3e6 }])`);
        await browser.shows(/stored in the pool/);
        assert.equal((await (await node.request("/api/files/b.bin")).bytes()).length, 3e6);
      });
    }),
);

async function createLink(node: NodeChild, link: object): Promise<string> {
  const expires = Date.now() + 3_600_000;
  const [headers, body] = [
    { "content-type": "application/json" },
    JSON.stringify({ ...link, expires }),
  ];
  const created = await (await node.request("/api/links", { method: "POST", headers, body }))
    .json();
  assert.ok(created.url, created.detail);
  return node.url + created.url;
}

async function uploadLargeFile(browser: WebKit, node: NodeChild): Promise<void> {
  const [path, bytes] = [join(node.options.folder, "film.mov"), 400 * MiB];
  await Deno.writeTextFile(path, "");
  await Deno.truncate(path, bytes);
  await browser.goto(
    await createLink(node, { kind: "upload", names: ["Inbox/"], bytesMax: 2 * bytes }),
  );
  const before = await browser.peakBytes();
  await browser.run(asSafari16);
  await browser.type("input[type=file]", path);
  await until(
    "the film",
    async () => (await node.json("/api/files/Inbox/film.mov?view=info")).size === bytes,
  );
  const grown = await browser.peakBytes() - before;
  // Loading the file would add its whole size. Anything less depends on garbage collection.
  assert.ok(grown < 0.75 * bytes, `the browser grew by ${grown / MiB} MiB`);
}
