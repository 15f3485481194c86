// Defers vote requests for slots that this node is still reading (CONSENSUS.md M3). Such a request
// makes the node fetch its slot at once, which takes one round trip. Replying `arriving` instead
// would cost the proposer three more, since its first retry arrives before the slot is on disk.
//
// The consensus machine sees only a lost reply and a duplicate request, which it must tolerate.
// Deferred requests expire on consensus ticks, which never slow down during a handover.

import type {
  ConsensusInput,
  ConsensusOutput,
} from "../../../../shared/cluster/consensus/consensus_port.ts";

type Request = Extract<ConsensusInput, { kind: "message" }>;

interface Deferred {
  readonly key: string;
  readonly request: Request;
  /** The withheld `arriving` reply. */
  readonly reply: ConsensusOutput;
  readonly expiresAt: number;
}

export interface DeferredVotesOptions {
  /** Whether this node serves the slot of a register. */
  readonly isServed: (key: string) => boolean;
  /** Whether the handover is waiting for an offline node. */
  readonly isStalled: () => boolean;
}

/** Enough for a round trip and three fsyncs between busy homes with hard disks. */
const deferMsMax = 1_000;
/** Beyond this, the handover no longer requests each slot by itself. */
const requestsMax = 64;

/** The vote requests that wait for their slots. No method throws. */
export class DeferredVotes {
  readonly #options: DeferredVotesOptions;
  readonly #waiting = new Map<string, Deferred>();

  constructor(options: DeferredVotesOptions) {
    this.#options = options;
  }

  /** Keeps a request if its outputs include `arriving`. @returns the outputs to execute now */
  defer(
    request: Request,
    outputs: readonly ConsensusOutput[],
    now: number,
  ): readonly ConsensusOutput[] {
    const [reply, { body }] = [outputs.at(-1), request.message];
    if (reply?.kind !== "send" || reply.message.body.kind !== "arriving") return outputs;
    // A read is better served by the hint, which sends it to another voter.
    if (body.kind === "get" || this.#options.isStalled()) return outputs;
    const { key } = reply.message.body;
    // The row is damaged, and no handover will change that.
    if (this.#options.isServed(key)) return outputs;
    const id = `${request.from} ${key}`;
    const earlier = this.#waiting.get(id);
    if (earlier === undefined && this.#waiting.size >= requestsMax) return outputs;
    const expiresAt = earlier?.expiresAt ?? now + deferMsMax;
    this.#waiting.set(id, { key, request, reply, expiresAt });
    return outputs.slice(0, -1);
  }

  /** Removes and returns the requests whose slots have arrived, and the replies to expired ones. */
  takeDue(now: number): { readonly requests: Request[]; readonly replies: ConsensusOutput[] } {
    const requests: Request[] = [];
    const replies: ConsensusOutput[] = [];
    for (const [id, { key, request, reply, expiresAt }] of this.#waiting) {
      if (now >= expiresAt) replies.push(reply);
      else if (this.#options.isServed(key)) requests.push(request);
      else continue;
      this.#waiting.delete(id);
    }
    return { requests, replies };
  }
}
