// Finds shards that have a right CRC and a wrong value, as bad memory or a faulty program makes
// them. A holder cannot see that alone. So the scrubber of a slot's first owner fetches all shards
// of a leaf, decodes it, and encodes it again. A pull that meets a wrong shard reports it, too.
//
// Invariant: a holder gives up its shard only after it has decoded the leaf itself. Repair then
// makes the shard anew.

import { spareMax } from "../../../../shared/base/code_limits.ts";
import { undefinedIf } from "../../../../shared/base/errors.ts";
import type { Cid, NodeId } from "../../../../shared/base/ids.ts";
import { lostCidsMax } from "../../../../shared/base/limits.ts";
import { isShardId, needOf } from "../../../../shared/blocks/shard_id.ts";
import type { Roster } from "../../../../shared/cluster/ring/roster.ts";
import { slotOfCid } from "../../../../shared/cluster/ring/slot.ts";
import type { HoldersPorts } from "../../blocks/holders.ts";
import { decodeLeaf, isShardOf } from "../../blocks/shards/coder.ts";
import { fetchShards } from "../../blocks/shards/shard_transfer.ts";
import { isIntact } from "../../blocks/store/verified_store.ts";
import { heldForms, leafOfForms } from "./other_forms.ts";
import type { RepairTalk } from "./repair_talk.ts";

export interface ShardCheckOptions extends HoldersPorts {
  readonly talk: RepairTalk;
  /** Undefined on a renewed node until it has joined. Its scrubber runs before that. */
  readonly roster: () => Roster | undefined;
  /** This node has removed a wrong shard. */
  readonly onWrong: (id: Cid) => void;
}

/** What one check found: wrong shards, and the bytes that it has fetched. */
export interface ShardFindings {
  readonly bad: number;
  readonly bytes: number;
}

/** A pull of a large file may report many at once. The scrubber finds the others. */
const remakesMax = 16;

/** Checks the shards of leaves, and answers members that doubt a shard of this node. */
export class ShardCheck {
  readonly #options: ShardCheckOptions;
  readonly #remaking = new Set<Cid>();
  readonly #undecodable = new Set<Cid>();

  constructor(options: ShardCheckOptions) {
    this.#options = options;
  }

  /** Leaves whose last check found k shards or more, but no k right ones. */
  get undecodable(): ReadonlySet<Cid> {
    return this.#undecodable;
  }

  /** Checks all shards of a leaf, if that is this node's task. @throws as the store */
  async scrub(id: Cid): Promise<ShardFindings> {
    if (!isShardId(id) || !this.#checks(id)) return { bad: 0, bytes: 0 };
    const { wrong, bytes } = await this.#compare(id);
    await Promise.all(wrong.map((holder) => this.doubt(holder, id)));
    return { bad: wrong.length, bytes };
  }

  /** Asks a holder, which may be this node, to check its shard. @throws as the store */
  async doubt(holder: NodeId, id: Cid): Promise<void> {
    const { ring, talk } = this.#options;
    if (holder === ring.self) await this.remake(id);
    else await talk.ask(holder, { kind: "remake", cid: id });
  }

  /** Gives up this node's shard if it is damaged or wrong. @throws as the store */
  async remake(id: Cid): Promise<void> {
    const { store, ring, onWrong } = this.#options;
    // Always read it back: an asker that gets the damaged bytes again takes this node for a liar.
    if (!isShardId(id) || !await undefinedIf("corrupt", isIntact(this.#options, id))) return;
    if (this.#remaking.has(id) || this.#remaking.size >= remakesMax) return;
    this.#remaking.add(id);
    try {
      if (!(await this.#compare(id)).wrong.includes(ring.self)) return;
      if (await store.remove(id)) onWrong(id);
    } finally {
      this.#remaking.delete(id);
    }
  }

  /**
   * Whether this node is the first owner that answers; a full one may lack the shard. A node that
   * calls a leaf undecodable checks it too, since no other node's check takes that back.
   */
  #checks(id: Cid): boolean {
    const { ring, roster } = this.#options;
    if (roster() === undefined) return false;
    if (this.#undecodable.has(id)) return true;
    const owners = ring.placement().ownersOf(slotOfCid(id), needOf(id))
      .filter((one) => ring.isUsable(one));
    const full = ring.fullMembers?.();
    return (owners.find((one) => !full?.has(one)) ?? owners[0]) === ring.self;
  }

  async #compare(id: Cid): Promise<{ readonly wrong: readonly NodeId[]; readonly bytes: number }> {
    const { buffers } = this.#options;
    const { shards: found, isWhole } = await fetchShards(this.#options, id);
    const shards = found.map(({ bytes }) => bytes);
    const leaf = decodeLeaf(id, { shards, buffers }) ?? await this.#inOtherForm(id);
    const wrong = found.filter(({ bytes }) => leaf && !isShardOf({ id, leaf }, bytes));
    const bytes = shards.reduce((sum, shard) => sum + shard.length, 0);
    if (leaf !== undefined) this.#undecodable.delete(id);
    else if (isWhole && shards.length >= needOf(id)) this.#noteUndecodable(id);
    for (const used of leaf === undefined ? shards : [leaf, ...shards]) buffers?.free(used);
    return { wrong: wrong.map(({ holder }) => holder), bytes };
  }

  /** An upload of the file as copies mends a leaf all of whose shards are wrong. */
  async #inOtherForm(id: Cid): Promise<Uint8Array | undefined> {
    const [forms = []] = await heldForms(this.#options, [id]);
    const found = await leafOfForms(this.#options, forms.filter((form) => form.id !== id));
    return found.kind === "leaf" ? found.leaf : undefined;
  }

  /** An owner that is offline may have a right shard. The next check would come only in a week. */
  #noteUndecodable(id: Cid): void {
    const { ring } = this.#options;
    const owners = ring.placement().ownersOf(slotOfCid(id), needOf(id) + spareMax);
    if (this.#undecodable.size >= lostCidsMax || !owners.every((one) => ring.isUsable(one))) return;
    this.#undecodable.add(id);
  }
}
