// The README's four steps in a browser, on real nodes with the default grace period.
// `deno task picture` runs this test, and records the README's animation from it.

import assert from "node:assert/strict";
import type { Page } from "../packages/playwright.ts";
import { NodePool } from "../e2e/node_pool.ts";
import { until } from "../e2e/until.ts";
import { needing } from "../gate/needs.ts";
import { withBrowser, withPage } from "./chromium.ts";
import { dropFiles } from "./in_page.ts";
import { faults, follow, seen } from "./journey.ts";
import { recordAnimation } from "./recording.ts";

const screen = { width: 1_366, height: 800 };
/** Each has four leaves and one inner block. */
const photos = Array.from({ length: 16 }, (_, index) => (
  { name: `IMG_${1_001 + index}.raw`, bytes: 3_200_000 }
));
const picture = Deno.env.get("SKYRING_PICTURE");

Deno.test({
  ...needing(["chromium"], 'the README\'s steps end with "Healed", and the tab has sent blocks'),
  async fn() {
    // An unlimited repair of so few blocks would be over between two frames, and the
    // header would show the test's random group name.
    const flags = picture === undefined ? [] : ["--repair-rate=1400kB/s", "--group=demo"];
    const place = (index: number) => ({ name: `node-${index + 1}` });
    await NodePool.with(
      { nodes: 1, flags, place },
      (pool) =>
        withBrowser((browser) =>
          withPage(browser, screen, async ({ page, errors }) => {
            await uploadAndSeed(page, pool);
            await addNodes(page, pool);
            await killAndHeal(page);
            await page.goto(`${pool.node(0).url}/ui/file?name=${photos[0]?.name}`);
            await seen(page, "the tab among the holders", ".holders", /Chrome \(tab\)\s+4 extra/);
            // The browser itself reports the connections to the killed node.
            assert.deepEqual(errors.filter((line) => !/WebSocket/.test(line)), []);
          })
        ),
    );
  },
});

async function uploadAndSeed(page: Page, pool: NodePool): Promise<void> {
  const node = pool.node(0);
  await page.goto(`${node.url}/ui/files`);
  await page.evaluate(`(${dropFiles})(${JSON.stringify(photos)})`);
  await until("the uploads", async () => {
    return (await node.json("/api/files")).items.length === photos.length;
  });
  await seen(page, "the result", "#uploads", /all stored\s+Close/);
  // The list of files may still be growing.
  await until("the whole page above the panel", async () => {
    await page.evaluate("scrollTo(0, 1e6)");
    const [foot, panel] = await Promise.all(
      [".foot", "#uploads"].map((part) => page.locator(part).boundingBox()),
    );
    return foot !== null && foot.y + foot.height <= panel.y;
  });
  await follow(page.getByRole("link", { name: "Overview" }));
  assert.ok(await page.locator("#uploads").isHidden(), "the result stays behind");
  await page.getByRole("button", { name: "Seed from this tab" }).click();
  await seen(page, "the tab's copies", ".lanes", /\s(\d+) held[^]*This tab\s+\1 extra/);
}

/** A worker may dial only the nodes in its policy, so a new worker replaces it as the same peer. */
async function addNodes(page: Page, pool: NodePool): Promise<void> {
  const { items: [{ id: peer }] } = await pool.node(0).json("/api/tabs");
  const connects = (index: number) =>
    until(`the tab to connect to node ${index + 1}`, async () => {
      const { items } = await pool.node(index).json("/api/tabs");
      return items.some(({ id }: { id: string }) => id === peer);
    });
  await pool.add().start();
  await connects(1);
  await Promise.all([pool.add().start(), pool.add().start()]);
  await pool.settled();
  await Promise.all([0, 1, 2, 3].map(connects));
  await seen(page, "all copies", ".tally", /^\s*\d+ blocks with 3 copies\s*$/);
  await seen(page, "a healthy pool", ".health .sign", /Healthy/);
}

async function killAndHeal(page: Page): Promise<void> {
  await using recording = picture === undefined ? undefined : recordAnimation(page);
  await recording?.addFrame();
  await follow(page.getByRole("link", { name: "Kill… node-3" }));
  // These nodes have no launcher that could restart one after a time.
  await page.getByLabel("Start it again").selectOption("");
  await follow(page.getByRole("button", { name: "Kill it" }));
  await seen(page, "the wait", ".health .sign", /Waiting/);
  recording?.start();
  await seen(page, "the end", ".health .sign.is-held", /Healed/);
  await seen(page, "what the tab sent", "#lane-own", /\d+ extra, [1-9]\d* sent/);
  await seen(page, "full lanes", ".lanes", /\s(\d+) held\s+Resize([^]*\s\1 held\s+Resize){2}/);
  await until("no wanted mark", async () => await page.locator(".l-wanted").count() === 0);
  await recording?.save(picture ?? "");
  assert.equal(await page.evaluate("scrollY"), 0);
  const { y = 0, height = Infinity } = await page.locator("main").boundingBox() ?? {};
  assert.ok(y + height <= screen.height, `the overview ends at ${y + height} px`);
  assert.deepEqual(await faults(page), []);
}
