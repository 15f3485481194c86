// Offline files after a browser restart with every node off: in Chromium and WebKit at both sizes,
// with a video, with a file of 800 MiB, in a seeding tab, and in Firefox.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { createHash, randomBytes } from "node:crypto";
import { once } from "node:events";
import { existsSync, readdirSync } from "node:fs";
import { createInterface } from "node:readline";
import { MiB } from "../../shared/base/limits.ts";
import { withBrowser, withPage } from "../browser/chromium.ts";
import { overflow, storeFilm } from "../browser/in_page.ts";
import { put, seen } from "../browser/journey.ts";
import {
  assertSaves,
  downloadBy,
  fillFolder,
  folder,
  keepRow,
  logInAs,
  password,
  startChromium,
} from "../browser/offline_pool.ts";
import { NodePool } from "../e2e/node_pool.ts";
import { until } from "../e2e/until.ts";
import { needing } from "../gate/needs.ts";
import { teamAt } from "../http/team.ts";
import { startFirefox } from "../lab/firefox.ts";

type Evaluate = (script: string) => Promise<unknown>;

const widths = [390, 1_280];
const element = (selector: string) => `document.querySelector(${JSON.stringify(selector)})`;
const click = (selector: string) => `${element(selector)}.click(), true`;
const isComplete =
  `/7 of 7 files/.test(document.body.innerText) && !!navigator.serviceWorker.controller`;
const markSteps = [
  `${element("[name=name]")}.value = "anna"`,
  `${element("[name=password]")}.value = "${password}"`,
  click("form:has([name=password]) button"),
  `document.readyState === "complete" && (${click(".row-more")})`,
  click("#row-menu [data-offline]"),
];
const seekSteps = [
  click("[data-name$='film.webm'] a"),
  `${element("video")}.duration === 90`,
  `${element("video")}.muted = true, ${element("video")}.play(), ${
    element("video")
  }.currentTime = 80`,
  `${element("video")}.currentTime > 80.5 && !${element("video")}.seeking`,
];

Deno.test(
  needing(["chromium", "xvfb-run", "python3"], "offline files outlast a restart of each browser"),
  (t) =>
    NodePool.with({ nodes: 3 }, async (pool) => {
      const { url, options } = pool.node(0);
      const files = await fillFolder(url);
      const film = { path: `/api/files/${folder}film.webm`, seconds: 90 };
      await withBrowser((browser) =>
        withPage(browser, {}, async ({ page }) => {
          await page.goto(`${url}/ui/files`);
          await page.evaluate(`(${storeFilm})(${JSON.stringify(film)})`);
        })
      );
      files.set("film.webm", await (await pool.node(0).request(film.path)).bytes());
      const keepSteps = [
        ...markSteps,
        isComplete,
        // Pages and redirects now pass through the service worker, and must keep the session.
        `location.href = "/ui/file?name=${folder}empty.txt"`,
        `document.title.startsWith("empty.txt") && (${click(".brand")})`,
        `!!${element(".row-more")}`,
      ];
      for (const width of widths) {
        await using webkit = startWebKit(`${options.folder}-webkit-${width}`, { width, url });
        await perform(webkit.evaluate, keepSteps);
        await using browser = await startChromium(`${options.folder}-chromium-${width}`, width);
        const page = await browser.newPage();
        await page.goto(url);
        await perform((script) => page.evaluate(script), keepSteps);
      }
      for (const node of pool.nodes) await node.kill();
      for (const width of widths) {
        const steps = [isComplete, `innerWidth === ${width} && !(${overflow})`];
        await t.step(`Chromium, ${width} px`, async () => {
          await using browser = await startChromium(`${options.folder}-chromium-${width}`, width);
          const page = await browser.newPage();
          await page.goto(url);
          await assertSaves(page, files);
          await perform((script) => page.evaluate(script), [...steps, ...seekSteps]);
        });
        await t.step(`WebKit, ${width} px`, async () => {
          const profile = `${options.folder}-webkit-${width}`;
          await using webkit = startWebKit(profile, { width, url });
          await perform(webkit.evaluate, steps);
          for (const [name, bytes] of files) {
            await perform(webkit.evaluate, [click(`[aria-label='Save ${name}']`)]);
            await until(name, () => existsSync(`${profile}/download`), { withinMs: 60_000 });
            assert.deepEqual(await Deno.readFile(`${profile}/download`), bytes);
            await Deno.remove(`${profile}/download`);
          }
          await perform(webkit.evaluate, [...seekSteps, "!localStorage.ran"]);
        });
      }
    }),
);

