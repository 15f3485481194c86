// Authenticates visitors by a key or a session. Each node has one instance.
//
// Each node decides from its own catalog. A change to a user waits briefly for all online nodes to
// store it; a slower node receives it later. A restarted node rejects users until it has caught up.

import { keysPauseAt } from "../../../../shared/access/people/sso.ts";
import type { DeviceRequest } from "../../../../shared/api/login_answers.ts";
import type { VisitorAnswer, VisitorQuestion } from "../../../../shared/api/people_answers.ts";
import { RecentMap } from "../../../../shared/base/recent_map.ts";
import { type LoginOrigin, Logins, tokenOwner } from "../auth/logins.ts";
import { isSame } from "../auth/signing.ts";
import { SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { accountFolder, ssoFolder } from "../../../../shared/names/own_names.ts";
import { keyIdIn } from "../../../../shared/access/people/account_forms.ts";
import type { Caller, Maker } from "../../../../shared/access/people/rights.ts";
import type { Log } from "../../../platform/work/log.ts";
import type { Catalog } from "../../names/catalog.ts";
import type { OwnRecords } from "../../files/own/own_records.ts";
import { keyUseRecords, type StoredKey, type StoredUser, userRecords } from "./account_records.ts";
import {
  deviceOf,
  expiryOfSession,
  hashOf,
  isSessionOf,
  nameIn,
  sessionIdIn,
  sessionKeyMark,
  sessionMs,
  type SessionOwner,
} from "../auth/credentials.ts";
import {
  callerOfKey,
  callerOfMaker,
  type Directory,
  isLockedOut,
  isSuspended,
  type KnownUser,
  readDirectory,
} from "./directory.ts";
import { PasswordChecks } from "../auth/passwords.ts";
import { requiresSecondFactor } from "../../../../shared/access/people/login_policy.ts";
import { Attempts } from "../../../../shared/access/people/attempts.ts";
import { GuessLimits } from "../auth/guess_limits.ts";
import { FormReceipts } from "./form_receipts.ts";
import { IdleSessions } from "./idle_sessions.ts";
import type { ChallengeContext } from "../auth/challenges.ts";
import { type TabLogin, TabLogins } from "./tab_logins.ts";
import { unreadableError } from "../../../../shared/names/unreadable_record.ts";

/** What a request shows: the secret of a user's key, or the sessions in its cookies. */
export type Credential = { readonly key: string; readonly isHeartbeat?: boolean | undefined } | {
  readonly sessions: readonly string[];
  /** Whether the request restarts the session's idle timeout. False for background polling. */
  readonly isActivity?: boolean;
};

/** What a visitor gives to log in. */
export type LoginWish = NonNullable<VisitorQuestion["login"]>;

/** The sessions in the cookies of one browser. */
export type Sessions = NonNullable<VisitorQuestion["logout"]>;

/** What a browser keeps of a login. */
export type Login = NonNullable<VisitorAnswer["login"]>;

/** What the login page offers beside the admin token. */
export type WaysIn = Pick<VisitorAnswer, "hasUsers" | "sso">;

/** What an entrance asks about its visitors. A node answers itself, and a gateway asks a node. */
export interface Visitors {
  /** undefined for what is wrong, has expired or was ended. @throws {SkyringError} not_ready */
  identify(credential: Credential): Promise<Caller | undefined>;
  /** Ends sessions at all nodes. @throws {SkyringError} while the pool cannot write */
  logOut(sessions: Sessions): Promise<void>;
  /** Whether somebody has logged out of all these sessions of the admin token. */
  haveEnded(
    tokenSessions: readonly string[],
    asked: { readonly method: string; readonly isActivity?: boolean },
  ): Promise<boolean>;
  waysIn(): Promise<WaysIn>;
}

export interface AccountsOptions extends ChallengeContext {
  readonly own: OwnRecords;
  readonly catalog: Pick<Catalog, "onChange" | "cleared">;
  /** Whether this node's catalog is recent enough to check logins and keys. */
  readonly isInStep: () => boolean;
  /** Waits, soon after startup, for the catalog to become recent enough to check logins. */
  readonly waitUntilInStep?: () => Promise<void>;
  /** Whether a revocation has yet to invalidate the sessions and keys that it exposes. */
  readonly isRevoking?: () => boolean;
  readonly nodeName: string;
  readonly log: Log;
}

/** The use of a key is a write that all nodes copy. */
const noteUseMs = 600_000;
/** The next use of a key that has dropped out counts as its first, and is stored at once. */
const notedKeysMax = 20_000;

/** The accounts as one node knows them. */
export class Accounts implements Visitors {
  readonly options: AccountsOptions;
  readonly passwords: PasswordChecks;
  readonly logins: Logins;
  readonly guesses: GuessLimits;
  readonly idleSessions: IdleSessions;
  readonly tabLogins: TabLogins;
  readonly receipts: FormReceipts;
  /** Limits each user's wrong codes on the page that approves a computer. */
  readonly deviceAttempts: Attempts = new Attempts("code");
  /** The latest requests of `skyring connect` at this node, by user code. */
  readonly deviceRequests: RecentMap<string, DeviceRequest> = new RecentMap(256);
  #known: { readonly directory: Promise<Directory>; readonly cleared: number } | undefined;
  readonly #startedAt: number;
  #displayNames: ReadonlyMap<string, string> = new Map();
  #listens = false;
  /** When each key was last used at this node, and which of those times are not stored yet. */
  readonly #notedAt = new RecentMap<string, number>(notedKeysMax);
  readonly #unstoredUses = new Set<string>();
  #usePeriod: number | undefined;

  constructor(options: AccountsOptions) {
    this.options = options;
    this.passwords = new PasswordChecks(options.now);
    this.#startedAt = options.now();
    this.logins = new Logins(options.own, options.now);
    this.guesses = new GuessLimits(options);
    this.idleSessions = new IdleSessions(options);
    this.tabLogins = new TabLogins(options);
    this.receipts = new FormReceipts(options);
  }

  /** All users and groups. @throws as OwnRecords.all(); {SkyringError} not_ready */
  directory(): Promise<Directory> {
    // A catalog that was emptied, as after a long absence, would say that there are no users.
    return this.options.catalog.cleared > 0 ? this.#synchronized() : this.#inCatalog();
  }

  #inCatalog(): Promise<Directory> {
    const { catalog, own } = this.options;
    // A pool without accounts pays nothing for its changes before somebody asks.
    if (!this.#listens) {
      catalog.onChange((changes) => {
        if (changes.some(({ entry }) => entry.key.name.startsWith(accountFolder))) {
          this.#known = undefined;
        }
      });
    }
    this.#listens = true;
    if (this.#known?.cleared === catalog.cleared) return this.#known.directory;
    const directory = readDirectory(own).then((read) => {
      this.#displayNames = distinctNames(read);
      return read;
    }, (error) => {
      this.#known = undefined;
      throw error;
    });
    this.#known = { directory, cleared: catalog.cleared };
    return directory;
  }

  /** Display names by the names of their users, as last read. Pages need them without waiting. */
  get displayNames(): ReadonlyMap<string, string> {
    return this.#displayNames;
  }

  async waysIn(): Promise<WaysIn> {
    const { users, sso } = await this.#inCatalog();
    return { hasUsers: users.size > 0, sso: sso && { label: sso.label, passwords: sso.passwords } };
  }

  /** @throws {SkyringError} unauthorized if people log in only through their provider */
  async assertPasswordsOn(): Promise<void> {
    const { sso, isSsoUnreadable } = await this.directory();
    if (isSsoUnreadable) throw unreadableError(ssoFolder);
    if (sso?.passwords !== false) return;
    throw new SkyringError("unauthorized", "Cannot use a password: this pool uses single sign-on");
  }

  async identify(credential: Credential): Promise<Caller | undefined> {
    if ("key" in credential) {
      const found = await this.findKey(keyIdIn(credential.key) ?? "");
      if (found === undefined || !isSame(hashOf(credential.key), found.key.hash)) return undefined;
      // Record only the first heartbeat as a use of the key, so that idle disks can spin down.
      const { id } = found.key;
      if (!credential.isHeartbeat || this.#notedAt.get(id) === undefined) this.noteUse(id);
      return found.caller;
    }
    for (const { user, id } of await this.#signed(credential.sessions)) {
      if (!await this.#hasEnded(user.stored.id, { id, isActivity: credential.isActivity })) {
        return { ...user.caller, sessionId: id };
      }
    }
    return undefined;
  }

  async logOut({ sessions, tokenSessions }: Sessions): Promise<void> {
    for (const { user, id } of sessions.length > 0 ? await this.#signed(sessions) : []) {
      await this.logins.end(user.stored.id, [id]);
    }
    if (tokenSessions.length > 0) await this.logins.end(tokenOwner, tokenSessions);
  }

  async haveEnded(
    tokenSessions: readonly string[],
    { isActivity }: { readonly isActivity?: boolean } = {},
  ): Promise<boolean> {
    // An admin must reach a node that finds no pool. So a login since its start works at once.
    const isNew = (id: string) => expiryOfSession(id) - sessionMs > this.#startedAt - 1_000;
    const isUncertain = () => !this.options.isInStep() && !tokenSessions.some(isNew);
    // A restarted node cannot check sessions until its catalog has synced. Wait for the sync, or a
    // dashboard that reconnects right after the restart would be sent to the login form.
    if (isUncertain()) await this.options.waitUntilInStep?.();
    if (isUncertain()) {
      const text =
        "Cannot check this login yet: this node is still synchronizing with the pool. Log in again";
      throw new SkyringError("not_ready", text, { retriable: true, data: { needsLogin: true } });
    }
    for (const id of tokenSessions) {
      if (!await undefinedIf("not_ready", this.#hasEnded(tokenOwner, { id, isActivity }))) {
        return false;
      }
    }
    return true;
  }

  /**
   * Whether a session that was once valid has expired or been revoked. Without a user, it is a
   * session of the admin token. @throws {SkyringError} not_ready
   */
  async isSessionOver(id: string, user?: TabLogin["user"]): Promise<boolean> {
    if (this.options.now() >= expiryOfSession(id)) return true;
    if (user === undefined) return await this.#hasEnded(tokenOwner, { id, isActivity: false });
    const directory = await this.current();
    const stored = directory.users.get(user.name)?.stored;
    return stored === undefined || sessionKeyMark(stored) !== user.keyMark ||
      !mayHaveSession(stored, directory) ||
      await this.#hasEnded(stored.id, { id, isActivity: false });
  }

  /** A new session of a user. */
  async loginOf(user: SessionOwner, origin: LoginOrigin): Promise<Login> {
    const { users, sso } = await this.directory();
    const { keysPaused, sso: link } = users.get(user.name)?.stored ?? {};
    // Without a provider that could vouch for them, a password resumes their keys.
    if (keysPaused && (link === undefined || link.issuer !== sso?.issuer)) {
      await this.options.own.changeIfThere(userRecords, {
        id: user.name,
        edit: ({ user }) => ({ user: user && { ...user, keysPaused: undefined } }),
      });
    }
    return { session: await this.logins.begin(user, origin), device: deviceOf(user) };
  }

  /**
   * Returns the creator of a key or link, with their current permissions; undefined if they are
   * suspended or their credential is no longer valid.
   * @throws {SkyringError} not_ready
   */
  async callerOf(maker: Maker): Promise<Caller | undefined> {
    const found = await this.findMaker(maker);
    return found?.isSuspended ? undefined : found?.caller;
  }

  /**
   * Finds the user who created a key or link. Suspended users are returned too, so that their keys
   * and links still appear in listings.
   */
  async findMaker(
    maker: Maker,
  ): Promise<{ readonly caller: Caller; readonly isSuspended: boolean } | undefined> {
    const directory = await this.#synchronized();
    const caller = callerOfMaker(directory, { maker, now: this.options.now() });
    return caller && { caller, isSuspended: isSuspended(directory, maker) };
  }

  /** A key that works now, and who comes with it. The caller must still check its secret. */
  async findKey(
    id: string,
  ): Promise<{ readonly key: StoredKey; readonly caller: Caller } | undefined> {
    const isHashed = (await this.#synchronized()).keys.get(id)?.key.isHashed;
    // A revocation does not expose a hashed key, so that need not wait for it.
    const directory = await (isHashed ? this.#synchronized() : this.current());
    const { user, key } = directory.keys.get(id) ?? {};
    const now = this.options.now();
    if (key?.isPaused || directory.isSsoUnreadable && user?.stored.sso) return undefined;
    if (now >= (keysPauseAt(user?.stored ?? {}, directory.sso) ?? Infinity)) return undefined;
    if (user && isSuspended(directory, { name: user.name, key: id })) return undefined;
    const caller = callerOfKey(directory, { id, now });
    return key && caller && { key, caller };
  }

  /**
   * Notes that a key was used. No request waits for that, or fails by it. Only the first use is
   * stored at once, so that a client that only reads lets idle disks spin down.
   */
  noteUse(id: string): void {
    const isFirst = this.#notedAt.get(id) === undefined;
    this.#notedAt.set(id, this.options.now());
    if (isFirst) void this.#storeUse(id);
    else this.#unstoredUses.add(id);
  }

  /**
   * Stores the later uses of keys. Call it while the disks are awake. All nodes do so in the same
   * periods, or their writes would keep each other's maintenance windows open.
   */
  async storeUses(): Promise<void> {
    const period = Math.floor(this.options.now() / noteUseMs);
    if (period === this.#usePeriod) return;
    this.#usePeriod = period;
    const { keys } = await this.directory();
    for (const id of [...this.#unstoredUses]) {
      this.#unstoredUses.delete(id);
      // A key that was revoked meanwhile must not get a record again.
      if (keys.has(id) || await this.options.own.peek(keyUseRecords, id, { tolerate: true })) {
        await this.#storeUse(id);
      }
    }
  }

  async #storeUse(id: string): Promise<void> {
    const [{ own, log }, at] = [this.options, this.#notedAt.get(id)];
    if (at === undefined) return;
    await own.change(keyUseRecords, { id, edit: (last) => ({ at: Math.max(at, last?.at ?? 0) }) })
      .catch((error) => {
        this.#unstoredUses.add(id);
        log.debug("key_use_not_noted", { id, error });
      });
  }

  /** When a key was last used at any node, in ms; undefined if never. */
  async usedAt(id: string): Promise<number | undefined> {
    const stored = (await this.options.own.peek(keyUseRecords, id, { tolerate: true }))?.value.at;
    return Math.max(stored ?? 0, this.#notedAt.get(id) ?? 0) || undefined;
  }

  async #hasEnded(
    owner: string,
    { id, isActivity = false }: { readonly id: string; readonly isActivity: boolean | undefined },
  ): Promise<boolean> {
    if (await this.logins.hasEnded(owner, id)) return true;
    if (!await this.idleSessions.check({ owner, id, isActivity })) return false;
    // Revoke the idle session, so that raising the timeout later does not make it valid again.
    await this.logins.end(owner, [id])
      .catch((error) => this.options.log.debug("idle_session_not_revoked", { error }));
    return true;
  }

  /** Those of the sessions that a user has got, and that have not expired. */
  async #signed(sessions: readonly string[]): Promise<{ user: KnownUser; id: string }[]> {
    const directory = await this.current();
    return sessions.flatMap((session) => {
      const user = directory.users.get(nameIn(session));
      const isSigned = user && isSessionOf(user, { session, now: this.options.now() });
      return isSigned && mayHaveSession(user.stored, directory)
        ? [{ user, id: sessionIdIn(session) }]
        : [];
    });
  }

  /** The directory, once this node has caught up. @throws {SkyringError} not_ready */
  current(): Promise<Directory> {
    if (!this.options.isRevoking?.()) return this.#synchronized();
    const text = "Cannot check permissions yet: the pool is revoking sessions and keys; try again";
    return Promise.reject(new SkyringError("not_ready", text, { retriable: true }));
  }

  #synchronized(): Promise<Directory> {
    if (this.options.isInStep()) return this.#inCatalog();
    const text =
      "Cannot check permissions yet: this node is still synchronizing user accounts; try again";
    return Promise.reject(new SkyringError("not_ready", text, { retriable: true }));
  }
}

/** Users who lack a required second factor must log in again, unless they use single sign-on. */
function mayHaveSession(user: StoredUser, directory: Directory): boolean {
  if (isLockedOut(user, directory)) return false;
  const { loginPolicy, sso } = directory;
  const usesSso = sso !== undefined && user.sso?.issuer === sso.issuer;
  return usesSso || user.secondFactor !== undefined || !requiresSecondFactor(user, loginPolicy);
}

/** Display names by user. One that could be taken for somebody else gets the name of its user. */
function distinctNames({ users }: Directory): Map<string, string> {
  const chosen = [...users.values()].flatMap(({ name, stored: { displayName: shown } }) =>
    shown ? [{ name, shown, key: shown.toLowerCase() }] : []
  );
  const equals = Map.groupBy(chosen, ({ key }) => key);
  return new Map(chosen.map(({ name, shown, key }) => {
    const isTaken = equals.get(key)?.length !== 1 || key !== name && users.has(key) ||
      /^(you|somebody|a visitor|a program|upload link)$|\(/.test(key);
    return [name, isTaken ? `${shown} (${name})` : shown];
  }));
}
