// Counts an account's consecutive wrong passwords and codes across all nodes. Each kind of client
// has its own counters, so a stranger cannot use up the guesses of a browser that the user has
// logged in with.
//
// A guess counts in memory first, and is added to the account's record in the background. The limit
// therefore also applies to parallel requests and without a quorum, and the response time does not
// reveal which accounts exist.

import * as v from "valibot";
import { RecentMap } from "../../../../shared/base/recent_map.ts";
import { ownFolders } from "../../../../shared/names/own_names.ts";
import { assertMayGuess, type Failures } from "../../../../shared/access/people/attempts.ts";
import type { Log } from "../../../platform/work/log.ts";
import type { OwnRecords } from "../../files/own/own_records.ts";
import { hashOf, sessionKeyMark, type SessionOwner } from "./credentials.ts";

/**
 * The stored counts of failed logins, by user ID. Each count's `epoch` is a fingerprint of the
 * account's credentials (epochOf()). The count is ignored once that fingerprint changes.
 */
export const guessRecords = {
  folder: `${ownFolders.secret}login-failures/`,
  shape: v.object({
    counters: v.record(
      v.string(),
      v.object({ epoch: v.string(), count: v.number(), lastAt: v.number() }),
    ),
  }),
  isUrgent: true,
} as const;

/** Where an attempt comes from: a new browser, a browser used before, or a logged-in caller. */
export type GuessSource = "unknown" | "device" | "session";

type Account = SessionOwner["stored"] & {
  readonly password?: string | undefined;
  readonly secondFactor?: { readonly secret: string } | undefined;
};

/**
 * Identifies a counter of failed logins. `user.stored` is the account record. It is absent if the
 * user does not exist, but attempts for such a name are limited too.
 */
interface Guess {
  readonly user: { readonly name: string; readonly stored?: Account };
  readonly factor: "password" | "code";
  readonly source: GuessSource;
}

interface GuessPorts {
  readonly own: OwnRecords;
  readonly now: () => number;
  readonly log: Log;
}

/** The failed attempts that this node has not stored yet, and the attempts still being checked. */
interface LocalFailures {
  count: number;
  lastAt: number;
  running: number;
  /** The counter update being saved: how many failed logins it adds, and the new stored total. */
  writing?: { readonly added: number; readonly total: number } | undefined;
  /**
   * The last queued save of this counter. Saves run in order, so that a failed login from before a
   * counter reset is never stored after the reset.
   */
  write: Promise<void>;
}

const none: Failures = { count: 0, lastAt: 0 };
const countersMax = 20_000;

/** Limits wrong passwords and codes, using the pool's stored counts and this node's recent ones. */
export class GuessLimits {
  readonly #ports: GuessPorts;
  readonly #local = new RecentMap<string, LocalFailures>(countersMax);

  constructor(ports: GuessPorts) {
    this.#ports = ports;
  }

  /**
   * Runs `verify` if the limit allows another attempt. An exception does not count as a failure.
   * @returns the result of `verify`
   * @throws {SkyringError} busy
   */
  async check(guess: Guess, verify: () => Promise<boolean>): Promise<boolean> {
    const local = this.#localOf(guess);
    const { writing } = local;
    const stored = await this.stored(guess);
    if (writing !== local.writing) return await this.check(guess, verify);
    // While failed logins are being saved, they can be in both the stored and the in-memory count.
    // Subtract that overlap, so that they do not count twice.
    const overlap = writing !== undefined && stored.count >= writing.total ? writing.added : 0;
    const now = this.#ports.now();
    assertMayGuess(
      {
        count: stored.count + local.count - overlap + local.running,
        lastAt: local.running > 0 ? now : Math.max(stored.lastAt, local.lastAt),
      },
      { factor: guess.factor, now },
    );
    local.running++;
    try {
      if (await verify()) return await this.clear(guess).then(() => true);
      [local.count, local.lastAt] = [local.count + 1, now];
      this.#enqueue(guess, () => this.#flush(guess, local));
      return false;
    } finally {
      local.running--;
    }
  }

  /** Resets a counter. It writes nothing if there have been no failures. */
  async clear(guess: Guess): Promise<void> {
    const local = this.#localOf(guess);
    if (local.count + (await this.stored(guess)).count === 0) return;
    local.count = 0;
    this.#enqueue(guess, () => this.#store(guess, () => none));
    await local.write;
  }

  /** Reads a stored failure count from this node's catalog, without asking other nodes. */
  async stored({ user: { stored }, factor, source }: Guess): Promise<Failures> {
    if (stored === undefined) return none;
    const record = (await this.#ports.own.peek(guessRecords, stored.id))?.value;
    const counter = record?.counters[`${factor} ${source}`];
    return counter?.epoch === epochOf(stored, factor) ? counter : none;
  }

  /** Deletes the stored failed-login counts of a user whose account was removed. */
  forget(userId: string): Promise<void> {
    return this.#ports.own.remove(guessRecords, userId);
  }

  #localOf({ user: { name, stored }, factor, source }: Guess): LocalFailures {
    const key = [factor, source, stored && epochOf(stored, factor), name.slice(0, 64)].join(" ");
    return this.#local.getOrCreate(key, () => ({ ...none, running: 0, write: Promise.resolve() }));
  }

  #enqueue(guess: Guess, write: () => Promise<void>): void {
    if (guess.user.stored === undefined) return;
    const local = this.#localOf(guess);
    local.write = local.write.then(write)
      .catch((error) => this.#ports.log.debug("login_failures_not_stored", { error }));
  }

  async #flush(guess: Guess, local: LocalFailures): Promise<void> {
    const added = local.count;
    if (added === 0) return;
    try {
      await this.#store(guess, ({ count }) => {
        local.writing = { added, total: count + added };
        return { count: count + added, lastAt: local.lastAt };
      });
      local.count = Math.max(0, local.count - added);
    } finally {
      local.writing = undefined;
    }
  }

  async #store(
    { user: { stored }, factor, source }: Guess,
    update: (failures: Failures) => Failures,
  ): Promise<void> {
    if (stored === undefined) return;
    const [epoch, key] = [epochOf(stored, factor), `${factor} ${source}`];
    await this.#ports.own.change(guessRecords, {
      id: stored.id,
      edit(record) {
        const old = record?.counters[key];
        const counter = { ...update(old?.epoch === epoch ? old : none), epoch };
        return { counters: { ...record?.counters, [key]: counter } };
      },
    });
  }
}

/**
 * Returns a fingerprint of an account's credentials. When it changes, the count of failed logins
 * restarts at zero.
 *
 * For passwords, it changes when all sessions are revoked, since that also forgets the user's known
 * browsers. For second-factor codes, it changes only with the password or the factor. Otherwise the
 * holder of an unrestricted key could get unlimited guesses by revoking sessions repeatedly.
 */
function epochOf(account: Account, factor: Guess["factor"]): string {
  if (factor === "password") return sessionKeyMark(account);
  return hashOf(`${account.password} ${account.secondFactor?.secret}`).slice(0, 16);
}
