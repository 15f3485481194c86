// Changes that this node voted on recently. A writer tells the other catalogs shortly after it has
// answered its client. If it stops before that, only the deciders' registers have the name. So each
// node looks through its votes for a member that has gone, and again before a list begins. It reads
// the names that its catalog lacks through a quorum.
//
// Votes are in memory, and only until the record sweep has found the same names.

import type { NodeId } from "../../../shared/base/ids.ts";
import { votedChangesMax, votedChangesMs } from "../../../shared/base/limits.ts";
import { RecentMap } from "../../../shared/base/recent_map.ts";
import { compareBallots } from "../../../shared/consensus/ballot.ts";
import { recordKeyOf } from "../../../shared/consensus/register_key.ts";
import type { Ballot, RecordKey } from "../../../shared/consensus/value.ts";
import type { Catalog } from "./catalog.ts";

interface Vote {
  readonly version: Ballot;
  readonly at: number;
}

/** The votes of one node. Methods throw only as the catalog's reads do. */
export class VotedChanges {
  readonly #now: () => number;
  /** The last vote on each register, oldest first. */
  readonly #votes = new RecentMap<string, Vote>(votedChangesMax);
  #lastAt = -Infinity;

  /** @param now milliseconds that never go back */
  constructor(now: () => number) {
    this.#now = now;
  }

  /** Notes a change that another member asked this node to accept. */
  note(register: string, version: Ballot): void {
    this.#lastAt = this.#now();
    this.#votes.set(register, { version, at: this.#lastAt });
  }

  /** Names that these members changed and this node's catalog lacks. */
  unlisted(makers: readonly NodeId[], catalog: Pick<Catalog, "versionOf">): RecordKey[] {
    return this.#votes.entries().flatMap(([register, { version, at }]) => {
      const counts = makers.includes(version[2]) && this.#lastAt - at < votedChangesMs;
      const key = counts ? recordKeyOf(register) : undefined;
      if (key === undefined) return [];
      const held = catalog.versionOf(key);
      if (held === undefined || compareBallots(held, version) < 0) return [key];
      this.#votes.delete(register); // so that the next list does not look again
      return [];
    });
  }
}
