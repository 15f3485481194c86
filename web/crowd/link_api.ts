// The requests that a crowd's page and openLink() send to the address of a link.

import type { CrowdOrders, CrowdReport, LeafList } from "../../shared/api/crowd_answers.ts";
import { utf8Of } from "../../shared/base/bytes.ts";
import { crowdWaitMsMax } from "../../shared/base/crowd_limits.ts";
import { SkyringError } from "../../shared/base/errors.ts";
import { KiB, MiB } from "../../shared/base/limits.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { errorOfAnswer } from "../client/answer_error.ts";

/** A congested connection may pause for long. A request is retried only after this time. */
const quietMsMax = 30_000;
/** How long a download is retried while no bytes arrive. */
const outageMsMax = 120_000;
const retryPauseMs = 1_000;
/** A test download that ends sooner has mostly measured latency, so a larger one follows. */
const probeMsMin = 500;
const probeBytes = { min: 128 * KiB, max: 8 * MiB, growth: 4, fileShareMax: 1 / 16 } as const;

/** The address of a link's file, without a query. A link's own page has a cookie as password. */
export interface LinkTarget {
  readonly path: string;
  readonly password?: string | undefined;
}

type LinkRequest = Omit<RequestInit, "headers" | "signal"> & {
  readonly headers?: Readonly<Record<string, string>>;
  readonly signal: AbortSignal | undefined;
  /** Reads the body of an error, in place of Response.text(). */
  readonly read?: (response: Response) => Promise<string>;
};

/** The node has answered, and a retry would get the same answer. `cause` says why. */
export class Refusal extends Error {
  readonly status: number;

  constructor(status: number, cause: SkyringError) {
    super(cause.message, { cause });
    this.status = status;
  }
}

/** One version of a file behind a link. */
export class LinkApi {
  readonly cid: string;
  readonly #target: LinkTarget;

  constructor({ cid, ...target }: LinkTarget & { readonly cid: string }) {
    this.cid = cid;
    this.#target = target;
  }

