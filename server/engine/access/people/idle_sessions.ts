// Enforces the login policy's inactivity timeout. Nodes record when they last saw each session, so
// activity on one node keeps it alive on all. Without a timeout, nothing is recorded.

import * as v from "valibot";
import { RecentMap } from "../../../../shared/base/recent_map.ts";
import { ownFolders } from "../../../../shared/names/own_names.ts";
import { expiryOfSession, sessionMs } from "../auth/credentials.ts";
import { readLoginPolicy } from "./directory.ts";
import type { Log } from "../../../platform/work/log.ts";
import type { OwnRecords } from "../../files/own/own_records.ts";

/** Records of when each session was last active: one per user, and one for the admin token. */
export const sessionUseRecords = {
  folder: `${ownFolders.secret}session-uses/`,
  shape: v.object({ usedAt: v.record(v.string(), v.number()) }),
} as const;

/**
 * How many times per inactivity timeout a session's last activity is saved, at most. The number is
 * low because each write is replicated to every node.
 */
const writesPerTimeout = 10;
const sessionsPerRecordMax = 500;
const sessionsInMemoryMax = 10_000;

interface Ports {
  readonly own: OwnRecords;
  readonly now: () => number;
  readonly log: Log;
}

/** One node's view of session activity. */
export class IdleSessions {
  readonly #ports: Ports;
  /** Each session's last activity, kept in memory so that sessions survive failing pool writes. */
  readonly #usedAt = new RecentMap<string, number>(sessionsInMemoryMax);

  constructor(ports: Ports) {
    this.#ports = ports;
  }

  /** Whether a session has timed out. If not, and `isActivity` is set, its timeout restarts. */
  async check(
    { owner, id, isActivity }: { owner: string; id: string; isActivity: boolean },
  ): Promise<boolean> {
    const { own, log } = this.#ports;
    const { idleMinutes, idleSince } = await readLoginPolicy(own);
    if (idleMinutes === null) return false;
    // Without its record, a session can only time out sooner.
    const stored =
      (await own.peek(sessionUseRecords, owner, { tolerate: true }))?.value.usedAt[id] ?? 0;
    const [key, now, timeoutMs] = [`${owner} ${id}`, this.#ports.now(), idleMinutes * 60_000];
    const loginAt = expiryOfSession(id) - sessionMs;
    const idleMs = now - Math.max(loginAt, idleSince, stored, this.#usedAt.get(key) ?? 0);
    if (idleMs >= timeoutMs) return true;
    if (!isActivity || idleMs < timeoutMs / writesPerTimeout) return false;
    this.#usedAt.set(key, now);
    own.change(sessionUseRecords, {
      id: owner,
      edit(record) {
        const others = Object.entries(record?.usedAt ?? {})
          .filter(([other, at]) => other !== id && now - at < timeoutMs);
        return { usedAt: Object.fromEntries([...others.slice(-sessionsPerRecordMax), [id, now]]) };
      },
    }).catch((error) => log.debug("session_use_not_stored", { error }));
    return false;
  }

  /** Deletes the session activity record of a user who has been removed. */
  forget(owner: string): Promise<void> {
    return this.#ports.own.remove(sessionUseRecords, owner);
  }
}
