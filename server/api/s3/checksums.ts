// Sums of a body that clients of S3 send along. CRC32, MD5 and SHA are the platform's, and the
// others are WebAssembly.
// Source: RFC 3720, B.4 (CRC32C); NVM Express NVM Command Set, 5.2.1.3.4 (CRC-64/NVME)

import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { crc32 } from "node:zlib";
import {
  createCRC32,
  createCRC64,
  createXXHash128,
  createXXHash3,
  createXXHash64,
  type IHasher,
} from "hash-wasm";

const polynomials = { crc32: 0xedb88320n, crc32c: 0x82f63b78n, crc64nvme: 0x9a6c9329ac4bc9b5n };

const makers = {
  crc32: createCrc32,
  crc32c: wasmSums(() => createCRC32(Number(polynomials.crc32c))),
  crc64nvme: wasmSums(() => createCRC64(polynomials.crc64nvme.toString(16))),
  sha1: () => createHash("sha1"),
  sha256: () => createHash("sha256"),
  sha512: () => createHash("sha512"),
  md5: () => createHash("md5"),
  xxhash64: wasmSums(createXXHash64),
  xxhash3: wasmSums(createXXHash3),
  xxhash128: wasmSums(createXXHash128),
};

export type SumName = keyof typeof makers;

/** A running sum. */
export interface Sum {
  update(bytes: Uint8Array): unknown;
  digest(): Uint8Array;
}

/** Whether a text names an algorithm. @throws never */
export function isSumName(name: string): name is SumName {
  return Object.hasOwn(makers, name);
}

/** The sum of no bytes yet. @throws never */
export async function createSum(name: SumName): Promise<Sum> {
  return await makers[name]();
}

/** Whether the sums of parts give the sum of the whole. */
export function isCrc(name: string): name is keyof typeof polynomials {
  return Object.hasOwn(polynomials, name);
}

/**
 * The CRC of pieces in a row, from their own CRCs and sizes; undefined for a hash.
 * Source: the algebra of crc32_combine() in zlib
 */
export function joinedCrc(
  name: SumName,
  pieces: readonly { readonly digest: Uint8Array; readonly size: number }[],
): Uint8Array | undefined {
  if (!isCrc(name)) return undefined;
  const bits = name === "crc64nvme" ? 64 : 32;
  const one = 1n << BigInt(bits - 1);
  const times = (left: bigint, right: bigint) => {
    let product = 0n;
    for (let bit = one; bit > 0n; bit >>= 1n) {
      if ((left & bit) !== 0n) product ^= right;
      right = (right >> 1n) ^ ((right & 1n) * polynomials[name]);
    }
    return product;
  };
  /** By a size: the polynomial x to the power of its bits. */
  const shifts = new Map([[0, one], [1, one >> 8n]]);
  const shiftOf = (size: number): bigint => {
    const half = Math.floor(size / 2);
    const shift = shifts.get(size) ?? times(shiftOf(half), shiftOf(size - half));
    shifts.set(size, shift);
    return shift;
  };
  const sum = pieces.reduce(
    (before, { digest, size }) =>
      times(before, shiftOf(size)) ^ BigInt(`0x${Buffer.from(digest).toString("hex")}`),
    0n,
  );
  return Buffer.from(sum.toString(16).padStart(bits / 4, "0"), "hex");
}

/** A new instance costs more than summing a small body, so sums share one and keep their states. */
function wasmSums(create: () => Promise<IHasher>): () => Promise<Sum> {
  let instance: Promise<IHasher> | undefined;
  return async () => {
    const hasher = await (instance ??= create());
    let state = hasher.init().save();
    return {
      update: (bytes) => state = hasher.load(state).update(bytes).save(),
      digest: () => hasher.load(state).digest("binary"),
    };
  };
}

function createCrc32(): Sum {
  let sum = 0;
  return {
    update: (bytes) => sum = crc32(bytes, sum),
    digest: () => {
      const digest = Buffer.alloc(4);
      digest.writeUInt32BE(sum);
      return digest;
    },
  };
}
