// Marks the blocks that some runs need, for a prune or a check. Runs share most of their lists and
// files, so each list and each file's content is visited only once.

import type { Cid } from "../../../shared/base/ids.ts";
import { codecOf } from "../../../shared/blocks/cid.ts";
import type { Content } from "../../../shared/upkeep/replication/contents.ts";
import { blocksOf } from "../../engine/blocks/dag_blocks.ts";
import { isDamage, unlessDamaged } from "../../engine/upkeep/rescue/backup_port.ts";
import { allContentsOf } from "../../engine/upkeep/rescue/saved_record.ts";
import { nextTurn } from "../../platform/work/clock.ts";
import { forEachConcurrent } from "../../platform/work/semaphore.ts";
import type { IndexDatabase } from "./index_database.ts";
import { contentKey, ofBlock } from "./index_tables.ts";
import type { PackBackup } from "./pack_backup.ts";
import type { Copy, Pack } from "./pack_index.ts";

const listsAtOnce = 8;
/** Marking rarely waits for the store, but the timer that renews the lock must still run. */
const blocksPerTurn = 4_096;
const packsPerTurn = 4_096;

/** The marks in a backup whose index is loaded. Methods throw as its store and its database. */
export class NeededBlocks {
  readonly #backup: PackBackup;
  readonly #database: IndexDatabase;
  /** For each visited list, how many of its names lack blocks; Infinity if it cannot be read. */
  readonly #lacking = new Map<Cid, number>();
  #walked = 0;

  /** Clears all earlier marks. */
  constructor(backup: PackBackup) {
    this.#backup = backup;
    this.#database = backup.index.database;
    this.#database.exec("DELETE FROM needed; DELETE FROM duplicate; DELETE FROM visited");
  }

  /**
   * Marks every copy of the blocks that these runs need.
   * @returns the damaged runs: they lack more names than they did when they were written
   */
  async mark(runs: readonly number[]): Promise<number[]> {
    const lacking = this.#lacking;
    const damaged: number[] = [];
    for (const at of runs) {
      const run = await unlessDamaged(this.#backup.documentOf(at));
      const lists = run?.records ?? [];
      await forEachConcurrent(lists, listsAtOnce, async (cid) => {
        if (!lacking.has(cid)) lacking.set(cid, await this.#markList(cid));
      });
      const names = lists.reduce((sum, cid) => sum + (lacking.get(cid) ?? 0), 0);
      const lostOwn = run?.own.filter((cid) => !this.#markBlock(cid)) ?? [];
      if (run === undefined || lostOwn.length > 0 || names > run.totals.failed) damaged.push(at);
    }
    return damaged;
  }

  /** The marked blocks that have more than one copy. */
  duplicates(): Iterable<{ readonly cid: Cid }> {
    return this.#database.scan<{ number: number; cid: Cid }>("SELECT * FROM duplicate WHERE true");
  }

  /** Makes one copy's bytes count as unused. */
  unmark({ pack, offset }: Copy): void {
    this.#database.run("DELETE FROM needed WHERE place = ? << 32 | ?", pack.number, offset);
  }

  /** Yields each pack with the size of its marked copies. A sealed block is never empty. */
  async *packs(): AsyncGenerator<Pack & { readonly usedBytes: number }> {
    const sql = `SELECT number, id, at, (
        SELECT total(length) FROM copy
        WHERE place >= number << 32 AND place < (number + 1) << 32 AND +place IN needed
      ) AS usedBytes FROM pack WHERE true`;
    let count = 0;
    for (const pack of this.#database.scan<Pack & { usedBytes: number }>(sql)) {
      yield pack;
      if (++count % packsPerTurn === 0) await nextTurn();
    }
  }

  /** Removes the files that no marked run contains from the cache. */
  forgetOtherContent(): void {
    this.#database.run("DELETE FROM whole WHERE content NOT IN (SELECT content FROM visited)");
  }

  async #markList(list: Cid): Promise<number> {
    let lacking = 0;
    this.#markBlock(list);
    for await (const record of this.#backup.recordsIn([list], () => void (lacking = Infinity))) {
      let isWhole = true;
      for (const content of allContentsOf(record)) {
        if (!await this.#markContent(content)) isWhole = false;
      }
      if (!isWhole) lacking++;
    }
    return lacking;
  }

  /** @returns whether the backup has all its blocks */
  async #markContent(content: Content): Promise<boolean> {
    if (codecOf(content.cid) === "raw") return this.#markBlock(content.cid);
    const key = contentKey(content);
    const sql = "SELECT is_whole AS isWhole FROM visited WHERE content = ?";
    const [visited] = this.#database.all<{ isWhole: number }>(sql, key);
    if (visited !== undefined) return visited.isWhole === 1;
    const isWhole = await this.#markTree(content);
    this.#database.run("INSERT OR IGNORE INTO visited VALUES (?, ?)", key, Number(isWhole));
    return isWhole;
  }

  async #markTree({ cid: root, size }: Content): Promise<boolean> {
    const { reader } = this.#backup;
    let isWhole = true;
    try {
      for await (const { cid } of blocksOf({ root, size }, (cid) => reader.require(cid))) {
        if (!this.#markBlock(cid)) isWhole = false;
        if (++this.#walked % blocksPerTurn === 0) await nextTurn();
      }
    } catch (error) {
      if (!isDamage(error)) throw error;
      return false;
    }
    return isWhole;
  }

  /** @returns whether the backup has it */
  #markBlock(cid: Cid): boolean {
    const database = this.#database;
    const copies = database.all<{ pack: number; offset: number; isUsable: number }>(
      `SELECT place >> 32 AS pack, place & 0xffffffff AS offset,
         place NOT IN bad OR inner IS NOT NULL AS isUsable FROM copy WHERE ${ofBlock}`,
      cid,
    );
    for (const { pack, offset } of copies) {
      database.run("INSERT OR IGNORE INTO needed VALUES (? << 32 | ?)", pack, offset);
    }
    if (copies.length > 1) database.run("INSERT OR IGNORE INTO duplicate (cid) VALUES (?)", cid);
    return copies.some(({ isUsable }) => isUsable === 1);
  }
}
