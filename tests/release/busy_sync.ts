// A running `sync` of the last release, with real files arriving on both of its sides: a user saves
// them in the local folder, and a program uploads them through the same gateway.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { messageOf } from "../../shared/base/errors.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { assertSameBytes } from "../e2e/content.ts";
import type { Program } from "../e2e/node_child.ts";
import { until } from "../e2e/until.ts";
import { fetchWithToken, testToken } from "../http/token_fetch.ts";
import { contentOf } from "./busy_clients.ts";
import { lastRelease } from "./releases.ts";
import { type AnyNode, assertBody, get, put } from "./requests.ts";

/** Apart from the seeds of BusyClients, so that the two never store the same block. */
const firstSeed = 3_000;
const pauseMs = 500;

export class BusySync {
  readonly #root: string;
  /** The folder in the pool. */
  readonly #name: string;
  readonly #gateway: AnyNode;
  readonly #child: Deno.ChildProcess;
  readonly #reading: Promise<unknown>;
  readonly #writing: Promise<void>;
  /** The seed of each file's last content, by name. */
  readonly #written = new Map<string, number>();
  readonly #failures: string[] = [];
  #output = "";
  #isWriting = true;
  #hasExited = false;

  constructor(
    { checkout }: Program,
    { url, folder, name = "running" }: { url: string; folder: string; name?: string },
  ) {
    this.#name = name;
    this.#root = join(folder, "running");
    this.#gateway = {
      name: "the gateway",
      url,
      request: (path, init) => fetchWithToken(url + path, init),
    };
    Deno.mkdirSync(this.#root);
    const cli = ["run", "--quiet", "--no-check", "-A", join(checkout, lastRelease.cli)];
    this.#child = new Deno.Command(Deno.execPath(), {
      args: [...cli, "sync", this.#root, name],
      env: { SKYRING_HOME: folder, SKYRING_NODE: url, SKYRING_TOKEN: testToken },
      stdin: "null",
      stdout: "piped",
      stderr: "piped",
    }).spawn();
    void this.#child.status.then(() => this.#hasExited = true);
    this.#reading = Promise.all([this.#child.stdout, this.#child.stderr].map(async (stream) => {
      for await (const part of stream.pipeThrough(new TextDecoderStream())) this.#output += part;
    }));
    this.#writing = this.#write();
  }

  /** Waits until the newest file of each side has reached the other side. */
  async goOn(): Promise<void> {
    const newest = (side: string) =>
      [...this.#written.keys()].findLast((name) => name.startsWith(side));
    await this.#until("the first files", () => newest("down") !== undefined);
    const [up, down] = [newest("up"), newest("down") ?? ""];
    await this.#until(`the download of ${down}`, () => existsSync(join(this.#root, down)));
    await this.#until(`the upload of ${up}`, async () => {
      return (await get(this.#gateway, `/api/files?prefix=${this.#name}/${up}`)).items.length > 0;
    });
  }

  /** Stops writing, and checks that the folder and the pool have exactly what was written. */
  async assertAllAt(node: AnyNode): Promise<void> {
    this.#isWriting = false;
    await this.#writing;
    for (const [name, seed] of this.#written) {
      const [expected, path] = [contentOf(seed), `/api/files/${this.#name}/${name}`];
      await this.#until(`the sync of ${name}`, async () => {
        const stored = await (await node.request(path)).bytes();
        return existsSync(join(this.#root, name)) && Buffer.compare(stored, expected) === 0;
      });
      assertSameBytes(await Deno.readFile(join(this.#root, name)), expected, name);
      await assertBody(this.#gateway, path, expected);
    }
    const { items } = await get(node, `/api/files?prefix=${this.#name}/&limit=1000`);
    const names = items.map(({ name }) => name.slice(this.#name.length + 1));
    assert.deepEqual(names.filter(Boolean).sort(), [...this.#written.keys()].sort());
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isWriting = false;
    await this.#writing;
    if (!this.#hasExited) this.#child.kill("SIGKILL");
    await Promise.all([this.#child.status, this.#reading]);
  }

  async #write(): Promise<void> {
    for (let seed = firstSeed; this.#isWriting; seed += 2) {
      this.#save(`up-${seed}`, seed);
      if (seed % 8 === 0) this.#save("edited", seed);
      const [name, body] = [`down-${seed}`, contentOf(seed + 1)];
      await put(this.#gateway, `/api/files/${this.#name}/${name}`, body).then(
        () => this.#written.set(name, seed + 1),
        (error) => this.#failures.push(messageOf(error)),
      );
      await waitFor(pauseMs);
    }
  }

  #save(name: string, seed: number): void {
    // While a file is truncated, it briefly has no content and its old date. The last release takes
    // that for a power failure, and makes a conflict copy.
    const draft = `${this.#root}.draft`;
    Deno.writeFileSync(draft, contentOf(seed));
    Deno.renameSync(draft, join(this.#root, name));
    this.#written.set(name, seed);
  }

  #until(what: string, isDone: () => boolean | Promise<boolean>): Promise<unknown> {
    return until(what, () => {
      assert.deepEqual(this.#failures, []);
      assert.ok(!this.#hasExited, `sync has exited:\n${this.#output}`);
      return isDone();
    }, { detail: () => this.#output });
  }
}
