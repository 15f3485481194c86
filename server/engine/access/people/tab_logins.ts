// Ties a tab's ticket to the session or admin token that requested it, so that both end together.
// seeders.ts does the same for users and their keys; its records cannot describe the admin token,
// because their stored format requires a user.
//
// Tabs and edge nodes must be able to connect while the pool rejects writes, since they may hold
// the last copy of a block. A login that cannot be stored stays in memory until it can. A restart
// would lose it, so its ticket is short-lived.

import * as v from "valibot";
import { isRefusal, undefinedIf } from "../../../../shared/base/errors.ts";
import { ticketLifeMs } from "../../../../shared/base/limits.ts";
import { tabLoginFolder } from "../../../../shared/names/own_names.ts";
import type { UnreadableRecord } from "../../../../shared/names/unreadable_record.ts";
import type { OwnRecords } from "../../files/own/own_records.ts";
import { hashOfToken } from "../auth/credentials.ts";
import { hasElapsed } from "../../../../shared/base/trusted_time.ts";

/** A user's key has no session, user or token. */
const loginShape = v.object({
  session: v.optional(v.string()),
  /** The user of the session, and the mark of the key that signed it. */
  user: v.optional(v.object({ name: v.string(), keyMark: v.string() })),
  tokenHash: v.optional(v.string()),
  /** Set if a browser requested the ticket directly, from the issuer's machine or LAN. */
  isDirect: v.optional(v.boolean()),
});
const shape = v.object({
  login: loginShape,
  /** The name of the node that issued the ticket. */
  issuer: v.string(),
  at: v.number(),
  isRevoked: v.boolean(),
});
/** The ID of a record is the tab's peer ID. */
export const tabLoginRecords = {
  folder: tabLoginFolder,
  shape,
  isUrgent: true,
  /** The login may have been revoked. Without a record, the tab's ticket would work. */
  safeValue: ({ modifiedAt }: UnreadableRecord): Stored => (
    { login: {}, issuer: "", at: modifiedAt, isRevoked: true }
  ),
} as const;

/** A record is renewed after half of this time, so it always outlives its tickets. */
const keepMs = 14 * ticketLifeMs;

/** The credential with which a ticket was requested. */
export type TabLogin = v.InferOutput<typeof loginShape>;
type Stored = v.InferOutput<typeof shape>;

/** The admin tokens that a node accepts, and the hashes of those that were rotated. */
export interface KnownTokens {
  readonly own: string;
  readonly others: readonly string[];
  readonly ended: readonly string[];
}

interface Ports {
  readonly own: OwnRecords;
  readonly nodeName: string;
  readonly now: () => number;
}

/** One node's view of the tabs' logins. Methods throw as those of OwnRecords. */
export class TabLogins {
  readonly #ports: Ports;
  readonly #unsaved = new Map<string, Stored>();
  /** The tokens against which all records were last checked. */
  #checkedTokens = "";

  constructor(ports: Ports) {
    this.#ports = ports;
  }

  /** Records a login, before the tab receives its ticket. @returns whether the pool has it */
  async note(peer: string, login: TabLogin): Promise<boolean> {
    const at = this.#ports.now();
    const known = await this.find(peer);
    const isSame = known !== undefined && textOf(known.login) === textOf(login);
    if (!isSame || known.isRevoked || at - known.at >= keepMs / 2) {
      const record = { login, issuer: this.#ports.nodeName, at, isRevoked: false };
      this.#unsaved.set(peer, record);
      await undefinedIf(isRefusal, this.#save(peer, record));
    }
    return !this.#unsaved.has(peer);
  }

  async find(peer: string): Promise<Stored | undefined> {
    return this.#unsaved.get(peer) ?? (await this.#ports.own.peek(tabLoginRecords, peer))?.value;
  }

  /** Whether the admin token of a record has been replaced. */
  isTokenRevoked(
    { login: { tokenHash }, issuer, isRevoked }: Stored,
    tokens: KnownTokens,
  ): boolean {
    if (isRevoked || tokenHash === undefined) return isRevoked;
    if (acceptedHashes(tokens).includes(tokenHash)) return false;
    // An unknown token may be the issuer's own, which only the issuer can judge.
    return issuer === this.#ports.nodeName || tokens.ended.includes(tokenHash);
  }

  /** Stores what only this node may know: unsaved logins, and the revocation of its tokens. */
  async publish(tokens: KnownTokens): Promise<void> {
    const { own } = this.#ports;
    for (const [peer, record] of this.#unsaved) {
      this.#checkedTokens = "";
      await this.#save(peer, record);
    }
    const current = [tokens.own, ...tokens.others].join();
    if (current === this.#checkedTokens) return;
    const test = (record: Stored) => !record.isRevoked && this.isTokenRevoked(record, tokens);
    for await (const { id, value } of own.all(tabLoginRecords, { tolerate: true })) {
      if (test(value)) {
        await own.changeIf(tabLoginRecords, { id, test, change: { isRevoked: true } });
      }
    }
    this.#checkedTokens = current;
  }

  /** Deletes the records whose tickets have all expired. */
  async dropOld(): Promise<void> {
    const { own } = this.#ports;
    const test = ({ at }: Stored) => hasElapsed(own.clock.trusted(), { since: at, ms: keepMs });
    for await (const { id, value, isUnreadable } of own.all(tabLoginRecords, { tolerate: true })) {
      if (!isUnreadable && test(value)) await own.removeIf(tabLoginRecords, { id, test });
    }
  }

  async #save(peer: string, record: Stored): Promise<void> {
    await this.#ports.own.change(tabLoginRecords, { id: peer, edit: () => record });
    if (this.#unsaved.get(peer) === record) this.#unsaved.delete(peer);
  }
}

function acceptedHashes({ own, others }: KnownTokens): string[] {
  return [own, ...others].map(hashOfToken);
}

function textOf({ session, user, tokenHash, isDirect }: TabLogin): string {
  return [session, user?.keyMark, tokenHash, isDirect].join();
}
