// How much space earlier versions and deleted files take, by age, and which of them must go when
// they take too much. The top folders with the most of them give up their oldest, so that the
// changes in one folder do not cost the other folders their versions.

/** Ages are rounded to this many binary digits, so that a few thousand sums hold them all. */
const ageDigits = 7;
/** From this share of its capacity on, a pool counts as full. */
export const fullShare = 0.9;

/** The space of a member or of a whole pool, in bytes. */
export interface PoolSpace {
  readonly capacity: number;
  readonly used: number;
}

/**
 * The space that a pool has for files with `copies` copies. If one of three members is full, no
 * further file gets three copies. So the pool is as full as the emptiest members that one file
 * needs. @throws never
 */
export function poolSpaceOf(members: readonly PoolSpace[], copies: number): PoolSpace {
  const sum = (of: keyof PoolSpace) => members.reduce((all, one) => all + one[of], 0);
  const shares = members.map(({ capacity, used }) => used / Math.max(1, capacity))
    .sort((one, other) => one - other);
  const fullness = shares[Math.min(copies, shares.length) - 1] ?? 0;
  const [capacity, used] = [sum("capacity"), sum("used")];
  return { capacity: fullness === 0 ? capacity : Math.min(capacity, used / fullness), used };
}

/**
 * How many of `past` bytes may stay: a share of the capacity, and less when the pool is full.
 * @throws never
 */
export function allowedBytes(
  { capacity, used }: PoolSpace,
  { past, share, storedMax = past }: {
    readonly past: number;
    readonly share: number;
    /**
     * The space on the disks that current files do not account for. It is less than `past` if
     * versions share blocks, as those of a disk image or a growing log do.
     */
    readonly storedMax?: number;
  },
): number {
  const overShare = Math.min(past, storedMax) - share * capacity;
  const overFull = used - fullShare * capacity;
  return Math.max(0, past - Math.max(0, overShare, overFull));
}

/** All versions that were replaced before a time, and so many bytes of those until another one. */
export interface Excess {
  readonly before: number;
  readonly until: number;
  readonly bytes: number;
}

/** The most bytes that each folder may keep, so that all together keep at most `allowed`. */
export function fairShare(bytesByFolder: Iterable<number>, allowed: number): number {
  const sizes = [...bytesByFolder].sort((one, other) => one - other);
  let left = allowed;
  for (const [at, bytes] of sizes.entries()) {
    const share = left / (sizes.length - at);
    if (bytes > share) return share;
    left -= bytes;
  }
  return Infinity;
}

/** Bytes by how long ago they were replaced or deleted. */
export class VersionAges {
  readonly #now: number;
  /** By the lowest age of each range, in ms. */
  readonly #bytes = new Map<number, number>();

  /** @param now in ms since the epoch */
  constructor(now: number) {
    this.#now = now;
  }

  /** Adds a version. `replacedAt` in ms since the epoch. */
  add(replacedAt: number, bytes: number): void {
    const age = Math.floor(this.#now - replacedAt);
    const least = Math.floor(age / widthAt(age)) * widthAt(age);
    this.#bytes.set(least, (this.#bytes.get(least) ?? 0) + bytes);
  }

  /** What must go, so that `allowed` bytes stay; undefined: nothing. */
  excessOver(allowed: number): Excess | undefined {
    let kept = 0;
    for (const [age, bytes] of [...this.#bytes].sort(([one], [other]) => one - other)) {
      kept += bytes;
      if (kept <= allowed) continue;
      const until = Math.floor(this.#now - age) + 1;
      return { before: until - widthAt(age), until, bytes: kept - allowed };
    }
    return undefined;
  }
}

/** The width in ms of the range that has an age. Versions from a clock that is ahead stay exact. */
function widthAt(ageMs: number): number {
  return 2 ** Math.max(0, Math.floor(Math.log2(Math.max(1, ageMs))) + 1 - ageDigits);
}

/** The bytes of versions that have ended, and whose blocks may still be on the disks. */
export class ReleasedBytes {
  /** By the minute. Those of over an hour ago are added to one sum. */
  readonly #bytes = new Map<number, number>();

  /** All of them. */
  get total(): number {
    return this.#bytes.values().reduce((sum, bytes) => sum + bytes, 0);
  }

  /** Adds versions that end now. `now` in ms since the epoch. */
  add(now: number, bytes: number): void {
    if (bytes === 0) return;
    const minute = Math.ceil(now / 60_000) * 60_000;
    if (!this.#bytes.has(minute)) this.#bytes.set(-Infinity, this.forgetUntil(now - 3_600_000));
    this.#bytes.set(minute, (this.#bytes.get(minute) ?? 0) + bytes);
  }

  /** Forgets those that ended up to a time, since a collection has taken them. @returns them */
  forgetUntil(time: number): number {
    const before = this.total;
    for (const minute of this.#bytes.keys()) if (minute <= time) this.#bytes.delete(minute);
    return before - this.total;
  }
}
