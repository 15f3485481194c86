// The pool secrets that a node uses now, and the keys derived from them. They come from its
// settings or from another member (secret_handover.ts), until a roster carries a revocation. The
// node then switches in one synchronous step, so no request sees the new roster with the old keys.
//
// The roster is the durable copy of a new secret. The data folder's `secret` file follows it, for
// a node that later loses its database.

import { Buffer } from "node:buffer";
import { assert } from "../../../../shared/base/assert.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import type { NodeId } from "../../../../shared/base/ids.ts";
import {
  generationOf,
  type Revocation,
  type Roster,
} from "../../../../shared/cluster/ring/roster.ts";
import type { CursorGrace } from "../../../platform/disk/cursor_grace.ts";
import { type FirstSecret, hadNoSecret } from "../../../platform/disk/first_secret.ts";
import { retireSecrets } from "../../../platform/disk/pool_secret.ts";
import { randomSecret } from "../../../platform/disk/secret_file.ts";
import {
  type CredentialKeys,
  credentialKeysOf,
  deriveGroupKeys,
  type GroupKeys,
  includesKey,
} from "../../../platform/net/admission/group_keys.ts";
import type { Host } from "../../../platform/net/host/host.ts";
import { cursorGraceOf, type CursorKeys, cursorKeysOf } from "./cursor_keys.ts";
import {
  openRevocation,
  type Recipient,
  type RevocationContents,
  sealRevocation,
} from "./sealed_secrets.ts";

/** Every roster carries the retired keys and the hashes of revoked tokens, so both are bounded. */
const retiredMax = 16;

interface KeyringOptions {
  readonly group: string;
  readonly folder: string;
  readonly self: Recipient;
  /** The secrets with which `host` was created, newest first. */
  readonly secrets: readonly string[];
  /** The data folder's mark, if links and keys still await their carry-over. */
  readonly firstSecret: FirstSecret | undefined;
  readonly cursorGrace: CursorGrace | undefined;
  readonly host: Pick<Host, "keys" | "dismissRevoked">;
  readonly roster: () => Roster | undefined;
  readonly now: () => number;
}

/** A revocation whose secret this node uses. */
export interface ActiveRevocation extends Omit<RevocationContents, "retired"> {
  readonly generation: number;
  readonly since: number;
  readonly retired: readonly CredentialKeys[];
}

/** The keys that a pool's first secret has replaced. */
export interface FormerKeys {
  /** Those of the pool's lineage, then those of generated secrets that gave way to another. */
  readonly all: readonly [CredentialKeys, ...CredentialKeys[]];
  /**
   * Links and access keys whose `keyMark` is null, and that were created before this time, were
   * signed with the key from the pool's ID.
   */
  readonly unmarkedBefore: number;
}

interface DerivedKeys {
  readonly lineage: string;
  readonly share: Uint8Array;
  /** The signing key that follows from the pool's ID, which it used if it ever had no secret. */
  readonly original: Uint8Array;
  readonly access: readonly Uint8Array[];
}

/** One node's secrets and keys. */
export class Keyring {
  readonly #options: KeyringOptions;
  #secrets: readonly string[];
  #firstSecret: FirstSecret | undefined;
  #cursorGrace: CursorGrace | undefined;
  #former: FormerKeys["all"] | undefined;
  #retired: readonly Uint8Array[] = [];
  #active: ActiveRevocation | undefined;
  /** The public key of the last revocation that was applied. */
  #applied: string | undefined;
  /** Cached, because other caches use these objects as their keys. */
  #derived: DerivedKeys | undefined;
  /** Retired secrets that the data folder does not list yet. */
  readonly #unsaved: string[] = [];
  #saving: Promise<void> = Promise.resolve();

  constructor(options: KeyringOptions) {
    this.#options = options;
    this.#secrets = options.secrets;
    this.#firstSecret = options.firstSecret;
    this.#cursorGrace = options.cursorGrace;
    this.follow();
  }

  /** Newest first, and at least one. */
  secrets(): readonly string[] {
    this.follow();
    return this.#secrets;
  }

  /** Undefined before the first revocation, and after its secret was replaced by hand. */
  revocation(): ActiveRevocation | undefined {
    this.follow();
    return this.#active;
  }

  /** The access keys that revocations have retired, newest first. They authorize nothing. */
  retiredKeys(): readonly Uint8Array[] {
    return this.revocation()?.retired.map(({ access }) => access) ?? [];
  }

