// Has another member read its copies from disk and verify them. That member quarantines a damaged
// copy, so it no longer reports it as held. No block crosses the network, except from a node of
// 0.9.0 that cannot vouch for it.

import type { Cid, NodeId } from "../../../../shared/base/ids.ts";
import { haveCidsMax, replicasMax, vouchBlocksMax } from "../../../../shared/base/limits.ts";
import type { Roster } from "../../../../shared/cluster/ring/roster.ts";
import type { SweepStep } from "../../../../shared/upkeep/replication/repair_message.ts";
import type { HoldersPorts } from "../../blocks/holders.ts";
import type { RepairTalk } from "./repair_talk.ts";

export interface RemoteCopiesPorts extends Pick<HoldersPorts, "exchange" | "clock" | "buffers"> {
  readonly talk: Pick<RepairTalk, "ask">;
  readonly roster: () => Roster | undefined;
}

/** Some blocks that a member holds. */
export interface HeldCopies {
  readonly holder: NodeId;
  readonly cids: readonly Cid[];
  readonly signal: AbortSignal;
}

/** `vouch` has no time limit of its own, so a slow disk must manage this many within a request. */
const vouchedBlocksMax = 16;
/** A member may have ignored `verify` because it was busy, or may have been upgraded since. */
const vouchesForMs = 600_000;
const wantTimeoutMs = 15_000;

/** The copies on other members' disks. No method throws. */
export class RemoteCopies {
  readonly #ports: RemoteCopiesPorts;
  /** When each member last responded to `vouch` after it had ignored `verify`. */
  readonly #ignoredAt = new Map<NodeId, number>();

  constructor(ports: RemoteCopiesPorts) {
    this.#ports = ports;
  }

  /** Has the holder read the next blocks on its disk. Returns undefined if it does not respond. */
  async sweepAfter(
    { holder, after }: { readonly holder: NodeId; readonly after: string | null },
    signal: AbortSignal,
  ): Promise<SweepStep | undefined> {
    const reply = await this.#ports.talk.ask(holder, { kind: "sweep", after }, signal);
    return reply?.kind === "swept" ? reply.step : undefined;
  }

  /** Returns the blocks in the order of the holder's disk, or undefined if it does not respond. */
  async sortByPosition({ holder, cids, signal }: HeldCopies): Promise<Cid[] | undefined> {
    const positions: number[] = [];
    for (let at = 0; at < cids.length; at += haveCidsMax) {
      const some = cids.slice(at, at + haveCidsMax);
      const reply = await this.#ports.talk.ask(holder, { kind: "locate", cids: some }, signal);
      if (reply?.kind !== "located") return undefined;
      positions.push(...reply.positions);
    }
    return cids.map((cid, index) => ({ cid, position: positions[index] ?? 0 }))
      .sort((one, other) => one.position - other.position).map(({ cid }) => cid);
  }

  /**
   * Has the holder read the first few of these blocks.
   * @returns for each block that it has read, whether it is intact; nothing if it does not respond
   */
  async verifyFirst(copies: HeldCopies): Promise<readonly boolean[]> {
    const { talk, clock } = this.#ports;
    const { holder, signal } = copies;
    if (Math.abs(clock.now() - (this.#ignoredAt.get(holder) ?? Infinity)) < vouchesForMs) {
      return await this.#vouch(copies);
    }
    const cids = copies.cids.slice(0, vouchBlocksMax);
    const reply = await talk.ask(holder, { kind: "verify", cids }, signal);
    if (reply?.kind === "verified") return reply.intact;
    const intact = await this.#vouch(copies);
    if (intact.length > 0) this.#ignoredAt.set(holder, clock.now());
    return intact;
  }

  /**
   * Asks a node of 0.9.0. It also refuses to vouch for an intact block that it does not own yet, so
   * this node fetches and hashes those.
   */
  async #vouch({ holder, cids, signal }: HeldCopies): Promise<boolean[]> {
    const { talk, exchange, buffers } = this.#ports;
    const roster = this.#ports.roster();
    if (roster === undefined) return [];
    const { lineage, epoch } = roster;
    const blocks = cids.slice(0, vouchedBlocksMax).map((cid) => ({ cid, replicas: replicasMax }));
    const reply = await talk.ask(holder, { kind: "vouch", lineage, epoch, blocks }, signal);
    if (reply?.kind !== "vouched") return [];
    return await Promise.all(blocks.map(async ({ cid }, index) => {
      if (reply.mine[index] === true) return true;
      const outcome = await exchange.want(holder, cid, { timeoutMs: wantTimeoutMs, signal });
      if (outcome.ok) buffers?.free(outcome.bytes);
      return outcome.ok;
    }));
  }
}
