// A bucket with settings in the real pool, for tests of its versions.

import { Buffer } from "node:buffer";
import {
  bucketRecords,
  type BucketSettings,
} from "../../../../../shared/files/buckets/bucket_settings.ts";
import type { PushOptions } from "../../../../../server/engine/files/write_options.ts";
import type { Pool } from "../../../../../server/engine/files/pool.ts";
import { createPool } from "../../../../../server/engine/files/pool_service.ts";
import { versionPages } from "../../../../../server/engine/files/version_lists.ts";
import { OwnRecords } from "../../../../../server/engine/files/own/own_records.ts";
import { pieces } from "../blocks/test_pool.ts";
import { withPoolPorts } from "./real_pool.ts";
import type { PoolPorts } from "../../../../../server/engine/files/pool_ports.ts";

/** The bucket `box` in a pool whose clock the test moves. */
export interface Bucket {
  readonly pool: Pool;
  readonly ports: PoolPorts;
  readonly own: OwnRecords;
  readonly clock: { time: number };
  set(settings: BucketSettings): Promise<void>;
  /** @returns the id of the version */
  put(text: string, options?: Partial<PushOptions>): Promise<string>;
  /** The contents of all versions of `box/a`, the newest first; `-` for a marker. */
  texts(): Promise<string[]>;
}

/** Runs a test with an empty bucket that has these settings. */
export function withBucket(settings: BucketSettings, use: (bucket: Bucket) => Promise<void>) {
  const clock = { time: Date.now() };
  return withPoolPorts(() => clock.time, async (ports) => {
    const pool = createPool(ports);
    const own = new OwnRecords(createPool({ ...ports, isOwn: true }), { catalog: ports.catalog });
    const set = (next: BucketSettings) =>
      own.change(bucketRecords, { id: "box", edit: () => next });
    await set(settings);
    const put: Bucket["put"] = async (text, options) => {
      clock.time++;
      const { info } = await pool.push(pieces(Buffer.from(text)), { name: "box/a", ...options });
      return info.versionId ?? "null";
    };
    const texts = async () => {
      // A pool of its own has no page in memory.
      const other = createPool(ports);
      const pages = versionPages(other.kept, { prefix: "box/a", isExact: true });
      const all: string[] = [];
      for (const { versionId, file } of (await Array.fromAsync(pages)).flat()) {
        const read = file &&
          (await other.open("box/a", { versionId })).read({ start: 0, end: file.size });
        all.push(read ? Buffer.concat(await Array.fromAsync(read)).toString() : "-");
      }
      return all;
    };
    await use({ pool, ports, own, clock, set, put, texts });
  });
}
