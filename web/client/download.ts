// The bytes of a file on their way to the reader. When the connection breaks, another node sends
// the rest, by CID: so it is always the rest of the same version, even if the file has changed.

import { ipfsApi } from "../../shared/api/endpoints/ipfs_endpoints.ts";
import { hasCode, SkyringError } from "../../shared/base/errors.ts";
import type { Cid } from "../../shared/base/ids.ts";
import { unreachable } from "./answer_error.ts";
import { requestFor } from "./api_call.ts";
import type { CallOptions, Connection } from "./connection.ts";
import { livenessOf, readSoon } from "./quiet_watch.ts";
import type { Progress } from "./sent_body.ts";

/** How long a node may send nothing. Milliseconds. */
const quietMs = 60_000;
/** Breaks without a single byte in between, after which the download fails. */
const breaksMax = 4;

/** Bytes [start, end) of a file, and the whole file's size. */
export interface Part {
  readonly start: number;
  readonly end: number;
  readonly size: number;
}

/** Limits a download's rate. Reading slowly would not, because buffers take several megabytes. */
export interface DownloadPace {
  /** The most bytes to request at once. */
  readonly rangeBytes: number;
  /** Resolves when this many bytes may be requested. */
  admit(bytes: number): Promise<void>;
}

/** What to download, and how. */
export interface Download extends CallOptions {
  readonly cid: string;
  readonly part: Part;
  readonly pace?: DownloadPace | undefined;
  readonly onProgress?: Progress | undefined;
  /**
   * Requests the same version by the file's name. A node serves a replaced version to a member by
   * CID only while it remembers having given them that CID.
   */
  readonly versionPath?: string;
  /** Nodes that sent bytes. They are added here, and those that are here are asked last. */
  readonly sources?: Set<string>;
  /** Waits for nodes that do not answer. Default: if a first answer has come. */
  readonly insists?: boolean;
  /** Gives checked blocks, if the caller keeps some. */
  readonly load?: (cid: Cid) => Promise<Uint8Array>;
}

/**
 * Yields a part of the content `cid`. `first` is the answer that began it, if there is one.
 * @throws {SkyringError} when no node can go on
 */
export async function* downloadedBytes(
  connection: Connection,
  first: Response | undefined,
  { cid, part, onProgress, versionPath, pace, ...options }: Download,
): AsyncGenerator<Uint8Array> {
  const { sources = new Set<string>(), insists = (first ?? pace) !== undefined, ...call } = options;
  const total = part.end - part.start;
  const avoided = [...sources];
  let base = "";
  let response = first;
  let done = 0;
  const requestUntil = (end: number) => {
    const range = `bytes=${part.start + done}-${part.start + end - 1}`;
    const ask = { ...call, headers: { range }, insists, except: [base, ...avoided] };
    const request = requestFor(ipfsApi.getIpfsPath, { ...ask, params: { path: cid } });
    return connection.ask(...request).catch((error) => {
      if (versionPath === undefined || !hasCode(error, "not_found")) throw error;
      const headers = { range, "if-range": `"${cid}"` };
      return connection.ask("GET", versionPath, { ...ask, headers });
    });
  };
  for (let breaks = 0; done < total; breaks++) {
    let end = response || !pace ? total : Math.min(total, done + pace.rangeBytes);
    if (pace) await pace.admit(end - done);
    response ??= await requestUntil(end);
    base = connection.baseOf(response);
    sources.add(base);
    // A proxy may ignore the range. Then only slow reading can limit the rate.
    const isWhole = pace && response.status === 200 && done === 0 && total === part.size;
    if (isWhole) end = total;
    else if (response !== first && response.status !== 206) {
      throw unreachable(base, new Error("the node did not send the rest of the file"));
    }
    const before = done;
    const failure = yield* bytesOf(response, {
      signal: call.signal,
      left: end - done,
      pace: isWhole ? pace : undefined,
      onBytes: (count) => {
        done += count;
        onProgress?.({ done, total });
      },
    });
    if (done === total) return;
    if (done > before) breaks = 0;
    if (breaks >= breaksMax) {
      throw unreachable(base, failure ?? new Error("the response was truncated"));
    }
    // Avoid the node only if its response was incomplete.
    if (done === end) base = "";
    response = undefined;
  }
}

/** Yields the bytes of one answer. @returns what broke it, if anything did */
async function* bytesOf(
  response: Response,
  { signal, left, pace, onBytes }: {
    readonly pace: DownloadPace | undefined;
    readonly signal: AbortSignal | undefined;
    readonly left: number;
    readonly onBytes: (count: number) => void;
  },
): AsyncGenerator<Uint8Array, unknown> {
  const reader = response.body?.getReader();
  if (reader === undefined) return undefined;
  const liveness = livenessOf.get(response);
  try {
    for (;;) {
      const read = await readSoon(reader, { signal, quietMs, ...liveness });
      if (read.done) return undefined;
      if (read.value.length > left) {
        throw new SkyringError("bad_message", "Cannot read the file: the node sent too many bytes");
      }
      left -= read.value.length;
      onBytes(read.value.length);
      yield read.value;
      if (pace) await pace.admit(read.value.length);
    }
  } catch (error) {
    signal?.throwIfAborted();
    if (error instanceof SkyringError && !error.retriable) throw error;
    return error;
  } finally {
    // The reader may leave early, and the node then stops sending.
    reader.cancel().catch(() => undefined); // the connection is already broken
  }
}
