// The login at a second, independent provider, in Chromium, through the gateway of three nodes.

import assert from "node:assert/strict";
import { withBrowser } from "../browser/chromium.ts";
import { withGateway } from "../e2e/gateway_child.ts";
import { NodePool } from "../e2e/node_pool.ts";
import { needing } from "../gate/needs.ts";
import { asking } from "../http/team.ts";
import { testToken } from "../http/token_fetch.ts";
import { client, password, withGlewlwyd } from "./glewlwyd.ts";

const people = { Anna_B: ["office", "choir"], ivo: ["it"], guest: ["guests"] };

async function logIn(browser, { url, name, beforeReturn = () => Promise.resolve() }) {
  const page = await (await browser.newContext({ locale: "en" })).newPage();
  await page.goto(`${url}/ui/account`);
  await page.getByRole("link", { name: /Log in with/ }).click();
  await page.locator("#username").fill(name);
  await page.locator("#password").fill(password);
  await page.locator("#loginbut").click();
  await page.getByRole("button", { name: "Continue" }).waitFor();
  await beforeReturn();
  await page.getByRole("button", { name: "Continue" }).click();
  await page.getByText(/You are logged in as|Login failed/).waitFor();
  return await page.locator("main").innerText();
}

Deno.test({
  ...needing(
    ["chromium", "glewlwyd"],
    "people log in at glewlwyd, also when a node dies meanwhile",
  ),
  fn: () =>
    NodePool.with({ nodes: 3 }, (pool) =>
      withGateway(pool, (gateway) => {
        const url = gateway.url.replace("127.0.0.1", "localhost");
        const wish = { folder: pool.folder, redirect: `${url}/login/sso/callback`, people };
        return withGlewlwyd(wish, (issuer) =>
          withBrowser(async (browser) => {
            const admin = asking(gateway.url, { authorization: `Bearer ${testToken}` });
            await admin("PATCH /api/groups/office", { body: {} });
            const body = {
              ...client,
              issuer,
              url,
              scope: "openid",
              allowGroups: ["office"],
              adminGroups: ["it"],
            };
            const set = await admin("PUT /api/sso", { body });
            assert.equal(set.status, 200, set.text);
            const beforeReturn = () => pool.node(0).kill();
            assert.match(
              await logIn(browser, { url, name: "Anna_B", beforeReturn }),
              /logged in as anna-b/,
            );
            assert.match(await logIn(browser, { url, name: "ivo" }), /everything, as an admin/);
            assert.match(
              await logIn(browser, { url, name: "guest" }),
              /any group that this pool allows/,
            );
            const { items } = (await admin("GET /api/users")).json;
            assert.deepEqual(items.map(({ folder, role, groups }) => [folder, role, groups]), [
              ["anna-b/", "member", ["office"]],
              ["ivo/", "admin", []],
            ]);
          }));
      })),
});
