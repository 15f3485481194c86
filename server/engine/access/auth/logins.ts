// The logins of the dashboard. A session is only signed, so it works without a record, also while
// the pool cannot write. The record of its owner lists it, and says when it was ended early.

import * as v from "valibot";
import {
  expiryOfSession,
  sessionIdIn,
  sessionKeyMark,
  sessionMs,
  sessionOf,
  type SessionOwner,
} from "./credentials.ts";
import { isRefusal, undefinedIf } from "../../../../shared/base/errors.ts";
import { ownFolders } from "../../../../shared/names/own_names.ts";
import type { OwnRecords } from "../../files/own/own_records.ts";
import type { UnreadableRecord } from "../../../../shared/names/unreadable_record.ts";
import type { TrustedTime } from "../../../../shared/base/trusted_time.ts";

const shape = v.object({
  open: v.array(v.object({
    id: v.string(),
    /** Changes with the password, which ends all earlier logins. */
    keyMark: v.string(),
    madeAt: v.number(),
    address: v.string(),
    browser: v.string(),
  })),
  ended: v.array(v.string()),
  /** Sessions that expire up to this time have ended too. That keeps `ended` short. */
  endedUntil: v.number(),
});
type Stored = v.InferOutput<typeof shape>;

/** The id of such a record is that of its user, or `tokenOwner`. */
export const loginRecords = {
  folder: `${ownFolders.secret}logins/`,
  shape,
  /** Any session that began before the record's last change may have been revoked. */
  safeValue: ({ modifiedAt }: UnreadableRecord): Stored => (
    { ...none, endedUntil: modifiedAt + sessionMs }
  ),
} as const;

/** The owner of the logins that were made with the admin token. */
export const tokenOwner = "token";

/** Where a login comes from. */
export interface LoginOrigin {
  readonly address: string;
  /** Such as "Firefox on Linux". */
  readonly browser: string;
}

const none: Stored = { open: [], ended: [], endedUntil: 0 };
/** A further login ends the oldest, so that none works unseen. */
const openMax = 50;
const endedMax = 1_000;

/** All methods throw as those of OwnRecords. Times are in ms. */
export class Logins {
  readonly #own: OwnRecords;
  readonly #now: () => number;

  constructor(own: OwnRecords, now: () => number) {
    this.#own = own;
    this.#now = now;
  }

  /** A new session of a user. */
  async begin(user: SessionOwner, origin: LoginOrigin): Promise<string> {
    const madeAt = this.#now();
    const { open, ended } = await this.#known(user.stored.id);
    const taken = new Set([...ended, ...open.map(({ id }) => id)]);
    let endsAt = madeAt + sessionMs;
    // Sessions differ only in the second at which they expire.
    while (taken.has(sessionIdIn(sessionOf(user, endsAt)))) endsAt += 1_000;
    const session = sessionOf(user, endsAt);
    const login = {
      ...origin,
      id: sessionIdIn(session),
      keyMark: sessionKeyMark(user.stored),
      madeAt,
    };
    const edit = (last: Stored = none): Stored => {
      const all = [...last.open.filter(({ id }) => id !== login.id), login];
      const oldest = all.slice(0, -openMax).map(({ id }) => id);
      return withEnded({ ...last, open: all }, { ids: oldest, now: this.#own.clock.trusted() });
    };
    // Users must be able to log in even if the pool is full.
    await undefinedIf(isRefusal, this.#own.change(loginRecords, { id: user.stored.id, edit }));
    return session;
  }

  /** The logins of a user that work, the newest first. */
  async of(user: SessionOwner): Promise<Stored["open"]> {
    const record = await this.#own.get(loginRecords, user.stored.id, { tolerate: true });
    const { open } = record?.value ?? none;
    return open.filter(({ id, keyMark }) =>
      keyMark === sessionKeyMark(user.stored) && expiryOfSession(id) > this.#now()
    ).reverse();
  }

  /** Ends sessions at all nodes. */
  async end(owner: string, ids: readonly string[]): Promise<void> {
    const now = this.#own.clock.trusted();
    const edit = (last: Stored = none) => withEnded(last, { ids, now });
    await this.#own.change({ ...loginRecords, isUrgent: true }, { id: owner, edit });
  }

  /** Whether a session was ended, as far as this node knows. */
  async hasEnded(owner: string, id: string): Promise<boolean> {
    const { ended, endedUntil } = await this.#known(owner);
    return ended.includes(id) || expiryOfSession(id) <= endedUntil;
  }

  /** Deletes the record of a user who was removed. */
  forget(owner: string): Promise<void> {
    return this.#own.remove(loginRecords, owner);
  }

  async #known(owner: string): Promise<Stored> {
    return (await this.#own.peek(loginRecords, owner, { tolerate: true }))?.value ?? none;
  }
}

/** A session that is forgotten too early would work again once the clock is corrected. */
function withEnded(
  last: Stored,
  { ids, now }: { ids: readonly string[]; now: TrustedTime },
): Stored {
  const all = [...new Set([...last.ended, ...ids])].filter((id) => expiryOfSession(id) > now)
    .sort((one, other) => expiryOfSession(one) - expiryOfSession(other));
  const endedUntil = Math.max(last.endedUntil, ...all.slice(0, -endedMax).map(expiryOfSession));
  const open = last.open.filter(({ id }) =>
    !ids.includes(id) && expiryOfSession(id) > Math.max(now, endedUntil)
  );
  return { open, ended: all.slice(-endedMax), endedUntil };
}
