// A member uploads a phone's camera roll twice, and looks at it, in Chromium or WebKit.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { joined } from "../../shared/base/bytes.ts";
import { NodePool } from "../e2e/node_pool.ts";
import { until } from "../e2e/until.ts";
import { needing } from "../gate/needs.ts";
import { looksOf, mediaSample, pictureOf } from "../http/pictures.ts";
import { teamAt } from "../http/team.ts";
import { awaitVisits, shoot } from "./chromium.ts";
import { password, startChromium } from "./offline_pool.ts";
import { WebKit } from "./webkit.ts";

type Phone = Pick<WebKit, "goto" | "run" | "type" | "click"> & AsyncDisposable & {
  readonly host: string;
  setFiles(paths: string[]): Promise<void>;
  shoot?(name: string): Promise<void>;
};

interface Roll {
  readonly count: number;
  /** The size of most files. The first has several blocks. */
  readonly fileBytes: number;
}

const fileInput = "body > input[type=file]";
const album = "/ui/files?prefix=anna%2F";

/** Defines one test for each browser. */
export function testCameraRoll(roll: Roll): void {
  const name = `uploads ${roll.count} photos and videos only once, and shows them`;
  Deno.test(needing(["chromium"], `Chromium ${name}`), (t) => run(t, openChromium, roll));
  Deno.test(
    needing(["WebKitWebDriver", "xvfb-run"], `WebKit ${name}`),
    (t) => run(t, openWebKit, roll),
  );
}

/** Uses an insecure origin, where the browser has no SHA-256 of its own. */
async function openChromium(home: string): Promise<Phone> {
  const context = await startChromium(join(home, "profile"), 390);
  const page = awaitVisits(await context.newPage());
  return {
    host: "plain.test",
    goto: async (url) => void await page.goto(url),
    run: (body) => page.evaluate(`(async () => { ${body} })()`),
    type: (selector, text) => page.fill(selector, text),
    click: (selector) => page.click(selector),
    setFiles: (paths) => page.setInputFiles(fileInput, paths),
    shoot: (name) => shoot(page, `camera-${name}`),
    [Symbol.asyncDispose]: () => context.close(),
  };
}

async function openWebKit(home: string): Promise<Phone> {
  const browser = new WebKit(home);
  await browser.open({ width: 390, height: 844 });
  const setFiles = (paths: string[]) => browser.type(fileInput, paths.join("\n"));
  return Object.assign(browser, { host: "127.0.0.1", setFiles });
}

