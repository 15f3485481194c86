// Keeps links and keys in step with the pool's keys on one node. It runs the work of
// key_changes.ts, lists what a revocation has paused, and applies the owners' decisions.

import { type Caller, tokenHolder } from "../../../../shared/access/people/rights.ts";
import {
  type ChecklistItem,
  checklistItems,
  type CredentialRow,
  type RevocationDecision,
  type RevocationPlan,
  type RevocationStatus,
} from "../../../../shared/api/revocation_answers.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import type { Roster } from "../../../../shared/cluster/ring/roster.ts";
import { checklistActions } from "../../../../shared/words/revocation_words.ts";
import { writeCursorGrace } from "../../../platform/disk/cursor_grace.ts";
import { clearFirstSecret } from "../../../platform/disk/first_secret.ts";
import type { Keyring } from "../../cluster/membership/keyring.ts";
import type { Catalog } from "../../names/catalog.ts";
import { openingKeys } from "../auth/former_keys.ts";
import { hasMarkOf, keysOfOldSecrets } from "../auth/stored_keys.ts";
import {
  adoptFirstSecret,
  applyRevocation,
  checklistOf,
  isKept,
  markOldRecords,
} from "./key_changes.ts";
import {
  credentialKinds,
  type CredentialPorts,
  type KeyedCredential,
  listKeyedCredentials,
} from "./keyed_credentials.ts";
import { resealSecrets } from "./resealing.ts";
import { revocationProgress, revocationRecords } from "./revocation_records.ts";

/** Credentials also expire without any change to their records. */
const pausedCacheMs = 60_000;
/** Users are locked out until their sessions are revoked, so after this time every node helps. */
const takeoverMs = 5_000;

interface UpkeepPorts extends CredentialPorts {
  readonly folder: string;
  readonly keyring: Pick<
    Keyring,
    | "revocation"
    | "retiredKeys"
    | "secrets"
    | "firstSecret"
    | "formerKeys"
    | "cursorGrace"
    | "finishCarryOver"
  >;
  readonly catalog: Pick<Catalog, "onChange">;
  readonly roster: () => Roster | undefined;
}

interface UpkeepStep {
  readonly isOnDuty: boolean;
  readonly signal: AbortSignal;
}

/** One instance per node. Its asynchronous methods throw as OwnRecords does. */
export class CredentialUpkeep {
  readonly #ports: UpkeepPorts;
  #hasMarked = false;
  #hasSavedGrace = false;
  #waitingSince: number | undefined;
  /** Cached, because every health report needs it. */
  #paused: { readonly list: readonly KeyedCredential[]; readonly at: number } | undefined;

  constructor(ports: UpkeepPorts) {
    this.#ports = ports;
    const folders = [...credentialKinds, revocationRecords].map(({ folder }) => folder);
    const isRelevant = (name: string): boolean => folders.some((one) => name.startsWith(one));
    ports.catalog.onChange((changes) => {
      if (this.#paused && changes.some(({ entry }) => isRelevant(entry.key.name))) {
        this.#paused = undefined;
      }
    });
  }

  /** Does any pending work. Call it only in a writable pool. */
  async run(step: UpkeepStep): Promise<void> {
    const { own, poolKeys } = this.#ports;
    await this.#followKeyChange(step);
    await resealSecrets(own, poolKeys());
  }

  /** The IDs of the stored access keys that need an earlier secret, except paused ones. */
  keysOfOldSecrets(): Promise<string[]> {
    const { own, keyring, poolKeys } = this.#ports;
    const current = [...poolKeys().slice(0, 1), ...keyring.retiredKeys()];
    return keysOfOldSecrets(own, openingKeys({ current, former: keyring.formerKeys() }));
  }

