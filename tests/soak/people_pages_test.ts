// A team of three in a real browser: three nodes, under a host name over plain HTTP.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import type { Browser, Page } from "../packages/playwright.ts";
import { awaitVisits, shoot, type View, withBrowser } from "../browser/chromium.ts";
import { cutOff, overflow } from "../browser/in_page.ts";
import { faults, seen } from "../browser/journey.ts";
import { NodePool } from "../e2e/node_pool.ts";
import { untilMsMax } from "../e2e/until.ts";
import { needing } from "../gate/needs.ts";
import { testToken } from "../http/token_fetch.ts";
import { totpCode } from "../http/authenticator.ts";

const host = "pool.test";
const password = "correct horse battery";
const phone = { width: 390, scheme: "dark" } as const;

interface Team {
  readonly browser: Browser;
  /** One address for each node. */
  readonly bases: readonly string[];
  /** What is wrong with the pages that were looked at. */
  readonly findings: string[];
  readonly pages: Record<string, Page>;
  readonly links: Record<string, string>;
}

Deno.test({
  ...needing(["chromium"], "a team works with logins, folders and links"),
  async fn(test) {
    await NodePool.with({ nodes: 3, flags: [`--allow-host=${host}`] }, async (pool) => {
      const bases = pool.nodes.map(({ url }) => url.replace("127.0.0.1", host));
      await withBrowser(async (browser) => {
        const team: Team = { browser, bases, findings: [], pages: {}, links: {} };
        for (const step of [invite, accept, work, cooperate, share, drop, secure, remove]) {
          if (!await test.step(step.name, () => step(team))) break;
        }
        assert.deepEqual(team.findings, []);
      }, [`--host-resolver-rules=MAP ${host} 127.0.0.1`]);
    });
  },
});

async function newPage({ browser, findings }: Team, view: View = {}): Promise<Page> {
  const context = await browser.newContext({ javaScriptEnabled: view.javaScript ?? true });
  context.setDefaultTimeout(untilMsMax);
  const page = awaitVisits(await context.newPage());
  await page.setViewportSize({ width: view.width ?? 1_280, height: 800 });
  page.on("pageerror", (error) => findings.push(`${page.url()}: ${error.message}`));
  page.on("response", (answer) => {
    const isPage = answer.request().headers()["accept"]?.startsWith("text/html") &&
      !answer.request().headers()["hx-request"];
    const isPart = !isPage && !/favicon/.test(answer.url());
    if (isPart && answer.status() === 403) findings.push(`${answer.url()} is refused`);
  });
  return page;
}

/** Notes what is wrong with a page, at desktop size by day and on a phone by night. */
async function look({ findings }: Team, page: Page, name: string): Promise<void> {
  for (const { width, scheme } of [phone, { width: 1_280, scheme: "light" } as const]) {
    await page.setViewportSize({ width, height: 800 });
    await page.emulateMedia({ colorScheme: scheme });
    const found = await faults(page, 8);
    if (Number(await page.evaluate(overflow)) > 0) found.push("too wide");
    if (width === phone.width) found.push(...await page.evaluate(cutOff) as string[]);
    findings.push(...found.map((one) => `${name} at ${width} px: ${one}`));
    await shoot(page, `team-${name}-${width}`);
  }
}

const press = (page: Page, name: string | RegExp) => page.getByRole("button", { name }).click();
const follow = (page: Page, name: string) => page.getByRole("link", { name, exact: true }).click();
const file = (name: string, bytes: number) => (
  { name, mimeType: "application/octet-stream", buffer: Buffer.alloc(bytes, name) }
);

function pageOf({ pages }: Team, name: string): Page {
  return pages[name] ?? assert.fail(`${name} has no browser`);
}