function run(t: Deno.TestContext, open: typeof openWebKit, roll: Roll): Promise<void> {
  return NodePool.with({ nodes: 1, flags: ["--allow-host=plain.test"] }, async (pool) => {
    const { url, options: { folder } } = pool.node(0);
    const anna = await teamAt(url).add("anna", { password });
    const paths = await writeRoll(join(folder, "roll"), roll);
    await using proxy = countingProxy(Number(new URL(url).port));
    await using phone = await open(folder);
    const base = `http://${phone.host}:${proxy.port}`;
    await phone.goto(`${base}/login`);
    await phone.type("[name=name]", "anna");
    await phone.type("[name=password]", password);
    await phone.click("form:has([name=password]) button");
    await waitForText(phone, "main", /Upload files/);
    assert.ok(Number(await phone.run("return innerWidth")) <= 500, "the window is a phone's");

    await t.step("the second upload sends under 1% of the bytes", async () => {
      await visit(phone, `${album}&look=list`);
      await upload(phone, paths, /all stored/);
      const first = proxy.sentBytes;
      await visit(phone, `${album}&look=list`);
      await upload(phone, paths, new RegExp(`all stored; ${roll.count} files skipped`));
      const second = proxy.sentBytes - first;
      console.log(`sent ${first} bytes, then ${second}`);
      assert.ok(second < first / 100);
    });
    await t.step("each file has a tile", () => checkTiles(phone, roll.count));
    await t.step("the viewer shows previews, originals and videos", () => checkViewer(phone));

    await t.step("other photos with the same names and sizes are kept too, once", async () => {
      const list = async () => (await anna("GET /api/files?prefix=anna/IMG_000")).json.items;
      const before = await list();
      const others = await writeRoll(join(folder, "other"), { ...roll, count: 2 });
      await upload(phone, [...others, paths[2]], /2 files with a name conflict; 1 file/);
      await phone.shoot?.("taken");
      await press(phone, "Keep both (2 files)");
      await waitForText(phone, "#uploads", /all stored/);
      await upload(phone, others, /^2 of 2 files stored\s+all stored; 2 files skipped/);
      const added = (await list()).filter(({ cid }) => !before.some((old) => old.cid === cid));
      assert.deepEqual(added.map(({ name }) => name), [
        "anna/IMG_0000 (2).JPG",
        "anna/IMG_0001 (2).HEIC",
      ]);
    });

    await t.step("Replacing all spares a photo of the same selection", async () => {
      const edited = await writeRoll(join(folder, "edited"), { count: 9, fileBytes: 100 });
      await visit(phone, `${album}&look=list`);
      await upload(phone, [...edited.slice(1), paths[4]], /8 files with a name .*; 1 file/);
      await press(phone, "Replace (8 files)");
      await waitForText(phone, "#uploads", /all stored/);
      const expected = { "3.PNG": edited[3], "4.jpeg": paths[4], "4%20(2).jpeg": edited[4] };
      for (const [name, path] of Object.entries(expected)) {
        const { json } = await anna(`GET /api/files/anna/IMG_000${name}?view=info`);
        assert.equal(json.size, Deno.statSync(path).size, name);
      }
    });

    await t.step("a link's viewer offers to download a video that it cannot play", async () => {
      await anna("PUT /api/files/anna/old/a.avi", { body: "an unknown codec" });
      const body = { kind: "folder", names: ["anna/old/"], expires: Date.now() + 3_600_000 };
      await visit(phone, `${(await anna("POST /api/links", { body })).json.url}?look=grid`);
      await phone.click("a[data-photo]");
      await waitForText(phone, ".viewer-stage", /cannot play this video.\s+Download/);
      await phone.shoot?.("unplayable");
    });
  });
}

/** Writes small samples, each padded with a box of random bytes that decoders ignore. */
async function writeRoll(folder: string, { count, fileBytes }: Roll): Promise<string[]> {
  const samples = [
    ["JPG", await pictureOf()],
    ["HEIC", mediaSample("with_thumbnail.heic")],
    ["webm", mediaSample("clip.webm")],
    ["PNG", await pictureOf({ type: "image/png" })],
    ["jpeg", await pictureOf()],
  ] as const;
  await Deno.mkdir(folder);
  return Array.from({ length: count }, (_, index) => {
    const [ending, sample] = samples[index % samples.length];
    const padding = randomBytes(index === 0 ? 3e6 : fileBytes);
    if (ending === "webm") {
      padding.writeUInt8(0xec); // an EBML Void element
      padding.writeUInt32BE(0x10000000 + padding.length - 5, 1);
    } else {
      padding.writeUInt32BE(padding.length);
      padding.write("free", 4);
    }
    const path = join(folder, `IMG_${String(index).padStart(4, "0")}.${ending}`);
    Deno.writeFileSync(path, joined([sample, padding]));
    return path;
  });
}

/** Counts every byte that the browser sends, including headers. */
function countingProxy(port: number) {
  const hostname = "127.0.0.1";
  const listener = Deno.listen({ hostname, port: 0 });
  const relays: Promise<unknown>[] = [];
  const proxy = {
    port: listener.addr.port,
    sentBytes: 0,
    async [Symbol.asyncDispose]() {
      listener.close();
      await accepting;
      await Promise.all(relays);
    },
  };
  const accepting = (async () => {
    for await (const browser of listener) {
      const node = await Deno.connect({ hostname, port });
      const counter = new TransformStream({
        transform(bytes, controller) {
          proxy.sentBytes += bytes.length;
          controller.enqueue(bytes);
        },
      });
      relays.push(Promise.allSettled([
        browser.readable.pipeThrough(counter).pipeTo(node.writable),
        node.readable.pipeTo(browser.writable),
      ]));
    }
  })();
  return proxy;
}

