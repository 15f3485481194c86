// Offline files after a browser restart with every node off: in Chromium and WebKit at both sizes,
// with a video, and with a file of 800 MiB.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { createHash, randomBytes } from "node:crypto";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { createInterface } from "node:readline";
import { MiB } from "../../shared/base/limits.ts";
import { withBrowser, withPage } from "../browser/chromium.ts";
import { overflow, storeFilm } from "../browser/in_page.ts";
import { seen } from "../browser/journey.ts";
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

type Evaluate = (script: string) => Promise<unknown>;

const widths = [390, 1_280];
const element = (selector: string) => `document.querySelector(${JSON.stringify(selector)})`;
const click = (selector: string) => `${element(selector)}.click(), true`;
const isComplete =
  `/7 of 7 files/.test(document.body.innerText) && !!navigator.serviceWorker.controller`;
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
        `${element("[name=name]")}.value = "anna"`,
        `${element("[name=password]")}.value = "${password}"`,
        click("form:has([name=password]) button"),
        `document.readyState === "complete" && (${click(".row-more")})`,
        click("#row-menu [data-offline]"),
        isComplete,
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
