// The erasure coder beside Intel's ISA-L (Debian: libisal-dev), in processor time for each GiB of
// leaves. Both make the same bytes, and write them into buffers outside their own memory.

import { Buffer } from "node:buffer";
import { randomFillSync } from "node:crypto";
import process from "node:process";
import { GiB, MiB } from "../../shared/base/limits.ts";
import { cidOfDigest } from "../../shared/blocks/cid.ts";
import { storedIdOf } from "../../shared/blocks/shard_id.ts";
import { hashBlock } from "../../server/engine/blocks/block_hash.ts";
import { createBufferPool } from "../../server/engine/blocks/buffer_pool.ts";
import { encodeShards } from "../../server/engine/blocks/shards/coder.ts";
import { Interpolator, type Row } from "../../server/engine/blocks/shards/interpolator.ts";
import { storedSizesOf, valueBytesOf } from "../../server/engine/blocks/shards/shard_format.ts";
import type { Report } from "./report.ts";

const codes = [[2, 1], [3, 2], [4, 2], [8, 3]] as const;
/** More leaves than the processor's own cache holds. */
const leafCount = 16;
const [runs, leavesPerRun] = [31, 16];

const isalSymbols = {
  ec_init_tables: { parameters: ["i32", "i32", "buffer", "buffer"], result: "void" },
  ec_encode_data: {
    parameters: ["i32", "i32", "i32", "buffer", "buffer", "buffer"],
    result: "void",
  },
} as const;
type Isal = Deno.DynamicLibrary<typeof isalSymbols>;

/** From the values at some points to those at others. */
interface Task {
  readonly from: readonly number[];
  readonly to: readonly number[];
  readonly rowBytes: number;
}
type Rows = readonly Uint8Array<ArrayBuffer>[];
type Work = (rows: Rows, into: Rows) => void;

/** Adds a row for each code and direction. */
export function coderRates(report: Report): void {
  const isal = openIsal();
  report.heading(`Erasure coder${isal ? "" : " (ISA-L is not installed)"}, best of ${runs} runs`);
  for (const [k, m] of codes) {
    const rowBytes = valueBytesOf(MiB, k);
    const parts = Array.from({ length: k }, (_, at) => at);
    const far = Array.from({ length: k + m }, (_, at) => 100 + 7 * at);
    const tasks = {
      "all shards": { from: parts, to: far, rowBytes },
      decode: { from: far.slice(0, k), to: parts, rowBytes },
    };
    for (const [name, task] of Object.entries(tasks)) {
      const works = { ...(isal && { "ISA-L": byIsal(isal, task) }), Skyring: byKernel(task) };
      report.compare(`${k}+${m}, ${name}`, "CPU s/GiB", figuresOf(works, task));
    }
  }
  isal?.close();
  const leaf = randomFillSync(new Uint8Array(MiB));
  const coded = { id: storedIdOf(cidOfDigest(hashBlock(leaf), "raw"), 4), leaf };
  const making = {
    points: [11, 22, 33, 44, 55, 66],
    buffers: createBufferPool(storedSizesOf(MiB)),
  };
  const sealed = () => encodeShards(coded, making).forEach(making.buffers.free);
  report.add("4+2, all shards with their CRC-32", costsOf([sealed])[0] ?? NaN, "CPU s/GiB");
  report.add("SHA-256 of the leaves", costsOf([() => hashBlock(leaf)])[0] ?? NaN, "CPU s/GiB");
}

function figuresOf(works: Readonly<Record<string, Work>>, { from, to, rowBytes }: Task) {
  const rowsOf = ({ length }: readonly number[]) =>
    Array.from({ length }, () => randomFillSync(new Uint8Array(rowBytes)));
  const leaves = Array.from({ length: leafCount }, () => rowsOf(from));
  const sides = Object.values(works).map((work) => ({ work, into: rowsOf(to) }));
  const costs = costsOf(
    sides.map(({ work, into }) => (at: number) => work(leaves[at % leafCount] ?? [], into)),
  );
  if (new Set(sides.map(({ into }) => Buffer.concat(into).toString("base64"))).size > 1) {
    throw new Error("Cannot compare the coders: their results differ");
  }
  return Object.keys(works).map((of, at) => ({ of, value: costs[at] ?? NaN }));
}

/** The works take turns, so that a busy machine slows all alike. */
function costsOf(works: readonly ((leaf: number) => unknown)[]): number[] {
  const best = works.map(() => Infinity);
  for (let run = 0; run < runs; run++) {
    for (const [at, work] of works.entries()) {
      const before = process.cpuUsage();
      for (let leaf = 0; leaf < leavesPerRun; leaf++) work(leaf);
      const { user, system } = process.cpuUsage(before);
      best[at] = Math.min(best[at] ?? NaN, (user + system) / 1e6 * GiB / (leavesPerRun * MiB));
    }
  }
  return best;
}

function byKernel({ from, to }: Task): Work {
  const interpolator = new Interpolator();
  return (rows, into) => interpolator.fill(rowsAt(to, into), rowsAt(from, rows));
}

function rowsAt(points: readonly number[], rows: Rows): Row[] {
  return rows.map((bytes, at) => ({ point: points[at] ?? NaN, bytes }));
}

function byIsal({ symbols }: Isal, { from, to, rowBytes }: Task): Work {
  // The values of rows with a single 1 are the weights.
  const units = from.map((_, at) => new Uint8Array(from.length).fill(1, at, at + 1));
  const values = to.map(() => new Uint8Array(from.length));
  new Interpolator().fill(rowsAt(to, values), rowsAt(from, units));
  const weights = Buffer.concat(values);
  const tables = new Uint8Array(32 * weights.length);
  symbols.ec_init_tables(from.length, to.length, weights, tables);
  const pointers = (rows: Rows) =>
    BigUint64Array.from(rows, (row) => Deno.UnsafePointer.value(Deno.UnsafePointer.of(row)));
  return (rows, into) =>
    symbols.ec_encode_data(
      rowBytes,
      from.length,
      to.length,
      tables,
      pointers(rows),
      pointers(into),
    );
}

function openIsal(): Isal | undefined {
  try {
    return Deno.dlopen("libisal.so.2", isalSymbols);
  } catch {
    return undefined; // not installed
  }
}
