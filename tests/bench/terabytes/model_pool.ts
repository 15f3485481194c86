// A pool of real node processes, each on its own counted disk. Its leaves have real but few bytes,
// so that they can move between nodes. The disks count each of them as 1 MiB.

import assert from "node:assert/strict";
import { recordHeaderBytes } from "../../../server/engine/blocks/store/segment_format.ts";
import { MiB } from "../../../shared/base/limits.ts";
import { until } from "../../e2e/until.ts";
import { fetchWithToken } from "../../http/token_fetch.ts";
import { importLeaves } from "../../pool/tiny_leaves.ts";
import { createFleet, type Fleet, type FleetNode } from "../node_fleet.ts";
import { cpuSecondsOf, peakBytesOf } from "../process_meter.ts";
import { type CountedDisk, createCountedDisk } from "./counted_disk.ts";

const recordBytes = 2_048;
const patience = { everyMs: 500, withinMs: 3_600_000 };

interface Member extends FleetNode {
  readonly disk: CountedDisk;
}

export class ModelPool {
  readonly nodes: Member[] = [];
  readonly #options: { readonly folder: string; readonly cacheBytes: number };
  readonly #env = { COUNTED_DISK_SCALE: String(MiB / recordBytes) };
  readonly #fleet: Fleet;
  readonly #files = new Map<string, number>();

  constructor(options: { readonly folder: string; readonly cacheBytes: number }) {
    this.#options = options;
    const settings = ["--replicas", "2"];
    this.#fleet = createFleet({ folder: options.folder, env: this.#env, settings });
  }

  async addNode(): Promise<void> {
    const { folder, cacheBytes } = this.#options;
    const disk = await createCountedDisk(await Deno.makeTempDir({ dir: folder }), cacheBytes);
    Object.assign(this.#env, disk.env);
    this.nodes.push({ ...await this.#fleet.add({ capacity: "1GiB" }), disk });
    await this.#fleet.untilReady(this.nodes.length);
  }

  async addFile(name: string, leaves: number): Promise<void> {
    const root = await importLeaves(this.nodes[0].url, leavesOf(name, leaves));
    await this.request("PUT", `/api/files/${name}?from=${root}`);
    this.#files.set(name, leaves);
  }

  /** Downloads every file, and compares it with what was stored. */
  async verifyFiles(): Promise<void> {
    for (const [name, leaves] of this.#files) {
      const response = await fetchWithToken(`${this.nodes[0].url}/api/files/${name}`);
      assert.ok(await response.text() === leavesOf(name, leaves).join(""), name);
    }
  }

  /** Sends a request to the first node. @returns the parsed response @throws unless it succeeds */
  async request(method: string, path: string, body?: object) {
    const headers = { "content-type": "application/json" };
    const init = { method, ...body && { headers, body: JSON.stringify(body) } };
    const response = await fetchWithToken(`${this.nodes[0].url}${path}`, init);
    const text = await response.text();
    assert.ok(response.ok, `${path}: ${response.status} ${text}`);
    return JSON.parse(text);
  }

  /** Starts a job, and waits until it has succeeded. */
  async runJob(...request: Parameters<ModelPool["request"]>): Promise<void> {
    const { job } = await this.request(...request);
    const { state, note } = await until("the end of the job", async () => {
      const snapshot = await this.request("GET", `/api/jobs/${job}`);
      return snapshot.endedAt !== null && snapshot;
    }, patience);
    assert.equal(state, "done", note);
  }

  /** Waits until no node has missing or surplus blocks, for longer than trim takes to notice. */
  async settle(nodes = this.nodes): Promise<void> {
    const idle = { references: "up to date", repair: "none wanted", trim: "0 surplus" };
    const isIdle = async ({ url }: Member) => {
      const { items } = await (await fetchWithToken(`${url}/api/workers`)).json();
      return items.every(({ name, progress }) => progress.startsWith(idle[name] ?? ""));
    };
    let busyAt = Date.now();
    await until("a balanced pool", async () => {
      if ((await Promise.all(nodes.map(isIdle))).includes(false)) busyAt = Date.now();
      return Date.now() - busyAt > 6_000;
    }, patience);
  }

  /** The seeks of each node so far, and the CPU time and peak memory of the first. */
  usage(): { seeks: number[]; cpuSeconds: number; peakBytes: number } {
    const { pid } = this.nodes[0];
    const seeks = this.nodes.map(({ disk }) => disk.counts().seeks);
    return { seeks, cpuSeconds: cpuSecondsOf(pid), peakBytes: peakBytesOf(pid) };
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#fleet.stop();
  }
}

function leavesOf(name: string, length: number): string[] {
  const bytes = recordBytes - recordHeaderBytes;
  return Array.from({ length }, (_, index) => `${name} ${index}`.padEnd(bytes));
}
