// The examples of docs/web-pages.md, read from that page, on another origin than the pool's.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { createHash, randomBytes } from "node:crypto";
import { join } from "node:path";
import type { Page } from "../packages/playwright.ts";
import { homeIconPng } from "../../server/api/app/web_manifest.ts";
import { builtPackage } from "../e2e/built_command.ts";
import { until } from "../e2e/until.ts";
import { needing } from "../gate/needs.ts";
import { testToken } from "../http/token_fetch.ts";
import { Classroom } from "../lab/classroom.ts";
import type { LabHost } from "../lab/lab_host.ts";
import { repetitions } from "../repetitions.ts";

const manual = Deno.readTextFileSync(new URL("../../docs/web-pages.md", import.meta.url));
const [html = "", server = "", keyless = ""] = [...manual.matchAll(/^```\w+\n([^]*?)^```/gm)]
  .map(([, code]) => code);
const site = "http://localhost:5173/";
/** The developer's own web server. */
const siteServer = `Deno.serve({ hostname: "127.0.0.1", port: 5173 }, ({ url }) =>
  url.endsWith("/links") ? fetch("http://127.0.0.1:3000") : new Response(
    Deno.readFileSync("index.html"), { headers: { "content-type": "text/html" } }));`;

/** Starts the site and the manual's server, in a project that has the package. */
async function startSite(desk: LabHost, origin: string): Promise<void> {
  const write = (name: string, code: string) =>
    Deno.writeTextFile(join(desk.home, name), code.replaceAll("http://127.0.0.1:8080", origin));
  await write("index.html", html);
  await write("server.mjs", server);
  await write("site.js", siteServer);
  await Deno.mkdir(join(desk.home, "node_modules"));
  await Deno.symlink(builtPackage(), join(desk.home, "node_modules/skyring"));
  desk.start(`env SKYRING_TOKEN=${testToken} node server.mjs`);
  const { output } = desk.start(`'${Deno.execPath()}' run -A --no-config site.js`);
  await until("the site", () => output().includes("Listening"), { detail: output });
}

/** Waits for the picture. @returns the bytes that the page says came from other visitors */
async function seePicture(page: Page): Promise<number> {
  const note = await page.locator("#note:not(:empty)").textContent();
  const [, bytes] = /^(\d+) of \d+ bytes from visitors$/.exec(note ?? "") ?? assert.fail(`${note}`);
  await page.evaluate("picture.decode()");
  return Number(bytes);
}

function scriptsOf(page: Page): Promise<{ name: string; encodedBodySize: number }[]> {
  return page.evaluate(`performance.getEntriesByType("resource")
    .filter(({ name }) => name.endsWith(".js")).map((entry) => entry.toJSON())`);
}

/** Writes a picture of more than `bytes`. Decoders ignore what follows a PNG. @returns its hash */
async function writePicture(path: string, bytes: number): Promise<string> {
  const content = Buffer.concat([homeIconPng, randomBytes(bytes)]);
  await Deno.writeFile(path, content);
  return createHash("sha256").update(content).digest("hex");
}

/** Runs the body of an async function in the page, with `openLink` and `hashOf` in scope. */
function run<Result>(page: Page, code: string): Promise<Result> {
  return page.evaluate(`(async () => {
    const { openLink } = await import(/"(http.*)"/.exec(document.scripts[0].text)[1]);
    const hashOf = async (blob) =>
      [...new Uint8Array(await crypto.subtle.digest("SHA-256", await blob.arrayBuffer()))]
        .map((byte) => byte.toString(16).padStart(2, "0")).join("");
    ${code}
  })()`);
}

function hashOfPicture(page: Page): Promise<string> {
  return run(page, "return await hashOf(await (await fetch(picture.src)).blob());");
}

/** Fails to store the third leaf of a file. */
const fullStorage = `{
  const { put } = IDBObjectStore.prototype;
  IDBObjectStore.prototype.put = function (value, key) {
    if (key.endsWith("/2")) throw new DOMException("full", "QuotaExceededError");
    return put.call(this, value, key);
  };
}`;

