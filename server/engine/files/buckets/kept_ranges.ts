// Completes a part of an upload with ranges of the version that it replaces, the base, so that a
// client sends only what has changed. The result is stored like any other part. That costs CPU
// time, but erasure codes and quotas need no special case, and lost blocks are noticed.
//
// Invariant: the base is the current version of the upload's own name, opened with the caller's
// permissions. The CID in a request is only a condition, so knowing a hash gives access to nothing.

import { isRefusal, SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { ByteSource } from "../../../../shared/blocks/checked_content.ts";
import type { OpenFile } from "../read_results.ts";
import type { PushOptions } from "../write_options.ts";
import type { Pool } from "../pool.ts";

/** Ranges [start, end) of a part, in order, that equal the same place of the version `cid`. */
export interface KeptRanges {
  readonly cid: string;
  readonly ranges: readonly { readonly start: number; readonly end: number }[];
}

interface Bytes extends Pick<PushOptions, "contentLength" | "digests" | "signal"> {
  readonly bytes: AsyncIterable<Uint8Array>;
}

interface ShortPart extends Bytes {
  readonly name: string;
  readonly base: KeptRanges;
  /** Where the part starts in the file, and where this request starts in the part. */
  readonly offset: number;
  readonly start: number;
}

/** The current version of a name; undefined unless the caller may read it. */
export async function describeBase(
  pool: Pool,
  name: string,
): Promise<{ readonly cid: string; readonly size: number } | undefined> {
  const info = (await openBase(pool, name))?.info;
  return info && { cid: info.cid, size: info.size };
}

/**
 * The request with its kept ranges filled in. Its own bytes fill the gaps, and the rest follows.
 * @throws {SkyringError} bad_request; precondition_failed if the base is not as named
 */
export async function withKeptRanges<Part extends ShortPart>(
  pool: Pool,
  part: Part,
): Promise<Part> {
  // Some clients declare no length for an empty body.
  const { name, base: { cid, ranges }, offset, contentLength = 0, signal } = part;
  const file = await openBase(pool, name);
  if (file?.info.cid !== cid) {
    const text = `Cannot reuse ranges of ${cid}: it is not a current version that you can read`;
    throw new SkyringError("precondition_failed", text, { data: { base: cid } });
  }
  let [end, gaps] = [part.start, 0];
  for (const range of ranges) {
    if (range.start < end || range.end <= range.start || offset + range.end > file.info.size) {
      throw badRanges(
        "they must be in ascending order, after the bytes already uploaded, and within " +
          "the base file",
      );
    }
    [end, gaps] = [range.end, gaps + range.start - end];
  }
  if (contentLength < gaps) {
    throw badRanges(`expected a Content-Length of at least ${gaps}`);
  }
  if (part.digests?.length) {
    throw badRanges("they cannot be combined with a digest header; verify the part's CID instead");
  }
  async function* bytes(base: OpenFile): AsyncGenerator<Uint8Array> {
    const source = new ByteSource(part.bytes);
    let at = part.start;
    try {
      for (const { start, end } of ranges) {
        yield* source.pieces(start - at);
        yield* base.read({ start: offset + start, end: offset + end }, signal);
        at = end;
      }
      yield* source.pieces(contentLength - gaps);
    } finally {
      await source.stop();
    }
  }
  return { ...part, bytes: bytes(file), contentLength: end - part.start + contentLength - gaps };
}

/** A missing file and a forbidden one look the same, since a key may write where it cannot read. */
async function openBase(pool: Pool, name: string): Promise<OpenFile | undefined> {
  return await undefinedIf(isRefusal, pool.open(name, { stale: true }));
}

function badRanges(why: string): SkyringError {
  return new SkyringError("bad_request", `Cannot reuse those ranges: ${why}`);
}
