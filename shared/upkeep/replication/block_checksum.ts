// A checksum of a set of blocks that does not depend on their order. It lets a file's tree be
// compared with a table that is read in hash order, without a lookup for each block.

/** Two checksums add up without rounding. */
export const checksumModulus = 2 ** 52;

/** Adds the hash of a block that the checksum does not include yet. */
export function addHash(checksum: number, hash: number): number {
  return (checksum + hash % checksumModulus) % checksumModulus;
}

/** Counts a repeated block once, as the reference table does. */
export function checksumOf(hashes: readonly number[]): number {
  const sorted = Float64Array.from(hashes).sort();
  return sorted.filter((hash, at) => hash !== sorted[at - 1]).reduce(addHash, 0);
}
