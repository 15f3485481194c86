// Changes that this node voted on recently. A writer tells the other catalogs shortly after it has
// answered its client. If it stops before that, only the deciders' registers have the name. So each
// node looks through its votes for a member that has gone, or that a listing does not query. It
// reads the names that its catalog lacks through a quorum.
//
// Votes are in memory, and only until the record sweep has found the same names.

import type { NodeId } from "../../../shared/base/ids.ts";
import { votedChangesMax, votedChangesMs } from "../../../shared/base/limits.ts";
import { RecentMap } from "../../../shared/base/recent_map.ts";
import { compareBallots } from "../../../shared/cluster/consensus/ballot.ts";
import { recordKeyOf, registerKey } from "../../../shared/cluster/consensus/register_key.ts";
import type { Ballot, RecordKey } from "../../../shared/cluster/consensus/value.ts";
import type { Catalog } from "./catalog.ts";
import { forEachConcurrent } from "../../platform/work/semaphore.ts";
import { SkyringError } from "../../../shared/base/errors.ts";

/** The limit on concurrent quorum reads, well below the number that consensus accepts. */
const readsAtOnce = 512;
const evictedAtOnce = 32;

interface Vote {
  readonly register: string;
  readonly proposer: NodeId;
  readonly version: Ballot;
  readonly at: number;
}

/** The votes of one node. Methods throw only as the catalog's reads do. */
export class VotedChanges {
  readonly #now: () => number;
  readonly #isDistant: (id: NodeId) => boolean;
  /**
   * This node's latest votes on proposals from nodes in its LAN. They are keyed by proposer and
   * register, so that competing proposals for one register do not overwrite each other.
   */
  readonly #near = new RecentMap<string, Vote>(votedChangesMax);
  /**
   * This node's votes on proposals from outside the LAN. Listings may rely on these votes instead
   * of querying the proposers, so they never expire. They are evicted only if the map is full.
   */
  readonly #distant = new Map<string, Vote>();
  /**
   * For each distant peer, when this node last evicted a vote on a change by that peer that the
   * catalog still lacked. For `votedChangesMs` afterwards, the remembered votes count as
   * incomplete, so listings must query the peer directly.
   */
  readonly #evictedAt = new Map<NodeId, number>();
  #catalog: Pick<Catalog, "versionOf"> | undefined;
  #lastAt = -Infinity;

  /** @param now milliseconds that never go back */
  constructor(now: () => number, isDistant: (id: NodeId) => boolean) {
    this.#isDistant = isDistant;
    this.#now = now;
  }

  /** Sets the catalog, which is opened after this object is created. */
  useCatalog(catalog: Pick<Catalog, "versionOf">): void {
    this.#catalog = catalog;
  }

  /** Notes a change that another member asked this node to accept. */
  note(register: string, { proposer, version }: Pick<Vote, "proposer" | "version">): void {
    this.#lastAt = this.#now();
    const votes = this.#isDistant(proposer) ? this.#distant : this.#near;
    votes.delete(proposer + register); // the newest vote is evicted last
    votes.set(proposer + register, { register, proposer, version, at: this.#lastAt });
    if (this.#distant.size <= votedChangesMax) return;
    for (const [id, vote] of this.#distant.entries().take(evictedAtOnce)) {
      this.#distant.delete(id);
      const key = recordKeyOf(vote.register);
      if (key && compareBallots(this.#catalog?.versionOf(key) ?? null, vote.version) < 0) {
        this.#evictedAt.set(vote.proposer, this.#lastAt);
      }
    }
  }

  /**
   * Adds missing changes to the catalog: those that the `makers` nodes proposed and this node voted
   * on. Each affected name is read through a quorum. Its votes are then dropped, so that a failed
   * proposal is not read again.
   * @throws {SkyringError} not_ready if votes were evicted recently; any error of `read`
   */
  async settle(
    makers: readonly NodeId[],
    { catalog, read }: {
      readonly catalog: Pick<Catalog, "versionOf" | "failures">;
      readonly read: (key: RecordKey) => Promise<void>;
    },
  ): Promise<void> {
    const [beganAt, { failures }] = [this.#now(), catalog];
    await forEachConcurrent(this.unlisted(makers, catalog), readsAtOnce, async (key) => {
      await read(key);
      if (catalog.failures !== failures) return;
      for (const id of makers.map((maker) => maker + registerKey(key))) {
        for (const votes of [this.#near, this.#distant]) {
          if ((votes.get(id)?.at ?? Infinity) < beganAt) votes.delete(id);
        }
      }
    });
    if (makers.some((id) => beganAt - (this.#evictedAt.get(id) ?? -Infinity) < votedChangesMs)) {
      const text = "Cannot list another node's changes: too many have not been synchronized yet";
      throw new SkyringError("not_ready", text, { retriable: true });
    }
  }

  /** Names that these members changed and this node's catalog lacks. */
  unlisted(makers: readonly NodeId[], catalog: Pick<Catalog, "versionOf">): RecordKey[] {
    const keys = new Map<string, RecordKey>();
    for (const votes of [this.#near, this.#distant]) {
      for (const [id, { register, proposer, version, at }] of votes.entries()) {
        const isRecent = votes === this.#distant || this.#lastAt - at < votedChangesMs;
        if (isRecent && !makers.includes(proposer)) continue;
        const key = isRecent ? recordKeyOf(register) : undefined;
        if (key && compareBallots(catalog.versionOf(key) ?? null, version) < 0) {
          keys.set(register, key);
        } else votes.delete(id);
      }
    }
    return [...keys.values()];
  }
}
