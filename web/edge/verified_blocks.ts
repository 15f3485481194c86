// Splits the bytes of a source into blocks, and checks each against its CID.

import type { ListedBlock } from "../../shared/api/edge_protocol.ts";
import { SkyringError } from "../../shared/base/errors.ts";
import { cidOfDigest } from "../../shared/blocks/cid.ts";
import { type Bytes, free } from "./edge_cache.ts";
import type { FileSource } from "./file_source.ts";

const attemptsMax = 3;

/** Computes SHA-256. */
export type Digest = (bytes: Bytes) => Uint8Array | Promise<Uint8Array>;

/** A block and its bytes, which are valid only until the next block is requested. */
export interface VerifiedBlock extends ListedBlock {
  readonly bytes: Bytes;
}

/**
 * Reads consecutive blocks with one request. A damaged block is requested again, from another node
 * if there is one. @throws {SkyringError} corrupt, and the errors of the source
 */
export async function* readVerified(
  blocks: readonly ListedBlock[],
  { source, digest }: { readonly source: FileSource; readonly digest: Digest },
): AsyncGenerator<VerifiedBlock> {
  const tried = new Set<string>();
  let verified = 0;
  for (let attempt = 0; attempt < attemptsMax; attempt++) {
    const rest = blocks.slice(verified);
    const first = rest[0];
    const last = rest.at(-1);
    if (first === undefined || last === undefined) return;
    const span = first === last ? first : { start: first.start, end: last.end };
    for await (const block of splitIntoBlocks(source.read(span, tried), rest)) {
      if (cidOfDigest(await digest(block.bytes), "raw") !== block.cid) break;
      verified++;
      yield block;
    }
    if (verified === blocks.length) return;
  }
  throw new SkyringError("corrupt", "Cannot read file: a block does not match its CID");
}

async function* splitIntoBlocks(
  chunks: AsyncIterable<Uint8Array>,
  blocks: readonly ListedBlock[],
): AsyncGenerator<VerifiedBlock> {
  const buffer = new Uint8Array(Math.max(0, ...blocks.map(({ start, end }) => end - start)));
  let index = 0;
  let filled = 0;
  try {
    for await (let chunk of chunks) {
      for (let block = blocks[index]; block && chunk.length > 0; block = blocks[index]) {
        const size = block.end - block.start;
        const part = chunk.subarray(0, size - filled);
        buffer.set(part, filled);
        filled += part.length;
        chunk = chunk.subarray(part.length);
        if (filled < size) continue;
        yield { ...block, bytes: buffer.subarray(0, size) };
        filled = 0;
        index++;
      }
    }
  } finally {
    free(buffer);
  }
}
