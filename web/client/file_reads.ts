// Opens a file for reading: whole or a range, checked against its CID, and decrypted if asked.

import { fileApi } from "../../shared/api/endpoints/file_endpoints.ts";
import { ipfsApi } from "../../shared/api/endpoints/ipfs_endpoints.ts";
import { only } from "../../shared/base/bytes.ts";
import { hasCode, isSkyringError, SkyringError, undefinedIf } from "../../shared/base/errors.ts";
import { streamOf } from "../../shared/peer/byte_stream.ts";
import { pathFor } from "./api_call.ts";
import type { CallOptions, Connection } from "./connection.ts";
import { changedDownload, type OldCopy } from "./changed_leaves.ts";
import { checkedDownload, verifiedSize } from "./checked_download.ts";
import { type Download, downloadedBytes, type DownloadPace, type Part } from "./download.ts";
import type { DecryptWith } from "./encryption.ts";
import { type Doubts, doubtsOf } from "./file_info.ts";
import type { Keyring } from "./keyring.ts";
import { bytesIn, type Progress } from "./sent_body.ts";

/** A header for some hundred recipients fits. Small files come whole with it. */
const beginningBytes = 64 * 1024;

/** Which bytes of a file to get: [start, end), by default all. */
export interface GetOptions extends CallOptions {
  /** The offset of the first byte. It cannot be negative. */
  readonly start?: number | undefined;
  /** The offset after the last byte. It may be past the end of the file. */
  readonly end?: number | undefined;
  /** If the file has another version now, the whole file comes, from byte 0. */
  readonly cid?: string | undefined;
  /** The id of a version that the file's bucket keeps. Default: the present one. */
  readonly versionId?: string | undefined;
  /** Gets the file as it was at this time, in ms since the epoch. */
  readonly at?: number | undefined;
  readonly onProgress?: Progress | undefined;
  /**
   * Checks all bytes against the CID. Default: true. For a small range, whole blocks of up to 1 MiB
   * are loaded, so a program that reads many ranges may turn this off.
   */
  readonly verify?: boolean | undefined;
  /**
   * Decrypts the content here. Ranges and sizes are then those of the plain content. A client with
   * a `nameSecret` decrypts with that by default; `false` returns the content as it is stored.
   */
  readonly decrypt?: DecryptWith | false | undefined;
  /**
   * An earlier copy of the file. Blocks that it has at the same offset are not downloaded. All
   * bytes are then checked. It does nothing with `decrypt`.
   */
  readonly old?: OldCopy | undefined;
  /** Requests the content in ranges, each when this permits it. Not with `decrypt`. */
  readonly pace?: DownloadPace | undefined;
}

/** An opened file. Read its `body`, or all of it with one of the methods, but only once. */
export interface FileContent extends Doubts, Part {
  readonly cid: string;
  /** The stored media type, or else that of the name. */
  readonly type: string;
  readonly body: ReadableStream<Uint8Array>;
  bytes(): Promise<Uint8Array>;
  text(): Promise<string>;
}

/** Opens the file that nodes know by `name`, and resolves before its content has come. */
export async function openFile(
  connection: Connection,
  name: string,
  options: Omit<GetOptions, "decrypt"> = {},
): Promise<FileContent> {
  const {
    start = 0,
    end,
    cid,
    onProgress,
    verify = true,
    versionId,
    at,
    old,
    pace,
    ...call
  } = options;
  // A proxy that compresses would change the length.
  const headers: Record<string, string> = { "accept-encoding": "identity" };
  // A Range header cannot express an empty range.
  const usesRanges = old !== undefined || pace !== undefined || start === end;
  const hasEnd = end !== undefined && end !== Infinity;
  const range = (start > 0 || hasEnd) && { range: `bytes=${start}-${hasEnd ? end - 1 : ""}` };
  if (cid !== undefined) headers["if-range"] = `"${cid}"`;
  const params = { name };
  const path = pathOf(name, options);
  const get = () => connection.ask("GET", path, { ...call, headers: { ...headers, ...range } });
  // HTTP refuses every range of an empty file, even one from its start.
  const isEmpty = (error: unknown) => start === 0 && hasCode(error, "range_unsatisfiable");
  const first = usesRanges ? undefined : await undefinedIf(isEmpty, get());
  const answer = first ?? await connection.ask("HEAD", path, { ...call, headers });
  const found = /"(.*)"/.exec(answer.headers.get("etag") ?? "")?.[1] ?? "";
  // A proxy may drop the length of a HEAD response, or set it to 0. Any other length is verified
  // with the first block.
  const offered = !first && !Number(answer.headers.get("content-length"))
    ? partIn(await verifiedSize(connection, found, call), {})
    : partOf(answer);
  const part = !first && (cid ?? found) === found ? partIn(offered.size, { start, end }) : offered;
  const versionPath = (versionId ?? at) === undefined
    ? pathFor(fileApi.getFile, { params, query: { version: found } })
    : path;
  const download = { ...call, cid: found, part, onProgress, versionPath, pace };
  const bytes = old
    ? changedDownload(connection, { ...download, old })
    : (verify ? checkedDownload : downloadedBytes)(connection, first, download);
  const type = answer.headers.get("content-type") ?? "";
  return contentOf(streamOf(bytes), { ...part, cid: found, type, ...doubtsOf(answer.headers) });
}

