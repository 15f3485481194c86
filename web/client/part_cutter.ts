// Cuts a body into the parts of an upload, and tells the CID that a node would give a part. The
// body is read once and in order, so this works for a pipe and for encrypted content too.

import { keptRangesMax } from "../../shared/api/part_answers.ts";
import { SkyringError } from "../../shared/base/errors.ts";
import { sha256 } from "../../shared/base/hash.ts";
import { KiB } from "../../shared/base/limits.ts";
import { cidOfDigest } from "../../shared/blocks/cid.ts";
import { createDagBuilder } from "../../shared/blocks/dag_builder.ts";
import { linksMaxOf } from "../../shared/blocks/file_layout.ts";
import type { ByteRange } from "./changed_leaves.ts";
import { hashPieces } from "./checked_download.ts";
import { bodyOf, type SentBody } from "./sent_body.ts";

/** Parts are copied into buffers of this size, since a source may fill its own buffer again. */
const pieceBytes = 256 * KiB;

/** Some bytes of a body. */
export interface CutPart {
  readonly pieces: readonly Uint8Array[];
  /** The part's content as a slice of a browser file, not loaded into memory. Replaces `pieces`. */
  readonly blob?: Blob;
  readonly size: number;
  readonly isLast: boolean;
  /** Gives its buffers to later parts. Nobody may read them afterwards. */
  release(): void;
}

/**
 * The parts of a body; an empty body has one. A part is given only after the read that follows it,
 * so a source that fails at its end gives no last part.
 * @throws {SkyringError} short_body for another length than announced; the source's error
 */
export async function* partsOf(body: SentBody, partBytes: number): AsyncGenerator<CutPart> {
  const reader = body.open().getReader();
  let [pieces, size, total]: [Uint8Array[], number, number] = [[], 0, 0];
  const free: Uint8Array[] = [];
  const cut = (isLast: boolean): CutPart => {
    const whole = pieces;
    const filled = whole.map((piece, at) => piece.subarray(0, size - at * pieceBytes));
    return { pieces: filled, size, isLast, release: () => void free.push(...whole.splice(0)) };
  };
  try {
    for (let read = await reader.read(); !read.done; read = await reader.read()) {
      total += read.value.length;
      if (total > (body.size ?? Infinity)) break;
      for (let rest = read.value; rest.length > 0;) {
        if (size === partBytes) {
          yield cut(false);
          [pieces, size] = [[], 0];
        }
        const at = size % pieceBytes;
        if (at === 0) pieces.push(free.pop() ?? new Uint8Array(pieceBytes));
        const taken = rest.subarray(0, Math.min(pieceBytes - at, partBytes - size));
        pieces.at(-1)?.set(taken, at);
        size += taken.length;
        rest = rest.subarray(taken.length);
      }
    }
  } finally {
    reader.cancel().catch(() => undefined); // after a failure nobody reads the rest
  }
  if (total !== (body.size ?? total)) {
    const message = `Cannot send: the body has ${total} bytes, but ${body.size} were declared`;
    throw new SkyringError("short_body", message);
  }
  yield cut(true);
}

/** Splits a file without reading it. The browser sends each slice straight from disk. */
export async function* blobPartsOf(file: Blob, partBytes: number): AsyncGenerator<CutPart> {
  for (let start = 0, isLast = false; !isLast; start += partBytes) {
    const blob = file.slice(start, start + partBytes);
    isLast = start + partBytes >= file.size;
    yield { pieces: [], blob, size: blob.size, isLast, release: () => undefined };
  }
}

/** The bytes [start, end) of a part. They share its buffers. */
export function sliceOf(part: CutPart, start: number, end: number): CutPart {
  const pieces = part.pieces
    .map((piece, at) => {
      const offset = at * pieceBytes;
      return piece.subarray(Math.max(0, start - offset), Math.max(0, end - offset));
    })
    .filter(({ length }) => length > 0);
  const blob = part.blob && { blob: part.blob.slice(start, end) };
  return { ...part, ...blob, pieces, size: Math.min(end, part.size) - start };
}

/** One request for a part. It covers the bytes up to `end`, and leaves out the `kept` ones. */
export interface PartRequest {
  readonly body: CutPart;
  readonly kept: readonly ByteRange[];
  readonly end: number;
}

/** The longest request from `start` on whose body has at most `bytes`. `kept` is in order. */
export function nextRequest(
  part: CutPart,
  { start, bytes, kept: all }: {
    readonly start: number;
    readonly bytes: number;
    readonly kept: readonly ByteRange[];
  },
): PartRequest {
  if (part.blob !== undefined) {
    const end = Math.min(part.size, start + bytes);
    return { body: sliceOf(part, start, end), kept: [], end };
  }
  const [pieces, kept]: [Uint8Array[], ByteRange[]] = [[], []];
  let [end, size] = [start, 0];
  const sendUntil = (offset: number) => {
    const slice = sliceOf(part, end, Math.max(end, Math.min(offset, end + bytes - size)));
    pieces.push(...slice.pieces);
    [end, size] = [end + slice.size, size + slice.size];
    return end >= offset;
  };
  for (const range of [...all.filter((one) => one.end > start), undefined]) {
    if (!sendUntil(range?.start ?? part.size) || range === undefined) break;
    // Neighbours become one range.
    const from = kept.at(-1)?.end === end ? kept.pop()?.start ?? end : end;
    if (kept.length === keptRangesMax) break;
    kept.push({ start: from, end: range.end });
    end = range.end;
  }
  return { body: { ...part, pieces, size }, kept, end };
}

/** A part as the body of a request, which can be sent again. */
export function bodyOfPart({ pieces, size, blob }: CutPart): SentBody {
  if (blob !== undefined) return bodyOf(blob);
  const stream = () => {
    const rest = pieces.values();
    return new ReadableStream<Uint8Array>(
      {
        pull(controller) {
          const { done, value } = rest.next();
          if (done) controller.close();
          else controller.enqueue(value);
        },
      },
      { highWaterMark: 0 },
    );
  };
  return bodyOf({ size, stream });
}

/** The CID of a part that is not empty, in blocks of `chunkBytes`. */
export function cidOfPart(part: CutPart, chunkBytes: number): Promise<string> {
  return cidOfBody(bodyOfPart(part), chunkBytes);
}

/** The CID of a body that is not empty, in blocks of `chunkBytes`. @throws as partsOf() */
export async function cidOfBody(body: SentBody, chunkBytes: number): Promise<string> {
  const dag = createDagBuilder({ linksMax: linksMaxOf(chunkBytes), hash: sha256 });
  for await (const { pieces, size, release } of partsOf(body, chunkBytes)) {
    dag.add({ cid: cidOfDigest(await hashPieces(pieces), "raw"), size });
    release();
  }
  return dag.finish().root;
}