  /** The file's leaves. @throws {Refusal} and errors of the network */
  async leaves(signal: AbortSignal): Promise<LeafList> {
    const list: LeafList = await (await askLink(this.#target, "view=leaves", { signal })).json();
    if (list.cid !== this.cid) throw changedFile();
    return list;
  }

  /** An inner block above the file's byte `offset`. It is not verified. @throws as read() */
  async innerBlock(cid: string, offset: number, signal: AbortSignal): Promise<Uint8Array> {
    const query = `view=inner-block&block=${cid}&offset=${offset}`;
    for (const began = performance.now();; await waitFor(retryPauseMs, signal)) {
      signal.throwIfAborted();
      try {
        const watched = AbortSignal.any([signal, AbortSignal.timeout(quietMsMax)]);
        const response = await askLink(this.#target, query, { signal: watched });
        return new Uint8Array(await response.arrayBuffer());
      } catch (error) {
        if (isFinal(error, began)) throw error;
      }
    }
  }

  /** Sends a report, and waits for orders. @throws {Refusal} and errors of the network */
  async report(report: CrowdReport): Promise<CrowdOrders> {
    const response = await askLink(this.#target, "view=crowd", {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify(report),
      keepalive: report.isLeaving ?? false,
      signal: AbortSignal.timeout(crowdWaitMsMax + quietMsMax),
    });
    return await response.json();
  }

  /**
   * The bytes [start, end) of the file. It resumes after interruptions.
   * @throws {Refusal} and, after a long outage or an abort, the last error of the network
   */
  async *read(
    { start, end }: { readonly start: number; readonly end: number },
    signal: AbortSignal,
  ): AsyncGenerator<Uint8Array> {
    let heardAt = performance.now();
    while (start < end) {
      try {
        for await (const chunk of this.#readOnce({ start, end }, signal)) {
          start += chunk.length;
          yield chunk;
          // Set afterwards, because the time for which the reader pauses is no outage.
          heardAt = performance.now();
        }
      } catch (error) {
        if (signal.aborted || isFinal(error, heardAt)) throw error;
      }
      if (start < end) await waitFor(retryPauseMs, signal);
    }
  }

  /** The node's download rate in bytes per ms, for a file of this size. @throws as read() */
  async measureRate(fileBytes: number, signal: AbortSignal): Promise<number> {
    const bytesMax = Math.min(probeBytes.max, fileBytes * probeBytes.fileShareMax);
    for (let end: number = probeBytes.min;; end *= probeBytes.growth) {
      const began = performance.now();
      for await (const _ of this.read({ start: 0, end }, signal)) continue;
      const ms = performance.now() - began;
      if (ms >= probeMsMin || end * probeBytes.growth > bytesMax) return end / ms;
    }
  }

  async *#readOnce(
    { start, end }: { readonly start: number; readonly end: number },
    outer: AbortSignal,
  ): AsyncGenerator<Uint8Array> {
    outer.throwIfAborted();
    const request = new AbortController();
    const abort = () => request.abort();
    const watched = <Value>(waiting: Promise<Value>) => {
      const timer = setTimeout(abort, quietMsMax);
      return waiting.finally(() => clearTimeout(timer));
    };
    outer.addEventListener("abort", abort);
    try {
      // A node without a quorum would refuse If-Match, so the version is compared here.
      const headers = { range: `bytes=${start}-${end - 1}` };
      const response = await watched(
        askLink(this.#target, "raw=1", { headers, signal: request.signal }),
      );
      if (response.headers.get("etag")?.includes(this.cid) === false) {
        if (!response.headers.has("skyring-stale")) throw changedFile();
        throw new Error("Cannot read the file: the node has an outdated version of it");
      }
      // A proxy may ignore the range, and send the file from its start.
      if (response.status !== 206 && start > 0) {
        const text = "Cannot resume the download: a proxy ignores ranges";
        throw new Refusal(501, new SkyringError("bad_message", text));
      }
      const reader = response.body?.getReader();
      while (reader !== undefined) {
        const { value } = await watched(reader.read());
        if (value === undefined) return;
        yield value;
      }
    } finally {
      outer.removeEventListener("abort", abort);
      abort();
    }
  }
}

/** Sends one request. @throws {Refusal} and errors of the network */
export async function askLink(
  { path, password }: LinkTarget,
  query: string,
  { headers: given, signal, read, ...init }: LinkRequest,
): Promise<Response> {
  const login = password && btoa(String.fromCharCode(...utf8Of(`:${password}`)));
  const response = await fetch(`${path}?${query}`, {
    ...init,
    headers: { ...given, ...login && { authorization: `Basic ${login}` } },
    signal: signal ?? null,
    // With a cache, a browser would store the file twice, and read ahead without a limit.
    cache: "no-store",
  });
  if (response.ok) return response;
  const { status, headers } = response;
  const cause = errorOfAnswer(status, await (read?.(response) ?? response.text()));
  const isFromNode = headers.get("content-type")?.includes("problem+json") ?? false;
  // A proxy may answer 403 or 404 while the node restarts. That does not mean a revoked link.
  const isOutage = status >= 500 || status === 408 || (!isFromNode && [403, 404].includes(status));
  if (!isOutage) throw new Refusal(status, cause);
  throw new Error(`Cannot reach the pool: it responded with status ${status}`, { cause });
}

/** The error for bytes from the node that do not match their hash. */
export function wrongBlock(): SkyringError {
  return new SkyringError("bad_block", "Cannot verify the file: the node sent a wrong block");
}

function changedFile(): Refusal {
  const text = "Cannot continue the download: the file has changed";
  return new Refusal(412, new SkyringError("precondition_failed", text));
}

/** Whether a failed request should not be retried. `heardAt`: when the node last sent bytes. */
function isFinal(error: unknown, heardAt: number): boolean {
  const isRefused = error instanceof Refusal && error.status !== 429;
  return isRefused || performance.now() - heardAt > outageMsMax;
}
