// Reads members and proofs from the list of a complete set. Each proof needs one page for each
// 1,024-fold of members, so two for a million. The last pages stay in memory, because who reads one
// member mostly reads its neighbours too.

import { assert } from "../../../../shared/base/assert.ts";
import { joined } from "../../../../shared/base/bytes.ts";
import { setPagesKept } from "../../../../shared/base/limits.ts";
import { RecentMap } from "../../../../shared/base/recent_map.ts";
import {
  type HashPlace,
  indexBytes,
  indexLevels,
  memberRange,
  proofHashes,
} from "../../../../shared/files/sets/set_index.ts";
import type { CompleteSet } from "../../../../shared/files/sets/set_record.ts";
import { hashBytes } from "../../../../shared/files/merkle/tree.ts";
import { type OpenDag, openDag, type PullPorts } from "../../blocks/pull.ts";

/** A member in the list: its bytes [start, end), its leaf hash, and the siblings up to the root. */
export interface FoundMember {
  readonly dag: OpenDag;
  readonly start: number;
  readonly end: number;
  readonly leaf: Uint8Array;
  readonly path: readonly Uint8Array[];
}

/** Reads lists of sets. Methods throw as openDag(). */
export class SetReader {
  readonly #ports: PullPorts;
  readonly #pages = new RecentMap<string, Promise<Uint8Array>>(setPagesKept);

  constructor(ports: PullPorts) {
    this.#ports = ports;
  }

  /** Finds a member without reading its content, or any other member. */
  async find(
    { count, replicas, list }: CompleteSet,
    index: number,
    signal?: AbortSignal,
  ): Promise<FoundMember> {
    const dag = await openDag(this.#ports, list.cid, { replicas, signal });
    const indexStart = list.size - indexBytes(indexLevels(count));
    const places = proofHashes(index, count);
    const pageOf = (place: HashPlace) => {
      return this.#page(dag, { start: indexStart + place.page, bytes: place.pageBytes });
    };
    const [own, ...path] = await Promise.all([places.leaf, ...places.path].map(async (place) => {
      return { page: await pageOf(place), at: place.at };
    }));
    assert(own !== undefined, "the first page is the member's own");
    const hashAt = ({ page, at }: typeof own) => page.slice(at, at + hashBytes);
    const range = memberRange(own.page, { index, count });
    return { dag, ...range, leaf: hashAt(own), path: path.map(hashAt) };
  }

  #page(
    dag: OpenDag,
    { start, bytes }: { readonly start: number; readonly bytes: number },
  ): Promise<Uint8Array> {
    const key = `${dag.root} ${start}`;
    const page = this.#pages.get(key) ??
      Array.fromAsync(dag.read({ start, end: start + bytes })).then(joined);
    this.#pages.set(key, page);
    // A page that could not be read is read again by the next caller.
    page.catch(() => this.#pages.get(key) === page && this.#pages.delete(key));
    return page;
  }
}
