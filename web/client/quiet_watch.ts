// Ends a request that makes no progress for a while. A node that hangs keeps its connections open,
// so without a limit its client would wait for ever.

import { SkyringError } from "../../shared/base/errors.ts";

/** A signal that aborts after a time without progress, or with the caller's own signal. */
export interface QuietWatch {
  readonly signal: AbortSignal;
  /** Tells of progress, so that the time starts again. */
  touch(): void;
  /** Stops the timer. Call it in every case. */
  end(): void;
}

/** Starts a watch. `quietMs` is undefined where any time is fine. @throws never */
export function startWatch(
  quietMs: number | undefined,
  caller: AbortSignal | undefined,
): QuietWatch {
  const own = new AbortController();
  let timer: ReturnType<typeof setTimeout> | undefined;
  const touch = () => {
    clearTimeout(timer);
    if (quietMs === undefined || own.signal.aborted) return;
    timer = setTimeout(() => {
      const message = `Timed out: the node sent nothing for ${quietMs / 1_000} seconds`;
      own.abort(new SkyringError("timeout", message, { retriable: true }));
    }, quietMs);
  };
  const leave = () => own.abort(caller?.reason);
  if (caller?.aborted) leave();
  caller?.addEventListener("abort", leave);
  touch();
  return {
    signal: own.signal,
    touch,
    end: () => {
      clearTimeout(timer);
      caller?.removeEventListener("abort", leave);
    },
  };
}

/** One read that fails when the node is silent for `quietMs`. @throws as the stream, or timeout */
export async function readSoon(
  reader: ReadableStreamDefaultReader<Uint8Array>,
  { signal, quietMs }: {
    readonly signal: AbortSignal | undefined;
    readonly quietMs: number;
  },
): Promise<ReadableStreamReadResult<Uint8Array>> {
  const watch = startWatch(quietMs, signal);
  const { promise: quiet, reject } = promiseOf();
  const fail = () => reject(watch.signal.reason);
  watch.signal.addEventListener("abort", fail);
  if (watch.signal.aborted) fail();
  try {
    return await Promise.race([reader.read(), quiet]);
  } finally {
    watch.end();
  }
}

/** A promise that can only be rejected, as Node.js 20 has no Promise.withResolvers. */
function promiseOf(): { readonly promise: Promise<never>; reject(reason: unknown): void } {
  let reject: (reason: unknown) => void = () => undefined;
  const promise = new Promise<never>((_, refuse) => reject = refuse);
  promise.catch(() => undefined); // nobody may wait for it any more
  return { promise, reject };
}
