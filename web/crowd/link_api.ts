// The requests that a crowd's page sends to the address of its link.

import type { CrowdOrders, CrowdReport, LeafList } from "../../shared/api/crowd_answers.ts";
import { crowdWaitMsMax } from "../../shared/base/crowd_limits.ts";
import { KiB, MiB } from "../../shared/base/limits.ts";
import { waitFor } from "../../shared/peer/wait.ts";

/** A congested connection may pause for long. A request is retried only after this time. */
const quietMsMax = 30_000;
/** How long a download is retried while no bytes arrive. */
const outageMsMax = 120_000;
const retryPauseMs = 1_000;
/** A test download that ends sooner has mostly measured latency, so a larger one follows. */
const probeMsMin = 500;
const probeBytes = { min: 128 * KiB, max: 8 * MiB, growth: 4, fileShareMax: 1 / 16 } as const;

/** The node has answered, and a retry would get the same answer. */
export class Refusal extends Error {
  readonly status: number;

  constructor(status: number) {
    super(`Cannot use the link: the node responded with status ${status}`);
    this.status = status;
  }
}

/** A file behind a link. */
export class LinkApi {
  readonly #path: string;
  readonly #cid: string;

  constructor({ path, cid }: { readonly path: string; readonly cid: string }) {
    this.#path = path;
    this.#cid = cid;
  }

  /** The file's leaves. @throws {Refusal} and errors of the network */
  async leaves(signal: AbortSignal): Promise<LeafList> {
    const response = await this.#ask("view=leaves", { signal });
    const list: LeafList = await response.json();
    if (list.cid !== this.#cid) throw new Refusal(412);
    return list;
  }

  /** Sends a report, and waits for orders. @throws {Refusal} and errors of the network */
  async report(report: CrowdReport): Promise<CrowdOrders> {
    const response = await this.#ask("view=crowd", {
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
          [start, heardAt] = [start + chunk.length, performance.now()];
          yield chunk;
        }
      } catch (error) {
        const isOver = error instanceof Refusal && error.status !== 429;
        if (isOver || signal.aborted || performance.now() - heardAt > outageMsMax) throw error;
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
      const response = await watched(this.#ask("raw=1", { headers, signal: request.signal }));
      if (response.headers.get("etag")?.includes(this.#cid) === false) {
        if (!response.headers.has("skyring-stale")) throw new Refusal(412);
        throw new Error("Cannot read the file: the node has an outdated version of it");
      }
      // A proxy may ignore the range, and send the file from its start.
      if (response.status !== 206 && start > 0) throw new Refusal(501);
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

  async #ask(query: string, init: RequestInit): Promise<Response> {
    // With a cache, a browser would store the file twice, and read ahead without a limit.
    const response = await fetch(`${this.#path}?${query}`, { ...init, cache: "no-store" });
    if (response.ok) return response;
    await response.body?.cancel();
    const { status, headers } = response;
    const isFromNode = headers.get("content-type")?.includes("problem+json") ?? false;
    // A proxy may answer 403 or 404 while the node restarts. That does not mean a revoked link.
    const isOutage = status >= 500 || status === 408 ||
      (!isFromNode && [403, 404].includes(status));
    if (!isOutage) throw new Refusal(status);
    throw new Error(`Cannot reach the pool: it responded with status ${status}`);
  }
}
