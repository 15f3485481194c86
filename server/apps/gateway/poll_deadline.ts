// How long a gateway waits for one node to respond to a poll.
//
// A node on the LAN has a fixed timeout, so that a frozen node is noticed quickly. For a distant
// node, file transfers can congest the network and delay polls, so the timeout is based on the
// measured round-trip time. As in TCP, the timeout also doubles whenever it expires, because
// congestion can grow faster than the measurements show.

import { backoffMs } from "../../../shared/base/backoff.ts";
import { RoundTripEstimator } from "../../../shared/base/round_trip.ts";

/** The round trips allowed per poll: TCP and TLS handshakes, the request, one retransmission. */
const roundTripsPerPoll = 4;
const deadlineMsMax = 30_000;

/** The deadline for one node. Times are in milliseconds of a monotonic clock. */
export class PollDeadline {
  readonly #lanMs: number;
  readonly #isLocal: boolean;
  readonly #roundTrip = new RoundTripEstimator();
  #timeouts = 0;

  /**
   * @param lanMs the poll timeout for a node on the LAN
   * @param isLocal whether the node is on this machine; if so, its timeout is never extended
   */
  constructor(lanMs: number, { isLocal = false }: { readonly isLocal?: boolean } = {}) {
    this.#isLocal = isLocal;
    this.#lanMs = lanMs;
  }

  /** Whether the node is outside the LAN, judging by latency. Remote nodes start as distant. */
  get isDistant(): boolean {
    return !this.#isLocal && (this.#roundTrip.current?.isDistant ?? true);
  }

  /** How much longer than the LAN timeout to wait for this node; 0 unless it is distant. */
  get allowanceMs(): number {
    if (!this.isDistant) return 0;
    const usualMs = this.#lanMs + roundTripsPerPoll * (this.#roundTrip.current?.timeoutMs ?? 0);
    return backoffMs(this.#timeouts, { firstMs: Math.ceil(usualMs), maxMs: deadlineMsMax }) -
      this.#lanMs;
  }

  noteResponse({ sentAt, now }: { readonly sentAt: number; readonly now: number }): void {
    this.#roundTrip.add({ sampleMs: now - sentAt, now });
    this.#timeouts = 0;
  }

  noteTimeout(): void {
    this.#timeouts++;
  }
}
