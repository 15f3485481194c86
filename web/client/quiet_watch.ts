// Ends a request that makes no progress for a while. A node that hangs keeps its connections open,
// so without a limit its client would wait for ever.

import { orAborted } from "../../shared/peer/wait.ts";
import { SkyringError } from "../../shared/base/errors.ts";
import type { NodeMonitor } from "./node_monitor.ts";
import type { PendingProbe } from "./pending_probe.ts";

const probeEveryMs = 15_000;
/** The maximum wait for a node that keeps reporting a request as pending without completing it. */
const pendingMsMax = 30 * 60_000;

/** How to tell whether a silent request is worth waiting for. */
export interface Liveness {
  readonly isPending?: PendingProbe | undefined;
  readonly monitor?: NodeMonitor | undefined;
  /** How long the node was asked to hold a long poll. That silence needs no probe. */
  readonly heldMs?: number | undefined;
}

/** The checks of a request, for use while its response body is read. */
export const livenessOf: WeakMap<Response, Liveness> = new WeakMap();

/** A signal that aborts after a time without progress, or with the caller's own signal. */
export interface QuietWatch {
  readonly signal: AbortSignal;
  /** Tells of progress, so that the time starts again. */
  touch(): void;
  /** Stops the timer. Call it in every case. */
  end(): void;
}

/**
 * Starts an inactivity timeout of `quietMs`, or none if that is undefined. During a long silence it
 * calls `isPending`, and restarts if the node is still working on the request.
 * @throws never
 */
export function startWatch(
  quietMs: number | undefined,
  caller: AbortSignal | undefined,
  { isPending, monitor, heldMs = 0 }: Liveness = {},
): QuietWatch {
  const own = new AbortController();
  let timer: ReturnType<typeof setTimeout> | undefined;
  let probe: AbortController | undefined;
  let isEnded = false;
  const cancel = () => {
    clearTimeout(timer);
    probe?.abort();
  };
  const restart = (probesLeft: number) => {
    cancel();
    if (quietMs === undefined || own.signal.aborted || isEnded) return;
    const expire = () => {
      const message = `Timed out: the node sent nothing for ${quietMs / 1_000} seconds`;
      own.abort(new SkyringError("timeout", message, { retriable: true }));
    };
    const wait = (leftMs: number) => {
      const probeMs = probeEveryMs + heldMs;
      const mayProbe = isPending !== undefined && probesLeft > 0 && leftMs > probeMs;
      timer = !mayProbe ? setTimeout(expire, leftMs) : setTimeout(async () => {
        cancel();
        const { signal } = probe = new AbortController();
        heldMs = 0;
        wait(leftMs - probeMs);
        if (!await isPending(signal) || signal.aborted) return;
        monitor?.markAlive();
        restart(probesLeft - 1);
      }, probeMs);
    };
    wait(quietMs);
  };
  const touch = () => restart(pendingMsMax / probeEveryMs);
  const leave = () => own.abort(caller?.reason);
  if (caller?.aborted) leave();
  caller?.addEventListener("abort", leave);
  monitor?.watch(own);
  touch();
  return {
    signal: own.signal,
    touch,
    end: () => {
      isEnded = true;
      monitor?.unwatch(own);
      cancel();
      caller?.removeEventListener("abort", leave);
    },
  };
}

/** One read that fails when the node is silent for `quietMs`. @throws as the stream, or timeout */
export async function readSoon(
  reader: ReadableStreamDefaultReader<Uint8Array>,
  { signal, quietMs, ...liveness }: Liveness & {
    readonly signal: AbortSignal | undefined;
    readonly quietMs: number;
  },
): Promise<ReadableStreamReadResult<Uint8Array>> {
  const watch = startWatch(quietMs, signal, liveness);
  try {
    const read = await orAborted(reader.read(), watch.signal);
    liveness.monitor?.markAlive();
    return read;
  } catch (error) {
    if (!signal?.aborted) liveness.monitor?.markFailed();
    throw error;
  } finally {
    watch.end();
  }
}
