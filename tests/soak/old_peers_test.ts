// A tab and an edge node of the last release keep working while their node is upgraded.

import assert from "node:assert/strict";
import { withBrowser, withPage } from "../browser/chromium.ts";
import { withEdge } from "../e2e/edge_child.ts";
import { NodePool } from "../e2e/node_pool.ts";
import { until } from "../e2e/until.ts";
import { needing } from "../gate/needs.ts";
import { fetchWithToken } from "../http/token_fetch.ts";
import { lastRelease, presentProgram, programOf, succeed } from "../release/releases.ts";

Deno.test({
  ...needing(["chromium", "git"], "a tab and an edge node of the last release survive an upgrade"),
  async fn() {
    const program = await programOf(lastRelease);
    const run = (entry) => ["run", "-qA", "--no-check", `${program.checkout}/${entry}`];
    const deno = Deno.execPath();
    await succeed(deno, run("server/apps/package/bundle_main.ts"), { cwd: program.checkout });
    const oldEdge = { deno, args: run("server/apps/edge/main.ts") };
    await NodePool.with(
      { nodes: 1, program },
      (pool) =>
        withEdge(
          pool,
          (edge) =>
            withBrowser((browser) =>
              withPage(browser, {}, ({ page }) => upgradeUnder(pool.node(0), { edge, page }))
            ),
          oldEdge,
        ),
    );
  },
});

async function upgradeUnder(node, { edge, page }): Promise<void> {
  const copiesInTab = async () =>
    Number(/stores (\d+) extra/.exec(await page.locator("h1").innerText())?.[1] ?? 0);
  const assertBothWork = async (name) => {
    await until("both peers", async () => (await node.json("/api/tabs")).items.length === 2);
    const [url, body] = [`${edge}/api/files/${name}`, name.repeat(600_000)];
    const before = await copiesInTab();
    const stored = await fetchWithToken(url, { method: "PUT", body });
    assert.ok(stored.ok, await stored.text());
    assert.ok(await (await fetchWithToken(url)).text() === body, "the edge node serves the file");
    await until("the tab to copy the new file", async () => await copiesInTab() > before);
  };
  await page.goto(`${node.url}/ui/tab`);
  await page.getByRole("button", { name: "Seed from this tab" }).click();
  await assertBothWork("old");
  await node.stop();
  node.program = presentProgram;
  await node.start();
  assert.notEqual((await node.json("/api/status")).version, lastRelease.version);
  await assertBothWork("new");
}