Deno.test(
  needing(["chromium"], "Chromium saves an offline file of 800 MiB"),
  () =>
    NodePool.with({ nodes: 1 }, async (pool) => {
      const node = pool.node(0);
      await teamAt(node.url).add("anna", { password });
      const [sent, saved] = [createHash("sha256"), createHash("sha256")];
      const body = ReadableStream.from(
        Array(800).keys().map(() => {
          const bytes = randomBytes(MiB);
          sent.update(bytes);
          return bytes;
        }),
      );
      const response = await node.request("/api/files/anna/large.bin", { method: "PUT", body });
      assert.equal(response.status, 201, await response.text());
      const profile = `${node.options.folder}-chromium`;
      {
        await using browser = await startChromium(profile, 1_280);
        const page = await browser.newPage();
        await logInAs(page, node.url);
        await keepRow(page, "large.bin");
        await page.getByText("1 of 1 file").waitFor({ timeout: 600_000 });
      }
      await node.kill();
      await using browser = await startChromium(profile, 1_280);
      const page = await browser.newPage();
      await page.goto(node.url);
      await seen(page, "the list", "main", /not reachable/);
      const file = await Deno.open(await downloadBy(page, "Save large.bin"));
      for await (const bytes of file.readable) saved.update(bytes);
      assert.equal(saved.digest("hex"), sent.digest("hex"));
    }),
);

Deno.test(
  needing(["chromium"], "Chromium seeds offline files, and deleting its seeding data spares them"),
  () =>
    NodePool.with({ nodes: 2, flags: ["--replicas=1"] }, async (pool) => {
      const node = pool.node(0);
      const bytes = new Uint8Array(randomBytes(6 * MiB));
      await put(node.url, "a.bin", bytes);
      await put(node.url, "b.bin", bytes.slice(0, MiB));
      await withBrowser((browser) =>
        withPage(browser, {}, async ({ page }) => {
          await page.goto(`${node.url}/ui/files`);
          await keepRow(page, "a.bin");
          await page.locator(".offline").getByText("Close").click();
          await keepRow(page, "b.bin");
          await seen(page, "both files", ".offline", /1 of 1 file.*1 of 1 file/s);
          await page.click("[data-remove='b.bin']");
          await page.locator("[data-remove='b.bin']").waitFor({ state: "detached" });
          await page.goto(`${node.url}/ui/tab`);
          await page.locator("#tab-browser[data-shown]").waitFor();
          await page.click("#tab-help");
          await page.click("#tab-start");
          await seen(page, "the connections", "#tab-rates", /2 nodes/);
          await pool.node(1).kill();
          // A restart empties the node's cache.
          await node.kill();
          await node.start();
          await until("the tab", async () => (await node.json("/api/tabs")).items?.length > 0);
          assert.deepEqual(await (await node.request("/api/files/a.bin")).bytes(), bytes);
          assert.ok((await node.json("/api/tabs")).items[0].given > 0);
          await page.click("[data-sheet=tab-forget]");
          await seen(page, "the question", "#tab-forget", /deletes 0 blocks/);
          await page.click("#tab-forget-now");
          await seen(page, "the deletion", "h1", /can seed/);
          await node.kill();
          await page.goto(node.url);
          await assertSaves(page, [["a.bin", bytes]]);
        })
      );
    }),
);

Deno.test(
  needing(["chromium"], "Chromium shows the upgraded offline page if a proxy fails or hangs"),
  () =>
    NodePool.with({ nodes: 1 }, async (pool) => {
      const node = pool.node(0);
      await put(node.url, "a.bin", new Uint8Array(5));
      const over = Promise.withResolvers<void>();
      let mode = "old";
      await using proxy = Deno.serve({ hostname: "127.0.0.1", port: 0 }, async ({ url }) => {
        const { pathname, search, searchParams } = new URL(url);
        if (mode === "hanging" || Number(searchParams.get("wait")) > 0) await over.promise;
        if (mode === "failing" || pathname === "/ui/events") {
          return new Response("", { status: 502 });
        }
        const response = await node.request(pathname + search, {
          headers: { "accept-encoding": "identity" },
        });
        if (!pathname.endsWith("worker.js")) return response;
        return new Response(
          (await response.text()).replace("<title>Off", `<title>${mode}`),
          response,
        );
      });
      const url = `http://127.0.0.1:${proxy.addr.port}/ui/files`;
      await withBrowser((browser) =>
        withPage(browser, {}, async ({ page }) => {
          await page.goto(url);
          await keepRow(page, "a.bin");
          await seen(page, "the file", ".offline", /1 of 1 file/);
          await page.evaluate("navigator.serviceWorker.ready");
          await page.addInitScript(
            "navigator.serviceWorker.oncontrollerchange = () => self.isNew = true",
          );
          mode = "new";
          await page.goto(url);
          await until("the new worker", () => page.evaluate("self.isNew"));
          for (mode of ["failing", "hanging"]) {
            await page.goto(url);
            await seen(page, "the list", "main.offline", /1 of 1 file/);
            assert.match(await page.title(), /^new/);
          }
        })
      ).finally(() => {
        mode = "failing";
        over.resolve();
      });
    }),
);

