// Runs SWIM (shared/cluster/membership/swim.ts): its timer, its channel, and a live view of its
// beliefs.
//
// Its clock is monotonic, so a wrong wall clock has no effect. A wrong message is logged and
// dropped. Its sender is an admitted member, so it is a bug or another version, not an attack.

import { messageOf, SkyringError } from "../../../../shared/base/errors.ts";
import type { NodeId } from "../../../../shared/base/ids.ts";
import {
  controlMessageBytesMax,
  swimGoodbyeMs,
  swimPeriodMs,
  swimQueueMax,
  swimTickMs,
} from "../../../../shared/base/limits.ts";
import {
  counterIntervalMs,
  type Profile,
  urgentIntervalMs,
  urgentPartOf,
} from "../../../../shared/cluster/membership/profile.ts";
import {
  type Belief,
  createSwim,
  type Swim,
  type SwimInput,
  type SwimOptions,
  type SwimOutput,
} from "../../../../shared/cluster/membership/swim.ts";
import type { Liveness } from "../../../../shared/cluster/membership/status.ts";
import {
  decodeProfile,
  decodeSwimMessage,
  encodeProfile,
  encodeSwimMessage,
} from "../../../../shared/cluster/membership/swim_codec.ts";
import type { IdleScheduler } from "../../../platform/work/idle_scheduler.ts";
import type { Log } from "../../../platform/work/log.ts";
import type { Channel, ChannelLimits } from "../../../platform/net/network.ts";

/** Limits of the channel "swim". */
export const swimChannelLimits: ChannelLimits = {
  messageBytesMax: controlMessageBytesMax,
  concurrencyMax: 16,
  queueMax: swimQueueMax,
  roles: ["member"],
};

export interface SwimDriverOptions extends SwimOptions {
  readonly channel: Channel;
  readonly log: Log;
  /** Milliseconds that never go back. */
  readonly now: () => number;
  readonly scheduler: Pick<IdleScheduler, "every" | "isIdle" | "noteActivity">;
}

/** What changed. `paused` and `resumed` are about this node. */
export type LivenessEvent =
  | { readonly kind: "state"; readonly id: NodeId; readonly state: Liveness }
  | {
    readonly kind: "profile";
    readonly id: NodeId;
    readonly profile: Profile;
    /** Whether it differs from the previous one only in counters, which every transfer changes. */
    readonly isRoutine: boolean;
  }
  /** A member answered another one, and not this node. */
  | { readonly kind: "relayed"; readonly id: NodeId }
  | { readonly kind: "paused" }
  | { readonly kind: "resumed" };

/** The present view of a member. `heardMsAgo` is undefined before its first message. */
export interface SeenMember extends Belief {
  readonly heardMsAgo: number | undefined;
  readonly roundTripMs: number | undefined;
  readonly facts: Profile | undefined;
}

/** SWIM of one node. Methods never throw unless they say so. */
export class SwimDriver {
  readonly #options: SwimDriverOptions;
  readonly #swim: Swim;
  readonly #listeners = new Set<(event: LivenessEvent) => void>();
  readonly #answeredAt = new Map<NodeId, number>();
  readonly #profiles = new Map<NodeId, Profile>();
  #ownProfile: Profile | undefined;
  /** How the own profile differs from the last one sent; undefined if it does not. */
  #change: "profile" | "counters" | undefined;
  #sentUrgentPart = "";
  #members = 0;
  #profileSentAt = -Infinity;
  #endTimer: (() => void) | undefined;
  #isResting: boolean | undefined;
  #stopped = false;

