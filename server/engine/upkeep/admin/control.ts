// The control channel of one node. It sends orders and questions to members, and answers theirs. It
// also keeps the latest news of jobs on other nodes.
//
// Invariant: every message gets an answer; a refusal carries its code. The channel never sends a
// request again, so no order runs twice.

import type { ClockEvidence } from "../../../../shared/cluster/consensus/clock_witnesses.ts";
import { messageOf, SkyringError } from "../../../../shared/base/errors.ts";
import type { NodeId } from "../../../../shared/base/ids.ts";
import {
  controlJobsMax,
  controlMessageBytesMax,
  jobsToldMax,
} from "../../../../shared/base/limits.ts";
import { RecentMap } from "../../../../shared/base/recent_map.ts";
import type { JobSnapshot } from "../../../../shared/upkeep/admin/job.ts";
import {
  type ControlReply,
  type ControlRequest,
  decodeControlReply,
  decodeControlRequest,
  encodeControlReply,
  encodeControlRequest,
  type NodeLook,
  type NodeSetting,
} from "../../../../shared/upkeep/admin/control_message.ts";
import type { Channel, ChannelLimits, RequestOptions } from "../../../platform/net/network.ts";
import { type CallName, nodeCalls } from "../../../../shared/upkeep/admin/node_calls.ts";
import { type CollectHere, createPolledCollections } from "./polled_collections.ts";
import { systemClock } from "../../../platform/work/clock.ts";

/** The limits of the channel "control": messages are rare and small, but some answers take long. */
export const controlChannelLimits: ChannelLimits = {
  messageBytesMax: controlMessageBytesMax,
  concurrencyMax: 8,
  queueMax: 64,
  roles: ["member"],
};

/** Requests that change this node. With `--control self` only this node itself may give them. */
export type Order = Extract<ControlRequest, { kind: "leave" | "stop" | "resize" | "cancel" }>;

export interface ControlOptions {
  readonly channel: Channel;
  readonly name: string;
  /** Whether members may give orders to this node (`--control any`). */
  readonly open: boolean;
  readonly now: () => number;
  readonly lastStampMs: () => number;
  readonly clockEvidence: () => ClockEvidence;
  /** Carries out an order. @throws {SkyringError} why not */
  readonly obey: (order: Order) => Promise<ControlReply>;
  readonly jobs: () => readonly JobSnapshot[];
  readonly look: () => NodeLook;
  readonly settings: readonly NodeSetting[];
  /** Removes unreferenced blocks of this node. @throws {SkyringError} why not */
  readonly collect: CollectHere;
  /** Releases the brake of the collector. */
  readonly release: () => void;
  /** Called with news of a job on another node. Must not throw. */
  readonly onTold: (job: JobSnapshot) => void;
}

type CallHandler = (name: CallName, input: unknown) => Promise<unknown>;

/** One node's end of the control channel. */
export class Control {
  readonly #options: ControlOptions;
  readonly #told = new RecentMap<string, JobSnapshot>(jobsToldMax);
  readonly #pollCollection: (id: string) => Promise<ControlReply>;
  #handleCall: CallHandler | undefined;

  constructor(options: ControlOptions) {
    this.#options = options;
    this.#pollCollection = createPolledCollections(options.collect, systemClock);
    options.channel.handle(async (from, bytes) => {
      return encodeControlReply(await this.#answer(from, bytes));
    });
  }

  /**
   * Asks a member.
   * @throws {SkyringError} its refusal with its code; unreachable, timeout, busy, bad_message (the
   * member runs another version)
   */
  async ask(to: NodeId, request: ControlRequest, options: RequestOptions): Promise<ControlReply> {
    const bytes = await this.#options.channel.request(to, encodeControlRequest(request), options);
    const decoded = decodeControlReply(bytes);
    if (!decoded.ok) {
      throw new SkyringError(
        "bad_message",
        `Cannot read the response from ${to}: ${decoded.reason}`,
        {
          data: { node: to },
        },
      );
    }
    const reply = decoded.body;
    if (reply.kind === "refused") {
      throw new SkyringError(reply.code, reply.message, { data: { ...reply.data, node: to } });
    }
    return reply;
  }

  /** Sets the handler for the calls of other members. */
  serveCalls(handler: CallHandler): void {
    this.#handleCall = handler;
  }

  /** Tells members about a job without waiting for answers. @throws never */
  tell(job: JobSnapshot, to: readonly NodeId[]): void {
    const bytes = encodeControlRequest({ kind: "told", job });
    for (const id of to) this.#options.channel.notify(id, bytes);
  }

  /** Jobs of other nodes, with the latest news. @throws never */
  told(): readonly JobSnapshot[] {
    return this.#told.entries().map(([, job]) => job);
  }

  /** Notes another node's news about its job. @throws never */
  note(job: JobSnapshot): void {
    this.#told.set(job.id, job);
    this.#options.onTold(job);
  }

  async #answer(from: NodeId, bytes: Uint8Array): Promise<ControlReply> {
    const decoded = decodeControlRequest(bytes);
    const { name } = this.#options;
    try {
      if (!decoded.ok) {
        const text = `Cannot read the request on node ${name}: ${decoded.reason}`;
        throw new SkyringError("bad_message", text);
      }
      return await this.#follow(from, decoded.body);
    } catch (error) {
      const known = error instanceof SkyringError;
      const message = messageOf(error).slice(0, 2_048);
      return {
        kind: "refused",
        code: known ? error.code : "internal",
        message,
        data: known ? error.data : {},
      };
    }
  }

  async #call({ name, json }: Extract<ControlRequest, { kind: "call" }>): Promise<ControlReply> {
    if (!this.#options.open && !("isRead" in nodeCalls[name])) {
      const text = `Cannot change ${this.#options.name} from another node: it was started with ` +
        "--control self. Use its own dashboard";
      throw new SkyringError("forbidden", text);
    }
    const output = await this.#handleCall?.(name, JSON.parse(json));
    return { kind: "result", json: JSON.stringify(output) };
  }

  #follow(from: NodeId, request: ControlRequest): Promise<ControlReply> | ControlReply {
    const { open, name, obey, jobs, now } = this.#options;
    switch (request.kind) {
      case "clock": {
        // The evidence is read last, so that it includes any jump that `at` shows.
        const at = Math.max(0, Math.round(now()));
        return { kind: "clock", at, evidence: this.#options.clockEvidence() };
      }
      case "stamp":
        return { kind: "time", at: this.#options.lastStampMs() };
      case "look":
        return { kind: "looked", look: this.#options.look() };
      case "settings":
        return { kind: "settings", settings: this.#options.settings };
      case "jobs":
        return {
          kind: "jobs",
          jobs: jobs().filter(({ id }) => request.id === null || id === request.id).slice(
            -controlJobsMax,
          ),
        };
      case "pollCollect":
        return this.#pollCollection(request.id);
      case "release":
        this.#options.release();
        return { kind: "done" };
      case "told":
        if (request.job.node === from) this.note(request.job);
        return { kind: "done" };
      case "call":
        return this.#call(request);
      case "leave":
      case "stop":
      case "resize":
      case "cancel":
        if (open) return obey(request);
        throw new SkyringError(
          "forbidden",
          `Cannot run ${request.kind} on ${name}: that node was started with --control self`,
        );
      default:
        return request satisfies never;
    }
  }
}
