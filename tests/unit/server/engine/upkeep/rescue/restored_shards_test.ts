// A coded file of a backup, restored into a pool that can store its code.

import assert from "node:assert/strict";
import { storeBlocks } from "../../../../../../server/engine/blocks/store_blocks.ts";
import { Activity } from "../../../../../../server/engine/files/activity.ts";
import {
  createPoolRecords,
  type PoolRecordsPorts,
} from "../../../../../../server/engine/upkeep/rescue/pool_records.ts";
import { sha256 } from "../../../../../../shared/base/hash.ts";
import { MiB } from "../../../../../../shared/base/limits.ts";
import { cidOfDigest } from "../../../../../../shared/blocks/cid.ts";
import { storedIdOf } from "../../../../../../shared/blocks/shard_id.ts";
import { decodeCurrent } from "../../../../../../shared/files/file_entry.ts";
import { fileKey } from "../../../../../../shared/files/file_record.ts";
import { createTestPool, inVirtualTime, testBytes } from "../../blocks/test_pool.ts";
import { recordBody } from "../../../../../record_bytes.ts";

Deno.test("a restore stores a coded file as shards, and never as copies", () =>
  inVirtualTime(async (clock) => {
    const pool = createTestPool({ nodes: 6, clock, coded: true });
    const bytes = testBytes(MiB);
    const cid = cidOfDigest(sha256(bytes), "raw");
    const code = { need: 4, replicas: 3 };
    const needs: unknown[] = [];
    let time = 0;
    const activity = new Activity(() => time);
    const records = createPoolRecords(
      {
        ...pool.ports(0),
        catalog: { clock: { trusted: () => time } },
        assertReadable: () => Promise.resolve(),
        assertWritable: () => undefined,
        useFeature: () => Promise.resolve(),
        activity,
        records: { read: () => assert.fail("not read"), decided: () => undefined },
        offers: {
          operate: (_key, change) => {
            const value = change.kind === "edit" ? change.edit(undefined) : undefined;
            needs.push(value && decodeCurrent(value.body)?.need);
            return Promise.resolve({ kind: "failed", value: undefined });
          },
        },
      } satisfies Partial<PoolRecordsPorts> as unknown as PoolRecordsPorts,
    );
    assert.equal(records.needMax(), 5);
    await activity.imports.store(() =>
      storeBlocks(pool.ports(0), () => ReadableStream.from([{ cid, bytes }]), code)
    );
    time += 600_000;
    const file = { cid, size: MiB, blocks: 1, chunkBytes: MiB, writer: "test", ...code };
    const value = { stamp: [1, 0] as const, deleted: false, body: recordBody(file) };
    const { signal } = new AbortController();
    await records.restore([{ key: fileKey("a"), value }], { dryRun: false, signal });
    time += 600_000;
    assert.equal(activity.oldestPushMs(), time, "the blocks of later records must stay");
    const wide = { ...value, body: recordBody({ ...file, need: 5, replicas: 9 }) };
    const options = { dryRun: false, signal };
    const [refused] = await records.restore([{ key: fileKey("b"), value: wide }], options);
    assert.match(refused?.reason ?? "", /at most 4 parity shards/);
    assert.deepEqual(needs, [4]);
    assert.deepEqual([storedIdOf(cid, 4), cid].map((id) => pool.holdersOf(id).length), [6, 0]);
  }));