/** Repeats each script until its result is truthy. */
async function perform(evaluate: Evaluate, scripts: readonly string[]): Promise<void> {
  const succeeds = (script: string) => evaluate(script).then(Boolean, () => false);
  for (const script of scripts) {
    await until(script, () => succeeds(script), { withinMs: 60_000 }).catch(async ({ message }) =>
      assert.fail(message + await evaluate("document.body.innerText"))
    );
  }
}

function startWebKit(profile: string, { width, url }: { width: number; url: string }) {
  Deno.mkdirSync(profile, { recursive: true });
  const program = ["/usr/bin/python3", `${import.meta.dirname}/webkit_profile.py`];
  const child = spawn("timeout", ["300", "xvfb-run", "-a", ...program, profile, `${width}`, url], {
    env: { PATH: Deno.env.get("PATH"), HOME: profile, WEBKIT_DISABLE_COMPOSITING_MODE: "1" },
    stdio: ["pipe", "pipe", "inherit"],
  });
  const [lines, closed] = [
    createInterface(child.stdout)[Symbol.asyncIterator](),
    once(child, "close"),
  ];
  return {
    async evaluate(script: string): Promise<unknown> {
      child.stdin.write(`${JSON.stringify(script)}\n`);
      return JSON.parse((await lines.next()).value);
    },
    async [Symbol.asyncDispose]() {
      child.stdin.end();
      await closed;
    },
  };
}

Deno.test(
  needing(
    ["chromium", "firefox-esr"],
    "Firefox saves and plays offline files after it stops the worker",
  ),
  () =>
    NodePool.with({ nodes: 1 }, async (pool) => {
      const { url, options } = pool.node(0);
      await teamAt(url).add("anna", { password });
      const content = randomBytes(48 * MiB);
      await put(url, `${folder}large.bin`, new Uint8Array(content));
      const film = { path: `/api/files/${folder}film.webm`, seconds: 90 };
      await withBrowser((browser) =>
        withPage(browser, {}, async ({ page }) => {
          await page.goto(`${url}/ui/files`);
          await page.evaluate(`(${storeFilm})(${JSON.stringify(film)})`);
        })
      );
      const { size } = await pool.node(0).json(`${film.path}?view=info`);
      assert.ok(size > 6 * MiB, "the film must need several ranges");
      const saved = `${options.folder}-firefox`;
      await Deno.mkdir(saved);
      // The worker then stops right after each event, instead of 30 seconds later.
      await using firefox = await startFirefox(saved, { "dom.serviceWorkers.idle_timeout": 1 });
      await firefox.visit(url);
      await perform(firefox.evaluate, [...markSteps, isComplete.replace("7 of 7", "2 of 2")]);
      await pool.node(0).kill();
      const save = "[aria-label='Save large.bin']";
      // "Save link as" and a middle click reach the worker without the page's click handler.
      for (const step of [click(save), `location.href = ${element(save)}.href`]) {
        await perform(firefox.evaluate, [step]);
        const path = `${saved}/large.bin`;
        await until(
          "the download",
          () =>
            existsSync(path) && Deno.statSync(path).size > 0 &&
            !readdirSync(saved).some((name) => name.endsWith(".part")),
        );
        assert.ok(content.equals(await Deno.readFile(path)), step);
        await Deno.remove(path);
      }
      const video = element("video");
      await perform(firefox.evaluate, [
        ...seekSteps,
        `${video}.currentTime = 0, ${video}.playbackRate = 8, ${video}.play(), true`,
        `${video}.played.start(0) < 1 && ${video}.played.end(0) > 89 && ${video}.duration > 89`,
      ]);
    }),
);
