// Browser workflows of a new admin. Node n0 serves the dashboard, and node n1 runs the backups.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import type { Page } from "../packages/playwright.ts";
import type { NodePool } from "../e2e/node_pool.ts";
import { until } from "../e2e/until.ts";
import { SkyringClient } from "../../web/client/skyring_client.ts";
import { fetchWithToken, testToken } from "../http/token_fetch.ts";
import { filesIn } from "../pool/backup_fixture.ts";
import { runVerb } from "../pool/local_verbs.ts";
import { shoot } from "./chromium.ts";
import { faults, follow, put, seen } from "./journey.ts";
import { stamped } from "../http/html_forms.ts";

/** A bucket's URL and its access key. */
export type Store = Readonly<Record<"target" | "id" | "secret", string>>;

const photo = new Uint8Array(randomBytes(3_000_000));

function press(page: Page, name: string): Promise<void> {
  const [main, named] = [page.locator("main"), { name, exact: true }];
  return follow(main.getByRole("button", named).or(main.getByRole("link", named)));
}

/** Waits for a text, and checks that the page is accessible and fits the screen. */
async function expectPage(page: Page, name: string, text: RegExp): Promise<void> {
  await seen(page, name, "main", text);
  await shoot(page, `admin-${name}-${page.viewportSize()?.width}`);
  assert.deepEqual(await faults(page), [], name);
  assert.ok(await page.evaluate("document.documentElement.scrollWidth <= innerWidth"), name);
}

async function upload(page: Page, field: string, buffer: Buffer): Promise<void> {
  await page.locator(`input:has(+ [name=${field}File])`).setInputFiles({
    name: "saved.txt",
    mimeType: "text/plain",
    buffer,
  });
  await until(
    "the file to be read",
    async () => await page.locator(`[name=${field}File]`).inputValue() !== "",
  );
}

/**
 * Sets up a backup to an S3 store in the dashboard, and waits for the first run.
 * @returns the path of the downloaded recovery key
 */
export async function setUpBackup(
  page: Page,
  { pool, store }: { pool: NodePool; store: Store },
): Promise<string> {
  const { url } = pool.node(0);
  await put(url, "Photos/2025/beach.jpg", photo);
  await put(url, "Photos/notes.txt", new TextEncoder().encode("sunny"));
  await page.goto(url);
  await expectPage(page, "overview", /This pool has no backup/);
  await press(page, "Set up a backup");
  await press(page, "To an S3 store…");
  await page.getByLabel("Node that runs").selectOption({ label: "n1" });
  await page.getByLabel("Address of the bucket").fill(store.target);
  await page.getByLabel("Access key ID").fill(store.id);
  await page.getByLabel("Secret key").fill("a mistyped secret");
  await press(page, "Test and continue");
  await expectPage(page, "target", /Check the access key and its secret/);
  const script =
    `\ufeff# $Env:AWS_SECRET_ACCESS_KEY="old"\r\n$Env:AWS_SECRET_ACCESS_KEY="${store.secret}"\r\n`;
  await upload(page, "credentials", Buffer.from(script, "utf16le"));
  await press(page, "Test and continue");
  await expectPage(page, "key", /The target works.*skyring rescue/s);
  await press(page, "Start the backup");
  await seen(page, "a refusal without the key", "main", /Save the key first/);
  const [download] = await Promise.all([
    page.waitForEvent("download"),
    page.getByText("Download the key").click(),
  ]);
  const path = join(pool.folder, download.suggestedFilename());
  await download.saveAs(path);
  await upload(page, "key", Buffer.from(await Deno.readFile(path)));
  await press(page, "Start the backup");
  await expectPage(page, "running", /n1 runs this backup every day/);
  await seen(page, "the first run", "main", /The last backup succeeded.*Back up now/s);
  return path;
}

/**
 * Kills and restarts the node that runs the backup. Then purges a folder, and restores the folder
 * from the earlier of two backup runs.
 */
