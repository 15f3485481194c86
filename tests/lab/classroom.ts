// A class behind one router: Chromium on a few hosts, which opens the links of a pool on the other
// side of the router. Each visitor has its own browser context, and so its own storage.

import assert from "node:assert/strict";
import { createHash, randomBytes } from "node:crypto";
import { join } from "node:path";
import { type Browser, type BrowserContext, chromium, type Page } from "../packages/playwright.ts";
import { MiB } from "../../shared/base/limits.ts";
import { chromiumPath, launchFlags } from "../browser/chromium.ts";
import { filePath, type NodeChild } from "../e2e/node_child.ts";
import { until, untilMsMax } from "../e2e/until.ts";
import { testToken } from "../http/token_fetch.ts";
import { Lab } from "./lab.ts";
import type { LabHost } from "./lab_host.ts";
import { formPool, labSecret } from "./lab_pool.ts";
import type { Machine } from "./machine.ts";

const gatewayPort = 8000;
/** A phone's. Drawing larger pages would take processor time from the transfers. */
const viewport = { width: 390, height: 600 };

/** A stored file, and a link to it. */
export interface SharedFile {
  readonly id: string;
  readonly url: string;
  readonly sha256: string;
}

/** One person with a link's page. */
export class Visitor {
  readonly page: Page;
  /** What the page has thrown. */
  readonly errors: string[] = [];

  constructor(page: Page) {
    this.page = page;
    page.setDefaultTimeout(untilMsMax);
    page.on("pageerror", (error) => this.errors.push(error.message));
  }

  /** Clicks "Download". @returns the SHA-256 of the file that the browser saves, and when */
  async download(withinMs = untilMsMax): Promise<{ sha256: string; savedAt: number }> {
    const [download] = await Promise.all([
      this.page.waitForEvent("download", { timeout: withinMs }),
      this.click(),
    ]);
    const path = await download.path();
    const savedAt = performance.now();
    const sha256 = await sha256OfFile(path);
    await download.delete();
    return { sha256, savedAt };
  }

  /** Clicks the main button without waiting for animation frames, which costs time in a class. */
  async click(): Promise<void> {
    await this.page.evaluate(`document.querySelector(".btn-main:not([hidden])").click()`);
  }

  /** The text of a part of the crowd's box, such as `status`. */
  text(part: string): Promise<string> {
    return this.page.evaluate(`document.getElementById("crowd-${part}").textContent`);
  }

  async shows(part: string, pattern: RegExp): Promise<void> {
    let text = "";
    const probe = async () => pattern.test(text = await this.text(part));
    await until(`${pattern} in ${part}`, probe, { detail: () => text });
  }

  /** The number of entries in the database of crowds. */
  storedEntries(): Promise<number> {
    return this.page.evaluate(`new Promise((resolve) => {
      indexedDB.open("skyring-crowd").onsuccess = ({ target: { result } }) =>
        result.transaction("values").objectStore("values").count().onsuccess = (event) =>
          resolve(event.target.result);
    })`);
  }
}

/** `await using` ends all of it. With several nodes, visitors reach them through a gateway. */
export class Classroom implements AsyncDisposable {
  readonly #lab: Lab;
  readonly router: Machine;
  readonly desks: readonly LabHost[];
  readonly nodes: readonly NodeChild[];
  readonly #origin: string;
  readonly #browsers = new Map<LabHost, Promise<Browser>>();
  readonly #profiles: BrowserContext[] = [];
  #visitors = 0;

