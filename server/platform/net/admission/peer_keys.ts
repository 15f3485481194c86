// Decides which pool keys admit which peer (CONSENSUS.md V3, V4). After a revocation, a retired key
// admits only the survivors, so that one that was offline can fetch the roster with the new secret.

import type { NodeId } from "../../../../shared/base/ids.ts";
import type { SecretOffer, Speaks } from "../../../../shared/peer/speech.ts";
import { type GroupKeys, includesKey } from "./group_keys.ts";

/** What a peer showed in its handshake. */
interface Shown {
  readonly key?: Uint8Array | undefined;
  readonly speaks?: Pick<Speaks, "generation"> | undefined;
}

/** A handshake between two nodes that have no secret in common. */
export interface FailedHandshake {
  readonly peer: NodeId;
  readonly speaks: Speaks | undefined;
}

/** Passes a pool's first secret between its members. */
export interface Handover {
  offerFor(peer: NodeId): SecretOffer | undefined;
  /** Takes the peer's offer, if any. True if a later handshake should succeed. Never rejects. */
  resolve(handshake: FailedHandshake): Promise<boolean>;
}

interface RevokedKeys {
  readonly generation: number;
  /** Newest first. */
  readonly retired: readonly Uint8Array[];
  readonly survivors: readonly NodeId[];
}

/** One node's keys for admission. */
export class PeerKeys {
  /** Set before the network starts. Tabs and edge nodes have none. */
  handover: Handover | undefined;
  #current: GroupKeys;
  #revoked: RevokedKeys = { generation: 0, retired: [], survivors: [] };
  /** The highest generation that an admitted node has announced. */
  #heard = 0;
  /** For each survivor, how many handshakes have failed for lack of a common key. */
  readonly #refusals = new Map<NodeId, number>();
  #save: (generation: number) => Promise<void> = () => Promise.resolve();
  #saved: Promise<void> = Promise.resolve();

  constructor(keys: GroupKeys) {
    this.#current = keys;
  }

  get current(): GroupKeys {
    return this.#current;
  }

  /** Applies a new secret. The caller then closes the connections that allows() rejects. */
  replace(current: GroupKeys, revoked: RevokedKeys): void {
    this.#current = current;
    this.#revoked = revoked;
    this.#refusals.clear();
  }

  /** The keys for a handshake with this peer, and the generation to announce to it. */
  forPeer(peer: NodeId): GroupKeys & { readonly generation: number } {
    const { generation, retired, survivors } = this.#revoked;
    if (!survivors.includes(peer)) return { ...this.#current, generation: 0 };
    // A dial offers only the first two keys, so each refusal brings another one to the front.
    const all = [...this.#current.proofs, ...retired];
    const second = 1 + (this.#refusals.get(peer) ?? 0) % Math.max(1, all.length - 1);
    const proofs = [...all.slice(0, 1), ...all.slice(second), ...all.slice(1, second)];
    return { ...this.#current, proofs, generation };
  }

  /** Notes that a peer has none of the offered keys. It may have missed several revocations. */
  noteRefusal(peer: NodeId): void {
    if (!this.#revoked.survivors.includes(peer)) return;
    this.#refusals.set(peer, (this.#refusals.get(peer) ?? 0) + 1);
  }

  /** Restores the generation that an earlier start has heard of. `save` must not reject. */
  resume(heard: number, save: (generation: number) => Promise<void>): void {
    this.#heard = heard;
    this.#save = save;
  }

  /** Notes a node's generation. Returns true if this node has missed a revocation. */
  hear({ speaks }: Shown): boolean {
    const { generation = 0 } = speaks ?? {};
    if (generation > Math.max(this.#heard, this.#revoked.generation)) {
      this.#heard = generation;
      this.#saved = this.#saved.then(() => this.#save(generation));
    }
    return this.#isBehind();
  }

  /** Resolves once a restart would remember what hear() has noted. */
  saved(): Promise<void> {
    return this.#saved;
  }

  /** Whether a peer that has completed its handshake may be connected now. */
  allows(peer: NodeId, { key, speaks }: Shown): boolean {
    // Until this node has the roster, any peer without the new secret may be the revoked one.
    if (this.#isBehind() && (speaks?.generation ?? 0) < this.#heard) return false;
    if (key === undefined) return this.#current.proofs.length === 0;
    return includesKey(this.forPeer(peer).proofs, key);
  }

  #isBehind(): boolean {
    return this.#heard > this.#revoked.generation;
  }
}