/** Navigates from within the page: over plain HTTP, a typed address needs confirmation. */
async function visit(phone: Phone, path: string): Promise<void> {
  await phone.run(`globalThis.isOld = true; setTimeout(() => location.assign("${path}"))`);
  await waitFor(phone, `!globalThis.isOld && document.readyState === "complete"`);
}

/** Evaluates an expression. A navigation interrupts that, so a failure counts as "not yet". */
async function poll(phone: Phone, expression: string): Promise<unknown> {
  return await phone.run(`return ${expression}`).catch(() => undefined) ?? undefined;
}

async function waitFor(phone: Phone, condition: string): Promise<void> {
  await until(condition, () => poll(phone, `Boolean(${condition})`));
}

async function waitForText(phone: Phone, selector: string, pattern: RegExp): Promise<void> {
  let text = "";
  await until(`${pattern}`, async () => {
    text = String(await poll(phone, `document.querySelector("${selector}")?.innerText`));
    return pattern.test(text);
  }, { detail: () => text });
}

async function press(phone: Phone, label: string): Promise<void> {
  await phone.run(`[...document.querySelectorAll("button")]
    .findLast((button) => button.innerText === "${label}" && !button.hidden).click()`);
}

async function upload(phone: Phone, paths: string[], result: RegExp): Promise<void> {
  // WebDriver cannot operate the file dialog.
  await phone.run("HTMLInputElement.prototype.click = () => undefined");
  await press(phone, "Upload files");
  await phone.setFiles(paths);
  await waitForText(phone, "#uploads", result);
}

async function checkTiles(phone: Phone, count: number): Promise<void> {
  await visit(phone, `${album}&look=grid`);
  const tiles = `document.querySelectorAll(".tile")`;
  await waitFor(
    phone,
    `[...${tiles}].every((tile) => tile.hidden ||
    tile.getBoundingClientRect().top > innerHeight - 1 || tile.querySelector(".is-shown"))`,
  );
  const lastVideo = `[...document.querySelectorAll("[data-kind=video]")].at(-1)`;
  assert.equal(await phone.run(`return ${lastVideo}.querySelector("img") === null`), true);
  for (let index = 0; index < count; index += 10) {
    await waitFor(phone, `${tiles}[${index}]`);
    await phone.run(`${tiles}[${index}].scrollIntoView()`);
    await waitFor(
      phone,
      `[...${tiles}].slice(${index}, ${index + 10})
      .filter((tile) => tile.querySelector(".is-shown")).length === 10`,
    );
  }
  const frame = await fetch(
    String(await phone.run(`return ${lastVideo}.querySelector("img").src`)),
  );
  assert.equal(await looksOf(await frame.bytes()), "96x64 rgbw");
  await phone.shoot?.("grid");
}

async function checkViewer(phone: Phone): Promise<void> {
  const shown = `document.querySelector(".viewer-stage > :only-child")`;
  const waitForPicture = (source: RegExp) =>
    waitFor(phone, `${shown}?.naturalWidth > 0 && ${source}.test(${shown}.src)`);
  await visit(phone, album);
  await phone.click("a[data-photo]");
  await waitForPicture(/0\.JPG\?view=preview.*screen=/);
  await press(phone, "Original");
  await waitForPicture(/0\.JPG$/);
  await press(phone, "›");
  await waitForPicture(/1\.HEIC\?view=preview/);
  await phone.shoot?.("viewer");
  await press(phone, "›");
  await waitFor(phone, `${shown}?.duration === 1`);
  await press(phone, "Close");
}
