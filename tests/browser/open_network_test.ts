// The README's pool gains a node on a second host, with one confirmed click and one pasted
// invitation. The browser runs on the first host, whose nodes listen on loopback.

import assert from "node:assert/strict";
import type { Page } from "../packages/playwright.ts";
import { until, untilMsMax } from "../e2e/until.ts";
import { needing } from "../gate/needs.ts";
import { Lab } from "../lab/lab.ts";
import type { LabHost } from "../lab/lab_host.ts";
import { launchOn, shoot } from "./chromium.ts";
import { faults, follow, seen } from "./journey.ts";

Deno.test({
  ...needing(["chromium", "ip"], "a local pool opens to the network, and gains a second host"),
  async fn() {
    await using lab = new Lab();
    const lan = await lab.lan(2);
    const [home, second] = [lan.host(0), lan.host(1)];
    const nodes = [];
    for (let count = 0; count < 3; count++) {
      const node = home.start("skyring node");
      nodes.push(node);
      await until("the node", () => node.output().includes("?token="), { detail: node.output });
    }
    const countAlive = async () => (await home.run("skyring nodes")).text.match(/ alive /g)?.length;
    await until("the pool", async () => await countAlive() === 3);
    assert.equal((await home.run("echo kept > a.txt && skyring upload a.txt")).code, 0);
    const link = /\/s\/\S+/.exec((await home.run("skyring share a.txt")).text)?.[0];

    await using browser = await launchOn(home);
    const page = await browser.newPage();
    page.setDefaultTimeout(untilMsMax);
    await page.goto(/http\S+\?token=\S+/.exec(nodes[0].output())[0]);
    await page.goto(new URL("/ui/network", page.url()).href);
    await check(page, "network-closed");
    await follow(page.getByRole("button", { name: "Open to my network" }));
    await check(page, "network-confirm");
    // All three nodes stay, so that they restart in turn.
    for (const box of await page.locator("input[type=checkbox][name=retire]").all()) {
      await box.uncheck();
    }
    await follow(page.getByRole("button", { name: "Open it" }));
    await shoot(page, "network-progress");
    const command = await page.locator(".cmd code", { hasText: "--join" }).innerText();
    const address = await page.getByLabel("Address for other devices").inputValue();
    assert.equal(address, `http://${home.address}:8080`);
    await check(page, "network-opened");
    const name = await until("the pool's name", async () => {
      const { text } = await home.run("skyring address");
      return /skyring\.local:\d+/.exec(text)?.[0];
    });
    assert.equal(name, "skyring.local:8080", "the first node to restart has another port");

    const joiner = second.start(command);
    await seen(page, "the new node", "main", new RegExp(`${second.name} has joined the pool`));
    await until("four nodes", async () => await countAlive() === 4);
    const readAt = async (host: LabHost) =>
      await (await fetch(`http://${host.address}:8080${link}`)).text();
    for (const host of [home, second]) {
      await until("the link", async () => await readAt(host) === "kept\n");
    }
    assert.doesNotMatch([...nodes, joiner].map((node) => node.output()).join(), /peer_refused/);
    await page.goto(new URL("/ui/network", page.url()).href);
    await check(page, "network-open");
    await follow(page.getByRole("link", { name: "Close to my network" }));
    await seen(
      page,
      "the refusal",
      "main",
      new RegExp(`needs the network to reach ${second.name}`),
    );
  },
});

/** Checks that a page is accessible, and fits a phone. */
async function check(page: Page, name: string): Promise<void> {
  await page.setViewportSize({ width: 390, height: 800 });
  assert.ok(await page.evaluate("document.documentElement.scrollWidth <= innerWidth"), name);
  await shoot(page, `${name}-phone`);
  await page.setViewportSize({ width: 1_280, height: 800 });
  assert.deepEqual(await faults(page), []);
  await shoot(page, name);
}
