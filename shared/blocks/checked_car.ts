// Reads a CAR whose blocks come depth first, with repetitions. The reader therefore always knows
// which CID comes next, and trusts neither the CAR's header nor the CIDs in it.

import { equals } from "uint8arrays/equals";
import { joined } from "../base/bytes.ts";
import { SkyringError } from "../base/errors.ts";
import type { Cid } from "../base/ids.ts";
import { blockBytesMax } from "../base/limits.ts";
import { ByteSource, type ContentCheck } from "./checked_content.ts";
import { cidBytes, digestOf } from "./cid.ts";
import { readVarint } from "./dag_node.ts";
import { resolvePath } from "./ipfs_path.ts";

/** Enough for the length of the largest block. */
const lengthBytesMax = 3;

/** One CAR. Methods throw {SkyringError} bad_block, short_body, and what its bytes throw. */
export class CheckedCar {
  readonly #source: ByteSource;
  readonly #hash: ContentCheck["hash"];

  constructor(bytes: AsyncIterable<Uint8Array>, hash: ContentCheck["hash"]) {
    this.#source = new ByteSource(bytes);
    this.#hash = hash;
  }

  /**
   * Reads the header, and the blocks that lead from `root` along a path. Call it first.
   * @returns the CID at the path, whose block comes next @throws {SkyringError} also not_found
   */
  async open(root: Cid, segments: readonly string[]): Promise<Cid> {
    await this.#source.take(await this.#length(root));
    const block = async (cid: Cid): Promise<Uint8Array> => joined(await this.next(cid));
    return (await resolvePath(root, { segments, block })).cid;
  }

  /** Reads the next block, in pieces. It must have this CID. */
  async next(cid: Cid): Promise<Uint8Array[]> {
    const length = await this.#length(cid);
    await this.#source.take(cidBytes);
    const pieces = await this.#source.take(length - cidBytes);
    if (!equals(await this.#hash(pieces), digestOf(cid))) throw wrongBytes(cid);
    return pieces;
  }

  /** Abandons the rest. */
  stop(): Promise<void> {
    return this.#source.stop();
  }

  async #length(cid: Cid): Promise<number> {
    const pieces: Uint8Array[] = [];
    while (pieces.length < lengthBytesMax) {
      pieces.push(...await this.#source.take(1));
      const length = readVarint(joined(pieces), { at: 0 });
      if (length === undefined) continue;
      if (length >= cidBytes && length <= cidBytes + blockBytesMax) return length;
      break;
    }
    throw wrongBytes(cid);
  }
}

function wrongBytes(cid: Cid): SkyringError {
  const text = `Cannot verify the data set: the server sent wrong bytes for the block ${cid}`;
  return new SkyringError("bad_block", text, { data: { cid } });
}
