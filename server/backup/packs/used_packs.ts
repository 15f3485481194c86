// Tracks the packs that a run relies on, so that their object locks can be extended. It also caches
// the packs of each saved file, so that later runs need not look up that file's blocks.
//
// Invariant: a cached file counts only while all its packs exist. PackIndex forgets all files when
// it finds damage, or a block that another computer has copied again.

import type { Cid } from "../../../shared/base/ids.ts";
import type { Content } from "../../../shared/upkeep/replication/contents.ts";
import type { ContentCache, ContentTracker } from "../../engine/upkeep/rescue/backup_port.ts";
import { contentKey } from "./index_tables.ts";
import type { PackIndex } from "./pack_index.ts";

/** The packs of one run. Methods throw as the index. */
export class UsedPacks implements ContentCache {
  readonly #index: PackIndex;
  #lastUsed: number | undefined;

  constructor(index: PackIndex) {
    this.#index = index;
  }

  /** Marks the pack that has a block, and returns its number; undefined if there is none. */
  useBlock(cid: Cid): number | undefined {
    const number = this.#index.packOf(cid);
    if (number !== undefined) this.usePack(number);
    return number;
  }

  usePack(number: number): void {
    if (number === this.#lastUsed) return;
    this.#index.database.run("INSERT OR IGNORE INTO used VALUES (?)", number);
    this.#lastUsed = number;
  }

  isWhole(content: Content): boolean {
    const { database } = this.#index;
    const [whole] = database.all<{ packs: string }>(
      `SELECT packs FROM whole WHERE content = ? AND packs != '[]' AND NOT EXISTS (
         SELECT 1 FROM json_each(packs) LEFT JOIN pack ON number = value AND NOT is_suspect
         WHERE number IS NULL
       )`,
      contentKey(content),
    );
    if (whole === undefined) return false;
    database.run("INSERT OR IGNORE INTO used SELECT value FROM json_each(?)", whole.packs);
    return true;
  }

  track(content: Content): ContentTracker {
    const packs = new Set<number>();
    const lacking = new Set<Cid>();
    return {
      add: (cid) => {
        const number = this.useBlock(cid);
        if (number === undefined) {
          lacking.add(cid);
          return false;
        }
        lacking.delete(cid);
        packs.add(number);
        return true;
      },
      finish: () => {
        if (lacking.size > 0) return;
        const sql = "INSERT OR REPLACE INTO whole VALUES (?, ?)";
        this.#index.database.run(sql, contentKey(content), JSON.stringify([...packs]));
      },
    };
  }
}
