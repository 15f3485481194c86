// Keeps unattended downloads from filling a disk, which would make the user's own saves fail.

import { GiB } from "../../../shared/base/limits.ts";
import { formatSize } from "../../../shared/base/units.ts";
import { spaceOf } from "../../platform/disk/disk_space.ts";
import { purgeableBytes } from "../../platform/work/purgeable_space.ts";

const [reserveShare, reserveBytesMax] = [0.05, 1 * GiB];

/** The space promised to one download. Disposal releases what it has not written. */
export interface SpaceClaim extends Disposable {
  unwritten: number;
}

/** Admits concurrent downloads only if all of them fit beside the reserve. */
export class SpaceBudget {
  readonly #claims = new Set<SpaceClaim>();

  /** Claims space for a download to the existing file `path`. @throws if it does not fit */
  claim(path: string, { bytes, isUpdate }: { bytes: number; isUpdate: boolean }): SpaceClaim {
    const { free, total } = measureSpace(path);
    // Updates may use half of the reserve, so that a large new folder does not stop them.
    const reserve = reserveOf(total) / (isUpdate ? 2 : 1);
    const promised = this.#claims.values().reduce((sum, { unwritten }) => sum + unwritten, 0);
    if (bytes + promised + reserve > free) {
      throw new Error(
        `no space left on this disk; the file needs ${formatSize(bytes)}, and sync keeps ` +
          `${formatSize(Math.round(reserve))} free. Free up space, or sync fewer folders`,
      );
    }
    const claim: SpaceClaim = {
      unwritten: bytes,
      [Symbol.dispose]: () => void this.#claims.delete(claim),
    };
    this.#claims.add(claim);
    return claim;
  }
}

/** Like spaceOf(), with purgeable space. A disk that reports no size counts as unlimited. */
export function measureSpace(path: string): ReturnType<typeof spaceOf> {
  try {
    const { free, total } = spaceOf(path);
    if (total === 0) return { free: free || Infinity, total };
    return { free: free + purgeableBytes(path, free), total };
  } catch {
    return { free: Infinity, total: 0 };
  }
}

/** How many bytes of new files fit on the disk of `path`, beside the reserve. */
export function usableBytes(path: string): number {
  const { free, total } = measureSpace(path);
  return Math.max(0, free - reserveOf(total));
}

function reserveOf(totalBytes: number): number {
  return Math.min(reserveBytesMax, totalBytes * reserveShare);
}
