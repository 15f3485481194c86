// From the README's trial to a real pool of three machines. The user types only commands that the
// README, a page or a terminal has just shown her.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { createHash, randomBytes } from "node:crypto";
import { join } from "node:path";
import type { Page } from "../../packages/playwright.ts";
import { joined } from "../../../shared/base/bytes.ts";
import { awaitVisits, launchOn } from "../../browser/chromium.ts";
import { follow, seen } from "../../browser/journey.ts";

import { checkout } from "../../e2e/node_child.ts";
import { until, untilMsMax } from "../../e2e/until.ts";
import { needing } from "../../gate/needs.ts";
import { pictureOf } from "../../http/pictures.ts";
import { Lab } from "../../lab/lab.ts";

import { serveDenoRegistry } from "../deno_registry.ts";
import { Computer, denoPath, type Terminal } from "./computer.ts";

/** The size of each machine's disk, by its host name. */
const diskBytes: Readonly<Record<string, number>> = { host0: 90e9, host1: 60e9, host2: 40e9 };
/** The desk has Deno, and a clone whose packages are downloaded. */
const cloneScript = `ln -s ${denoPath} local/bin/deno; cd home/anna
  cache=$("$DENO" info --json | node -p 'JSON.parse(fs.readFileSync(0)).denoDir')
  mkdir -p skyring .cache/deno; cp -r "$cache"/{npm,dl} .cache/deno
  tar c -C "$CHECKOUT" --exclude-vcs --anchored --exclude=./{built,data,tests,shots} . |
    tar x -C skyring
  chown -R 1000:1000 .`;

interface Photo {
  readonly name: string;
  readonly bytes: Uint8Array;
}

Deno.test({
  ...needing(
    ["sudo", "script", "chromium", "npm", "openssl", "ip", "curl"],
    "the README's trial becomes a pool of three machines that survives a reboot",
  ),
  async fn() {
    await using lab = new Lab();
    const lan = await lab.lan(3);
    const hostname = lan.host(0).address.replace(/\d+$/, "254");
    await using server = await serveDenoRegistry({ hostname, deno: denoPath });
    const registry = `http://${hostname}:${server.addr.port}`;
    const open = (index: number, setup = "") => {
      const host = lan.host(index);
      return Computer.open(host, { diskBytes: diskBytes[host.name], registry, setup });
    };
    await using desk = await open(0, cloneScript);
    await using browser = await launchOn(lan.host(0));
    const page = awaitVisits(await browser.newPage());
    page.setDefaultTimeout(untilMsMax);
    const readme = await Deno.readTextFile(join(checkout, "README.md"));
    const photos = await takePhotos();

    const [first, ...others] = await runTrial(page, { desk, readme, photos });
    const serviceCommand = await openToNetwork(page);
    // A launcher that stayed would start the killed node again.
    const exited = new Set<Terminal>();
    for (const terminal of others) void terminal.ended.then(() => exited.add(terminal));
    await until("the retired nodes to exit", () => exited.size === others.length, {
      detail: () => others.map((terminal) => terminal.screen()).join("\n"),
    });
    await first.type("\x03");
    await first.ended;
    const path = await installService(desk, { readme, serviceCommand });
    await desk.powerOff();
    await desk.boot();
    await desk.box.until("curl -fs -m 5 http://127.0.0.1:8080/ready");

    await using attic = await open(1);
    await addMachine(page, attic);
    await using cellar = await open(2);
    await addMachine(page, cellar);

    await follow(page.getByRole("link", { name: "Overview" }));
    await seen(page, "all copies", ".tally", /^\s*\d+ blocks with 3 copies\s*$/);
    await seen(page, "a healthy pool", ".health .sign", /Healthy/);
    await assertThreeFullNodes(desk, path);
    await desk.powerOff();
    for (const { name, bytes } of photos) {
      const printed = await cellar.run(`skyring download --quiet ${name} - | sha256sum`);
      assert.equal(printed, `${createHash("sha256").update(bytes).digest("hex")}  -\n`);
    }
  },
});

/** Each is a JPEG file of several blocks. */
async function takePhotos(): Promise<Photo[]> {
  const picture = await pictureOf();
  return [1, 2, 3, 4].map((number) => (
    { name: `IMG_${number}.jpg`, bytes: joined([picture, randomBytes(2_500_000)]) }
  ));
}