  private constructor(
    lab: Lab,
    parts: Pick<Classroom, "router" | "desks" | "nodes"> & { readonly origin: string },
  ) {
    this.#lab = lab;
    ({ router: this.router, desks: this.desks, nodes: this.nodes, origin: this.#origin } = parts);
  }

  static async open(counts: { readonly desks: number; readonly nodes: number }) {
    const lab = new Lab();
    try {
      const [router, server] = [await lab.router("router"), await lab.host("server")];
      const desks: LabHost[] = [];
      while (desks.length < counts.desks) {
        desks.push(await lab.host(`desk${desks.length}`, { behind: router }));
      }
      const nodes = Array.from({ length: counts.nodes }, () => server.node([labSecret]));
      await formPool(nodes, `http://${server.address}:8080`);
      if (nodes.length > 1) await startGateway(server, nodes);
      const origin = `http://${server.address}:${nodes.length > 1 ? gatewayPort : 8080}`;
      return new Classroom(lab, { router, desks, nodes, origin });
    } catch (error) {
      await lab[Symbol.asyncDispose]();
      throw error;
    }
  }

  /** A node that is running. */
  get node(): NodeChild {
    return this.nodes.find(({ running }) => running) ?? assert.fail("No node is running");
  }

  desk(index: number): LabHost {
    return this.desks[index % this.desks.length] ?? assert.fail("The class has no desks");
  }

  /** Stores new random bytes, and creates a link. Chromium saves a text file without asking. */
  async share(
    { bytes, isFrozen = false, ...wish }: {
      bytes: number;
      crowd: boolean;
      password?: string;
      /** Shares it as a file of a data set, by a permanent link. */
      isFrozen?: boolean;
    },
  ) {
    const [name, hash] = [`notes-${crypto.randomUUID().slice(0, 4)}.txt`, createHash("sha256")];
    const body = ReadableStream.from(function* () {
      for (let left = bytes; left > 0; left -= MiB) {
        const piece = randomBytes(Math.min(left, MiB));
        hash.update(piece);
        yield piece;
      }
    }());
    const stored = await this.node.request(filePath(isFrozen ? `data/${name}` : name), {
      method: "PUT",
      body,
    });
    assert.equal(stored.status, 201, await stored.text());
    const post = async (path: string, value: object) => {
      const [headers, body] = [{ "content-type": "application/json" }, JSON.stringify(value)];
      return await (await this.node.request(path, { method: "POST", headers, body })).json();
    };
    const to = `paper-${name}/`;
    if (isFrozen) await post("/api/freeze", { from: "data/", to });
    const target = isFrozen
      ? { names: [to], expires: "never" }
      : { names: [name], expires: Date.now() + 86_400_000 };
    const { id, url: path } = await post("/api/links", { ...wish, ...target });
    const url = this.#origin + path + (isFrozen ? name : "");
    return { id, url, sha256: hash.digest("hex") } satisfies SharedFile;
  }

  /** Limits the router's connection in both directions. */
  limit(mbit: number): Promise<void> {
    return this.router.shape({ upMbit: mbit, downMbit: mbit });
  }

  /** Drops multicast DNS, without which browsers cannot find each other's addresses. */
  async blockMulticast(): Promise<void> {
    const chain = "chain out { type filter hook output priority 0; udp dport 5353 drop; }";
    for (const desk of this.desks) await desk.must(["nft", `table inet isolation { ${chain}; }`]);
  }

  /** A new visitor opens the link. `script` runs before the page's own. */
  async visit(
    { url }: Pick<SharedFile, "url">,
    { desk = this.#visitors++, script }: { readonly desk?: number; readonly script?: string } = {},
  ): Promise<Visitor> {
    const host = this.desk(desk);
    const browser = this.#browsers.get(host) ?? chromium.launch(launchOptions(host));
    this.#browsers.set(host, browser);
    const visitor = new Visitor(await (await browser).newPage({ viewport }));
    if (script !== undefined) await visitor.page.addInitScript(script);
    await visitor.page.goto(url);
    return visitor;
  }

  /** The same in a new browser that stores on disk; other contexts keep IndexedDB in memory. */
  async visitWithProfile({ url }: SharedFile, desk: number) {
    const host = this.desk(desk);
    const folder = await Deno.makeTempDir({ dir: host.home });
    const profile = await chromium.launchPersistentContext(folder, launchOptions(host));
    this.#profiles.push(profile);
    const visitor = new Visitor(profile.pages()[0] ?? await profile.newPage());
    await visitor.page.goto(url);
    return { visitor, pid: Number(await Deno.readTextFile(join(host.home, "chromium.pid"))) };
  }

  /** A sample of /metrics. */
  async metric(name: string, node = this.node): Promise<number> {
    const lines = (await (await node.request("/metrics")).text()).split("\n");
    return Number(lines.find((line) => line.startsWith(`${name} `))?.split(" ")[1]);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const browsers = [...this.#browsers.values()].map(async (browser) => (await browser).close());
    await Promise.allSettled([...browsers, ...this.#profiles.map((profile) => profile.close())]);
    await this.#lab[Symbol.asyncDispose]();
  }
}

/** The SHA-256 of a file, in hexadecimal. */
export async function sha256OfFile(path: string): Promise<string> {
  const hash = createHash("sha256");
  for await (const piece of (await Deno.open(path)).readable) hash.update(piece);
  return hash.digest("hex");
}

/** Starts Chromium through a script that enters the host. The driver's pipes pass through it. */
export function launchOptions(host: LabHost, enter = `ip netns exec ${host.space}`) {
  const executablePath = join(host.home, "bin", "lab-chromium");
  const command = `${enter} '${chromiumPath()}'`;
  const script = `#!/bin/sh\necho $$ > '${host.home}/chromium.pid'\nexec ${command} "$@"\n`;
  Deno.writeTextFileSync(executablePath, script, { mode: 0o755 });
  return { executablePath, args: [...launchFlags, "--no-proxy-server"] };
}

async function startGateway(server: LabHost, nodes: readonly NodeChild[]): Promise<void> {
  const urls = nodes.map(({ options }) => `http://${server.address}:${options.port}`);
  const flags = `--host 0.0.0.0 --port ${gatewayPort} --nodes ${urls} --token ${testToken}`;
  const gateway = server.start(`skyring gateway ${flags}`);
  await until("the gateway", async () => {
    const response = await fetch(`http://${server.reachedAt}:${gatewayPort}/ready`);
    await response.body?.cancel();
    return response.ok;
  }, { detail: gateway.output });
}