export async function restorePurgedFolder(page: Page, pool: NodePool): Promise<void> {
  const node = pool.node(0);
  await pool.node(1).kill();
  await pool.node(1).start();
  await pool.settled({ membersOnly: true });
  for (const path of ["files/Photos/2025/beach.jpg", "trash"]) {
    const answer = await node.request(`/api/${path}`, { method: "DELETE" });
    assert.ok(answer.ok, await answer.text());
  }
  assert.deepEqual((await node.json("/api/trash")).items, []);
  await press(page, "Verify");
  await seen(page, "the verification", "main", /verification succeeded.*without damage/s);
  await press(page, "Browse and restore…");
  await press(page, "Photos/");
  assert.doesNotMatch(await seen(page, "the last run", "table", /notes\.txt/), /2025/);
  await page.locator("[name=at]").selectOption({ index: 1 });
  await press(page, "Show");
  await expectPage(page, "browse", /2025\//);
  await press(page, "Restore… 2025/");
  await expectPage(page, "restore", /Restore Photos\/2025\/\?/);
  await press(page, "Restore");
  await expectPage(page, "restored", /restore of Photos\/2025\/ succeeded.*Restored 1 file/s);
  assert.deepEqual(await (await node.request("/api/files/Photos/2025/beach.jpg")).bytes(), photo);
  await press(page, "Back up now");
  await seen(page, "the third run", "table", /(done.*){3}/s);
  await press(page, "Settings…");
  await expectPage(page, "edit", /Change this backup/);
}

/** Stops every node, and runs the `skyring rescue` command given in the recovery key file. */
export async function rescueWithoutPool(
  pool: NodePool,
  { keyPath, store }: { keyPath: string; store: Store },
): Promise<void> {
  const { folder, nodes } = pool;
  await Promise.all(nodes.map((node) => node.end()));
  await Deno.writeTextFile(join(folder, "secret"), store.secret);
  const [line = ""] = /(?<=skyring )rescue .*/.exec(await Deno.readTextFile(keyPath)) ?? [];
  const words = `${line.replace("KEY_ID", store.id)} --secret-file secret`.split(" ");
  const { code, text } = await runVerb(words, { url: pool.node(0).url, token: "", folder });
  assert.equal(code, 0, text);
  const saved = filesIn(join(folder, "saved")).find((path) => path.endsWith("2025/beach.jpg"));
  assert.deepEqual(await Deno.readFile(saved ?? ""), photo);
}

/** Starts a third node with the invitation that the page shows. */
export async function addMachine(page: Page, pool: NodePool): Promise<void> {
  await page.goto(`${pool.node(0).url}/ui/nodes`);
  await expectPage(page, "nodes", /Restart all/);
  await press(page, "Add a machine…");
  await page.getByLabel("Data folder").fill("/mnt/my disk");
  await press(page, "Show the commands");
  const steps = await seen(page, "the commands", ".steps", /service install.*'\/mnt\/my disk'/);
  const archive = await fetch(/http\S+tgz/.exec(steps)?.[0] ?? "");
  await archive.body?.cancel();
  assert.equal(archive.status, 200);
  pool.add().spawn([`--join=${/sky1[a-z\d]+/.exec(steps)?.[0]}`]);
  await expectPage(page, "machine", /n2 has joined the pool/);
  await pool.settled();
}

/** Saves a setting, restarts all three nodes while a client writes, and reads the log. */
export async function restartWithSetting(page: Page, pool: NodePool): Promise<void> {
  const { url } = pool.node(0);
  const bootIds = () =>
    Promise.all(pool.nodes.map(async (one) => (await one.json("/api/status")).bootId));
  await page.goto(`${url}/ui/nodes/n1`);
  await press(page, "Edit settings…");
  await page.getByRole("textbox", { name: "Repair limit" }).fill("5MB/s");
  await follow(page.locator("#repair-rate button"));
  await expectPage(page, "settings", /Restart n1 to apply repair-rate/);
  await page.goto(`${url}/ui/nodes`);
  await press(page, "Restart all…");
  await expectPage(page, "restart", /The pool stays writable/);
  const before = await bootIds();
  await press(page, "Restart");
  // Disable retries, so that a write fails unless some node accepts it at the first attempt.
  const { files } = new SkyringClient(pool.nodes.map((one) => one.url), {
    token: testToken,
    patienceMs: 0,
  });
  let writes = 0;
  await until("the rolling restart", async () => {
    await files.put(`written/${++writes}`, String(writes));
    return /all nodes are back/.test(await page.locator("main").innerText());
  });
  for (const id of await bootIds()) assert.ok(!before.includes(id));
  assert.equal(
    await (await pool.node(1).request(`/api/files/written/${writes}`)).text(),
    `${writes}`,
  );
  assert.match(
    await (await pool.node(1).request("/ui/settings")).text(),
    /started with a limit of 5/,
  );
  await page.goto(`${url}/ui/nodes/n1`);
  await seen(page, "the setting's source", "main", /repair-rate\s+5MB\/s\s+the dashboard/);
  await press(page, "Log n1");
  await expectPage(page, "log", /node_started.*setting_saved/s);
  await page.getByLabel("Containing").fill("AWAY saved");
  await press(page, "Filter");
  await seen(page, "the filter", "main", /No lines match/);
  const body = stamped({ flag: "away", value: "9d" });
  await (await pool.node(1).request("/ui/forms/nodes/save-setting", { method: "POST", body }))
    .text();
  await seen(page, "a new line", ".log-lines", /flag=away value=9d/);
}

/**
 * Checks that search results show untruncated names, that forms reject names with slashes, and that
 * the Back button does not show a deleted file.
 */
export async function useFileList(page: Page, url: string): Promise<void> {
  const folder = "Documents/Insurance and pensions/Correspondence with the broker/";
  await put(url, `${folder}renewal.txt`, new Uint8Array(1));
  await page.goto(`${url}/ui/files?q=renewal`);
  await expectPage(page, "search", /renewal\.txt/);
  assert.ok(
    await page.evaluate(
      "[...document.querySelectorAll('td.name')].every((td) => td.scrollWidth <= td.clientWidth)",
    ),
  );
  const { cid } =
    (await (await fetchWithToken(`${url}/api/files?prefix=${folder}r`)).json()).items[0];
  const forms: Record<string, Record<string, string>> = {
    "files/folder": { folder: "", name: "1/2" },
    "files/text": { folder: "", name: "1/2" },
    "files/rename": { folder: "", pick: "Documents/", as: "1/2" },
    "file/copy": { name: `${folder}renewal.txt`, cid, as: "1/2" },
    "file/rename": { name: `${folder}renewal.txt`, cid, as: "1/2" },
  };
  for (const [path, fields] of Object.entries(forms)) {
    const answer = await fetchWithToken(`${url}/ui/forms/${path}`, {
      method: "POST",
      body: stamped(fields),
    });
    assert.match(await answer.text(), /cannot contain a slash/, path);
  }
  // Disable polling, which would refresh a stale file list and so hide the bug under test.
  await page.addInitScript("setInterval = () => 0");
  await page.goto(`${url}/ui/backup`);
  await (await fetchWithToken(`${url}/api/files/${folder}renewal.txt`, { method: "DELETE" }))
    .text();
  await page.goBack();
  await page.locator("td.name").waitFor({ state: "detached" });
}