/** The README's four steps. @returns the nodes' terminals */
async function runTrial(page: Page, { desk, readme, photos }: {
  readonly desk: Computer;
  readonly readme: string;
  readonly photos: readonly Photo[];
}): Promise<Terminal[]> {
  const terminals: Terminal[] = [];
  const startNode = async (step: RegExp) => {
    const terminal = await desk.start(`cd skyring && ${find(step, readme)}`);
    terminals.push(terminal);
    return await terminal.read(/(http\S+\?token=\S+)\s/);
  };
  // The first page waits for the build of its scripts.
  await page.goto(await startNode(/^1\. Run `(.+?)`/m), { timeout: 600_000 });
  await follow(page.getByRole("link", { name: "Files", exact: true }));
  const [chooser] = await Promise.all([
    page.waitForEvent("filechooser"),
    page.getByRole("button", { name: "Upload files" }).click(),
  ]);
  await chooser.setFiles(
    photos.map(({ name, bytes }) => ({ name, mimeType: "image/jpeg", buffer: Buffer.from(bytes) })),
  );
  await seen(page, "the upload", "#uploads", /all stored/);

  await follow(page.getByRole("link", { name: "Overview" }));
  await page.getByRole("button", { name: "Seed from this tab" }).click();
  await seen(page, "the tab's copies", ".lanes", /This tab\s+[1-9]\d* extra/);

  for (let count = 0; count < 3; count++) await startNode(/^3\. Run `(.+?)`/m);
  await seen(page, "four nodes", ".lanes", /([^]*?\d+ held){4}/);
  await seen(page, "all copies", ".tally", /^\s*\d+ blocks with 3 copies\s*$/);
  await seen(page, "a healthy pool", ".health .sign", /Healthy/);

  await follow(page.getByRole("link", { name: /^Kill… .*-3$/ }));
  await follow(page.getByRole("button", { name: "Kill it" }));
  await seen(page, "the repair", ".health .sign", /Healed/);
  return terminals;
}

/** Accepts every proposal. @returns the command that installs the service */
async function openToNetwork(page: Page): Promise<string> {
  await follow(page.getByRole("link", { name: "Open to my network…" }));
  await follow(page.getByRole("button", { name: "Open to my network" }));
  assert.equal(await page.getByRole("checkbox", { name: /^Retire/, checked: true }).count(), 3);
  await follow(page.getByRole("button", { name: "Open it" }));
  return await page.locator(".cmd code", { hasText: "service install" }).innerText();
}

/** @returns the shell command that puts `skyring` on the PATH */
async function installService(
  desk: Computer,
  { readme, serviceCommand }: Record<"readme" | "serviceCommand", string>,
): Promise<string> {
  const install = find(/the `skyring` command, run `(.+?)`/, readme);
  const path = find(/export PATH=.*/, await desk.run(`cd skyring && ${install}`));
  const installed = await desk.run(`${path}; ${serviceCommand}`);
  await desk.run(find(/from boot if you run\s+`(.+?)`/, installed));
  return path;
}

async function addMachine(page: Page, machine: Computer): Promise<void> {
  await follow(page.getByRole("link", { name: "Nodes", exact: true }).first());
  await follow(page.getByRole("link", { name: "Add a machine…" }));
  await follow(page.getByRole("button", { name: "Show the commands" }));
  const commands = await page.locator(".steps .cmd code").allInnerTexts();
  const [service, invitation] = commands.splice(-2);
  for (const command of commands) await machine.run(command);
  const terminal = await machine.start(service);
  await terminal.read(/Paste the invitation/);
  await terminal.type(`${invitation}\r`);
  assert.equal(await terminal.ended, 0, terminal.screen());
  await seen(page, "the new node", "main", /has joined the pool/);
}

/** Only one node of the trial is left, and each node offers most of its disk. */
async function assertThreeFullNodes(desk: Computer, path: string): Promise<void> {
  await until("a pool without problems", async () => {
    return await (await desk.start(`${path}; skyring health`)).ended === 0;
  });
  const { items } = JSON.parse(await desk.run(`${path}; skyring nodes --json`));
  const nodes: { name: string; state: string; capacity: number }[] = items;
  const percents = nodes.map(({ name, state, capacity }) => {
    const share = capacity / diskBytes[name];
    return `${state} with ${Math.round(share * 20) * 5}%`;
  });
  assert.deepEqual(percents, Array(3).fill("alive with 80%"), JSON.stringify(nodes));
}

function find(pattern: RegExp, text: string): string {
  const found = pattern.exec(text)?.slice(0, 2).at(-1);
  assert.ok(found !== undefined, `${pattern} is not in:\n${text}`);
  return found;
}