  /** The current keys for credentials. @throws {SkyringError} not_ready */
  keys(): DerivedKeys {
    this.follow();
    const lineage = this.#options.roster()?.lineage;
    if (lineage === undefined) {
      throw new SkyringError(
        "not_ready",
        "Cannot use the pool's keys: the node has not joined yet",
      );
    }
    if (this.#derived?.lineage === lineage) return this.#derived;
    const [newest, ...older] = this.#options.host.keys.current.proofs;
    assert(newest !== undefined, "every node has a pool secret");
    const access = [newest, ...older].map((source) => credentialKeysOf(source).access);
    const original = credentialKeysOf(lineage).share;
    return this.#derived = { lineage, share: credentialKeysOf(newest).share, original, access };
  }

  /** The keys of the change feed's cursors. @throws {SkyringError} not_ready */
  cursorKeys(): CursorKeys {
    return cursorKeysOf(this.keys(), { grace: this.cursorGrace(), now: this.#options.now() });
  }

  /**
   * The period in which this node accepts change feed cursors from before the pool's first secret.
   * Undefined if the node never ran without a secret. @throws {SkyringError} not_ready
   */
  cursorGrace(): CursorGrace | undefined {
    const mark = this.firstSecret();
    if (mark === undefined) return this.#cursorGrace;
    const keys = this.keys();
    const isEntitled = mark.lineage === keys.lineage && hadNoSecret(mark);
    const isRevoked = this.#options.roster()?.revocation !== undefined;
    return isEntitled && !isRevoked ? cursorGraceOf(keys, mark.at) : undefined;
  }

  /** Details of the switch to the first secret, while links and keys are being carried over. */
  firstSecret(): FirstSecret | undefined {
    return this.#firstSecret;
  }

  /**
   * The signing keys that the pool's first secret has replaced. They keep older links and access
   * keys working until those are stored under the new secret (former_keys.ts).
   */
  formerKeys(): FormerKeys | undefined {
    const { lineage, at = 0, replaced = [] } = this.firstSecret() ?? {};
    const roster = this.#options.roster();
    // A revoked machine knows its pool's lineage, so nothing derived from that may return.
    if (lineage === undefined || roster?.revocation !== undefined) return undefined;
    this.#former ??= [
      credentialKeysOf(lineage),
      ...replaced.map((key) => credentialKeysOf(Buffer.from(key, "base64"))),
    ];
    return { all: this.#former, unmarkedBefore: lineage === roster?.lineage ? at : 0 };
  }

  /** Drops the former keys, on which no record depends any more. */
  finishCarryOver(): void {
    this.#cursorGrace = this.cursorGrace();
    this.#firstSecret = this.#former = undefined;
  }

  /** Applies the roster's revocation, if it is new. */
  follow(): void {
    const { host, self, roster } = this.#options;
    const revocation = roster()?.revocation;
    if (revocation === undefined || revocation.publicKey === this.#applied) return;
    this.#applied = revocation.publicKey;
    const { generation, since } = revocation;
    const held = host.keys.current.proofs;
    const opened = openRevocation(revocation, { self, keys: held });
    const retired = opened?.contents.retired.map((text) => Buffer.from(text, "base64")) ?? [];
    this.#derived = undefined;
    if (opened && held.some((key) => includesKey([opened.key, ...retired], key))) {
      const proofs = this.#switchTo({ key: opened.key, secret: opened.contents.secret, retired });
      const survivors = revocation.survivors.map(({ id }) => id);
      this.#retired = retired;
      this.#active = {
        ...opened.contents,
        generation,
        since,
        retired: retired.map(credentialKeysOf),
      };
      host.keys.replace({ proofs, tickets: proofs }, { generation, retired, survivors });
    } else {
      // This node was revoked, or has a later secret. Neither may accept the retired keys.
      this.#retired = [];
      this.#active = undefined;
      host.keys.replace(host.keys.current, { generation, retired: [], survivors: [] });
    }
    host.dismissRevoked();
  }

  /** Switches to a pool's first secret, which the caller has stored. `keys` are derived from it. */
  useFirstSecret(
    secret: string,
    { keys, mark }: { readonly keys: GroupKeys; readonly mark: FirstSecret | undefined },
  ): void {
    const { host } = this.#options;
    this.#secrets = [secret];
    this.#firstSecret = mark;
    this.#derived = this.#former = undefined;
    host.keys.replace(keys, { generation: 0, retired: [], survivors: [] });
    host.dismissRevoked();
  }

  /** Stores a changed secret in the data folder. @throws {SkyringError} disk_failed */
  save(): Promise<void> {
    const write = async (): Promise<void> => {
      const [current] = this.secrets();
      const retired = [...this.#unsaved];
      if (current === undefined || retired.length === 0) return;
      await retireSecrets(this.#options.folder, { retired, current });
      this.#unsaved.splice(0, retired.length);
    };
    return this.#saving = this.#saving.then(write, write);
  }

  /** Generates a secret, and encrypts it for `survivors`. Nothing changes until a roster has it. */
  async prepare(
    survivors: readonly NodeId[],
    given: Pick<RevocationContents, "token" | "endedTokens" | "keepsAccess">,
  ): Promise<Revocation> {
    const { group, host, roster } = this.#options;
    this.follow();
    const generation = generationOf(roster()) + 1;
    const replaced = host.keys.current.proofs;
    const contents = {
      ...given,
      endedTokens: given.endedTokens.slice(-retiredMax),
      secret: randomSecret(),
      retired: [...replaced, ...this.#retired].slice(0, retiredMax)
        .map((key) => Buffer.from(key).toString("base64")),
      replacedCount: replaced.length,
    };
    const [key] = (await deriveGroupKeys(group, [contents.secret])).proofs;
    assert(key !== undefined, "a secret yields a key");
    return sealRevocation(contents, { key, generation, survivors });
  }

  /** Replaces the secrets, and returns their keys. */
  #switchTo(
    { key, secret, retired }: { key: Uint8Array; secret: string; retired: readonly Uint8Array[] },
  ): readonly Uint8Array[] {
    const held = this.#options.host.keys.current.proofs;
    // A second secret can be trusted only if it was configured together with the new one.
    const hasNewKey = includesKey(held, key);
    const isKept = held.map((one) => hasNewKey && !includesKey(retired, one));
    this.#unsaved.push(...this.#secrets.filter((_, index) => !isKept[index]));
    this.#secrets = hasNewKey ? this.#secrets.filter((_, index) => isKept[index]) : [secret];
    return hasNewKey ? held.filter((_, index) => isKept[index]) : [key];
  }
}