  async #followKeyChange({ isOnDuty, signal }: UpkeepStep): Promise<void> {
    const { keyring, roster, poolKeys, folder } = this.#ports;
    const id = roster()?.revocation?.publicKey;
    // The keys are fixed, so that a further revocation cannot inherit this one's choices.
    const keys = poolKeys();
    const ports = { ...this.#ports, poolKeys: () => keys, signal };
    const { retired = [], replacedCount, keepsAccess = false } = keyring.revocation() ?? {};
    const mark = keyring.firstSecret();
    if (mark !== undefined) {
      await this.#saveCursorGrace();
      const former = keyring.formerKeys();
      if (former !== undefined) await adoptFirstSecret(ports, former);
      // The node may have switched to another member's secret meanwhile.
      if (keyring.firstSecret() !== mark) return;
      keyring.finishCarryOver();
      await clearFirstSecret(folder);
    }
    if (!this.#isOverdue(id) && !isOnDuty) return;
    if (id !== undefined) {
      if (revocationProgress(ports.own, id)?.isFinished) return;
      const replaced = retired.slice(0, replacedCount);
      return await applyRevocation(ports, { id, retired, replaced, keepsAccess });
    }
    // During a manual rotation, an old record may depend on either key.
    const [only, second] = keys;
    if (this.#hasMarked || only === undefined || second !== undefined) return;
    await markOldRecords(ports, only);
    this.#hasMarked = true;
  }

  /** A failure is ignored: after a restart, it only makes some clients list their files again. */
  async #saveCursorGrace(): Promise<void> {
    const grace = this.#ports.keyring.cursorGrace();
    if (grace === undefined || this.#hasSavedGrace) return;
    this.#hasSavedGrace = await writeCursorGrace(this.#ports.folder, grace)
      .then(() => true, () => false);
  }

  /** What a revocation would do to the credentials that work now. */
  async preview(
    keepsAccess: boolean,
  ): Promise<Pick<RevocationPlan, "paused" | "kept" | "checklist">> {
    const { own, poolKeys } = this.#ports;
    const checklist = described(await checklistOf(own));
    // A link that is already paused still has a working URL, which changes again.
    const working = listKeyedCredentials(this.#ports).filter((one) =>
      one.worksWithAnyKey ||
      !this.#isPaused(one) && (one.marks.length === 0 || hasMarkOf(one.marks, poolKeys()))
    );
    const staysValid = (one: KeyedCredential): boolean =>
      isKept(one, keepsAccess && !this.#isPaused(one));
    return {
      paused: working.filter((one) => !one.isHashed && !staysValid(one)).map(rowOf),
      kept: working.filter(staysValid).map(rowOf),
      checklist,
    };
  }

  /** What remains of the latest revocation for this caller, according to this node's catalog. */
  status(caller: Caller = tokenHolder): RevocationStatus {
    const id = this.#ports.roster()?.revocation?.publicKey;
    if (id === undefined) return { state: "none", paused: [], checklist: [] };
    const progress = revocationProgress(this.#ports.own, id);
    if (!progress?.isFinished) return { state: "running", paused: [], checklist: [] };
    const open = checklistItems.filter((item) => progress.open.includes(item));
    return {
      state: "finished",
      paused: this.#pausedFor(caller).map(rowOf),
      checklist: caller.role === "admin" ? described(open) : [],
    };
  }

  /** Applies a decision. @throws {SkyringError} not_found, forbidden */
  async decide(caller: Caller, { id, action }: RevocationDecision): Promise<void> {
    const { own, keyring, roster } = this.#ports;
    await own.refresh();
    if (action === "done") {
      if (!this.status(caller).checklist.some((item) => item.id === id)) {
        throw new SkyringError("not_found", "Cannot find that step among the open ones");
      }
      return void await own.changeIfThere(revocationRecords, {
        id: roster()?.revocation?.publicKey ?? "",
        edit: (known) => ({ ...known, open: known.open.filter((item) => item !== id) }),
      });
    }
    const credential = this.#pausedFor(caller).find(({ row }) => row.id === id);
    if (credential === undefined) {
      throw new SkyringError("not_found", "Cannot find a paused link or key with that ID");
    }
    if (action === "discard") return await credential.discard();
    if (!credential.row.mayKeep) {
      const text =
        "Cannot keep an admin's key: whoever has the disk could use it to rejoin the pool";
      throw new SkyringError("forbidden", text);
    }
    const retired = keyring.revocation()?.retired;
    await credential.carryOver(
      retired?.find(({ access }) => hasMarkOf(credential.marks, [access])),
    );
  }

  #isOverdue(id: string | undefined): boolean {
    const { own, now } = this.#ports;
    const isWaiting = id !== undefined && revocationProgress(own, id) === undefined;
    this.#waitingSince = isWaiting ? this.#waitingSince ?? now() : undefined;
    return now() - (this.#waitingSince ?? Infinity) >= takeoverMs;
  }

  #pausedFor({ role, id, isLimited }: Caller): readonly KeyedCredential[] {
    const at = this.#ports.now();
    if (this.#paused === undefined || at - this.#paused.at > pausedCacheMs) {
      const list = listKeyedCredentials(this.#ports).filter((one) => this.#isPaused(one));
      this.#paused = { list, at };
    }
    if (role === "admin") return this.#paused.list;
    return isLimited || id === undefined
      ? []
      : this.#paused.list.filter(({ ownerId }) => ownerId === id);
  }

  #isPaused({ row, isPaused = false, marks }: KeyedCredential): boolean {
    return row.kind === "user-key" ? isPaused : hasMarkOf(marks, this.#ports.keyring.retiredKeys());
  }
}

function described(items: readonly ChecklistItem[]): RevocationStatus["checklist"] {
  return items.map((id) => ({ id, action: checklistActions[id] }));
}

function rowOf({ row, madeAt }: KeyedCredential): CredentialRow {
  return { ...row, createdAt: madeAt };
}
