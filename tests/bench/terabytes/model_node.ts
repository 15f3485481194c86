// A real node process on a modelled data folder (model_folder.ts) and a counted disk.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { waitFor } from "../../../shared/peer/wait.ts";
import { until } from "../../e2e/until.ts";
import { fetchWithToken } from "../../http/token_fetch.ts";
import { createFleet, type FleetNode } from "../node_fleet.ts";
import { cpuSecondsOf, peakBytesOf, resetPeakOf } from "../process_meter.ts";
import type { CountedDisk, DiskCounts } from "./counted_disk.ts";

const group = "terabytes";
const patience = { everyMs: 500, withinMs: 1_800_000 };

/** What some work cost the node, including its background work in that time. */
export interface Cost extends DiskCounts {
  readonly cpuSeconds: number;
  readonly peakBytes: number;
}

export class ModelNode {
  readonly data: string;
  readonly disk: CountedDisk;
  readonly #folder: string;
  #process: FleetNode | undefined;
  /** The CPU time of this node's earlier processes. */
  #earlierSeconds = 0;
  #peakBytes = 0;

  constructor(folder: string, disk: CountedDisk) {
    this.#folder = folder;
    this.data = join(folder, group, "node-1");
    this.disk = disk;
  }

  get url(): string {
    return this.#process?.url ?? assert.fail("the node is stopped");
  }

  get databases(): string[] {
    return ["references.db", "skyring.db", "index.db"].map((name) => join(this.data, name));
  }

  /** Starts the node unless it is running, and waits until it is ready. */
  async start(): Promise<void> {
    if (this.#process !== undefined) return;
    const fleet = createFleet({ folder: this.#folder, group, env: this.disk.env });
    this.#process = await fleet.add({ capacity: "30TiB" });
    await fleet.untilReady(1);
  }

  async stop(how: "stop" | "kill" = "stop"): Promise<void> {
    this.#earlierSeconds = this.#usage().cpuSeconds;
    await this.#process?.[how]();
    this.#process = undefined;
  }

  /** Sends a request as the admin. @returns the response's body @throws unless it succeeds */
  async request(path: string, init?: RequestInit): Promise<string> {
    const response = await fetchWithToken(`${this.url}${path}`, init);
    const text = await response.text();
    assert.ok(response.ok, `${path}: ${response.status} ${text}`);
    return text;
  }

  /** Uploads random bytes. */
  async put(name: string, bytes = 4_096): Promise<void> {
    await this.request(`/api/files/${name}`, { method: "PUT", body: randomBytes(bytes) });
  }

  /** Repeats a small upload until the node accepts it. */
  async untilWritable(): Promise<void> {
    await until("a write", () => this.put("probe").then(() => true, () => false), patience);
  }

  /** Waits until the background workers are idle. */
  async settle(): Promise<void> {
    const isIdle = async () => {
      const workers: { name: string; state: string; progress: string | null }[] =
        JSON.parse(await this.request("/api/workers")).items;
      // On a node that is over half full, `versions` sleeps through a scan that takes hours.
      return workers.filter(({ name }) => name !== "versions").every(({ name, state, progress }) =>
        state !== "running" && !progress?.includes("database check") &&
        (name !== "references" || progress?.includes("up to date"))
      );
    };
    const staysIdle = async () => await isIdle() && await waitFor(2_000).then(isIdle);
    await until("idle workers", staysIdle, patience);
  }

  /** Makes the page cache look as it does after long use. */
  warm(): void {
    this.disk.warm(this.databases);
  }

  /** Measures `work`, which may start and stop the node. */
  async costOf(work: () => Promise<unknown>): Promise<Cost> {
    const before = this.#usage();
    if (this.#process !== undefined) resetPeakOf(this.#process.pid);
    this.#peakBytes = 0;
    await work();
    const after = this.#usage();
    return {
      seeks: after.seeks - before.seeks,
      pagesRead: after.pagesRead - before.pagesRead,
      pagesWritten: after.pagesWritten - before.pagesWritten,
      segmentBytes: after.segmentBytes - before.segmentBytes,
      cpuSeconds: after.cpuSeconds - before.cpuSeconds,
      peakBytes: after.peakBytes,
    };
  }

  #usage(): Cost {
    const pid = this.#process?.pid;
    if (pid !== undefined) this.#peakBytes = Math.max(this.#peakBytes, peakBytesOf(pid));
    const cpuSeconds = this.#earlierSeconds + (pid === undefined ? 0 : cpuSecondsOf(pid));
    return { ...this.disk.counts(), cpuSeconds, peakBytes: this.#peakBytes };
  }
}