  constructor(options: SwimDriverOptions) {
    this.#options = options;
    this.#swim = createSwim(options);
    options.channel.handle((from, bytes) => this.#receive(from, bytes));
  }

  get self(): NodeId {
    return this.#options.self;
  }

  start(): void {
    if (!this.#stopped) this.#adjustTimer();
  }

  /**
   * Ends the timer. `clean`: first tells all members that this node stops, and waits until those
   * that answer have heard it, because the network ends next.
   */
  async stop(options: { readonly clean: boolean }): Promise<void> {
    if (this.#stopped) return;
    const goodbyes = options.clean
      ? this.#swim.step({ kind: "leave" }, this.#options.now()).map((output) =>
        this.#farewell(output)
      )
      : [];
    this.#stopped = true;
    this.#endTimer?.();
    this.#endTimer = undefined;
    this.#listeners.clear();
    await Promise.allSettled(goodbyes);
  }

  async #farewell(output: SwimOutput): Promise<void> {
    const isAwake = output.kind === "send" &&
      this.#swim.beliefs().some(({ id, state }) => id === output.to && state === "alive");
    if (!isAwake) return this.#carryOut(output);
    const message = encodeSwimMessage(output.message);
    await this.#options.channel.request(output.to, message, { timeoutMs: swimGoodbyeMs });
  }

  /** Sets the roster's members. Others are forgotten. */
  setMembers(ids: readonly NodeId[]): void {
    const wanted = new Set(ids);
    this.#members = wanted.size;
    for (const id of this.#profiles.keys()) if (!wanted.has(id)) this.#profiles.delete(id);
    for (const id of this.#answeredAt.keys()) if (!wanted.has(id)) this.#answeredAt.delete(id);
    this.#step({ kind: "members", ids });
  }

  /** Sets this node's profile. Changes are sent at a limited rate, and counters less often. */
  setProfile(profile: Profile): void {
    if (JSON.stringify(profile) === JSON.stringify(this.#ownProfile)) return;
    this.#ownProfile = profile;
    this.#change = urgentPartOf(profile) === this.#sentUrgentPart ? "counters" : "profile";
    if (this.#change === "profile") this.#options.scheduler.noteActivity();
    this.#tellProfile();
  }

  ownProfile(): Profile | undefined {
    return this.#ownProfile;
  }

  /** Probes a member now, since a connection to it broke. */
  lost(id: NodeId): void {
    this.#step({ kind: "lost", id });
  }

  /** Probes every member now. */
  discover(): void {
    this.#step({ kind: "discover" });
  }

  /** All other members. */
  others(): SeenMember[] {
    const now = this.#options.now();
    return this.#swim.beliefs().map((belief) => ({
      ...belief,
      heardMsAgo: belief.heardAt === undefined ? undefined : Math.max(0, now - belief.heardAt),
      roundTripMs: this.#options.timing?.roundTrip(belief.id)?.smoothedMs,
      facts: this.#profiles.get(belief.id),
    }));
  }

  /** The last profile of a member. It may be from before its last start. */
  profileOf(id: NodeId): Profile | undefined {
    return this.#profiles.get(id);
  }

  /** Milliseconds since a member itself last answered a probe of this node, and no helper. */
  answeredMsAgo(id: NodeId): number {
    return this.#options.now() - (this.#answeredAt.get(id) ?? -Infinity);
  }

  /** Whether a member has sent a profile since its last start. */
  isIntroduced(id: NodeId): boolean {
    return this.#swim.isIntroduced(id);
  }

  /** True after a pause, until one full exchange with another member. */
  paused(): boolean {
    return this.#swim.paused();
  }

  /** Calls `listener` until the returned function or stop() is called. It must not throw. */
  onEvent(listener: (event: LivenessEvent) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  #tick(): void {
    this.#step({ kind: "tick" });
    this.#tellProfile();
  }

  #tellProfile(): void {
    const [profile, kind] = [this.#ownProfile, this.#change];
    if (profile === undefined || kind === undefined) return;
    const intervalMs = (kind === "profile" ? urgentIntervalMs : counterIntervalMs)(this.#members);
    if (this.#options.now() - this.#profileSentAt < intervalMs) return;
    this.#change = undefined;
    this.#sentUrgentPart = urgentPartOf(profile);
    this.#profileSentAt = this.#options.now();
    try {
      this.#step({ kind, body: encodeProfile(profile) });
    } catch (thrown) {
      if (!(thrown instanceof SkyringError)) throw thrown;
      this.#options.log.error("profile_not_sent", { reason: thrown.message });
    }
  }

  /** @returns the reply to a goodbye; for other messages nobody waits */
  #receive(from: NodeId, bytes: Uint8Array): Uint8Array {
    const heard = new Uint8Array(0);
    if (this.#stopped) return heard;
    try {
      this.#step({ kind: "message", from, message: decodeSwimMessage(bytes) });
    } catch (thrown) {
      if (!(thrown instanceof SkyringError)) throw thrown;
      this.#options.log.warn("liveness_message_refused", { from, reason: thrown.message });
    }
    return heard;
  }

  #step(input: SwimInput): void {
    if (this.#stopped) return;
    for (const output of this.#swim.step(input, this.#options.now())) this.#carryOut(output);
    if (this.#endTimer !== undefined) this.#adjustTimer();
  }

  #adjustTimer(): void {
    const { scheduler } = this.#options;
    const mayRest = scheduler.isIdle && this.#swim.rest();
    if (mayRest === this.#isResting) return;
    this.#isResting = mayRest;
    this.#endTimer?.();
    const idleMs = mayRest ? swimPeriodMs : undefined;
    this.#endTimer = scheduler.every({ ms: swimTickMs, idleMs }, () => this.#tick());
  }

  #carryOut(output: SwimOutput): void {
    switch (output.kind) {
      case "send":
        this.#options.channel.notify(output.to, encodeSwimMessage(output.message));
        return;
      case "changed":
        this.#options.log.debug("member_" + output.state, { id: output.id });
        this.#emit({ kind: "state", id: output.id, state: output.state });
        return;
      case "profile":
        this.#takeProfile(output.entry.id, output.entry.body);
        return;
      case "answered":
        this.#answeredAt.set(output.id, this.#options.now());
        return;
      case "relayed":
        this.#emit(output);
        return;
      case "paused":
      case "resumed":
        this.#options.log[output.kind === "paused" ? "warn" : "info"](`node_${output.kind}`);
        this.#emit({ kind: output.kind });
        return;
      default:
        output satisfies never;
    }
  }

  #takeProfile(id: NodeId, body: Uint8Array): void {
    try {
      const profile = decodeProfile(body);
      const previous = this.#profiles.get(id);
      const isRoutine = previous !== undefined && urgentPartOf(previous) === urgentPartOf(profile);
      this.#profiles.set(id, profile);
      this.#emit({ kind: "profile", id, profile, isRoutine });
    } catch (thrown) {
      this.#options.log.warn("profile_refused", { id, reason: messageOf(thrown) });
    }
  }

  #emit(event: LivenessEvent): void {
    for (const listener of this.#listeners) listener(event);
  }
}
