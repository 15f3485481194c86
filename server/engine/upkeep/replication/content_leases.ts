// Leases on whole contents, with which a rename avoids renewing the lease of each block.
//
// During an atomic rename, one of the two records always has the content. But a catalog can receive
// the old name's tombstone before the new name, and a purge can erase where the file went. So the
// rename first tells every member, whose collector then keeps all blocks below that root.
//
// The lease says nothing about whether the blocks exist, so only a rename may skip their check. It
// is kept in memory: a restarted node deletes nothing until the rename's deadline has passed.

import { SkyringError } from "../../../../shared/base/errors.ts";
import type { Content } from "../../../../shared/upkeep/replication/contents.ts";
import type { Clock } from "../../../platform/work/clock.ts";
import { type RingView, usableRemotes } from "../../blocks/place.ts";
import type { RepairTalk } from "./repair_talk.ts";
import { copiesWanted } from "../../../../shared/upkeep/replication/shard_rule.ts";

interface LeasePorts {
  readonly ring: RingView;
  readonly clock: Pick<Clock, "now">;
  readonly talk: Pick<RepairTalk, "ask">;
}

const leasesMax = 10_000;
/** The copies that a write protects; see holdersQuorum(). */
const protectedCopies = 2;

/** The content leases of one node. */
export class ContentLeases {
  readonly #ports: LeasePorts;
  readonly #leases: { readonly content: Content; readonly at: number }[] = [];
  /** The time of the newest lease that had to be dropped. */
  #droppedAt = -Infinity;

  constructor(ports: LeasePorts) {
    this.#ports = ports;
  }

  /**
   * Leases a content on every online member. Call it within a counted push.
   * @returns false if the caller must renew the lease of each block instead
   */
  async acquire(content: Content, signal?: AbortSignal): Promise<boolean> {
    const { ring, talk } = this.#ports;
    const peers = usableRemotes(ring);
    const offline = ring.placement().members.filter(({ id }) => !ring.isUsable(id)).length;
    const copies = copiesWanted(
      { need: content.need ?? 1, replicas: content.replicas },
      ring.placement().members.length,
    );
    if (offline > 0 && copies - offline < protectedCopies) return false;
    this.grant(content);
    const replies = await Promise.all(
      peers.map((id) => talk.ask(id, { kind: "lease", content }, signal)),
    );
    return replies.every((reply) => reply?.kind === "leased");
  }

  /** Leases a content on this node. */
  grant(content: Content): void {
    this.#leases.push({ content, at: this.#ports.clock.now() });
    for (const { at } of this.#leases.splice(0, this.#leases.length - leasesMax)) {
      this.#droppedAt = Math.max(this.#droppedAt, at);
    }
  }

  /** The contents that were leased at or after a time. @throws {SkyringError} unavailable */
  since(time: number): Content[] {
    if (this.#droppedAt >= time) {
      const text = "Cannot collect: too many large files were just renamed; try again later";
      throw new SkyringError("unavailable", text, { retriable: true });
    }
    return this.#leases.filter(({ at }) => at >= time).map(({ content }) => content);
  }
}
