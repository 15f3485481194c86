// Spreads the pool's admin token. Two members swap their claims when they meet and after a change,
// and each keeps the better one. Only members of the roster are told, over their encrypted
// connections.

import * as v from "valibot";
import { backoffMs } from "../../../../shared/base/backoff.ts";
import { counted } from "../../../../shared/base/words.ts";
import {
  claimShape,
  outranks,
  type TokenClaim,
} from "../../../../shared/upkeep/admin/token_claim.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import type { NodeId } from "../../../../shared/base/ids.ts";
import { has } from "../../../../shared/cluster/consensus/roster_change.ts";
import { generationOf, type Roster } from "../../../../shared/cluster/ring/roster.ts";
import type { Channel, ChannelLimits } from "../../../platform/net/network.ts";
import type { StepReport, WorkerOptions } from "../../../platform/work/workers.ts";
import type { AdminTokens } from "./admin_tokens.ts";

/** The limits of the channel "token". */
export const tokenChannelLimits: ChannelLimits = {
  messageBytesMax: 2_048,
  concurrencyMax: 2,
  queueMax: 8,
  roles: ["member"],
};

/** A member answers after it has synced two files, and may be busy. */
const askMs = 10_000;
const everyMs = 1_000;
/** A member that gives no claim is asked ever less often, until it connects anew. */
const restMsMax = 300_000;
/** So many hashes fit into a message beside the longest token. */
const endedToldMax = 12;

const messageShape = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({ lineage: v.string(), claim: claimShape, ended: v.optional(v.array(v.string()), []) }),
);

export interface TokenTalkPorts {
  readonly self: NodeId;
  readonly tokens: AdminTokens;
  readonly channel: Channel;
  readonly roster: () => Roster | undefined;
  /** Peers that seem alive or are connected: a busy one may count as offline for a moment. */
  readonly peers: () => readonly NodeId[];
  /** Milliseconds that never go back. */
  readonly now: () => number;
}

/** One node's part. */
export class TokenTalk {
  readonly #ports: TokenTalkPorts;
  /** The last claim that each member has shown. */
  readonly #shown = new Map<NodeId, TokenClaim>();
  readonly #rests = new Map<NodeId, { readonly retries: number; readonly until: number }>();
  #wake: () => void = () => undefined;
  #lineage: string | undefined;

  constructor(ports: TokenTalkPorts) {
    this.#ports = ports;
    ports.channel.handle(async (from, bytes) => {
      const isHeard = await this.#hear(from, bytes);
      if (isHeard) this.#wake();
      return isHeard && this.#message() || new Uint8Array();
    });
  }

  worker(): WorkerOptions {
    const step = (signal: AbortSignal) => this.#step(signal);
    return { name: "token", needs: [], everyMs, step, onStart: (wake) => this.#wake = wake };
  }

  /** Call it after a new roster, and with the id of a peer that has connected. */
  wake(peer?: NodeId): void {
    if (peer === undefined) this.#rests.clear();
    else for (const known of [this.#shown, this.#rests]) known.delete(peer);
    this.#wake();
  }

  /**
   * Makes `token` the pool's only token. @returns the members that have not confirmed it
   * @throws {SkyringError} as AdminTokens.rotate()
   */
  async change(token: string): Promise<NodeId[]> {
    const { tokens, roster } = this.#ports;
    await this.#enter();
    await tokens.rotate(token, roster());
    return await this.confirm(token);
  }

  /** Exchanges claims with all reachable members. @returns the members that lack `token` */
  async confirm(token: string): Promise<NodeId[]> {
    const { roster, self } = this.#ports;
    this.#rests.clear();
    // The order stands, so it is passed on even if its client has left.
    await this.#step(undefined);
    return (roster()?.members ?? []).map(({ id }) => id)
      .filter((id) => id !== self && this.#shown.get(id)?.token !== token);
  }

  async #enter(): Promise<void> {
    const { tokens, self } = this.#ports;
    const roster = this.#ports.roster();
    if (roster?.lineage !== this.#lineage) this.#shown.clear();
    this.#lineage = roster?.lineage;
    if (roster === undefined) return;
    await tokens.enter(roster, self);
    await tokens.follow(roster.lineage);
  }

  async #step(signal: AbortSignal | undefined): Promise<StepReport> {
    const { tokens, now } = this.#ports;
    await this.#enter();
    const claim = tokens.claimIn(this.#lineage ?? "");
    if (claim === undefined) {
      return { more: false, progress: "this node uses its own admin token, not the pool's" };
    }
    const isBehind = (id: NodeId) => {
      const shown = this.#shown.get(id);
      return shown === undefined || outranks(claim, shown);
    };
    const peers = this.#ports.peers().filter((id) => this.#isMember(id));
    const due = peers.filter((id) => isBehind(id) && now() >= (this.#rests.get(id)?.until ?? 0));
    await Promise.all(due.map((id) => this.#ask(id, signal)));
    const count = peers.filter((id) => !isBehind(id)).length;
    return {
      more: false,
      progress: `${count} of ${counted(peers.length, "other", "has")} the pool's token`,
    };
  }

  async #ask(id: NodeId, signal: AbortSignal | undefined): Promise<void> {
    const { channel, now } = this.#ports;
    const message = this.#message();
    if (message === undefined) return;
    const reply = await channel.request(id, message, { timeoutMs: askMs, signal }).catch(
      (error) => {
        if (error instanceof SkyringError || signal?.aborted) return undefined;
        throw error;
      },
    );
    if (reply !== undefined && await this.#hear(id, reply)) return void this.#rests.delete(id);
    const retries = this.#rests.get(id)?.retries ?? 0;
    const ms = backoffMs(retries, { firstMs: everyMs / 2, maxMs: restMsMax });
    this.#rests.set(id, { retries: retries + 1, until: now() + ms });
  }

  /** @returns whether it is the claim of a member of this node's pool */
  async #hear(from: NodeId, bytes: Uint8Array): Promise<boolean> {
    const { tokens } = this.#ports;
    const read = v.safeParse(messageShape, new TextDecoder().decode(bytes));
    await this.#enter();
    if (!read.success || !this.#isMember(from)) return false;
    const { lineage, claim, ended } = read.output;
    if (lineage !== this.#lineage) return false;
    // A node that has missed a revocation would pass the new token on to the revoked machine.
    if ((claim.generation ?? 0) > generationOf(this.#ports.roster())) return false;
    await tokens.receive(lineage, claim, ended);
    this.#shown.set(from, claim);
    return true;
  }

  #isMember(id: NodeId): boolean {
    const roster = this.#ports.roster();
    return roster !== undefined && has(roster, id);
  }

  #message(): Uint8Array | undefined {
    const lineage = this.#lineage ?? "";
    const claim = this.#ports.tokens.claimIn(lineage);
    const ended = this.#ports.tokens.ended.slice(-endedToldMax);
    return claim && new TextEncoder().encode(JSON.stringify({ lineage, claim, ended }));
  }
}
