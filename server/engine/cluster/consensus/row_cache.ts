// The committed register rows that were used last. Each vote and each read asks for one, and a row
// costs 40 microseconds when it must come from the database.

import { ByteCache } from "../../../../shared/base/byte_cache.ts";
import { ByteWriter } from "../../../../shared/base/byte_writer.ts";
import { MiB } from "../../../../shared/base/limits.ts";
import type { RegisterRow } from "../../../../shared/cluster/consensus/consensus_port.ts";
import {
  readBallot,
  readNullable,
  readValue,
  writeBallot,
  writeNullable,
  writeValue,
} from "../../../../shared/cluster/consensus/value_codec.ts";

/** About 22,000 keys with values of 1 KiB, or 65,000 files. */
const cachedBytesMax = 32 * MiB;

/** Rows by key. No method throws. */
export class RowCache {
  readonly #rows = new ByteCache(cachedBytesMax);
  readonly #out = new ByteWriter();

  has(key: string): boolean {
    return this.#rows.has(key);
  }

  get(key: string): RegisterRow | undefined {
    const from = this.#rows.get(key);
    return from && {
      key,
      promised: readNullable(from, readBallot),
      accepted: readNullable(from, readBallot),
      value: readNullable(from, readValue),
    };
  }

  set({ key, promised, accepted, value }: RegisterRow): void {
    const out = this.#out.reset();
    writeNullable(out, promised, writeBallot);
    writeNullable(out, accepted, writeBallot);
    writeNullable(out, value, writeValue);
    this.#rows.set(key, out.done());
  }

  delete(key: string): void {
    this.#rows.delete(key);
  }

  clear(): void {
    this.#rows.clear();
  }
}
