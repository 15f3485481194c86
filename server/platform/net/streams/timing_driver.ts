// Runs the peer timing state machine on the real clock. Its timer runs only while a deadline or a
// probe is pending, so it needs no stop() and costs an idle node nothing.

import {
  type PeerTiming,
  PeerTimingMachine,
  type Probe,
  timingTickMs,
} from "../../../../shared/peer/peer_timing.ts";
import type { NodeId } from "../../../../shared/base/ids.ts";

/** Creates a timer-driven PeerTimingMachine. The caller must report network events to it. */
export function createTimingDriver(sendProbe: (probe: Probe) => void): PeerTimingMachine {
  let isScheduled = false;
  const machine = new PeerTimingMachine(schedule);

  function schedule(): void {
    if (isScheduled) return;
    isScheduled = true;
    const scheduledAt = performance.now();
    setTimeout(() => {
      const now = performance.now();
      try {
        for (const probe of machine.tick({ now, elapsedMs: now - scheduledAt })) sendProbe(probe);
      } finally {
        isScheduled = false;
        if (!machine.isIdle) schedule();
      }
    }, timingTickMs);
  }

  return machine;
}

/** Runs `work` with a signal that aborts if the peer stalls. @throws as `work` does */
export async function unlessStalled<T>(
  { timing, peer, baseMs }: {
    readonly timing: Pick<PeerTiming, "onStall">;
    readonly peer: NodeId;
    readonly baseMs: number;
  },
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const stalled = new AbortController();
  const cancel = timing.onStall(peer, baseMs, () => stalled.abort());
  try {
    return await work(stalled.signal);
  } finally {
    cancel();
  }
}
