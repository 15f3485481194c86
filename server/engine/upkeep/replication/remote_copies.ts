// Has another member read its copies from disk and verify them. That member quarantines a damaged
// copy, so it no longer reports it as held. No block crosses the network.

import type { Cid, NodeId } from "../../../../shared/base/ids.ts";
import { haveCidsMax, vouchBlocksMax } from "../../../../shared/base/limits.ts";
import type { SweepStep } from "../../../../shared/upkeep/replication/repair_message.ts";
import type { RepairTalk } from "./repair_talk.ts";

/** Some blocks that a member holds. */
export interface HeldCopies {
  readonly holder: NodeId;
  readonly cids: readonly Cid[];
  readonly signal: AbortSignal;
}

/** The copies on other members' disks. No method throws. */
export class RemoteCopies {
  readonly #talk: Pick<RepairTalk, "ask">;

  constructor(talk: Pick<RepairTalk, "ask">) {
    this.#talk = talk;
  }

  /** Has the holder read the next blocks on its disk. Returns undefined if it does not respond. */
  async sweepAfter(
    { holder, after }: { readonly holder: NodeId; readonly after: string | null },
    signal: AbortSignal,
  ): Promise<SweepStep | undefined> {
    const reply = await this.#talk.ask(holder, { kind: "sweep", after }, signal);
    return reply?.kind === "swept" ? reply.step : undefined;
  }

  /** Returns the blocks in the order of the holder's disk, or undefined if it does not respond. */
  async sortByPosition({ holder, cids, signal }: HeldCopies): Promise<Cid[] | undefined> {
    const positions: number[] = [];
    for (let at = 0; at < cids.length; at += haveCidsMax) {
      const some = cids.slice(at, at + haveCidsMax);
      const reply = await this.#talk.ask(holder, { kind: "locate", cids: some }, signal);
      if (reply?.kind !== "located") return undefined;
      positions.push(...reply.positions);
    }
    return cids.map((cid, index) => ({ cid, position: positions[index] ?? 0 }))
      .sort((one, other) => one.position - other.position).map(({ cid }) => cid);
  }

  /**
   * Has the holder read the first few of these blocks.
   * @returns for each block that it has read, whether it is intact; nothing if it is busy or silent
   */
  async verifyFirst({ holder, cids, signal }: HeldCopies): Promise<readonly boolean[]> {
    const request = { kind: "verify", cids: cids.slice(0, vouchBlocksMax) } as const;
    const reply = await this.#talk.ask(holder, request, signal);
    return reply?.kind === "verified" ? reply.intact : [];
  }
}
