// A member's Account page in a browser: refusals, a double click, reloads and a second factor.

import assert from "node:assert/strict";
import { recoveryCodePattern, totpCode } from "../http/authenticator.ts";
import type { Page } from "../packages/playwright.ts";
import { shoot } from "./chromium.ts";

/** The user must have no key labelled "nas". They end up with a second factor. */
export async function manageAccount(
  page: Page,
  { url, name, password }: Readonly<Record<"url" | "name" | "password", string>>,
): Promise<void> {
  const button = (label: string) => page.getByRole("button", { name: label, exact: true });
  const found = async (pattern: RegExp) => (await page.content()).match(pattern);
  await page.context().clearCookies();
  await page.context().request.post(`${url}/login`, { form: { name, password } });
  await page.goto(`${url}/ui/account`);

  await page.getByLabel("Label, such as Laptop").fill("nas");
  await page.getByLabel("Limit to folder").fill("nobody/");
  await page.getByLabel("Permission").selectOption("read");
  await button("Create key").click();
  await page.getByRole("alert").getByText("cannot read nobody/").waitFor();
  await shoot(page, `${name}-key-refused`);
  await page.getByLabel("Limit to folder").fill("My files");
  await button("Create key").dblclick({ delay: 20 });
  await page.locator("#made").waitFor();
  const secret = await found(/sky_\w{36}/g);
  await page.reload();
  assert.deepEqual(await found(/sky_\w{36}/g), secret);
  assert.equal(await page.getByRole("row", { name: `nas read only in ${name}/` }).count(), 1);
  await page.getByRole("button", { name: /^Revoke ?: nas/ }).click();
  await button("Do it anyway").waitFor();
  await shoot(page, `${name}-key-consent`);
  await button("Do it anyway").click();
  await page.getByText("The key was revoked").waitFor();

  await page.getByRole("link", { name: "Set up an app" }).click();
  await page.getByLabel("Your password", { exact: true }).fill("wrong");
  await button("Continue").click();
  await page.getByRole("dialog").getByText("current password is wrong").waitFor();
  await shoot(page, `${name}-dialog-refused`);
  await page.getByLabel("Your password", { exact: true }).fill(password);
  await button("Continue").click();
  await button("Turn on").waitFor();
  const [, key = ""] = await found(/secret=(\w+)/) ?? [];
  await page.reload();
  await page.getByLabel("6-digit code").fill(totpCode(key));
  await button("Turn on").click();
  await page.getByText("Save your recovery codes").waitFor();
  const codes = await found(recoveryCodePattern);
  await page.reload();
  assert.deepEqual([await found(recoveryCodePattern), new Set(codes).size], [codes, 10]);
}
