// Tells who a visitor is, by a key, a session or a password. One of these serves a whole node.
//
// Invariant: the answer follows this node's catalog. A change of a user ends only when all members
// that answer have it, and a node that has just started knows nobody before it has caught up.

import { keysPauseAt } from "../../../shared/people/sso.ts";
import { type LoginOrigin, Logins, tokenOwner } from "../auth/logins.ts";
import { isSame } from "../auth/signing.ts";
import { SkyringError, undefinedIf } from "../../../shared/base/errors.ts";
import { accountFolder } from "../../../shared/names/own_names.ts";
import { keyIdIn } from "../../../shared/people/account_forms.ts";
import type { Caller, Maker } from "../../../shared/people/rights.ts";
import type { Log } from "../../platform/work/log.ts";
import type { Catalog } from "../names/catalog.ts";
import type { OwnRecords } from "../own/own_records.ts";
import { keyUseRecords, type StoredKey, userRecords } from "./account_records.ts";
import {
  deviceOf,
  expiryOfSession,
  hashOf,
  isSessionOf,
  nameIn,
  sessionIdIn,
  sessionMs,
  type SessionOwner,
} from "../auth/credentials.ts";
import {
  callerOfKey,
  callerOfMaker,
  type Directory,
  type KnownUser,
  readDirectory,
} from "./directory.ts";
import { PasswordChecks } from "../auth/passwords.ts";

/** What a request shows: the secret of a user's key, or the sessions in its cookies. */
export type Credential = { readonly key: string } | { readonly sessions: readonly string[] };

/** What a visitor gives to log in. */
export interface LoginWish {
  readonly name: string;
  readonly password: string;
  /** Their address. */
  readonly client: string;
  /** What their browser got at an earlier login. */
  readonly device?: string | undefined;
  /** Words for their browser, for the list of their logins. */
  readonly browser?: string | undefined;
}

/** The sessions in the cookies of one browser. */
export interface Sessions {
  /** Those of users, whole and not checked yet. */
  readonly sessions: readonly string[];
  /** The ids of those of the admin token, whose signatures were right. */
  readonly tokenSessions: readonly string[];
}

/** What a browser keeps of a login. */
export interface Login {
  readonly session: string;
  readonly device: string;
}

/** What the login page offers beside the admin token. */
export interface WaysIn {
  readonly hasUsers: boolean;
  readonly sso?: { readonly label: string; readonly passwords: boolean } | undefined;
}

/** What an entrance asks about its visitors. A node answers itself, and a gateway asks a node. */
export interface Visitors {
  /** undefined for what is wrong, has expired or was ended. @throws {SkyringError} not_ready */
  identify(credential: Credential): Promise<Caller | undefined>;
  /** @throws {SkyringError} unauthorized, busy, not_ready */
  logIn(wish: LoginWish): Promise<Login>;
  /** Ends sessions at all nodes. @throws {SkyringError} while the pool cannot write */
  logOut(sessions: Sessions): Promise<void>;
  /** Whether somebody has logged out of all these sessions of the admin token. */
  haveEnded(tokenSessions: readonly string[], asked: { readonly method: string }): Promise<boolean>;
  waysIn(): Promise<WaysIn>;
}

export interface AccountsOptions {
  readonly own: OwnRecords;
  readonly catalog: Pick<Catalog, "onChange" | "cleared">;
  /** Whether this node has compared its catalog with the others. */
  readonly isInStep: () => boolean;
  /** Waits briefly for the first catalog comparison after a start. */
  readonly waitUntilInStep?: () => Promise<void>;
  /** Resolves once every node checks rights. @throws as Features.use() */
  readonly switchOn: () => Promise<void>;
  readonly nodeName: string;
  readonly now: () => number;
  readonly log: Log;
}

/** The use of a key is a write that all nodes copy. */
const noteUseMs = 600_000;

/** The accounts as one node knows them. */
export class Accounts implements Visitors {
  readonly options: AccountsOptions;
  readonly passwords: PasswordChecks;
  readonly logins: Logins;
  #known: { readonly directory: Promise<Directory>; readonly cleared: number } | undefined;
  readonly #startedAt: number;
  #displayNames: ReadonlyMap<string, string> = new Map();
  #listens = false;
  /** When this node last stored the use of each key. */
  readonly #notedAt = new Map<string, number>();

  constructor(options: AccountsOptions) {
    this.options = options;
    this.passwords = new PasswordChecks(options.now);
    this.#startedAt = options.now();
    this.logins = new Logins(options.own, options.now);
  }

  /** All users and groups. @throws as OwnRecords.all(); {SkyringError} not_ready */
  directory(): Promise<Directory> {
    // A catalog that was emptied, as after a long absence, would say that there are no users.
    return this.options.catalog.cleared > 0 ? this.current() : this.#inCatalog();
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
    if ((await this.directory()).sso?.passwords !== false) return;
    throw new SkyringError("unauthorized", "Cannot use a password: this pool uses single sign-on");
  }