/** Opens a link four times, reads the first and the last, and stops them all. */
const openFour = (link: string) => `
  const open = () => openLink("${link}", { seed: true });
  const files = [await open(), await open(), await open(), await open()];
  const seeding = () => files.map(({ progress }) => progress.isSeeding).join();
  const before = seeding();
  const [seeded, direct] = [await files[0].blob(), await files[3].blob()];
  for (const file of files) await file.stop();
  const stopped = await files[1].blob().catch(({ code }) => code);
  return [before, seeding(), await hashOf(seeded), await hashOf(direct), stopped];`;

const variants = repetitions({
  gate: [{ entrance: "a gateway", nodes: 2, bytes: 8_000_000 }],
  exhaustive: [
    { entrance: "a gateway", nodes: 2, bytes: 50_000_000 },
    { entrance: "a node", nodes: 1, bytes: 50_000_000 },
  ],
});

for (const { entrance, nodes, bytes } of variants) {
  Deno.test({
    ...needing(["chromium", "ip", "nft", "node"], `the manual's web page works with ${entrance}`),
    async fn({ step }) {
      await using room = await Classroom.open({ desks: 1, nodes });
      const plain = await room.share({ bytes: 1_000, crowd: false });
      const { origin } = new URL(plain.url);
      await startSite(room.desk(0), origin);
      await (await room.node.request("/api/files/photos/old/a.txt", { method: "PUT" })).text();
      const picture = join(room.desk(0).home, "lake.png");
      const sha256 = await writePicture(picture, bytes);
      const first = await room.visit({ url: site });

      await step("it uploads, lists and shows a picture", async () => {
        const { page } = first;
        assert.doesNotMatch((await scriptsOf(page)).map(({ name }) => name).join(), /seed|encrypt/);
        await page.getByLabel("Key").fill(testToken);
        await page.getByLabel("Picture").setInputFiles(picture);
        assert.equal(await seePicture(page), 0);
        const listed = await page.getByRole("listitem").allTextContents();
        assert.deepEqual(listed, ["photos/old/", "photos/lake.png"]);
        assert.equal(await page.evaluate("bar.value"), 1);
        assert.doesNotMatch((await scriptsOf(page)).map(({ name }) => name).join(), /encrypt/);
      });

      await step("a second visitor gets it from the first, without a key", async () => {
        // Even if a busy machine connects them late, little can come from the node meanwhile.
        await room.limit(1);
        const { page, errors } = await room.visit({ url: first.page.url() });
        const fromVisitors = await seePicture(page);
        assert.ok(fromVisitors > 0.7 * bytes, `${fromVisitors} of ${bytes}`);
        assert.equal(await hashOfPicture(page), sha256);
        assert.deepEqual(errors, []);
        await page.close();
        await room.limit(1_000);
      });

      await step("a page seeds three files at most, and stop() deletes their copy", async () => {
        const visitor = await room.visit({ url: site });
        const states = await run(visitor.page, openFour(new URL(first.page.url()).hash.slice(1)));
        const [before, after] = ["true,true,true,false", "false,false,false,false"];
        assert.deepEqual(states, [before, after, sha256, sha256, "stopped"]);
        assert.equal(await visitor.storedEntries(), 0);
        await visitor.page.close();
      });

      await step("if the browser's storage fills up, the rest comes from the node", async () => {
        const { page, errors } = await room.visit(
          { url: first.page.url() },
          { script: fullStorage },
        );
        await seePicture(page);
        assert.equal(await hashOfPicture(page), sha256);
        assert.deepEqual(errors, []);
        await page.close();
      });

      await step("a server hands out links to a page without a key", async () => {
        await run(first.page, `const file = new File(["Hello"], "a #1.txt"); ${keyless}`);
        await first.page.evaluate("picture.decode()");
        assert.match(await first.page.evaluate("picture.src"), /\/s\/.*lake\.png$/);
        const stored = await room.node.request("/api/files/inbox/a%20%231.txt");
        assert.equal(await stored.text(), "Hello");
        assert.deepEqual(first.errors, []);
      });
    },
  });
}
