// Clients that write and read through all running nodes all the time, as behind a load balancer
// that is told before a node stops. Every failure and every wrong answer is noted.

import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { concat } from "uint8arrays/concat";
import { messageOf } from "../../shared/base/errors.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { assertSameBytes, bytesOf } from "../e2e/content.ts";
import { checkout, type NodeChild } from "../e2e/node_child.ts";
import { until } from "../e2e/until.ts";
import { ask } from "./requests.ts";

/** Real files: the manual, and the dashboard's pictures and scripts. */
const samples = ["web/static", "web/dashboard", "docs"].flatMap((folder) =>
  readdirSync(join(checkout, folder), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name))
);

/** Returns a real file, or a part of Deno's executable that fills several blocks. */
export function contentOf(seed: number): Uint8Array<ArrayBuffer> {
  // The suffix makes each upload store a new block.
  const suffix = bytesOf(seed, 16);
  if (seed % 16 !== 0) return concat([Deno.readFileSync(samples[seed % samples.length]), suffix]);
  using file = Deno.openSync(Deno.execPath());
  const part = new Uint8Array(1_200_000);
  file.seekSync(seed * 10_007, Deno.SeekMode.Start);
  file.readSync(part);
  return concat([part, suffix]);
}

export class BusyClients {
  readonly failures: string[] = [];
  readonly #serving: Set<NodeChild>;
  readonly #underWay = new Map<NodeChild, number>();
  readonly #stored: number[] = [];
  readonly #running: Promise<unknown>;
  #turn = 0;
  #goal = 0;
  #isOver = false;

  constructor(nodes: readonly NodeChild[]) {
    this.#serving = new Set(nodes);
    this.#running = Promise.all([0, 1].map((client) => this.#run(client)));
  }

  /** Sends no more requests to a node, and waits for those under way. */
  async spare(node: NodeChild): Promise<void> {
    this.#serving.delete(node);
    await until("the end of its requests", () => !this.#underWay.get(node));
  }

  use(node: NodeChild): void {
    this.#serving.add(node);
  }

  /** Waits until each node has been used several times more. */
  async goOn(): Promise<void> {
    const goal = this.#goal = this.#stored.length + 12;
    await until("more writes", () => this.#stored.length >= goal || this.failures.length > 0);
    assert.deepEqual(this.failures, []);
  }

  async stop(): Promise<void> {
    this.#isOver = true;
    await this.#running;
  }

  /** Checks that a node has every file whose write was answered. */
  async assertAllAt(node: NodeChild): Promise<void> {
    for (const seed of this.#stored) {
      assertSameBytes(
        await (await ask(node, `/api/files/busy/${seed}/a`)).bytes(),
        contentOf(seed),
      );
    }
  }

  async #run(client: number): Promise<void> {
    for (let seed = 1 + client; !this.#isOver; seed += 2) {
      await this.#round(client, seed).catch((error) => this.failures.push(messageOf(error)));
      // A node that starts needs the processor more.
      await waitFor(this.#stored.length < this.#goal ? 50 : 400);
    }
  }

  async #round(client: number, seed: number): Promise<void> {
    const [file, key] = [`/api/files/busy/${seed}/a`, `/api/kv/busy-${client}`];
    await this.#ask(file, { method: "PUT", body: contentOf(seed) });
    this.#stored.push(seed);
    assertSameBytes(await (await this.#ask(file)).bytes(), contentOf(seed), file);
    const { items } = await (await this.#ask(`/api/files?prefix=busy/${seed}/`)).json();
    assert.equal(items.length, 1, `the list of ${file}`);
    await this.#ask(key, { method: "PUT", body: String(seed) });
    assert.equal(await (await this.#ask(key)).text(), String(seed), key);
  }

  /** Each request goes to the next node. */
  async #ask(path: string, init?: RequestInit): Promise<Response> {
    const node = [...this.#serving][this.#turn++ % this.#serving.size];
    assert.ok(node);
    const count = (more: number) =>
      this.#underWay.set(node, (this.#underWay.get(node) ?? 0) + more);
    count(1);
    return await ask(node, path, init).finally(() => count(-1));
  }
}
