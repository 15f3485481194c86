// How many bytes each top folder uses: those that count toward its quota (shared/files/quota.ts),
// and those of its earlier versions and trash. The file index has these totals. Each is read once
// and then adjusted for every catalog change, so an upload does not wait for the index's thread.

import type { Cid } from "../../../../shared/base/ids.ts";
import { decodeEntry } from "../../../../shared/files/file_entry.ts";
import { countedIn, quotaPrefixOf } from "../../../../shared/files/quota.ts";
import { ownFolders } from "../../../../shared/names/own_names.ts";
import type { Catalog, CatalogChange } from "../../names/catalog.ts";

/** The bytes of a top folder. */
export interface Usage {
  bytes: number;
  /** Those of earlier versions and deleted files, which `bytes` leaves out. */
  spareBytes: number;
}

interface Total extends Usage {
  /**
   * The value of FileIndex.generation when this total was read. The total must be reread if this is
   * undefined or no longer matches.
   */
  validAt?: number | undefined;
  /** The usage changes during a pending index query, to be added to the query's result. */
  sinceQuery?: Usage | undefined;
  loading?: Promise<void> | undefined;
}

/** Caches the storage usage of each bucket. Methods throw the same errors as FileIndex. */
export class BucketUsage {
  readonly #catalog: Catalog;
  readonly #totals = new Map<string, Total>();

  constructor(catalog: Catalog) {
    this.#catalog = catalog;
    catalog.onChange((changes) => {
      if (this.#totals.size > 0) changes.forEach((change) => this.#adjust(change));
    });
  }

  /** The bytes of a bucket, as this node knows them. `partBytes` are in unfinished uploads. */
  async of(bucket: string): Promise<Usage & { readonly partBytes: number }> {
    const parts = await this.#totalOf(`${ownFolders.uploads}${bucket}/`);
    const { bytes, spareBytes } = await this.#totalOf(`${bucket}/`);
    return { bytes: bytes + parts.bytes, spareBytes, partBytes: parts.bytes };
  }

  /** Whether a rename has left this content under several names of a bucket. */
  isSharedByRename(bucket: string, cid: Cid): Promise<boolean> {
    const query = { prefix: `${bucket}/`, cid };
    const { index } = this.#catalog;
    return index.readComplete([query.prefix], (call) => call("isSharedByRename", query));
  }

  async #totalOf(prefix: string): Promise<Usage> {
    const total = this.#totals.get(prefix) ?? { bytes: 0, spareBytes: 0 };
    this.#totals.set(prefix, total);
    if (total.loading) await total.loading;
    if (total.loading || total.validAt !== this.#catalog.index.generation) {
      await (total.loading ??= this.#load(prefix, total));
    }
    return total;
  }

  async #load(prefix: string, total: Total): Promise<void> {
    try {
      await this.#catalog.index.readComplete([prefix], async (call) => {
        const since = total.sinceQuery = { bytes: 0, spareBytes: 0 };
        total.validAt = this.#catalog.index.generation;
        const { bytes, spareBytes } = await call("readUsage", prefix);
        [total.bytes, total.spareBytes] = [bytes + since.bytes, spareBytes + since.spareBytes];
      });
    } catch (error) {
      total.validAt = undefined;
      throw error;
    } finally {
      total.sinceQuery = total.loading = undefined;
    }
  }

  #adjust({ entry: { key, value }, before }: CatalogChange): void {
    const total = key.kind === "file" && this.#totals.get(quotaPrefixOf(key.name) ?? "");
    if (!total) return;
    const [old, next] = [countedIn(decodeEntry(before?.value)), countedIn(decodeEntry(value))];
    // After a rename, two names can share content that counts toward the quota only once. Removing
    // one name may then free nothing. So do not lower the cached usage; mark it as outdated, and
    // the next read gets the exact value from the index.
    const isExact = old.renamed.length + next.renamed.length === 0;
    if (!isExact) total.validAt = undefined;
    for (const usage of total.sinceQuery ? [total, total.sinceQuery] : [total]) {
      usage.bytes += Math.max(isExact ? -Infinity : 0, next.bytes - old.bytes);
      usage.spareBytes += next.spareBytes - old.spareBytes;
    }
  }
}
