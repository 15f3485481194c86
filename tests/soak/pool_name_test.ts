// The pool's mDNS name with a real Avahi, Chromium and rclone, while machines fail.

import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { chromium } from "../packages/playwright.ts";
import { mustRun } from "../e2e/device_steps.ts";
import type { NodeChild } from "../e2e/node_child.ts";
import { until } from "../e2e/until.ts";
import { needing } from "../gate/needs.ts";
import { testToken } from "../http/token_fetch.ts";
import { startAvahi } from "../lab/avahi.ts";
import { launchOptions } from "../lab/classroom.ts";
import { Lab } from "../lab/lab.ts";
import type { LabHost } from "../lab/lab_host.ts";
import { formPool, labSecret, untilWhole } from "../lab/lab_pool.ts";
import { askBy, sendForm } from "../http/html_forms.ts";

const origin = "http://office.local:8080";
const recoveryMsMax = 120_000;
const needs = ["ip", "avahi-daemon", "curl", "chromium", "rclone"] as const;

Deno.test(needing(needs, "clients recover after a kill and an unplugged cable"), async () => {
  await using lab = new Lab();
  const lan = await lab.lan(4);
  const [hosts, desk] = [[0, 1, 2].map((index) => lan.host(index)), lan.host(3)];
  const nodes = hosts.map((host) => host.node([labSecret, "--group=office", "--https-lan"]));
  const enter = await startAvahi(desk, "desk");
  await formPool(nodes, nodes[0].url);
  const responder = () =>
    until("one responder and two standbys", async () => {
      const { lanUrl, answering, standby } = await nodes[0].json("/api/address");
      return lanUrl === origin && answering.length === 1 && standby.length === 2 &&
        nodes.findIndex(({ name }) => name === answering[0]);
    });
  await responder();
  await using browser = await chromium.launch(launchOptions(desk, enter));
  const clients = await connectClients(nodes[0], { desk, enter, page: await browser.newPage() });
  const recover = (event: string) =>
    Promise.all(
      Object.entries(clients).map(async ([client, works]) => {
        const began = performance.now();
        await until(client, works, { withinMs: recoveryMsMax, everyMs: 2_000 });
        console.log(`${event}: ${client} after ${Math.round((performance.now() - began) / 1e3)} s`);
      }),
    );
  await recover("start");

  const killed = await responder();
  await nodes[killed].kill();
  await recover("killed");
  await nodes[killed].start();
  await untilWhole(nodes);
  const unplugged = await responder();
  assert.notEqual(unplugged, killed);

  await hosts[unplugged].cut();
  await recover("unplugged");
  await hosts[unplugged].heal();
  await untilWhole(nodes);
  assert.notEqual(await responder(), unplugged);
});

Deno.test(needing(needs, "a pool avoids names in use, and follows a new IP address"), async () => {
  await using lab = new Lab();
  const lan = await lab.lan(3);
  const enter = await startAvahi(lan.host(2), "desk");
  const resolves = (name: string, { address }: LabHost) =>
    until(
      name,
      async () =>
        (await lan.host(2).run(`${enter} getent ahostsv4 ${name}`)).text.startsWith(`${address} `),
    );
  // Both groups have the same default name.
  const nodes = ["our-office", "our_office"].map((group, index) =>
    lan.host(index).node([labSecret, `--group=${group}`])
  );
  const names = await Promise.all(nodes.map(async (node) => {
    await node.start();
    const stored = async () => (await node.json("/api/address")).lanUrl ?? false;
    return new URL(await until("a name", stored, { detail: () => node.output() })).hostname;
  }));
  assert.notEqual(names[0], names[1]);
  for (const [index, name] of names.entries()) await resolves(name, lan.host(index));

  const skyring = (words: string) =>
    mustRun(lan.host(0), `skyring ${words} --node ${nodes[0].url} --token ${testToken}`);
  await skyring("address desk.local");
  await until("the conflict", async () => (await nodes[0].json("/api/health")).advice);
  assert.match(await skyring("health"), /advice +Another device or pool uses desk\.local/);
  assert.doesNotMatch(await skyring("address files.local"), /Another device/);
  await resolves("files.local", lan.host(0));
  await lan.host(0).move(99);
  await resolves("files.local", lan.host(0));
});

/** Logs in and creates a link. @returns a check for each client */
async function connectClients(node: NodeChild, { desk, enter, page }) {
  await (await node.request("/api/files/a.txt", { method: "PUT", body: "hello" })).text();
  const form = { page: "/ui/file?name=a.txt", action: "/ui/forms/file/share" };
  const { text: shared } = await sendForm(askBy((path, init) => node.request(path, init)), form);
  const link = RegExp(`${origin}/s/[^"]+`).exec(shared)?.[0] ?? assert.fail(shared);
  const ca = await until("the pool CA", async () => {
    const response = await node.request("/skyring-ca.crt");
    const bytes = await response.bytes();
    return response.ok && new X509Certificate(bytes).toString();
  });
  await Deno.writeTextFile(`${desk.home}/ca.pem`, ca);
  const login = await (await node.request("/api/logins", { method: "POST" })).json();
  await page.goto(origin + login.url);
  const prints = (line: string) => async () =>
    (await desk.run(`${enter} ${line}`)).text === "hello";
  return {
    link: prints(`curl -sL -m 5 ${link}`),
    drive: prints(
      "rclone -q cat :webdav:a.txt --webdav-url https://office.local:8080/dav --ca-cert ~/ca.pem " +
        `--webdav-bearer-token ${testToken} --contimeout 5s --retries 1 --low-level-retries 1`,
    ),
    dashboard: () =>
      page.goto(`${origin}/ui/files`, { timeout: 10_000 })
        .then(async () => (await page.content()).includes("a.txt"), () => false),
  };
}
