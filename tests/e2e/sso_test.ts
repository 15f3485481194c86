// The login at a real provider (oidc-provider), in Chromium, through the gateway of three nodes.
// The pool and the provider have different host names, so the browser treats them as two sites.

import assert from "node:assert/strict";
import Provider from "../packages/oidc_provider.ts";
import { awaitVisits, shoot, withBrowser } from "../browser/chromium.ts";
import { needing } from "../gate/needs.ts";
import { testToken } from "../http/token_fetch.ts";
import { freePort } from "./free_port.ts";
import { withGateway } from "./gateway_child.ts";
import { NodePool } from "./node_pool.ts";
import { untilMsMax } from "./until.ts";

const groupsOf = { Anna_B: ["office"], guest: [] };

async function withOidcProvider(url: string, use: (issuer: string) => Promise<void>) {
  const port = freePort();
  const issuer = `http://127.0.0.1:${port}`;
  const provider = new Provider(issuer, {
    clients: [{
      client_id: "pool",
      client_secret: "a-secret",
      redirect_uris: [`${url}/login/sso/callback`],
    }],
    claims: { profile: ["preferred_username"], groups: ["groups"] },
    findAccount: (_, sub) => ({
      accountId: sub,
      claims: () => ({ sub, preferred_username: sub, groups: groupsOf[sub] }),
    }),
  });
  const server = provider.listen(port, "127.0.0.1");
  try {
    await use(issuer);
  } finally {
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
  }
}

async function atProvider(page, name: string, beforeReturn = () => Promise.resolve()) {
  await page.locator("input[name=login]").fill(name);
  await page.locator("input[name=password]").fill("any");
  await page.getByRole("button", { name: "Sign-in" }).click();
  await page.getByRole("button", { name: "Continue" }).waitFor();
  await beforeReturn();
  await page.getByRole("button", { name: "Continue" }).click();
}

async function setUp(page, { url, issuer }) {
  await page.goto(`${url}/?token=${testToken}`);
  await page.goto(`${url}/ui/people`);
  await page.getByText("Set it up", { exact: true }).click();
  assert.equal(await page.getByLabel("Redirect address").inputValue(), `${url}/login/sso/callback`);
  const fields = {
    issuer,
    client: "pool",
    secret: "a-secret",
    allowGroups: "office",
    label: "Office ID",
  };
  for (const [name, value] of Object.entries(fields)) {
    await page.locator(`[name=${name}]`).fill(value);
  }
  await shoot(page, "sso-setting");
  await page.getByRole("button", { name: "Save" }).click();
  await page.getByRole("link", { name: "Test a login" }).click();
  await atProvider(page, "Anna_B");
  await page.getByText("The test passed.").waitFor();
  await shoot(page, "sso-test");
}

Deno.test({
  ...needing(["chromium"], "people log in at a provider, also when a node dies meanwhile"),
  sanitizeOps: false,
  sanitizeResources: false,
  fn: () =>
    NodePool.with({ nodes: 3 }, (pool) =>
      withGateway(pool, (gateway) => {
        const url = gateway.url.replace("127.0.0.1", "localhost");
        return withOidcProvider(url, (issuer) =>
          withBrowser(async (browser) => {
            const open = async (width: number) => {
              const context = await browser.newContext({ viewport: { width, height: 800 } });
              context.setDefaultTimeout(untilMsMax);
              // The provider's pages would load a font from the internet.
              await context.route(/^https:/, (route) => route.abort());
              return awaitVisits(await context.newPage());
            };
            await setUp(await open(1_280), { url, issuer });
            const anna = await open(390);
            await anna.goto(`${gateway.url}/ui/trash`);
            await shoot(anna, "sso-login");
            await anna.getByRole("link", { name: "Log in with Office ID" }).click();
            await atProvider(anna, "Anna_B", () => pool.node(0).kill());
            await anna.waitForURL(`${url}/ui/trash`);
            await anna.getByRole("link", { name: "Account" }).click();
            await anna.getByText("You are logged in as anna-b.").waitFor();
            await shoot(anna, "sso-account");
            const guest = await open(390);
            await guest.goto(`${url}/login/sso`);
            await atProvider(guest, "guest");
            await guest.getByText("any group that this pool allows").waitFor();
            await shoot(guest, "sso-refused");
            const { items } = await pool.node(1).json("/api/users");
            assert.deepEqual(items.map(({ name, sso }) => [name, sso.subject]), [[
              "anna-b",
              "Anna_B",
            ]]);
          }));
      })),
});
