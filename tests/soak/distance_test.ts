// The AWS CLI, `sync` and a browser, all with default settings, store real files through a node
// with a 10 Mbit/s uplink, in a pool on three sites 100 ms apart. Another site then verifies every
// byte. linear_test.ts checks linearizability on such sites.

import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { join } from "node:path";
import { chromium } from "../packages/playwright.ts";
import { MiB } from "../../shared/base/limits.ts";
import { withPage } from "../browser/chromium.ts";
import { digestOfBody } from "../e2e/content.ts";
import { checkout, filePath, type NodeChild } from "../e2e/node_child.ts";
import { until } from "../e2e/until.ts";
import { needing } from "../gate/needs.ts";
import { testToken } from "../http/token_fetch.ts";
import { launchOptions } from "../lab/classroom.ts";
import { formHomes, relayedBytes } from "../lab/homes.ts";
import { Lab } from "../lab/lab.ts";
import type { LabHost } from "../lab/lab_host.ts";
import { siteFlags, siteKey, Sites } from "../lab/sites.ts";

const uploadMsMax = 600_000;
/** The size of the AWS CLI's upload: ten parts of 8 MiB, which it sends concurrently. */
const awsBytes = 80 * MiB;

const cases: Readonly<Record<string, () => Promise<void>>> = {
  async "three copies"() {
    await using sites = await Sites.open("three sites");
    await sites.host(0).shape({ upMbit: 10 });
    await storeAndVerify({ host: sites.host(0), writer: sites.node(0), reader: sites.node(2) });
  },

  async "the erasure code 2+1"() {
    await using sites = await Sites.open("three sites");
    const [host, writer] = [sites.host(0), sites.node(0)];
    await host.shape({ upMbit: 10 });
    const policy = await writer.request("/api/policies/lab?force=1", {
      method: "PUT",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ need: 2, replicas: 2 }),
    });
    assert.ok(policy.ok, await policy.text());
    await storeAndVerify({ host, writer, reader: sites.node(2) });
    assert.equal((await writer.json(`${filePath("lab/aws.bin")}?view=info`)).need, 2);
  },

  async "a relay between two homes"() {
    await using lab = new Lab();
    const link = { upMbit: 100, downMbit: 100, delayMs: 25 };
    const { router, hosts, server, home, friend } = await formHomes(lab, {
      link,
      flags: siteFlags,
    });
    await router.shape({ upMbit: 10 });
    await storeAndVerify({ host: hosts.home, writer: home, reader: friend });
    assert.ok(await relayedBytes(server) > MiB);
  },
};

Deno.test({
  ...needing(["ip", "nft", "aws", "chromium"], "usual clients store files across three sites"),
  async fn(test) {
    const concurrent = { sanitizeOps: false, sanitizeResources: false, sanitizeExit: false };
    await Promise.all(
      Object.entries(cases).map(([name, fn]) => test.step({ ...concurrent, name, fn })),
    );
  },
});

async function storeAndVerify(
  { host, writer, reader }: { host: LabHost; writer: NodeChild; reader: NodeChild },
): Promise<void> {
  const run = async (line: string) => {
    const { code, text } = await host.run(line, uploadMsMax);
    assert.equal(code, 0, `${line}\n${text.slice(-2_000)}\n${writer.output().slice(-2_000)}`);
    return text;
  };
  const program = `'${Deno.execPath()}'`;
  await run(`mkdir lab && cp -r '${checkout}/docs' lab/sync &&
    cat ${program} ${program} | head -c ${awsBytes} > lab/aws.bin &&
    tail -c +2 ${program} | head -c ${5 * MiB} > lab/sync/large.bin &&
    tail -c +3 ${program} | head -c ${18 * MiB} > lab/browser.bin`);
  const names = (await run("find lab -type f")).trim().split("\n");

  await run(
    `SKYRING_NODE=127.0.0.1:8080 SKYRING_TOKEN=${testToken} skyring sync --once lab/sync lab/sync`,
  );
  const awsLog = await run(
    `AWS_EC2_METADATA_DISABLED=true AWS_ACCESS_KEY_ID=${siteKey.id} ` +
      `AWS_SECRET_ACCESS_KEY=${siteKey.secret} ` +
      "aws --debug --endpoint-url http://127.0.0.1:8080 s3 cp lab/aws.bin s3://lab/",
  );
  assert.equal(awsLog.match(/Retry needed.*/g), null, "the AWS CLI had to repeat requests");
  await uploadInBrowser(host, join(host.home, "lab/browser.bin"));

  for (const name of names) {
    const { digest } = await digestOfBody((await reader.request(filePath(name))).body);
    assert.equal(digest, hash("sha256", await Deno.readFile(join(host.home, name))), name);
  }
}

async function uploadInBrowser(host: LabHost, path: string): Promise<void> {
  await using browser = await chromium.launch(launchOptions(host));
  await withPage(browser, {}, async ({ page }) => {
    await page.goto("http://127.0.0.1:8080/ui/files?prefix=lab/");
    const [chooser] = await Promise.all([
      page.waitForEvent("filechooser"),
      page.getByRole("button", { name: "Upload files" }).first().click(),
    ]);
    await chooser.setFiles(path);
    await until("the browser's upload", async () => {
      const status = (await page.locator(".up").allInnerTexts()).join();
      assert.doesNotMatch(status, /not stored/);
      return /stored with|all stored/.test(status);
    }, { withinMs: uploadMsMax });
  });
}
