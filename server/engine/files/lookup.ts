// Finds where a key belongs. A lookup on the Chord ring leads to the node at its position, and that
// node names the owners. For content, the present holders are found, too. A key is a CID or a file
// name. The record and the content of a file are in different slots.

import { toHex } from "../../../shared/base/hash.ts";
import { asSlot, type Cid, type NodeId, type Slot } from "../../../shared/base/ids.ts";
import { decidersUsual, replicasMax } from "../../../shared/base/limits.ts";
import { decodeCurrent } from "../../../shared/files/file_entry.ts";
import { fileKey } from "../../../shared/files/file_record.ts";
import { isSecretName } from "../../../shared/names/own_names.ts";
import { digestOf } from "../../../shared/blocks/cid.ts";
import { holdersWanted, needOf, shardIdsOf, storedIdOf } from "../../../shared/blocks/shard_id.ts";
import type { Formed } from "../../../shared/upkeep/policies/form.ts";
import type { Found, Hop } from "../../../shared/cluster/chord/find_owner.ts";
import { digestOfKey, slotOfPosition } from "../../../shared/cluster/ring/slot.ts";
import type { Catalog } from "../names/catalog.ts";
import { type HoldersPorts, sourcesOf } from "../blocks/holders.ts";

/** A slot and its owners, in order. */
export interface PlaceInRing {
  readonly slot: number;
  readonly owners: readonly NodeId[];
  /** The nodes that the lookup asked, beginning with this one. */
  readonly path: readonly Hop[];
  /** The node at or after the key's position on the ring; null if the lookup failed. */
  readonly node: NodeId | null;
}

/** The place of some content, and the nodes that have just said that they hold it. */
export interface ContentPlace extends PlaceInRing {
  readonly cid: Cid;
  readonly replicas: number;
  readonly holders: readonly NodeId[];
}

export interface Lookup extends PlaceInRing {
  readonly key: string;
  readonly kind: "block" | "file";
  /**
   * The place of the block, or of the root of the file with that name; null without such a file.
   */
  readonly content: ContentPlace | null;
}

export interface LookupPorts extends HoldersPorts {
  readonly catalog: Catalog;
  /** The number of copies of a block that no file here references. */
  readonly replicas: number;
  readonly replicasOf: (cid: Cid) => number;
  /** Caches the rows that `replicasOf` reads, so that it does not block on the disk. */
  readonly preloadReplicas?: (cids: readonly Cid[]) => Promise<unknown> | undefined;
  /** Whether this node has a roster. Without one it knows only what the ring says. */
  readonly hasRoster: () => boolean;
  /** Undefined while the voters of a name are the first owners of its slot. */
  readonly votersOf: (slot: Slot) => readonly NodeId[] | undefined;
  readonly findOwner: (position: bigint) => Promise<Found>;
}

/** Looks up a key. `cid` is the key as a CID, if it is one. @throws never */
export async function lookup(
  ports: LookupPorts,
  { key, cid }: { readonly key: string; readonly cid: Cid | undefined },
): Promise<Lookup> {
  if (cid !== undefined) {
    await ports.preloadReplicas?.([cid, ...shardIdsOf(cid)]);
    const content = await contentPlace(ports, { cid, ...formOfBlock(ports, cid) });
    return { ...content, key, kind: "block", content };
  }
  const record = fileKey(key);
  const body = isSecretName(key) ? undefined : ports.catalog.get(record)?.value.body;
  const file = body === undefined ? undefined : decodeCurrent(body);
  const content = file === undefined ? null : await contentPlace(ports, file);
  const place = await placeOf(ports, digestOfKey(record), decidersUsual);
  const owners = ports.votersOf(asSlot(place.slot)) ?? place.owners;
  return { key, kind: "file", ...place, owners, content };
}

/** The form in which files use a block, as far as this node knows. */
function formOfBlock({ replicasOf, replicas }: LookupPorts, cid: Cid): Formed {
  const id = [cid, ...shardIdsOf(cid)].find((one) => replicasOf(one) > 0);
  return id === undefined ? { replicas } : { need: needOf(id), replicas: replicasOf(id) };
}

async function contentPlace(
  ports: LookupPorts,
  { cid, replicas, need = 1 }: Formed & { readonly cid: Cid },
): Promise<ContentPlace> {
  const [holders = []] = ports.hasRoster() ? await sourcesOf(ports, [cid]) : [];
  const owners = holdersWanted(storedIdOf(cid, need), replicas);
  return { cid, replicas, ...await placeOf(ports, digestOf(cid), owners), holders };
}

async function placeOf(
  { ring, findOwner, hasRoster }: LookupPorts,
  digest: Uint8Array,
  replicas: number,
): Promise<PlaceInRing> {
  const position = BigInt(`0x${toHex(digest)}`);
  const { keepers, hops, owner } = await findOwner(position);
  const slot = slotOfPosition(position);
  // While the ring is broken, the roster still says who owns what.
  const known = (keepers.length === 0 || replicas > replicasMax) && hasRoster()
    ? ring.placement().ownersOf(slot, replicas)
    : keepers;
  return { slot, owners: known.slice(0, replicas), path: hops, node: owner?.peer ?? null };
}
