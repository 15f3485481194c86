// The DHT's records of who provides which root. For its own blocks, a member answers without a
// record. Records exist for announcements by others: members of very large groups, and strangers
// under --public. Each kind has a total limit and a limit per peer. Above it, the oldest record is
// dropped.
//
// The library uses this in place of a datastore. A key is `/dht/provider/<multihash in
// base32>/<peer id>`.

import type { kadDHT } from "@libp2p/kad-dht";
import { fromString } from "uint8arrays/from-string";
import type { Cid } from "../../../../shared/base/ids.ts";
import {
  providerRecordLifeMs,
  type RecordLimits,
  recordsOfMembers,
  recordsOfStrangers,
} from "../../../../shared/base/connection_limits.ts";
import { cidOfDigest, digestBytes } from "../../../../shared/blocks/cid.ts";

type Datastore = Parameters<ReturnType<typeof kadDHT>>[0]["datastore"];
type Key = Parameters<Datastore["put"]>[0];

const keyShape = /^\/dht\/provider\/([a-z2-7]+)(?:\/(\w+))?$/;
const sha256Code = 0x12;
/** The library reads a time from each record, but this store decides when one is too old. */
const noTime = new Uint8Array([0]);

export interface ProviderRecordsOptions {
  readonly self: string;
  /** Whether this node has a block. */
  readonly holds: (cid: Cid) => boolean;
  readonly isMember: (peer: string) => boolean;
  /** Whether addresses of a peer are known. Without one, the library fails. */
  readonly isKnown: (peer: string) => Promise<boolean>;
  readonly now: () => number;
}

/** The DHT's records. @throws never */
export function createProviderRecords(options: ProviderRecordsOptions): Datastore {
  const ofMembers = new Records(recordsOfMembers);
  const ofStrangers = new Records(recordsOfStrangers);
  const records: Pick<Datastore, "put" | "get" | "delete" | "query"> = {
    put(key) {
      const [, root, peer] = keyShape.exec(key.toString()) ?? [];
      if (root === undefined || peer === undefined) throw new Error(`Cannot keep ${key}`);
      if (peer === options.self) return key;
      (options.isMember(peer) ? ofMembers : ofStrangers).add(root, { peer, now: options.now() });
      return key;
    },
    get(key) {
      throw Object.assign(new Error(`Cannot find ${key}`), { name: "NotFoundError" });
    },
    delete: () => undefined,
    async *query({ prefix }) {
      const [, root] = keyShape.exec(prefix ?? "") ?? [];
      if (root === undefined) return;
      const now = options.now();
      const own = cidsOf(root).some(options.holds) ? [options.self] : [];
      for (const peer of [...own, ...ofMembers.of(root, now), ...ofStrangers.of(root, now)]) {
        if (!await options.isKnown(peer)) continue;
        yield { key: { toString: () => `${prefix}/${peer}` } as Key, value: noTime };
      }
    },
  };
  return records as Datastore;
}

/** Records with one common limit. */
class Records {
  readonly #limits: RecordLimits;
  /** When each one was announced, by `root/peer`, oldest first. */
  readonly #times = new Map<string, number>();
  readonly #peersOf = new Map<string, Set<string>>();
  /** The roots of each peer, oldest announcement first. */
  readonly #rootsOf = new Map<string, Set<string>>();

  constructor(limits: RecordLimits) {
    this.#limits = limits;
  }

  add(root: string, { peer, now }: { readonly peer: string; readonly now: number }): void {
    this.#drop(root, peer);
    const [oldestOfPeer = ""] = this.#rootsOf.get(peer) ?? [];
    if ((this.#rootsOf.get(peer)?.size ?? 0) >= this.#limits.each) this.#drop(oldestOfPeer, peer);
    const [oldest = ""] = this.#times.keys();
    if (this.#times.size >= this.#limits.all) this.#drop(...oldest.split("/") as [string, string]);
    this.#times.set(`${root}/${peer}`, now);
    this.#peersOf.set(root, (this.#peersOf.get(root) ?? new Set()).add(peer));
    this.#rootsOf.set(peer, (this.#rootsOf.get(peer) ?? new Set()).add(root));
  }

  of(root: string, now: number): string[] {
    const isFresh = (peer: string) =>
      now - (this.#times.get(`${root}/${peer}`) ?? 0) < providerRecordLifeMs;
    return [...this.#peersOf.get(root) ?? []].filter(isFresh);
  }

  #drop(root: string, peer: string): void {
    if (!this.#times.delete(`${root}/${peer}`)) return;
    for (
      const [map, key, item] of [[this.#peersOf, root, peer], [this.#rootsOf, peer, root]] as const
    ) {
      const items = map.get(key);
      items?.delete(item);
      if (items?.size === 0) map.delete(key);
    }
  }
}

/** The CIDs with this hash: a raw block or an inner node. */
function cidsOf(root: string): Cid[] {
  const hash = fromString(root, "base32");
  const isOurs = hash.length === 2 + digestBytes && hash[0] === sha256Code &&
    hash[1] === digestBytes;
  if (!isOurs) return [];
  return [cidOfDigest(hash.subarray(2), "raw"), cidOfDigest(hash.subarray(2), "dag-pb")];
}
