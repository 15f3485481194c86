// Three computers of two users run `sync --all` on separate hosts, at 10 Mbit/s with a 100 ms round
// trip. After each stage, every computer and the pool must have exactly the expected files.

import assert from "node:assert/strict";
import { createHash, randomBytes } from "node:crypto";
import { existsSync, readdirSync, rmSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { MiB } from "../../shared/base/limits.ts";
import { SkyringClient } from "../../web/client/skyring_client.ts";
import { checkout } from "../e2e/node_child.ts";
import { until } from "../e2e/until.ts";
import { needing } from "../gate/needs.ts";
import { asking } from "../http/team.ts";
import { testToken } from "../http/token_fetch.ts";
import { Lab } from "../lab/lab.ts";
import type { LabHost, Running } from "../lab/lab_host.ts";
import { formPool, labSecret } from "../lab/lab_pool.ts";

/** The SHA-256 of each file, by pool path. */
type Files = Map<string, string>;

const share = "anna/trip/";
const bensCopy = "Shared with me/trip (anna)/";

/** A user's computer. Its methods take pool paths, and update the expected files. */
class Computer {
  readonly host: LabHost;
  readonly #user: string;
  readonly #expected: Files;
  readonly #runs: Running[] = [];
  hasShare = true;

  constructor(host: LabHost, { user, expected }: { user: string; expected: Files }) {
    [this.host, this.#user, this.#expected] = [host, user, expected];
    Deno.mkdirSync(join(host.home, "Skyring"));
  }

  get log(): string {
    return this.#runs.map((run) => run.output()).join("(killed)\n");
  }

  start(): void {
    this.#runs.push(this.host.start("skyring sync --all Skyring"));
  }

  async crash(): Promise<void> {
    await this.#runs.at(-1)?.stop("SIGKILL");
    this.start();
  }

  pathOf(name: string): string {
    return join(this.host.home, "Skyring", this.#localName(name) ?? assert.fail(name));
  }

  write(name: string, bytes: Uint8Array): void {
    Deno.mkdirSync(dirname(this.pathOf(name)), { recursive: true });
    Deno.writeFileSync(this.pathOf(name), bytes);
    this.#expected.set(name, digestOf(bytes));
  }

  /** Appends a line to a file. @returns its new digest */
  edit(name: string): string {
    Deno.writeTextFileSync(this.pathOf(name), `edited on ${this.host.name}\n`, { append: true });
    const digest = digestOf(Deno.readFileSync(this.pathOf(name)));
    this.#expected.set(name, digest);
    return digest;
  }

  remove(name: string): void {
    Deno.removeSync(this.pathOf(name));
    this.#expected.delete(name);
  }

  rename({ from, to }: { from: string; to: string }): void {
    Deno.renameSync(this.pathOf(from), this.pathOf(to));
    for (const [name, digest] of [...this.#expected]) {
      if (!`${name}/`.startsWith(`${from}/`)) continue;
      this.#expected.set(to + name.slice(from.length), digest).delete(name);
    }
  }

  /** The local files that are missing, unexpected or have the wrong content. */
  differences(): string[] {
    const root = join(this.host.home, "Skyring");
    const expected = [...this.#expected].flatMap(([name, digest]) => {
      const local = this.#localName(name);
      return local === undefined ? [] : [[local, digest] as const];
    });
    try {
      const found = namesIn(root).map((name) =>
        [name, digestOf(Deno.readFileSync(join(root, name)))] as const
      );
      return differences(new Map(found), new Map(expected));
    } catch (error) {
      return [String(error)]; // Sync can move a file while the test reads the folder.
    }
  }

  #localName(name: string): string | undefined {
    if (name.startsWith(`${this.#user}/`)) return name.slice(this.#user.length + 1);
    return this.hasShare && name.startsWith(share) ? name.replace(share, bensCopy) : undefined;
  }
}

async function setUp(lab: Lab) {
  const server = await lab.host("server");
  const [node, url] = [server.node([labSecret, "--no-mdns"]), `http://${server.address}:8080`];
  await formPool([node], url);
  const admin = asking(node.url, { authorization: `Bearer ${testToken}` });
  const { files } = new SkyringClient(node.url, { token: testToken });
  for (const name of ["anna", "ben"]) await admin("POST /api/users", { body: { name } });
  const expected: Files = new Map();
  const add = async (label: string, user: string) => {
    const host = await lab.host(label);
    await host.shape({ upMbit: 10, downMbit: 10, delayMs: 50 });
    const { json } = await admin(`POST /api/users/${user}/keys`, { body: { label } });
    const { code, text } = await host.run(`skyring login ${url} --token='${json.secret}'`);
    assert.equal(code, 0, text);
    return new Computer(host, { user, expected });
  };
  const [laptop, desk] = [await add("laptop", "anna"), await add("desk", "anna")];
  const ben = await add("ben", "ben");
  const computers = [laptop, desk, ben];
  const digests = new Map<string, string>();
  const poolFiles = async (): Promise<Files> => {
    const found: Files = new Map();
    for await (const { name, cid } of files.list("")) {
      if (name.endsWith("/")) continue;
      if (!digests.has(cid)) {
        const headers = { "if-match": `"${cid}"` };
        const response = await node.request(`/api/files/${encodeURI(name)}`, { headers });
        const digest = digestOf(await response.bytes());
        if (response.ok) digests.set(cid, digest);
      }
      found.set(name, digests.get(cid) ?? "unreadable");
    }
    return found;
  };
  let wrong: string[][] = [];
  const detail = () =>
    [JSON.stringify(wrong), ...computers.map(({ log }) => log.slice(-2_000))].join("\n\n");
  const converge = (all = computers) =>
    until("the expected files everywhere", async () => {
      wrong = [...all.map((one) => one.differences()), differences(await poolFiles(), expected)];
      return wrong.flat().length === 0;
    }, { everyMs: 1_000, detail });
  return { laptop, desk, ben, computers, admin, expected, poolFiles, converge, detail };
}

type Scene = Awaited<ReturnType<typeof setUp>>;

const stages: Record<string, (scene: Scene) => Promise<void> | void> = {
  async "the first sync is killed during an upload and a download"({ laptop, desk, ben, detail }) {
    const sources = { docs: `${share}docs`, "shared/sync": "anna/private" };
    for (const [source, folder] of Object.entries(sources)) {
      for (const name of namesIn(join(checkout, source))) {
        laptop.write(`${folder}/${name}`, Deno.readFileSync(join(checkout, source, name)));
      }
    }
    laptop.write(`${share}videos/día 1.mp4`, randomBytes(8 * MiB));
    ben.write("ben/README.md", Deno.readFileSync(join(checkout, "README.md")));
    ben.hasShare = false;
    for (const computer of [laptop, desk, ben]) computer.start();
    await until("an upload", async () => await laptop.host.sentBytes() > 4 * MiB, { detail });
    await laptop.crash();
    await until("a download", async () => await desk.host.receivedBytes() > 4 * MiB, { detail });
    await desk.crash();
  },
  async "a new share appears"({ admin, ben }) {
    await admin("PUT /api/rights", { body: { folder: "anna/trip", user: "ben", access: "write" } });
    ben.hasShare = true;
  },
  "files change in a folder that another computer renames"({ laptop, desk, ben }) {
    ben.edit(`${share}docs/sync.md`);
    ben.remove(`${share}docs/undo.md`);
    desk.edit(`${share}videos/día 1.mp4`);
    desk.write(`${share}docs/new.bin`, randomBytes(100_000));
    laptop.rename({ from: `${share}docs`, to: `${share}manual` });
  },
  async "an offline edit conflicts"({ laptop, desk, ben, expected, converge, poolFiles, detail }) {
    const name = `${share}manual/files.md`;
    await ben.host.cut();
    const digest = ben.edit(name);
    desk.edit(name);
    await converge([laptop, desk]);
    await ben.host.heal();
    const findCopy = async () =>
      (await poolFiles()).keys().find((one) => one.includes("manual/files (conflict on ben "));
    expected.set(await until("the conflict copy", findCopy, { detail }), digest);
  },
  async "a rename survives kill -9 and transfers no content"({ ben, computers, converge }) {
    const traffic = async () =>
      (await Promise.all(computers.flatMap(({ host }) => [host.sentBytes(), host.receivedBytes()])))
        .reduce((sum, bytes) => sum + bytes);
    const before = await traffic();
    ben.rename({ from: `${share}videos`, to: `${share}films` });
    await Promise.all(computers.map((computer) => computer.crash()));
    await converge();
    const bytes = await traffic() - before;
    assert.ok(bytes < MiB, `${bytes} bytes were transferred`);
  },
  async "a share is removed with a pause"({ ben, desk, detail }) {
    const part = `${share}manual/limits.md`;
    Deno.removeSync(ben.pathOf(part));
    await until("the deletion", () => !existsSync(desk.pathOf(part)), { detail });
    rmSync(ben.pathOf(share), { recursive: true, maxRetries: 5 });
    ben.hasShare = false;
  },
};

Deno.test({
  ...needing(["ip", "nft"], "three computers with real files stay correct over slow connections"),
  async fn(test) {
    await using lab = new Lab();
    const scene = await setUp(lab);
    for (const [name, stage] of Object.entries(stages)) {
      const hasPassed = await test.step(name, async () => {
        await stage(scene);
        await scene.converge();
      });
      if (!hasPassed) return;
    }
  },
});

function namesIn(root: string): string[] {
  return readdirSync(root, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && !entry.name.startsWith(".skyring-"))
    .map(({ parentPath, name }) => relative(root, join(parentPath, name)));
}

function differences(found: Files, expected: Files): string[] {
  return [...new Set([...found.keys(), ...expected.keys()])]
    .filter((name) => found.get(name) !== expected.get(name));
}

function digestOf(bytes: Uint8Array): string {
  return createHash("sha256").update(bytes).digest("hex");
}
