// Spreads the secret that an upgraded node generated for a pool that had none (CONSENSUS.md V8).
// Each holder offers it in its handshakes with the members of that time, encrypted to their
// identities. That handshake fails; the member stores the secret, and the next one succeeds. This
// needs no quorum, and reaches a member whenever it returns.
//
// Invariants: only a generated secret is offered, and only to those members. A secret is stored
// before it is used. A secret from a flag, an invitation or a revocation is never replaced.

import type { NodeId } from "../../../../shared/base/ids.ts";
import { rosterMembersMax } from "../../../../shared/base/limits.ts";
import { RecentMap } from "../../../../shared/base/recent_map.ts";
import { majority } from "../../../../shared/cluster/consensus/roster_change.ts";
import {
  type GeneratedSecret,
  replacesSecret,
} from "../../../../shared/cluster/membership/secret_rank.ts";
import type { Roster } from "../../../../shared/cluster/ring/roster.ts";
import type { SecretOffer } from "../../../../shared/peer/speech.ts";
import { markNewSecret } from "../../../platform/disk/first_secret.ts";
import {
  type HeldSecret,
  readGeneratedSecret,
  storeGeneratedSecret,
} from "../../../platform/disk/generated_secret.ts";
import { deriveGroupKeys } from "../../../platform/net/admission/group_keys.ts";
import type { Host } from "../../../platform/net/host/host.ts";
import type { FailedHandshake, Handover } from "../../../platform/net/admission/peer_keys.ts";
import type { Log } from "../../../platform/work/log.ts";
import { Semaphore } from "../../../platform/work/semaphore.ts";
import type { Keyring } from "./keyring.ts";
import { openOffer, type Recipient, sealOffer } from "./sealed_secrets.ts";

/** A hand-over takes about a second. After this time, a failed handshake counts as a refusal. */
const handoverMsMax = 10_000;

interface HandoverPorts {
  readonly group: string;
  readonly folder: string;
  readonly self: Recipient;
  readonly keyring: Pick<Keyring, "secrets" | "useFirstSecret">;
  readonly host: Pick<Host, "keys" | "connected">;
  readonly roster: () => Roster | undefined;
  /** Whether a flag, a variable or skyring.json sets this node's secret. */
  readonly isConfigured: boolean;
  /** The generated secret of a peer in the same home, if this node was told to join a pool. */
  readonly neighbourSecret: (peer: NodeId) => Promise<GeneratedSecret | undefined>;
  readonly log: Log;
}

/** One node's part in the hand-over. */
export class SecretHandover implements Handover {
  readonly #ports: HandoverPorts;
  readonly #turn = new Semaphore(() => 1);
  readonly #firstFailures = new RecentMap<NodeId, number>(rosterMembersMax);
  readonly #listeners: (() => void)[] = [];
  #held: HeldSecret | undefined;
  #lastWarning = "";
  #isStopped = false;

  constructor(ports: HandoverPorts) {
    this.#ports = ports;
  }