/**
 * The same for an encrypted file. Its ranges and sizes are those of the plain content.
 * @returns undefined if decryption is optional, and the file is not encrypted for these keys
 */
export async function openDecrypted(
  connection: Connection,
  name: string,
  { decrypt, keyring, start, end, cid, onProgress, old: _old, pace: _pace, ...call }: GetOptions & {
    readonly decrypt: DecryptWith;
    readonly keyring: Keyring;
  },
): Promise<FileContent | undefined> {
  const { openSealed } = await import("./encryption.ts");
  // The encryption also shows whether somebody has changed the bytes.
  const file = await openFile(connection, name, { ...call, end: beginningBytes, verify: false });
  const head = await file.bytes();
  const sealed = await openSealed(head, { size: file.size, keys: decrypt, keyring });
  if (sealed === undefined) return undefined;
  const { size } = sealed;
  const isOther = cid !== undefined && cid !== file.cid;
  const part = partIn(size, isOther ? {} : { start, end });
  const chunks = sealed.chunksOf(part);
  const source = chunks.end <= head.length
    ? only(head.subarray(chunks.start, chunks.end))
    : rangeOf(connection, pathOf(name, call), {
      ...call,
      cid: file.cid,
      part: { ...chunks, size: file.size },
    });
  const total = part.end - part.start;
  const plain = counted(sealed.decrypt(source, part), (done) => onProgress?.({ done, total }));
  const { type, stale, copiesUnknown } = file;
  return contentOf(streamOf(plain), { ...part, cid: file.cid, type, stale, copiesUnknown });
}

/** Whether the content with a CID begins as an age file does. */
export async function isEncryptedContent(
  connection: Connection,
  cid: string,
  call: CallOptions,
): Promise<boolean> {
  const start = "age-encryption.org/v1\n";
  const path = pathFor(ipfsApi.getIpfsPath, { params: { path: cid } });
  const headers = { range: `bytes=0-${start.length - 1}` };
  const asked = connection.ask("GET", path, { ...call, headers });
  return (await (await undefinedIf("range_unsatisfiable", asked))?.text())?.startsWith(start) ??
    false;
}

function pathOf(name: string, { versionId, at }: GetOptions): string {
  const query = versionId === undefined ? { at } : { "version-id": versionId };
  return pathFor(fileApi.getFile, { params: { name }, query });
}

/** Reads by name if that still has the content, because a node hashes what it serves by CID. */
async function* rangeOf(
  connection: Connection,
  path: string,
  { cid, part, ...call }: CallOptions & Pick<Download, "cid" | "part">,
): AsyncGenerator<Uint8Array> {
  const headers = { range: `bytes=${part.start}-${part.end - 1}`, "if-range": `"${cid}"` };
  const asked = connection.ask("GET", path, { ...call, headers, patienceMs: 0 });
  const answer = await undefinedIf(isSkyringError, asked);
  const first = answer?.status === 206 ? answer : void await answer?.body?.cancel();
  yield* downloadedBytes(connection, first, { ...call, cid, part });
}

/** HTTP answers an invalid range with the whole file. @throws {SkyringError} bad_request */
export function checkRange({ start = 0, end = Infinity }: GetOptions): void {
  const isOffsets = Number.isSafeInteger(start) && (Number.isSafeInteger(end) || end === Infinity);
  if (isOffsets && start >= 0 && start <= end) return;
  const text = `Cannot read from ${start} to ${end}: use whole numbers, with 0 <= start <= end`;
  throw new SkyringError("bad_request", text);
}

/** The requested bytes of a file. @throws {SkyringError} range_unsatisfiable */
function partIn(size: number, { start = 0, end = Infinity }: GetOptions): Part {
  const isInside = start === end ? start <= size : start < size;
  if (start === 0 || isInside) return { start, end: Math.min(end, size), size };
  const text = `Cannot read that range: the file has ${size} bytes`;
  throw new SkyringError("range_unsatisfiable", text, { data: { size } });
}

async function* counted(
  pieces: AsyncGenerator<Uint8Array>,
  onDone: (done: number) => void,
): AsyncGenerator<Uint8Array> {
  let done = 0;
  for await (const piece of pieces) {
    done += piece.length;
    onDone(done);
    yield piece;
  }
}

/** Which bytes an answer has, from its headers. @throws {SkyringError} bad_message */
function partOf({ status, headers }: Response): Part {
  if (status !== 206) {
    const length = headers.get("content-length");
    const size = Number(length);
    if (length !== null && Number.isSafeInteger(size)) return { start: 0, end: size, size };
  }
  const [, first, last, all] = /^bytes (\d+)-(\d+)\/(\d+)$/.exec(headers.get("content-range") ?? "")
    ?.map(Number) ?? [];
  if (first === undefined || last === undefined || all === undefined) {
    throw new SkyringError("bad_message", "Cannot read the response: it has no Content-Length");
  }
  return { start: first, end: last + 1, size: all };
}

function contentOf(
  body: ReadableStream<Uint8Array>,
  facts: Omit<FileContent, "body" | "bytes" | "text">,
): FileContent {
  const bytes = () => bytesIn(body);
  return { ...facts, body, bytes, text: async () => new TextDecoder().decode(await bytes()) };
}
