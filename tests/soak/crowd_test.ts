// Crowd links under faults, behind a slow connection, and with Firefox.

import assert from "node:assert/strict";
import { join } from "node:path";
import { MiB } from "../../shared/base/limits.ts";
import { shoot } from "../browser/chromium.ts";
import { checkout } from "../e2e/node_child.ts";
import { until } from "../e2e/until.ts";
import { needing } from "../gate/needs.ts";
import { downloadInClass } from "../lab/class_download.ts";
import { Classroom, sha256OfFile, type SharedFile, type Visitor } from "../lab/classroom.ts";

const bytes = 8 * MiB;
const needs = ["chromium", "ip", "nft"] as const;
/** Lets a page send only the messages for which an expression over `data` is true. */
const sendOnly = (condition: string) => `{
  const { send } = RTCDataChannel.prototype;
  RTCDataChannel.prototype.send = function (data) { if (${condition}) send.call(this, data); };
}`;

async function assertSaves(visitor: Visitor, file: SharedFile): Promise<void> {
  assert.equal((await visitor.download()).sha256, file.sha256);
  assert.deepEqual(visitor.errors, []);
}

Deno.test({
  ...needing(needs, "a crowd survives visitors that leave and the death of its node"),
  async fn() {
    await using room = await Classroom.open({ desks: 3, nodes: 3 });
    const options = { visitors: 12, bytes, mbit: 2, crowd: true, leavers: 4 };
    const { copies } = await downloadInClass(room, options);
    assert.ok(copies <= 2.5, `${copies} copies`);
  },
});

Deno.test({
  ...needing(needs, "a crowd's visitor finishes whatever its neighbour does"),
  async fn({ step }) {
    await using room = await Classroom.open({ desks: 2, nodes: 1 });
    const faults = { "is silent": "false", "sends only heartbeats": `typeof data === "string"` };
    for (const [name, condition] of Object.entries(faults)) {
      await step(`the parent ${name}`, async () => {
        const file = await room.share({ bytes, crowd: true });
        await assertSaves(await room.visit(file, { script: sendOnly(condition) }), file);
        const child = await room.visit(file);
        await Promise.all([assertSaves(child, file), child.shows("status", /from a neighbour/)]);
        assert.equal(await child.text("neighbours"), "0 B");
      });
    }
    await step("the root has a slow connection of its own", async () => {
      const file = await room.share({ bytes, crowd: true });
      const [root, child] = [
        await room.visit(file, { desk: 0 }),
        await room.visit(file, { desk: 1 }),
      ];
      await room.desk(0).shape({ upMbit: 100, downMbit: 0.5 });
      await root.click();
      await root.shows("status", /from the server/);
      await assertSaves(child, file);
      assert.doesNotMatch(await root.text("status"), /complete|Received/);
      await root.page.close();
      await room.desk(0).shape({ upMbit: 1_000, downMbit: 1_000 });
    });
    await step("multicast is blocked", async () => {
      await room.blockMulticast();
      const options = { visitors: 4, bytes, mbit: 20 };
      const plain = await downloadInClass(room, { ...options, crowd: false });
      const { seconds, copies } = await downloadInClass(room, { ...options, crowd: true });
      assert.ok(copies > 4, "the browsers have found each other");
      assert.ok(seconds <= plain.seconds + 15, `${seconds} s instead of ${plain.seconds} s`);
    });
  },
});

Deno.test({
  ...needing(needs, "a crowd's page resumes, and follows the link's password and revocation"),
  async fn({ step }) {
    await using room = await Classroom.open({ desks: 2, nodes: 1 });
    const file = await room.share({ bytes, crowd: true, password: "sesame" });
    const unlocked = async () => {
      const visitor = await room.visit(file);
      await visitor.page.locator("[name=password]").fill("sesame");
      await visitor.page.keyboard.press("Enter");
      await visitor.page.locator("#crowd-start").waitFor();
      return visitor;
    };
    const [root, child, late] = [await unlocked(), await unlocked(), await unlocked()];
    await step("a reload keeps the verified leaves", async () => {
      await room.limit(8);
      await root.click();
      await root.shows("done", /^[2-7]\.\d+ MB of/);
      await shoot(root.page, "crowd-loading");
      await root.page.reload();
      await root.shows("start", /Continue/);
      await assertSaves(root, file);
      await root.shows("node", /^[1-6]\.\d+ MB/);
    });
    await step("a full disk leads to the plain download", async () => {
      await child.page.evaluate(`{
        const { put } = IDBObjectStore.prototype;
        IDBObjectStore.prototype.put = function (value, key) {
          if (key.endsWith("/3")) throw new DOMException("full", "QuotaExceededError");
          return put.call(this, value, key);
        };
      }`);
      await room.limit(100);
      await assertSaves(child, file);
      await child.shows("status", /directly/);
      assert.equal(await child.storedEntries(), 0);
    });
    await step("after a revocation, nobody serves and nobody starts", async () => {
      await (await room.node.request(`/api/links/${file.id}`, { method: "DELETE" })).text();
      await late.click();
      await late.shows("status", /revoked/);
      await root.shows("status", /no longer passes/);
    });
    await step("a later visit to another file deletes the copy", async () => {
      await root.page.clock.setFixedTime(Date.now() + 3_600_000);
      await root.page.goto("about:blank");
      await root.page.clock.setFixedTime(Date.now() + 7_200_000);
      await root.page.goto((await room.share({ bytes, crowd: true })).url);
      await until("no leaves", async () => await root.storedEntries() === 0);
    });
  },
});

Deno.test({
  ...needing([...needs, "firefox-esr"], "Firefox downloads from Chromium, and serves it"),
  async fn() {
    await using room = await Classroom.open({ desks: 2, nodes: 1 });
    const file = await room.share({ bytes, crowd: true });
    const [first, last] = [
      await room.visit(file, { desk: 0 }),
      await room.visit(file, { desk: 0 }),
    ];
    await assertSaves(first, file);
    await room.limit(1);
    const desk = room.desk(1);
    const main = `'${Deno.execPath()}' run -qA --no-check '${checkout}/tests/lab/firefox_main.ts'`;
    const { output } = desk.start(`${main} '${file.url}' '${desk.home}'`);
    const shows = (pattern: RegExp) =>
      until(`${pattern} in Firefox`, () => pattern.test(output()), { detail: output });
    await shows(/Received.*From neighbours [78]\.\d+ MB/);
    const path = join(desk.home, file.url.split("/").at(-1) ?? "");
    const isSaved = async () => await sha256OfFile(path).catch(() => "") === file.sha256;
    await until("the saved file", isSaved);
    await first.page.locator("#crowd-stop").click();
    await assertSaves(last, file);
    await shows(/Passed on to 1 person, [78]\.\d+ MB/);
  },
});
