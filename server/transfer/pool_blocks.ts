// Fetches checked blocks from a pool. Small ones that are wanted at the same time share a request.

import { Buffer } from "node:buffer";
import { blockBatch } from "../../shared/api/backup_answers.ts";
import { backupApi } from "../../shared/api/endpoints/backup_endpoints.ts";
import { blockApi } from "../../shared/api/endpoints/block_endpoints.ts";
import { hasCode, SkyringError } from "../../shared/base/errors.ts";
import type { Cid } from "../../shared/base/ids.ts";
import { requestFor } from "../../web/client/api_call.ts";
import type { SkyringClient } from "../../web/client/skyring_client.ts";
import { matches } from "../engine/blocks/store/verified_store.ts";
import { Batches } from "../platform/work/batches.ts";
import { Semaphore } from "../platform/work/semaphore.ts";

/** The node works on one batch while this process works on the other. */
const lanes = 2;
const singlesAtOnce = 8;

/** The blocks of a pool. */
export class PoolBlocks {
  readonly #client: SkyringClient;
  readonly #batches = new Batches((_, cids: readonly Cid[]) => this.#fetchBatch(cids), {
    batchMax: blockBatch.blocksMax,
  });
  readonly #singles = new Semaphore(() => singlesAtOnce);
  #asked = 0;
  #hasBatches = true;

  constructor(client: SkyringClient) {
    this.#client = client;
  }

  /** `size` is 0 if it is not known. @throws {SkyringError} bad_block, and as the client */
  async fetch(cid: Cid, size: number): Promise<Uint8Array> {
    const small = await this.fetchSmall(cid, size);
    if (small !== undefined) return small;
    // Only the request for one block tells why the pool cannot give it.
    return await this.#singles.run(async () => {
      const answer = await this.#client.request(
        ...requestFor(blockApi.getBlock, { params: { cid } }),
      );
      const bytes = new Uint8Array(await answer.arrayBuffer());
      if (matches(cid, bytes)) return bytes;
      throw new SkyringError(
        "bad_block",
        `Cannot use block ${cid}: its content does not match its hash`,
      );
    });
  }

  /** @returns undefined if the block needs a request of its own @throws as the client */
  async fetchSmall(cid: Cid, size: number): Promise<Uint8Array | undefined> {
    if (!this.#hasBatches || size > blockBatch.blockBytesMax) return undefined;
    const lane = Math.floor(this.#asked++ / blockBatch.blocksMax) % lanes;
    const bytes = (await this.#batches.add(String(lane), cid)).get(cid);
    return bytes !== undefined && matches(cid, bytes) ? bytes : undefined;
  }

  async #fetchBatch(cids: readonly Cid[]): Promise<ReadonlyMap<Cid, Uint8Array>> {
    const found = new Map<Cid, Uint8Array>();
    try {
      const asking = { json: { cids }, isRepeatable: true };
      const answer = await this.#client.request(...requestFor(backupApi.readBackupBlocks, asking));
      const bytes = Buffer.from(await answer.arrayBuffer());
      let at = 0;
      for (const cid of cids) {
        if (at + 4 > bytes.length) break;
        const end = at + 4 + bytes.readUInt32BE(at);
        found.set(cid, bytes.subarray(at + 4, end));
        at = end;
      }
    } catch (error) {
      if (!hasCode(error, "forbidden")) throw error;
      this.#hasBatches = false;
    }
    return found;
  }
}
