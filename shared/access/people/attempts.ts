// The limits on wrong passwords and codes: a rate for each client, and a total for each account.
// Pure: the caller gives the time.

import { SkyringError } from "../../base/errors.ts";
import { RecentMap } from "../../base/recent_map.ts";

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

/**
 * The limits on wrong guesses per account: `free` guesses without delay, then one per `everyMs`,
 * and none after `max`. Source of `max`: NIST SP 800-63B, 3.2.2
 */
const perAccount = { free: { password: 30, code: 10 }, everyMs: 15 * 60_000, max: 100 };

/** Consecutive wrong guesses at an account, and the time of the last one in ms. */
export interface Failures {
  readonly count: number;
  readonly lastAt: number;
}

/** Refuses another guess at an account that has too many failures. @throws {SkyringError} busy */
export function assertMayGuess(
  { count, lastAt }: Failures,
  { factor, now }: { readonly factor: "password" | "code"; readonly now: number },
): void {
  const { free, everyMs, max } = perAccount;
  // `lastAt` can be far in the future if a node with a wrong clock recorded it. Use the absolute
  // time difference, so that such a timestamp does not lock the account until that date.
  const waitMs = count >= max ? everyMs : everyMs - Math.abs(now - lastAt);
  if (count < free[factor] || waitMs <= 0) return;
  const advice = count >= max
    ? "Ask an admin to reset your password"
    : `Try again in ${Math.ceil(waitMs / 60_000)} min`;
  const text = `Cannot check the ${factor}: too many failed attempts for this account. ${advice}`;
  throw new SkyringError("busy", text, {
    data: { reason: "locked", retryAfterSeconds: Math.ceil(waitMs / 1_000) },
  });
}

/** The tries at one node. Source: the generic cell rate algorithm, ITU-T I.371 */
export class Attempts {
  /** When each has all its free tries again, in ms. */
  readonly #restedAt = new RecentMap<string, number>(keptMax);
  readonly #factor: string;

  constructor(factor: "password" | "code" = "password") {
    this.#factor = factor;
  }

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
      const text =
        `Cannot check the ${this.#factor}: too many failed attempts. Try again in ${seconds} s`;
      throw new SkyringError("busy", text, {
        data: { reason: "throttled", retryAfterSeconds: seconds },
      });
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
