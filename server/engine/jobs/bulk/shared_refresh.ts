// Lets consecutive reads of a folder operation share one catalog refresh. Otherwise every listing
// and record read would fetch the other nodes' changes, at the cost of a round trip.
//
// Invariant: a read that follows a write sees everything that any node acknowledged before that
// write completed. So if two operations each write and then check for conflicts, at least one of
// them sees the other's write.

import type { Pool } from "../../files/pool.ts";

/**
 * How long a catalog refresh is reused. The limit ensures that an operation soon notices a revoked
 * permission or a cancellation, even if it writes nothing.
 */
const reuseMsMax = 1_000;

/** The catalog refreshes of one operation. */
export class SharedRefresh {
  readonly #pool: Pick<Pool, "find">;
  readonly #emptyRecord: string | undefined;
  #last: { readonly isFresh: Promise<boolean>; expiresAt: number } | undefined;

  /**
   * Creates the catalog refresh state of one operation.
   * @param emptyRecord the name of an existing zero-byte record, normally the job's. The
   * operation's zero-byte uploads reuse that record's block instead of storing their own
   */
  constructor(pool: Pick<Pool, "find">, emptyRecord?: string) {
    this.#pool = pool;
    this.#emptyRecord = emptyRecord;
  }

  /**
   * Starts a refresh, or returns the same promise again if the last one is still valid.
   * @returns false if changes may be missing. It never rejects, so callers can start it early
   */
  refresh(): Promise<boolean> {
    if (this.#last !== undefined && performance.now() < this.#last.expiresAt) {
      return this.#last.isFresh;
    }
    const isFresh = this.#pool.find([]).then(({ stale }) => !stale, () => false).then((result) => {
      last.expiresAt = result ? performance.now() + reuseMsMax : 0;
      return result;
    });
    const last = this.#last = { isFresh, expiresAt: Infinity };
    return isFresh;
  }

  /** Makes the next read refresh the catalog again. */
  expire(): void {
    this.#last = undefined;
  }

  /**
   * Wraps `pool` so that consecutive reads share one catalog refresh. After a write through the
   * wrapper, the next read refreshes the catalog again.
   */
  wrap(pool: Pool): Pool {
    const expiring =
      <Args extends unknown[], Result>(write: (...args: Args) => Promise<Result>) =>
      (...args: Args) => write(...args).finally(() => this.expire());
    return {
      ...pool,
      entries: async (query) => {
        const stale = query.fresh === true && !await this.refresh();
        const page = await pool.entries({ ...query, fresh: false });
        return { ...page, stale: stale || page.stale };
      },
      find: async (names) => {
        const stale = !await this.refresh();
        return { ...await pool.find(names, { fresh: false }), stale };
      },
      push: expiring((body, options) =>
        pool.push(body, { ...options, emptyRecord: this.#emptyRecord })
      ),
      copy: expiring(pool.copy),
      rename: expiring(pool.rename),
      restore: expiring(pool.restore),
      remove: expiring(pool.remove),
      setHeaders: expiring(pool.setHeaders),
      giveUp: expiring(pool.giveUp),
      kept: { ...pool.kept, remove: expiring(pool.kept.remove) },
    };
  }
}
