// Limits wrong passwords. They count for the one who tries, and never for the account alone. So a
// stranger can only lock themselves out. Pure: the caller gives the time.

import { SkyringError } from "../base/errors.ts";
import { RecentMap } from "../base/recent_map.ts";

/** Who tries which password. */
export interface Attempt {
  /** Their address, or the mark of a browser that has logged in before. */
  readonly client: string;
  /** A user, or whatever else has the password. */
  readonly target: string;
}

/** So many tries are free, and then one in each period. */
const perTarget = { free: 5, everyMs: 60_000 };
/** An office has one address, and many who mistype. */
const perClient = { free: 50, everyMs: 10_000 };
const keptMax = 20_000;

/** The tries at one node. Source: the generic cell rate algorithm, ITU-T I.371 */
export class Attempts {
  /** When each has all its free tries again, in ms. */
  readonly #restedAt = new RecentMap<string, number>(keptMax);

  /**
   * Counts a try before its password is checked, so that many at once count too.
   * @throws {SkyringError} busy, with `data.retryAfterSeconds`
   */
  begin(attempt: Attempt, now: number): void {
    const counts = countsOf(attempt).map(({ key, free, everyMs }) => {
      const restedAt = Math.max(now, this.#restedAt.get(key) ?? now) + everyMs;
      return { key, restedAt, waitMs: restedAt - now - free * everyMs };
    });
    const seconds = Math.ceil(Math.max(...counts.map(({ waitMs }) => waitMs)) / 1_000);
    if (seconds > 0) {
      const text = `Cannot check the password: too many failed attempts. Try again in ${seconds} s`;
      throw new SkyringError("busy", text, { data: { retryAfterSeconds: seconds } });
    }
    for (const { key, restedAt } of counts) this.#restedAt.set(key, restedAt);
  }

  /** Takes back a try whose password was right. */
  succeeded(attempt: Attempt): void {
    for (const { key, everyMs } of countsOf(attempt)) {
      this.#restedAt.set(key, (this.#restedAt.get(key) ?? 0) - everyMs);
    }
  }
}

function countsOf({ client, target }: Attempt) {
  return [
    { key: `${client}\n${target.slice(0, 64)}`, ...perTarget },
    { key: client, ...perClient },
  ];
}