  async identify(credential: Credential): Promise<Caller | undefined> {
    if ("key" in credential) {
      const found = await this.findKey(keyIdIn(credential.key) ?? "");
      if (found === undefined || !isSame(hashOf(credential.key), found.key.hash)) return undefined;
      this.noteUse(found.key.id);
      return found.caller;
    }
    for (const { user, id } of await this.#signed(credential.sessions)) {
      if (!await this.logins.hasEnded(user.stored.id, id)) return user.caller;
    }
    return undefined;
  }

  async logOut({ sessions, tokenSessions }: Sessions): Promise<void> {
    for (const { user, id } of sessions.length > 0 ? await this.#signed(sessions) : []) {
      await this.logins.end(user.stored.id, [id]);
    }
    if (tokenSessions.length > 0) await this.logins.end(tokenOwner, tokenSessions);
  }

  async haveEnded(tokenSessions: readonly string[]): Promise<boolean> {
    // An admin must reach a node that finds no pool. So a login since its start works at once.
    const isNew = (id: string) => expiryOfSession(id) - sessionMs > this.#startedAt - 1_000;
    const isUncertain = () => !this.options.isInStep() && !tokenSessions.some(isNew);
    // An open dashboard reconnects as soon as its node restarts, and must not get the login form.
    if (isUncertain()) await this.options.waitUntilInStep?.();
    if (isUncertain()) {
      const text =
        "Cannot check this login yet: this node is still synchronizing with the pool. Log in again";
      throw new SkyringError("not_ready", text, { retriable: true, data: { needsLogin: true } });
    }
    for (const id of tokenSessions) {
      if (!await undefinedIf("not_ready", this.logins.hasEnded(tokenOwner, id))) return false;
    }
    return true;
  }

  async logIn({ name: given, password, client, device, browser = "" }: LoginWish): Promise<Login> {
    const name = given.trim().toLowerCase();
    const user = (await this.current()).users.get(name);
    await this.assertPasswordsOn();
    // A browser that was here before has tries of its own, which no stranger can use up.
    const isKnown = user !== undefined && device !== undefined && isSame(device, deviceOf(user));
    const attempt = { client: isKnown ? `device of ${name}` : client, target: name };
    const stored = user?.stored.password;
    const isRight = await this.passwords.check(password, { ...attempt, stored });
    if (user !== undefined && isRight) {
      return await this.loginOf(user, { address: client, browser });
    }
    throw new SkyringError("unauthorized", "Cannot log in: the name or the password is wrong");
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

  /** As callerOfMaker(). @throws {SkyringError} not_ready */
  async callerOf(maker: Maker): Promise<Caller | undefined> {
    return callerOfMaker(await this.current(), { maker, now: this.options.now() });
  }

  /** A key that works now, and who comes with it. The caller must still check its secret. */
  async findKey(
    id: string,
  ): Promise<{ readonly key: StoredKey; readonly caller: Caller } | undefined> {
    const directory = await this.current();
    const [{ user, key } = {}, now] = [directory.keys.get(id), this.options.now()];
    if (now >= (keysPauseAt(user?.stored ?? {}, directory.sso) ?? Infinity)) return undefined;
    const caller = callerOfKey(directory, { id, now });
    return key && caller && { key, caller };
  }

  /** Notes that a key was used. No request waits for that, or fails by it. */
  noteUse(id: string): void {
    const { own, now, log } = this.options;
    const at = now();
    if (Math.abs(at - (this.#notedAt.get(id) ?? 0)) < noteUseMs) return;
    this.#notedAt.set(id, at);
    own.change(keyUseRecords, { id, edit: (last) => ({ at: Math.max(at, last?.at ?? 0) }) })
      .catch((error) => log.debug("key_use_not_noted", { id, error }));
  }

  /** When a key was last used at any node, in ms; undefined if never. */
  async usedAt(id: string): Promise<number | undefined> {
    const stored = (await this.options.own.peek(keyUseRecords, id))?.value.at;
    return Math.max(stored ?? 0, this.#notedAt.get(id) ?? 0) || undefined;
  }

  /** Those of the sessions that a user has got, and that have not expired. */
  async #signed(sessions: readonly string[]): Promise<{ user: KnownUser; id: string }[]> {
    const { users } = await this.current();
    return sessions.flatMap((session) => {
      const user = users.get(nameIn(session));
      const isSigned = user && isSessionOf(user, { session, now: this.options.now() });
      return isSigned ? [{ user, id: sessionIdIn(session) }] : [];
    });
  }

  /** The directory, once this node has caught up. @throws {SkyringError} not_ready */
  current(): Promise<Directory> {
    if (this.options.isInStep()) return this.#inCatalog();
    const text =
      "Cannot check permissions yet: this node is still synchronizing user accounts; try again";
    return Promise.reject(new SkyringError("not_ready", text, { retriable: true }));
  }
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
