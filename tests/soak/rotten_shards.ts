// Damages the blocks in a node's segment files, as a bad disk or bad memory would.

import { join } from "node:path";
import type { Prng } from "../../shared/base/prng.ts";
import { codecOf } from "../../shared/blocks/cid.ts";
import { isShardId } from "../../shared/blocks/shard_id.ts";
import {
  leafBytesOfShard,
  pointOfShard,
  sealShard,
} from "../../server/engine/blocks/shards/shard_format.ts";
import { type FoundRecord, scanRecords } from "../../server/engine/blocks/store/segment_format.ts";
import { readAt } from "../../server/platform/disk/durable_file.ts";
import { matches } from "../../server/engine/blocks/store/verified_store.ts";

/** `rotten` blocks fail their check. `wrong` shards have other bytes and a right CRC. */
export interface Damage {
  rotten: number;
  wrong: number;
}

/** Damages about half of the leaves and shards in a data folder. Its node may run meanwhile. */
export function damageBlocks(data: string, prng: Prng): Damage {
  const damage = { rotten: 0, wrong: 0 };
  const folder = join(data, "blocks", "segments");
  for (const { name } of [...Deno.readDirSync(folder)]) {
    try {
      using file = Deno.openSync(join(folder, name), { read: true, write: true });
      for (const record of [...scanRecords(file, 0)]) {
        if (codecOf(record.cid) !== "raw" || record.bytes < 1_000 || prng.chance(0.5)) continue;
        const kind = isShardId(record.cid) && prng.chance(0.5) ? "wrong" : "rotten";
        if (damageOne(file, { record, kind, prng })) damage[kind] += 1;
      }
    } catch (error) {
      if (!(error instanceof Deno.errors.NotFound)) throw error; // compacted just now
    }
  }
  return damage;
}

/** @returns false for a block that is damaged already */
function damageOne(
  file: Deno.FsFile,
  { record, kind, prng }: {
    readonly record: FoundRecord;
    readonly kind: keyof Damage;
    readonly prng: Prng;
  },
): boolean {
  const start = record.end - record.bytes;
  const bytes = readAt(file, start, record.bytes);
  if (!matches(record.cid, bytes)) return false;
  const at = 100 + prng.int(500);
  bytes[at] = (bytes[at] as number) ^ (1 + prng.int(255));
  if (kind === "wrong") {
    const header = { point: pointOfShard(bytes), leafBytes: leafBytesOfShard(bytes) };
    sealShard(bytes, { id: record.cid, ...header });
  }
  file.seekSync(start, Deno.SeekMode.Start);
  file.writeSync(bytes.subarray(0, at + 1));
  return true;
}