  /** Call it before the network starts, and so before any node joins with the secret. */
  async open(): Promise<void> {
    const held = await readGeneratedSecret(this.#ports.folder);
    this.#held = held && { ...held, members: held.members ?? this.#memberIds() };
    if (held?.members === undefined) await this.#save();
    this.review();
  }

  /** Calls `listener` when links and keys must be carried over to a new secret. */
  onChange(listener: () => void): void {
    this.#listeners.push(listener);
  }

  /** Notes when a majority of the council uses the secret. Call it when a member has connected. */
  review(): void {
    const { roster, host, self } = this.#ports;
    const [held, council] = [this.#current(), roster()?.council];
    if (this.#isStopped || held === undefined || held.isSettled || council === undefined) return;
    const holders = [self.id, ...host.connected()];
    if (council.filter((id) => holders.includes(id)).length < majority(council.length)) return;
    this.#held = { ...held, isSettled: true };
    void this.#turn.run(() => this.#save());
  }

  /** Resolves once nothing more is written to the data folder. */
  stop(): Promise<void> {
    this.#isStopped = true;
    return this.#turn.run(() => Promise.resolve());
  }

  offerFor(peer: NodeId): SecretOffer | undefined {
    const held = this.#current();
    return held && this.#isRecipient(peer) ? sealOffer(held, peer) : undefined;
  }

  async resolve(handshake: FailedHandshake): Promise<boolean> {
    const { peer, speaks } = handshake;
    const since = this.#firstFailures.getOrCreate(peer, () => performance.now());
    try {
      // A new node may have started before the neighbour that it is to join.
      const isNew = this.#ports.roster() === undefined && this.#current()?.isSettled === false;
      const inherited = isNew ? await this.#ports.neighbourSecret(peer) : undefined;
      if (await this.#turn.run(() => this.#receive(handshake, inherited))) return true;
      const isUnderWay = this.#isRecipient(peer) || speaks?.firstSecret !== undefined;
      return isUnderWay && performance.now() - since < handoverMsMax;
    } catch (error) {
      this.#warn("this node cannot store the pool secret", error);
      return false;
    }
  }

  /** Takes the peer's secret, if it should. @returns whether it did */
  async #receive(
    { peer, speaks }: FailedHandshake,
    inherited: GeneratedSecret | undefined,
  ): Promise<boolean> {
    const { self, isConfigured, roster } = this.#ports;
    const own = this.#current();
    if (isConfigured || own === undefined) return false;
    if (this.#isStopped || roster()?.revocation !== undefined) return false;
    // A node must not abandon the members that have joined with its secret.
    const trustsPeer = this.#isRecipient(peer) &&
      (!own.isSettled || this.#memberIds().every((id) => own.members?.includes(id)));
    const offered = trustsPeer && speaks?.firstSecret && openOffer(speaks.firstSecret, self);
    const better = [offered || undefined, inherited]
      .find((other) => other !== undefined && replacesSecret(other, own));
    if (better === undefined) return false;
    await this.#use(better);
    return true;
  }

  async #use({ secret, madeAt, isSettled }: GeneratedSecret): Promise<void> {
    const { group, folder, keyring, host, roster, log } = this.#ports;
    const keys = await deriveGroupKeys(group, [secret]);
    const members = this.#current()?.members;
    const lineage = roster()?.lineage;
    const mark = lineage === undefined ? undefined : await markNewSecret(folder, {
      at: Date.now(),
      lineage,
      replaced: host.keys.current.proofs,
    });
    const held = { secret, madeAt, isSettled, members };
    await storeGeneratedSecret(folder, held);
    this.#held = held;
    keyring.useFirstSecret(secret, { keys, mark });
    log.info("secret_stored");
    for (const listener of this.#listeners) listener();
  }

  /** The secret in use, if it is the generated one. */
  #current(): HeldSecret | undefined {
    return this.#held?.secret === this.#ports.keyring.secrets()[0] ? this.#held : undefined;
  }

  #isRecipient(peer: NodeId): boolean {
    return this.#current()?.members?.includes(peer) === true &&
      this.#ports.roster()?.lost.includes(peer) !== true;
  }

  #memberIds(): string[] {
    return this.#ports.roster()?.members.map(({ id }) => id) ?? [];
  }

  /** A failure here loses only what the next start works out again. */
  async #save(): Promise<void> {
    const held = this.#current();
    if (held === undefined) return;
    await storeGeneratedSecret(this.#ports.folder, held)
      .catch((error) => this.#warn("this node cannot record who has the pool secret", error));
  }

  /** Handshakes repeat every few seconds, so each warning is logged once. */
  #warn(help: string, error?: unknown): void {
    if (help !== this.#lastWarning) this.#ports.log.warn("secret_handover", { help, error });
    this.#lastWarning = help;
  }
}
