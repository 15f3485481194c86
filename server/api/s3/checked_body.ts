// The body of an upload: frames are taken off, and all sums that the client sent are checked when
// the last byte has come. A wrong one throws there, before anything gets a name.

import { Buffer } from "node:buffer";
import { assert } from "../../../shared/base/assert.ts";
import { nothing } from "../../../shared/base/bytes.ts";
import type { OpenFile } from "../../engine/files/read_results.ts";
import type { MemoryShare } from "../http/request_memory.ts";
import { isSumName, type SumName } from "./checksums.ts";
import { unframed } from "./chunk_frames.ts";
import { type ObjectSum, sumsSent } from "./object_sums.ts";
import { type S3Code, S3Error } from "./s3_error.ts";
import { type Claim, headerOf, type Seal, type WireRequest } from "./signature.ts";
import { sumsHere, type SumThreads } from "./sum_threads.ts";

export interface CheckedBody {
  readonly bytes: AsyncIterable<Uint8Array>;
  /** Bytes of the object; undefined when they come in chunks without a length. */
  readonly length: number | undefined;
  /** MD5 of the bytes as hex; to be called when they have ended. */
  md5(): string;
  /** Their checksum, if one was sent or asked for; to be called when they have ended. */
  sum(): ObjectSum | undefined;
}

interface BodyOptions {
  readonly claim?: Claim | undefined;
  readonly seal?: Seal | undefined;
  readonly share?: MemoryShare | undefined;
  readonly threads?: SumThreads | undefined;
  /** The checksum to compute, whatever the client sent. */
  readonly algorithm?: SumName | undefined;
}

/** Prepares the body of a request. @throws {S3Error} when it can already be refused */
export function checkedBody(
  request: WireRequest & { readonly body: AsyncIterable<Uint8Array> | null },
  { claim, seal, share, threads, algorithm }: BodyOptions,
): CheckedBody {
  const payload = claim?.payload ?? headerOf(request, "x-amz-content-sha256") ?? "";
  const expected = sumsSent(request);
  const announced = digestHeader(headerOf(request, "content-md5"));
  const length = lengthOf(request, payload);
  const source: AsyncIterable<Uint8Array> = request.body ?? nothing();
  const plain = !payload.startsWith("STREAMING-") ? source : unframed(source, {
    seal: payload.startsWith("STREAMING-AWS4") ? seal : undefined,
    share,
    onTrailer(name, value) {
      const sent = name.replace("x-amz-checksum-", "");
      if (isSumName(sent) && expected.has(sent)) expected.set(sent, value);
    },
  });
  const isHashed = /^[0-9a-f]{64}$/.test(payload);
  const summed = summedBytes(plain, {
    algorithms: [...algorithm === undefined ? [] : [algorithm], ...expected.keys()],
    isHashed,
    threads,
    length,
    onEnd: verify,
  });
  function verify(received: number): void {
    if (length !== undefined && received !== length) {
      throw new S3Error(
        "IncompleteBody",
        `Cannot store the body: received ${received} of ${length} bytes`,
      );
    }
    if (announced !== undefined && announced !== summed.md5()) throw wrong("content-md5");
    for (const [name, value] of expected) {
      if (summed.base64Of(name) !== value) throw wrong(`x-amz-checksum-${name}`);
    }
    if (isHashed && Buffer.from(summed.base64Of("sha256"), "base64").toString("hex") !== payload) {
      throw wrong("payload", "XAmzContentSHA256Mismatch");
    }
  }
  return { ...summed, length };
}

/** Bytes that are summed as they pass. The first algorithm gives their checksum. */
export function summedBytes(
  source: AsyncIterable<Uint8Array>,
  { algorithms, isHashed = false, threads, length, onEnd }: Pick<BodyOptions, "threads"> & {
    readonly algorithms: readonly SumName[];
    /** Their SHA-256 is needed, whatever their checksum is. */
    readonly isHashed?: boolean;
    readonly length?: number | undefined;
    /** Gets the byte count once the sums are known. If it throws, reading the bytes fails. */
    readonly onEnd?: (received: number) => void;
  },
): Omit<CheckedBody, "length"> & { base64Of(name: SumName): string } {
  const kinds = [...new Set<SumName>([...algorithms, "md5", isHashed ? "sha256" : "md5"])];
  const values = new Map<string, string>();
  async function* bytes(): AsyncGenerator<Uint8Array, void, void> {
    const sums = threads?.begin(kinds, length) ?? sumsHere(kinds);
    let digests: readonly Uint8Array[];
    let received = 0;
    try {
      for await (const piece of source) {
        received += piece.length;
        await sums.update(piece);
        yield piece;
      }
    } finally {
      digests = await sums.end();
    }
    kinds.forEach((kind, at) =>
      values.set(kind, Buffer.from(digests[at] ?? []).toString("base64"))
    );
    onEnd?.(received);
  }
  const base64Of = (name: string) => {
    const value = values.get(name);
    assert(value !== undefined, "the bytes have ended");
    return value;
  };
  const [algorithm] = algorithms;
  return {
    bytes: bytes(),
    base64Of,
    md5: () => Buffer.from(base64Of("md5"), "base64").toString("hex"),
    sum: () => algorithm && { algorithm, type: "FULL_OBJECT", value: base64Of(algorithm) },
  };
}

/** The checksum of stored content, for which its bytes are read. @throws as Pool.openCid() */
export async function sumOfContent(
  file: OpenFile,
  { algorithm, signal }: { readonly algorithm: SumName; readonly signal: AbortSignal },
): Promise<ObjectSum> {
  const bytes = file.read({ start: 0, end: file.info.size }, signal);
  const summed = summedBytes(bytes, { algorithms: [algorithm] });
  for await (const _ of summed.bytes) continue;
  return { algorithm, type: "FULL_OBJECT", value: summed.base64Of(algorithm) };
}

function lengthOf(request: WireRequest, payload: string): number | undefined {
  const isFramed = payload.startsWith("STREAMING-");
  const name = isFramed ? "x-amz-decoded-content-length" : "content-length";
  const text = headerOf(request, name);
  if (text !== undefined && /^\d{1,15}$/.test(text)) return Number(text);
  const isChunked = headerOf(request, "transfer-encoding") !== undefined;
  if (text === undefined && isChunked && !isFramed) return undefined;
  throw new S3Error("MissingContentLength", `Cannot accept the body: ${name} is required`);
}

/** Content-MD5 as hex. */
function digestHeader(header: string | undefined): string | undefined {
  if (header === undefined) return undefined;
  const digest = Buffer.from(header, "base64");
  if (digest.length === 16) return digest.toString("hex");
  throw new S3Error("InvalidDigest", "Cannot read Content-MD5: it is not 16 bytes in base64");
}

function wrong(name: string, code: S3Code = "BadDigest"): S3Error {
  return new S3Error(code, `Cannot store the body: it does not match ${name}`);
}
