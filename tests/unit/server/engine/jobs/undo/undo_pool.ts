// The real pool in memory with its undo, under a clock that moves with each reading.

import assert from "node:assert/strict";
import { jobEnded } from "../../../../../../shared/upkeep/admin/job.ts";
import { joined, utf8Of } from "../../../../../../shared/base/bytes.ts";
import { labelsOfContent } from "../../../../../../shared/files/file_labels.ts";
import { tokenHolder } from "../../../../../../shared/access/people/rights.ts";
import { transferFile } from "../../../../../../server/engine/jobs/bulk/file_transfer.ts";
import type { OpenFile } from "../../../../../../server/engine/files/read_results.ts";
import type { PushOptions } from "../../../../../../server/engine/files/write_options.ts";
import { createPool } from "../../../../../../server/engine/files/pool_service.ts";
import { OwnRecords } from "../../../../../../server/engine/files/own/own_records.ts";
import { until } from "../../../../../e2e/until.ts";
import { fixtureNode } from "../../../../../http/fixture_node.ts";
import { createPoolPorts } from "../../files/real_pool.ts";
import { fixedRetention } from "../../../../../fixed_retention.ts";

export const dayMs = 86_400_000;

/** An empty pool that keeps versions for 30 days. */
export function undoPool({ tickMs = 1 } = {}) {
  let time = Date.UTC(2026, 0, 1);
  const ports = { ...createPoolPorts(() => time += tickMs), retention: fixedRetention(30 * dayMs) };
  const pool = createPool(ports);
  const own = new OwnRecords(createPool({ ...ports, isOwn: true }), { catalog: ports.catalog });
  const { undoFor, operations } = fixtureNode(ports, { pool, own });
  const undo = undoFor(tokenHolder);
  const { signal } = new AbortController();
  const describe = async ({ info, read }: OpenFile) => {
    const pieces = info.size === 0 ? [] : await Array.fromAsync(read({ start: 0, end: info.size }));
    const [{ mtime = info.modifiedAt, mode }, { headers }] = [info, labelsOfContent(info)];
    return { text: new TextDecoder().decode(joined(pieces)), mtime, mode, headers };
  };
  return {
    ports,
    pool,
    own,
    undo,
    undoFor,
    signal,
    /** Lets time pass. @returns the new time */
    pass: (ms = 1_000) => time += ms,
    put: (name: string, text: string, options: Partial<PushOptions> = {}) =>
      pool.push(ReadableStream.from([utf8Of(text)]), { ...options, name }),
    async move(from: string, to: string) {
      if (!from.endsWith("/")) {
        return void await transferFile(pool, { kind: "move", from, to, replaces: true });
      }
      const move = { kind: "move", pairs: [{ from, to }], onTaken: "replace" } as const;
      const { stayed } = await operations.run(tokenHolder, move);
      assert.deepEqual(stayed, []);
    },
    /** The files below a prefix with all that an undo must bring back; now, or at a time. */
    async files(prefix: string, at?: number) {
      const source = at === undefined ? pool : undo.at(at);
      const { items } = await source.list({ prefix, after: undefined, limit: 1_000 });
      const all = items.map(async ({ name }) =>
        [name, await describe(await source.open(name))] as const
      );
      return Object.fromEntries(await Promise.all(all));
    },
    /** Runs an undo to its end. @returns its job */
    async restore(
      folder: string,
      at: number,
      trashesNewer = false,
      by: string | undefined = undefined,
    ) {
      const { id } = await undo.start({ folder, at, trashesNewer, by, isConfirmed: true });
      await until("the end of the undo", async () => jobEnded(await undo.job(id)), { everyMs: 1 });
      return await undo.job(id);
    },
    /** The holds after a step of the watch. */
    async held() {
      time += 60_000;
      await ports.holds.look(signal);
      return undo.holds();
    },
  };
}

/** Runs work for the numbers below `count`, one after the other. */
export async function times(count: number, work: (at: number) => Promise<unknown>): Promise<void> {
  for (let at = 0; at < count; at++) await work(at);
}
