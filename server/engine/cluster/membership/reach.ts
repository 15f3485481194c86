// Members that do not answer this node. If they still answer others, SWIM holds them for alive: the
// network between the two is cut, perhaps in one direction only. Engines leave such members out, so
// that lists and pushes wait for them once and not each time.
//
//   doubt() -> silent: lists ask the others instead -> an answer: as before
//                                                   -> stalled: cut, and gets no blocks
//
// A silent member is asked again while somebody needs it, at most once a second.

import { hasCode } from "../../../../shared/base/errors.ts";
import type { NodeId } from "../../../../shared/base/ids.ts";
import { rosterMembersMax } from "../../../../shared/base/limits.ts";
import type { PeerTiming } from "../../../../shared/peer/peer_timing.ts";
import { unlessStalled } from "../../../platform/net/streams/timing_driver.ts";

export interface Reach {
  /** Whether a member has not answered yet since it was doubted. */
  isSilent(id: NodeId): boolean;
  /**
   * Whether a member is unreachable rather than just slow: a probe of it has failed, and its
   * connection is closed or stalled.
   */
  isCut(id: NodeId): boolean;
  /** Notes that a member did not answer in time. `ask` resolves when it answers. */
  doubt(id: NodeId, ask: (signal: AbortSignal) => Promise<unknown>): void;
}

interface Silence {
  readonly ask: (signal: AbortSignal) => Promise<unknown>;
  askedAt: number;
  hasFailed: boolean;
}

const stallMs = 1_000;
const againMs = 2_000;

/** No method throws. @param now milliseconds that never go back */
export function createReach(
  now: () => number,
  { timing, reachable }: {
    readonly timing: Pick<PeerTiming, "onStall" | "isStalled">;
    readonly reachable: (id: NodeId) => boolean;
  },
): Reach {
  const silent = new Map<NodeId, Silence>();

  async function ask(id: NodeId, silence: Silence): Promise<void> {
    silence.askedAt = Infinity; // a slow request must not be repeated while it runs
    const askedAt = now();
    try {
      await unlessStalled({ timing, peer: id, baseMs: stallMs }, silence.ask);
      silent.delete(id);
    } catch (error) {
      silence.askedAt = askedAt;
      // A refusal is an answer, too.
      if (hasCode(error, "timeout", "unreachable")) silence.hasFailed = true;
      else silent.delete(id);
    }
  }

  function silenceOf(id: NodeId): Silence | undefined {
    const silence = silent.get(id);
    if (silence !== undefined && now() - silence.askedAt >= againMs) void ask(id, silence);
    return silence;
  }

  return {
    isSilent: (id) => silenceOf(id) !== undefined,
    isCut: (id) =>
      silenceOf(id)?.hasFailed === true && (!reachable(id) || timing.isStalled(id, stallMs)),
    doubt(id, how) {
      if (silent.has(id)) return;
      // Members that left for good never answer. Those that remain are doubted again.
      if (silent.size >= rosterMembersMax) silent.clear();
      const silence = { ask: how, askedAt: now(), hasFailed: false };
      silent.set(id, silence);
      void ask(id, silence);
    },
  };
}
