// Downloads the small files of a folder with few requests. Each is one block, whose CID the listing
// has named. A file that a batch does not deliver is requested by name, which reports the reason.

import { blockBatch } from "../../shared/api/backup_answers.ts";
import { isSkyringError, undefinedIf } from "../../shared/base/errors.ts";
import { codecOf, isCid } from "../../shared/blocks/cid.ts";
import { kindOf } from "../../shared/files/file_attributes.ts";
import type { KnownFile } from "../../web/client/file_info.ts";
import type { SkyringClient } from "../../web/client/skyring_client.ts";
import { Semaphore } from "../platform/work/semaphore.ts";
import { PoolBlocks } from "./pool_blocks.ts";

/** A batch has more files than a process may have open on some systems. */
const writtenAtOnce = 32;

/** The small files of one download. */
export class SmallFiles {
  readonly #blocks: PoolBlocks | undefined;
  readonly #writes = new Semaphore(() => writtenAtOnce);

  constructor(client: SkyringClient, { isUsed }: { readonly isUsed: boolean }) {
    this.#blocks = isUsed ? new PoolBlocks(client) : undefined;
  }

  /** Whether a file shares its request with others. */
  includes(file: KnownFile): boolean {
    return this.#blocks !== undefined && kindOf(file) === "file" && isCid(file.cid) &&
      codecOf(file.cid) === "raw" && file.size <= blockBatch.blockBytesMax;
  }

  /** Calls `write` with the file's verified content, or with nothing if no batch delivered it. */
  async pull<Result>(
    file: KnownFile,
    write: (fetched?: Uint8Array) => Promise<Result>,
  ): Promise<Result> {
    const blocks = this.includes(file) ? this.#blocks : undefined;
    if (blocks === undefined || !isCid(file.cid)) return await write();
    // A batch is a POST, which a proxy or a busy node may refuse although it serves the files.
    const fetched = await undefinedIf(isSkyringError, blocks.fetchSmall(file.cid, file.size));
    return await this.#writes.run(() => write(fetched));
  }
}