async function invite(team: Team): Promise<void> {
  const page = team.pages["admin"] = await newPage(team);
  await page.goto(`${team.bases[0]}/?token=${testToken}`);
  for (const name of ["anna", "ben", "cleo"]) {
    await page.goto(`${team.bases[0]}/ui/people`);
    await page.getByLabel("Name", { exact: true }).fill(name);
    await page.getByLabel("Quota").fill("2 GB");
    await press(page, "Create user");
    team.links[name] = await page.getByLabel("Invitation link").inputValue();
  }
  await look(team, page, "person");
  await page.goto(`${team.bases[0]}/ui/people`);
  await page.getByLabel("Name of a new group").fill("office");
  await press(page, "Create group");
  await page.getByLabel("Folder, or").fill("shared");
  await press(page, "Grant access");
  await page.getByLabel("Do it anyway").check(); // The folder does not exist yet.
  await press(page, "Grant access");
  await seen(page, "the right", "table", /shared\//);
  for (const name of ["anna", "ben", "cleo"]) await page.getByLabel(name).check();
  await press(page, "Save");
  await seen(page, "the members", "h1", /has 3 members/);
  await look(team, page, "group");
  await page.goto(`${team.bases[0]}/ui/people`);
  await look(team, page, "people");
}

async function accept(team: Team): Promise<void> {
  for (const name of ["anna", "ben"]) {
    const page = team.pages[name] = await newPage(team, { javaScript: name === "anna" });
    await page.goto(team.links[name] ?? "");
    if (name === "anna") await look(team, page, "invitation");
    await page.getByLabel("New password").fill(password);
    await page.getByLabel("Repeat the password").fill(password);
    await page.getByLabel("Display name").fill(`${name.toUpperCase()} Meier`);
    await press(page, "Save and log in");
    await seen(page, "their own folder", "h1", /^My files$/);
    await page.getByRole("link", { name: /^Shared with me/ }).click();
    await seen(page, "the folder of the group", "table", /shared/);
    assert.doesNotMatch(await page.locator("body").innerText(), /cleo|Nodes|People/);
  }
  const page = pageOf(team, "ben");
  await press(page, "Log out");
  await page.goto(`${team.bases[2]}/`);
  await page.getByLabel("Name").fill("ben");
  await page.getByLabel("Password").fill(password);
  await press(page, /^Log in$/);
  await seen(page, "his folder at another node", "h1", /^My files$/);
}

async function work(team: Team): Promise<void> {
  const page = pageOf(team, "anna");
  await follow(page, "My files");
  const chooser = page.waitForEvent("filechooser");
  await press(page, "Upload files");
  await (await chooser).setFiles([file("plan.txt", 300)]);
  await seen(page, "her file", "main table", /plan\.txt/);
  await look(team, page, "member-files");
  await follow(page, "plan.txt");
  await page.getByLabel("Password (optional)").fill("sesame");
  await press(page, "Create link");
  team.links["file"] = await page.getByLabel("Share link").inputValue();
  await look(team, page, "member-file");
  await follow(page, "Account of ANNA Meier");
  await page.getByLabel("Label").fill("Laptop");
  await press(page, "Create key");
  team.links["key"] = await page.getByLabel("Secret").inputValue();
  await look(team, page, "account");
  await follow(page, "Connect a device");
  await look(team, page, "devices");
}

/** Anna writes a text, drags it into a folder and shares that. Ben has no script. */
async function cooperate(team: Team): Promise<void> {
  const [anna, ben] = [pageOf(team, "anna"), pageOf(team, "ben")];
  await follow(anna, "My files");
  await anna.getByText("New…").click();
  await follow(anna, "Text file");
  await press(anna, "Write");
  await anna.getByLabel("Text", { exact: true }).fill("# Trip\n- [x] map");
  await press(anna, "Save");
  await seen(anna, "the text", ".prose", /Trip/);
  await anna.goto(`${team.bases[0]}/ui/files?prefix=anna%2F`); // as by a bookmark
  await anna.getByText("New…").click();
  await follow(anna, "Folder");
  await anna.getByLabel("Name of the folder").fill("trip");
  await press(anna, /^Create$/);
  await follow(anna, "Share…");
  await anna.getByLabel("Person or group").first().selectOption("user:ben");
  await anna.getByLabel("Permission").selectOption("write");
  await press(anna, /^Share$/);
  await look(team, anna, "sharing");
  await anna.getByRole("link", { name: "My files" }).first().click();
  await anna.locator("tr", { hasText: "Notes.md" }).dragTo(
    anna.locator("tr", { hasText: /^trip/ }).first(),
  );
  await seen(anna, "the move", "main [role=status]", /1 file was moved/);
  await ben.getByRole("link", { name: /^Shared with me/ }).click();
  await follow(ben, "trip");
  await ben.getByLabel("Files to upload").setInputFiles([file("map.bin", 9)]);
  await press(ben, /^Upload$/);
  await seen(ben, "both files", "main table", /map\.bin.*BEN Meier.*Notes\.md.*ANNA Meier/s);
  await follow(anna, "Recent");
  await seen(anna, "the change", ".changes", /BEN Meier saved map\.bin in My files\/trip/);
  await look(team, anna, "recent");
}

async function share(team: Team): Promise<void> {
  const page = pageOf(team, "anna");
  for (const [kind, order] of [["folder", "Create a link…"], ["upload", "Request files…"]]) {
    await page.getByRole("link", { name: "My files" }).first().click();
    await follow(page, "Share…");
    await follow(page, order ?? "");
    await press(page, "Create link");
    team.links[kind ?? ""] = await page.getByLabel("Share link").inputValue();
  }
  await page.getByRole("img", { name: "QR code" }).waitFor();
  await look(team, page, "links");
  const guest = team.pages["guest"] = await newPage(team);
  await guest.goto(team.links["file"] ?? "");
  await look(team, guest, "password");
  await guest.getByLabel("Password", { exact: true }).fill("sesame");
  await press(guest, "Open");
  const download = guest.waitForEvent("download");
  await follow(guest, "Download");
  assert.equal((await Deno.stat(await (await download).path())).size, 300);
}

async function drop(team: Team): Promise<void> {
  const at = (link: string, node: number) => team.bases[node] + new URL(link).pathname;
  const { upload = "", folder = "" } = team.links;
  const guest = pageOf(team, "guest");
  await guest.goto(at(upload, 1));
  await guest.getByLabel("Choose files").setInputFiles([
    file("IMG 1.bin", 3e6),
    file("plan.txt", 5),
  ]);
  await seen(guest, "the uploads", "main [role=status]", /^2 files uploaded\.$/);
  await look(team, guest, "upload");
  const plain = await newPage(team, { javaScript: false });
  await plain.goto(at(upload, 2));
  await plain.getByLabel("Choose files").setInputFiles([file("Größe.txt", 2e6)]);
  await press(plain, /^Upload$/);
  await seen(plain, "the upload without script", "[role=status]", /1 file uploaded/);
  await guest.goto(at(folder, 1));
  await seen(guest, "the folder", "main", /Größe\.txt.*IMG 1\.bin.*plan \(2\)\.txt/s);
  await look(team, guest, "folder");
}

async function secure(team: Team): Promise<void> {
  const [page, admin] = [pageOf(team, "anna"), pageOf(team, "admin")];
  await page.goto(`${team.bases[0]}/ui/account`);
  await follow(page, "Set up an app…");
  await page.getByLabel("Your password", { exact: true }).fill(password);
  await press(page, "Continue");
  await seen(page, "the setup", "h1", /Set up your second factor/);
  await look(team, page, "factor-setup");
  const secret = (await page.locator("code").innerText()).replaceAll(" ", "");
  await page.getByLabel("6-digit code").fill(totpCode(secret));
  await press(page, "Turn on");
  const [download] = await Promise.all([page.waitForEvent("download"), follow(page, "Download")]);
  const [code = ""] = (await Deno.readTextFile(await download.path())).split("\n");
  await look(team, page, "factor-codes");
  await follow(page, "I have saved them");
  await seen(page, "the state", "main", /on, with 10 recovery codes left/);
  await look(team, page, "factor-account");
  await admin.goto(`${team.bases[0]}/ui/people`);
  await follow(admin, "anna");
  await follow(admin, "Suspend…");
  await press(admin, "Suspend anna");
  await seen(admin, "the suspension", "h1", /anna is suspended/);
  await look(team, admin, "suspended");
  await press(admin, "Reinstate");
  await seen(admin, "the reinstatement", "h1", /anna is a member/);
  await follow(admin, "Reset password…");
  await shoot(admin, "team-reset");
  await admin.goto(`${team.bases[0]}/ui/people`);
  await page.goto(`${team.bases[1]}/ui/account`);
  await look(team, page, "factor-login");
  await page.getByLabel("Name").fill("anna");
  await page.getByLabel("Password").fill(password);
  await page.keyboard.press("Enter");
  await page.getByLabel("6-digit code").fill(code);
  await look(team, page, "factor-prompt");
  await press(page, "Log in");
  await seen(page, "her account", "main", /9 recovery codes left/);
}

async function remove(team: Team): Promise<void> {
  const [admin, anna, guest] = [pageOf(team, "admin"), pageOf(team, "anna"), pageOf(team, "guest")];
  await follow(admin, "anna");
  await follow(admin, "Remove…");
  await admin.getByLabel("Keep it").check();
  await admin.getByLabel("give it to").selectOption("ben");
  await look(team, admin, "removal");
  await press(admin, "Remove anna");
  await seen(admin, "the removal", ".outcome", /was removed/);
  for (const base of team.bases) {
    const local = base.replace(host, "127.0.0.1");
    for (const link of ["file", "folder", "upload"]) {
      const answer = await fetch(local + new URL(team.links[link] ?? "").pathname);
      assert.equal((await answer.json()).fault, "ended");
    }
    const headers = { authorization: `Bearer ${team.links["key"]}` };
    assert.equal((await (await fetch(`${local}/api/files`, { headers })).json()).status, 401);
  }
  await guest.reload();
  await look(team, guest, "ended");
  await anna.goto(`${team.bases[1]}/ui/files`);
  await seen(anna, "the login", "h1", /Log in/);
  await look(team, anna, "login");
  await follow(admin, "Audit log");
  await seen(admin, "the log", "table", /removed the user anna/);
  await look(team, admin, "audit");
}
