// Shows sample pools to followOutage(), one after another, and returns what a person would read.

import type { PoolFacts } from "../../../../../shared/upkeep/health/facts.ts";
import { followOutage, type OutageMemory } from "../../../../../shared/upkeep/health/outage.ts";
import { describeOutage, stageWordOf } from "../../../../../shared/upkeep/health/outage_words.ts";
import { type Changes, named, now, poolOf } from "./sample_pool.ts";
import { plainText } from "../../../../../shared/upkeep/health/remedy.ts";

export const dead = { state: "dead", lastSeenAt: now - 18_000 } as const;

/** A count in which so many of the ten blocks have two copies. */
export function short(blocks: number): NonNullable<Changes["count"]> {
  return { blocks: [0, 0, blocks, 10 - blocks], short: blocks };
}

/** A member that has found all its gaps. */
export function fetching(wanted: number) {
  const phase = { phase: "fetching blocks", since: now, because: "" } as const;
  return { phase, blocks: { held: 10, wanted, surplus: 0 } };
}

/** The facts about nodes that the pool has removed. */
export function removed(names: string): Pick<Changes, "expelled"> {
  return { expelled: names.split(" ").map((name) => ({ ...named(name), epoch: 7 })) };
}

interface Moment extends Changes {
  /** The users who killed nodes, by the names of these. */
  readonly killed?: Readonly<Record<string, string>>;
  readonly removalInMs?: number;
  readonly afterMs?: number;
}

export class OutageFollower {
  facts: PoolFacts | undefined;
  readonly #viewer: string | undefined;
  #memory: OutageMemory = {};
  #now = now;

  /** With `names`, the node has seen this pool in good health. Otherwise it has just started. */
  constructor(names?: string, { viewer }: { viewer: string | undefined } = { viewer: "" }) {
    this.#viewer = viewer;
    if (names !== undefined) this.see(names);
  }

  get outage(): OutageMemory["outage"] {
    return this.#memory.outage;
  }

  /** @returns the stage and its sentences; "" without an outage */
  see(names: string, moment: Moment = {}): string {
    const { killed = {}, removalInMs = 30_000, afterMs = 1_000, ...changes } = moment;
    this.#now += afterMs;
    const sample = poolOf(names, { ...changes, now: this.#now });
    const members = sample.members
      .map((one) => ({ ...one, lastSeenAt: one.lastSeenAt + this.#now - now }));
    const find = (id: string) => members.find((one) => one.id === id);
    this.facts = { ...sample, members };
    this.#memory = followOutage(this.#memory, {
      ...this.facts,
      killedBy: (id) => killed[find(id)?.name ?? ""],
      removalInMs: () => removalInMs,
      lacksNothing: (id) => find(id)?.phase.phase === "seeding",
    });
    if (this.outage === undefined) return "";
    const { sentence, background, action } = describeOutage(this.outage, this.#viewer);
    return [`${stageWordOf(this.outage)}:`, sentence, background, plainText(action)].filter(
      Boolean,
    )
      .join(" ");
  }
}
