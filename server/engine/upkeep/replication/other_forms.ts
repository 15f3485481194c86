// The slow way to a leaf, when its owners cannot give it as a pull asks for it. Members may still
// have enough shards at foreign points, or hold the leaf in another form: as copies, or under
// another k. Repair and hand-off encode whatever they get in this way.

import { undefinedIf } from "../../../../shared/base/errors.ts";
import type { Cid, NodeId } from "../../../../shared/base/ids.ts";
import { isShardId, needOf, wholeCidOf } from "../../../../shared/blocks/shard_id.ts";
import type { SeenShard } from "../../../../shared/upkeep/replication/shard_rule.ts";
import { formsOf, holdersOf, type HoldersPorts } from "../../blocks/holders.ts";
import { hasShards } from "../../blocks/place.ts";
import { decodeLeaf } from "../../blocks/shards/coder.ts";
import { pointOfShard } from "../../blocks/shards/shard_format.ts";
import { fetchShards } from "../../blocks/shards/shard_transfer.ts";
import { getVerified } from "../../blocks/store/verified_store.ts";

/** A form of a leaf that has enough holders to be read. */
export interface HeldForm {
  readonly id: Cid;
  readonly holders: readonly NodeId[];
}

/** `later`: a holder did not give what it has. `none`: no answering member can help. */
export type FoundLeaf =
  | {
    readonly kind: "leaf";
    readonly leaf: Uint8Array;
    /** The form that gave it, and all shards of that form. */
    readonly from: Cid;
    readonly shards: readonly SeenShard<NodeId>[];
  }
  | { readonly kind: "later" | "none" };

const wantTimeoutMs = 15_000;

/** For each id, the forms that can be read, its own first. @throws as the store */
export async function heldForms(
  ports: HoldersPorts,
  ids: readonly Cid[],
  signal?: AbortSignal,
): Promise<HeldForm[][]> {
  if (!hasShards(ports.ring) || ids.length === 0) return ids.map(() => []);
  const forms = ids.map((id) => [...new Set([id, ...formsOf(ports.ring, wholeCidOf(id))])]);
  const query = { lease: false, anyPoint: true, signal };
  const answers = (await holdersOf(ports, forms.flat(), query)).values();
  return forms.map((some) =>
    some.map((id) => ({ id, holders: answers.next().value ?? [] }))
      .filter(({ id, holders }) => holders.length >= needOf(id))
  );
}

/** The checked leaf from the first form that gives it. @throws as the store */
export async function leafOfForms(
  ports: HoldersPorts,
  forms: readonly HeldForm[],
  signal?: AbortSignal,
): Promise<FoundLeaf> {
  let kind: "later" | "none" = "none";
  for (const form of forms) {
    const found = await (isShardId(form.id) ? decoded : copied)(ports, form, signal);
    if (found.kind === "leaf") return found;
    if (found.kind === "later") kind = "later";
  }
  return { kind };
}

async function decoded(
  ports: HoldersPorts,
  { id, holders }: HeldForm,
  signal?: AbortSignal,
): Promise<FoundLeaf> {
  const { shards: found, isWhole } = await fetchShards(ports, id, { signal });
  const leaf = decodeLeaf(id, { shards: found.map(({ bytes }) => bytes) });
  const shards = found.map(({ holder, bytes }) => ({ holder, point: pointOfShard(bytes) }));
  for (const { bytes } of found) ports.buffers?.free(bytes);
  if (leaf !== undefined) return { kind: "leaf", leaf, from: id, shards };
  return { kind: !isWhole || found.length < holders.length ? "later" : "none" };
}

async function copied(
  { ring, store, exchange }: HoldersPorts,
  { id, holders }: HeldForm,
  signal?: AbortSignal,
): Promise<FoundLeaf> {
  const read = async (holder: NodeId) => {
    if (holder === ring.self) return await undefinedIf("corrupt", getVerified(store, id));
    const outcome = await exchange.want(holder, id, { timeoutMs: wantTimeoutMs, signal });
    return outcome.ok ? outcome.bytes : undefined;
  };
  for (const holder of holders) {
    const leaf = await read(holder);
    if (leaf !== undefined) return { kind: "leaf", leaf, from: id, shards: [] };
  }
  return { kind: "later" };
}
