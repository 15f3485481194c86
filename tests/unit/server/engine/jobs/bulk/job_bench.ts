// A pool in memory with a node that runs operations on folders, and one that takes them over.

import assert from "node:assert/strict";
import { joined } from "../../../../../../shared/base/bytes.ts";
import { jobFolder } from "../../../../../../shared/names/own_names.ts";
import { tokenHolder } from "../../../../../../shared/access/people/rights.ts";
import { takeOverAfterMs } from "../../../../../../server/engine/jobs/bulk/bulk_jobs.ts";
import { transferFile } from "../../../../../../server/engine/jobs/bulk/file_transfer.ts";
import { folderMode } from "../../../../../../server/engine/files/folder_marks.ts";
import { createPool } from "../../../../../../server/engine/files/pool_service.ts";
import type { Operation } from "../../../../../../server/engine/jobs/folders/operations.ts";
import { until } from "../../../../../e2e/until.ts";
import { fixtureNode } from "../../../../../http/fixture_node.ts";
import { createPoolPorts } from "../../files/real_pool.ts";
import { fixedRetention } from "../../../../../fixed_retention.ts";
import type { Crash } from "../../../../../crash_points.ts";

/** How far a clock is ahead, in ms: while the first files are written, and on node A. */
export interface Skew {
  readonly filesMs?: number;
  readonly jobMs?: number;
}

/** A pool whose folder top/a/ has these files. Each contains its own name. */
export async function poolWith(names: readonly string[], { filesMs = 0, jobMs = 0 }: Skew = {}) {
  let time = Date.UTC(2026, 0, 1);
  const ports = {
    ...createPoolPorts(() => ++time),
    retention: fixedRetention(30 * 86_400_000),
  };
  const pool = createPool(ports);
  const put = (name: string, text = name) =>
    pool.push(new Blob(name.endsWith("/") ? [] : [text]).stream(), {
      name: `top/${name}`,
      mode: name.endsWith("/") ? folderMode : undefined,
    });
  time += filesMs;
  for (const name of names) await put(`a/${name}`, name);
  time -= filesMs;
  const other = fixtureNode(ports, { pool, node: "B", isUp: (node) => node !== "A" });
  const records = async () =>
    (await other.own.files.entries({ prefix: jobFolder, limit: 9 })).items.length;
  return {
    ports,
    pool,
    put,
    other,
    records,
    has: async (name: string) => await pool.peek(`top/${name}`) !== undefined,
    rename: (from: string, to: string) =>
      transferFile(pool, { kind: "move", from: `top/${from}`, to: `top/${to}`, replaces: true }),
    /** All records as "NAME=CONTENT". */
    async all() {
      const { items } = await pool.entries({ prefix: "top/", after: "top/", limit: 1_000 });
      return await Promise.all(items.map(async (item) => {
        const { info, read } = await pool.open(item.kind === "file" ? item.info.name : "");
        const bytes = joined(await Array.fromAsync(read({ start: 0, end: info.size })));
        return `${info.name.slice(4)}=${new TextDecoder().decode(bytes)}`;
      }));
    },
    /** Runs an operation on node A, until it ends or that node crashes. */
    async crash(operation: Operation, crash: Crash) {
      const change: typeof ports.records.change = (key, edit, options) =>
        ports.records.change(key, (...values) => {
          const written = edit(...values);
          const isDead = crash.hasHappened || written !== undefined && !crash.allowsWrite();
          if (isDead) throw new Error("killed");
          return written;
        }, options);
      const dying = { ...ports, records: { ...ports.records, change } };
      const { operations } = fixtureNode(dying, { pool: createPool(dying), node: "A" });
      time += jobMs;
      await operations.run(tokenHolder, operation).catch((error) =>
        assert.ok(crash.hasHappened, error)
      );
      time -= jobMs;
    },
    /** Lets node B finish the job without any client. @returns the job, if it took one over */
    async takeOver() {
      await other.bulkJobs.sweep({ isOnDuty: true });
      time += takeOverAfterMs;
      await other.bulkJobs.sweep({ isOnDuty: true });
      const isOver = async () => {
        // The record of a job that had just ended is kept for a while.
        time += takeOverAfterMs;
        await other.bulkJobs.sweep({ isOnDuty: true });
        return await records() === 0 && other.jobs.unfinished().length === 0;
      };
      await until("the end of the job", isOver, { everyMs: 1 });
      return other.jobs.list().at(-1);
    },
  };
}
