// A large file in a browser, on the dashboard and through a link: the line is cut, the page is
// loaded again, and the upload goes on with the parts that the pool has.

import assert from "node:assert/strict";
import { join } from "node:path";
import type { Page } from "../packages/playwright.ts";
import { partBytesUsual } from "../../shared/api/part_answers.ts";
import { bytesOf } from "../e2e/content.ts";
import { type CutLine, openLine } from "../e2e/cut_line.ts";
import { until } from "../e2e/until.ts";
import { needing } from "../gate/needs.ts";
import { type Office, withOffice } from "../http/office.ts";
import { withBrowser, withPage } from "./chromium.ts";
import { seen } from "./journey.ts";

const size = 3 * partBytesUsual + 2_500_000;

interface Journey {
  readonly office: Office;
  readonly line: CutLine;
  readonly path: string;
  readonly choose: () => Promise<void>;
}

async function storedParts({ ports: { own } }: Office): Promise<number> {
  // After a cut, parts grow in several requests. Only whole ones count.
  const sizes = [partBytesUsual, size % partBytesUsual];
  const { items } = await own.files.entries({ prefix: ".skyring/uploads/", limit: 1_000 });
  return items.filter((one) => one.kind === "file" && sizes.includes(one.info.size)).length;
}

/** @returns the bytes of the file as it is at the end */
async function interrupt(page: Page, { office, line, path, choose }: Journey) {
  const bytes = bytesOf(5, size);
  const save = async () => {
    await Deno.writeFile(path, bytes);
    await Deno.utime(path, 1e9, 1e9);
  };
  await save();
  page.on("dialog", (dialog) => void dialog.accept());
  // The third part never arrives, so the upload is unfinished whenever the page is loaded again.
  await page.route("**/parts/**/3", (route) => route.abort());
  line.after(line.sent + partBytesUsual / 2, () => line.isCut = true);
  await choose();
  await until("new attempts", () => line.broken >= 3);
  line.isCut = false;
  await until("three parts", async () => await storedParts(office) === 3);
  await page.reload();
  await page.unrouteAll();
  bytes.fill(1, 100, 200);
  await save();
  const before = line.sent;
  await choose();
  await seen(page, "the end", ".up", /stored with \d cop|Uploaded, /);
  assert.equal(Math.floor((line.sent - before) / 1e6), Math.floor(2 * partBytesUsual / 1e6));
  return bytes;
}

Deno.test({
  ...needing(["chromium"], "a browser continues a large upload after a cut line and a reload"),
  fn: () =>
    withOffice((office) =>
      withBrowser(async (browser) => {
        // A link's page refuses a file for which the pool has no space.
        office.state.capacity = 100 * size;
        const folder = await Deno.makeTempDir();
        const path = join(folder, "film.mp4");
        const link = { kind: "upload", names: ["in/"], bytesMax: size };
        const { url } = await office.link(office.admin, link);
        const ways = [["/ui/files", "film.mp4"], [url, "in/film.mp4"]] as const;
        try {
          for (const [address, name] of ways) {
            await withPage(browser, {}, async ({ page }) => {
              await using line = await openLine(office.endpoint);
              // A page over plain HTTP from another machine has to hash by itself.
              if (address === url) await page.addInitScript("delete Crypto.prototype.subtle");
              await page.goto(line.url + address);
              const choose = async () => {
                const chooser = page.waitForEvent("filechooser");
                await page.locator("[data-pick=files], input[type=file]").first().click();
                await (await chooser).setFiles(path);
              };
              const body = await interrupt(page, { office, line, path, choose });
              const whole = await office.ask("/api/files/whole", { method: "PUT", body });
              const { cid } = await office.order(`GET /api/files/${name}?view=info`);
              assert.equal(cid, (await whole.json()).cid);
              assert.equal(await storedParts(office), 0);
            });
          }
        } finally {
          await Deno.remove(folder, { recursive: true });
        }
      })
    ),
});
