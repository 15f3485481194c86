// Limits the rate of file transfers, separately in each direction. Transfers take turns in small
// slices, so none is silent for long enough to time out, and a small file passes a large one.

import { KiB } from "../../shared/base/limits.ts";
import type { SentBody } from "../../web/client/sent_body.ts";
import type { SkyringClient } from "../../web/client/skyring_client.ts";
import { type Pace, paceOf } from "../platform/work/pace.ts";
import type { DownloadPace } from "../../web/client/download.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import type { TransferContext } from "./transfer_context.ts";

const sliceBytes = 16 * KiB;
/** A range arrives at full speed, so its size is the largest burst. */
const rangeSeconds = 0.25;
const rangeBytesMin = 64 * KiB;

/** One limit for all transfers of a process, which applies until `signal` aborts. */
export class Throttle {
  readonly signal: AbortSignal;
  /** Undefined without a limit. */
  readonly downloads: DownloadPace | undefined;
  /** Each client measures the connection's speed, so it is reused from pass to pass. */
  readonly #bound = new WeakMap<TransferContext, TransferContext>();
  readonly #uploads: Pace | undefined;

  /** @param rate bytes per second, or 0 for no limit */
  constructor(rate: number, signal: AbortSignal) {
    this.signal = signal;
    this.#uploads = rate > 0 ? paceOf(rate, signal) : undefined;
    this.downloads = rate > 0 ? downloadPaceOf(rate, signal) : undefined;
  }

  /** Returns a copy of a context whose uploads are limited, and which also aborts with `signal`. */
  bind<Context extends TransferContext>(context: Context): Context {
    const known = this.#bound.get(context);
    if (known !== undefined) return known as Context;
    const signal = AbortSignal.any([context.signal, this.signal]);
    const pace = this.#uploads;
    const wrapBody = pace && ((body: SentBody) => pacedBody(body, pace));
    let last: { readonly source: SkyringClient; readonly client: SkyringClient } | undefined;
    // The context's client changes after a new login.
    const get = (): SkyringClient => {
      const source = context.client;
      if (last?.source !== source) {
        last = { source, client: source.withSignal(signal, { wrapBody }) };
      }
      return last.client;
    };
    const bound = Object.defineProperty({ ...context, signal }, "client", { get });
    this.#bound.set(context, bound);
    return bound;
  }
}

/** Admits each range at the start of its time slot, so that latency does not lower the rate. */
function downloadPaceOf(rate: number, signal: AbortSignal): DownloadPace {
  let freeAt = 0;
  return {
    rangeBytes: Math.ceil(rate * rangeSeconds / rangeBytesMin) * rangeBytesMin,
    async admit(bytes) {
      const now = performance.now();
      const startAt = Math.max(freeAt, now);
      freeAt = startAt + bytes / rate * 1_000;
      if (startAt > now) await waitFor(startAt - now, signal);
      signal.throwIfAborted();
    },
  };
}

function pacedBody(body: SentBody, pace: Pace): SentBody {
  async function* slices(): AsyncGenerator<Uint8Array> {
    for await (const chunk of body.open()) {
      for (let at = 0; at < chunk.length; at += sliceBytes) {
        const slice = chunk.subarray(at, at + sliceBytes);
        await pace(slice.length);
        yield slice;
      }
    }
  }
  const { size, isSpent } = body;
  return { size, isSpent, end: () => body.end(), open: () => ReadableStream.from(slices()) };
}
