// Which content a member may have by its CID: that of the files which they may read. A CID is no
// secret, since anybody who guesses a file can compute it. So foreign content gets the same answer
// as content that the pool does not have.
//
// Mostly a CID comes from an answer that this member got a moment ago, and those are remembered.
// All others are looked up in the file index, so a download can continue on another node. A member
// who can only read a file may use its CID and its blocks only while that content is current.

import { hasCode, SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import type { Cid } from "../../../../shared/base/ids.ts";
import { RecentMap } from "../../../../shared/base/recent_map.ts";
import { codecOf, parseCidBytes } from "../../../../shared/blocks/cid.ts";
import { readDagNode } from "../../../../shared/blocks/dag_node.ts";
import { blocksOf } from "../../blocks/dag_blocks.ts";
import type { Pool } from "../../files/pool.ts";
import type { FileRecord } from "../../../../shared/files/file_record.ts";
import { deepFilesKey } from "../../names/index/record_facts.ts";

/** A few pages of a list, or the links of a few inner blocks. */
const rememberedMax = 4_096;

interface ContentPorts extends Pick<Pool, "filesByContent" | "block" | "peek" | "stat" | "open"> {
  /** Whether the member may still read a content of this name after it is replaced or deleted. */
  readonly seesPast: (name: string) => boolean;
}

/** The file whose CID or block a member was told. */
interface Origin {
  readonly name: string;
  readonly cid: string;
  /** Set if it was opened as a version that a bucket keeps, which need not be current. */
  readonly versionId?: string | undefined;
}

/** The content of one member. */
export class ReadableContent {
  readonly #pool: ContentPorts;
  /** Each CID with the file that must still exist, or true if it has no such limit. */
  readonly #known = new RecentMap<string, Origin | true>(rememberedMax);

  /**
   * @param pool `pool.filesByContent` must return only files that the user may read, whereas
   * `pool.block` must read any block without checking permissions
   */
  constructor(pool: ContentPorts) {
    this.#pool = pool;
  }

  /** Remembers the CIDs in an answer that the member was given. */
  note(items: readonly object[]): void {
    for (const item of items) {
      const [cid, name]: unknown[] = [Reflect.get(item, "cid"), Reflect.get(item, "name")];
      if (typeof cid !== "string") continue;
      this.#remember(cid, typeof name === "string" ? { name, cid } : true);
    }
  }

  /** Remembers CIDs that belong to one file. */
  noteWithin({ name, cid, versionId }: Origin, items: readonly { readonly cid: string }[]): void {
    const origin = { name, cid, versionId };
    for (const item of items) this.#remember(item.cid, origin);
  }

  /** Whether the member has been told this CID. Its file may have been withdrawn since. */
  knows(cid: Cid): boolean {
    return this.#known.get(cid) !== undefined;
  }

  /** Whether it is known without a search that the member may have this. @throws as Pool.stat() */
  async allows(cid: Cid): Promise<boolean> {
    const origin = this.#known.get(cid);
    if (typeof origin !== "object") return origin === true;
    const { name, versionId } = origin;
    if ((await this.#pool.peek(name))?.cid === origin.cid) return true;
    // This node's catalog may lag behind the answer that named the CID.
    const read = versionId === undefined
      ? this.#pool.stat(name)
      : this.#pool.open(name, { versionId }).then(({ info }) => info);
    if ((await undefinedIf("not_found", read))?.cid === origin.cid) return true;
    this.#known.delete(cid);
    return false;
  }

  /** Returns the CIDs that belong to files which the member may read. @throws as Pool */
  async among(cids: readonly Cid[]): Promise<ReadonlySet<Cid>> {
    const missing = new Set(cids.filter((cid) => !this.knows(cid)));
    const found = (cid: Cid, file: Origin) =>
      missing.delete(cid) && this.noteWithin(file, [{ cid }]);
    await Promise.all([...missing].map(async (cid) => {
      for await (const { name } of this.#pool.filesByContent([""], cid)) {
        return found(cid, { name, cid });
      }
      return false;
    }));
    const wantsInner = () => [...missing].some((cid) => codecOf(cid) === "dag-pb");
    for await (const file of wantsInner() ? this.#pool.filesByContent([""], deepFilesKey) : []) {
      for (const cid of await this.#innerOf(file)) found(cid, { name: file.name, cid: file.cid });
      if (!wantsInner()) break;
    }
    return new Set(cids.filter((cid) => !missing.has(cid)));
  }

  /**
   * Refuses foreign content. `look` reads the name that most likely has it, or had it.
   * @throws {SkyringError} not_found
   */
  async require(cid: Cid, look?: () => Promise<{ readonly cid: Cid | null }>): Promise<void> {
    if (await this.allows(cid)) return;
    const present = look && await undefinedIf("not_found", look());
    if (present?.cid === cid || (await this.among([cid])).has(cid)) return;
    throw new SkyringError("not_found", `Cannot find ${cid} in your folders`, { data: { cid } });
  }

  /** A block. Who may have it may have those below it. @throws as require() and Pool.block() */
  async block(cid: Cid, signal: AbortSignal | undefined): Promise<Uint8Array> {
    await this.require(cid);
    const origin = this.#known.get(cid);
    const bytes = await this.#pool.block(cid, signal);
    const links = codecOf(cid) === "dag-pb" ? readDagNode(bytes)?.hashes ?? [] : [];
    for (const link of links.map(parseCidBytes)) {
      if (link.ok && origin) this.#remember(link.cid, origin);
    }
    return bytes;
  }

  #remember(cid: string, origin: Origin | true): void {
    const isLasting = origin === true || this.#known.get(cid) === true ||
      this.#pool.seesPast(origin.name);
    this.#known.set(cid, isLasting || origin);
  }

  /** The inner blocks of a file that has more of them than its root. */
  async #innerOf({ cid: root, size }: FileRecord): Promise<readonly Cid[]> {
    const inner: Cid[] = [];
    try {
      for await (const { cid } of blocksOf({ root, size }, (cid) => this.#pool.block(cid))) {
        if (codecOf(cid) === "dag-pb") inner.push(cid);
      }
    } catch (error) {
      // One lost file must not hide the others.
      if (!hasCode(error, "unavailable", "not_found")) throw error;
    }
    return inner;
  }
}
