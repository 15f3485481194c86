// Supplies shared/upkeep/health/outage.ts with its facts, and keeps its state in memory. It also
// tells the other nodes whom this node has killed, so that every dashboard knows of the drill.

import { asNodeId, idEnding, type NodeId } from "../../../../shared/base/ids.ts";
import {
  type NodeReport,
  reportedBootCharacters,
  reportedNodesMax,
} from "../../../../shared/cluster/membership/node_report.ts";
import type { PoolFacts } from "../../../../shared/upkeep/health/facts.ts";
import {
  finishedRepairOf,
  followOutage,
  type Outage,
  type OutageMemory,
} from "../../../../shared/upkeep/health/outage.ts";
import type { Netmap } from "../../cluster/membership/netmap.ts";
import type { FinishedRepair } from "../../../../shared/cluster/membership/pool_history.ts";

/** The parts of a node that know about absences. */
export interface OutagePorts {
  readonly netmap: Pick<Netmap, "roster" | "stateOf" | "profileOf" | "alive" | "lacksNothing">;
  readonly removalInMs: (id: NodeId) => number;
}

type Kill = NonNullable<NodeReport["killed"]>[number];

/** The outage as one node observes it. No method throws. */
export class OutageWatch {
  readonly #ports: OutagePorts;
  readonly #facts: () => PoolFacts;
  readonly #ownKills = new Map<NodeId, Kill>();
  #memory: OutageMemory = {};

  constructor(ports: OutagePorts, facts: () => PoolFacts) {
    this.#ports = ports;
    this.#facts = facts;
  }

  /** The state now, so that a page never shows `healed` after a newer failure. */
  current(): Outage | undefined {
    const { netmap, removalInMs } = this.#ports;
    const kills = this.#kills();
    this.#memory = followOutage(this.#memory, {
      ...this.#facts(),
      killedBy: (id) => kills.find((kill) => this.#appliesTo(kill, asNodeId(id)))?.by,
      removalInMs: (id) => removalInMs(asNodeId(id)),
      lacksNothing: (id) => netmap.lacksNothing(asNodeId(id)),
    });
    return this.#memory.outage;
  }

  /** The repair of an outage that has just healed. It costs no update. */
  lastRepair(): FinishedRepair | undefined {
    return finishedRepairOf(this.#memory.healed);
  }

  /** Follows the pool while nobody is looking. A calm pool costs almost nothing. */
  step(): void {
    const { netmap } = this.#ports;
    const { outage, healed, completeEpoch } = this.#memory;
    const roster = netmap.roster();
    const isCalm = (outage ?? healed) === undefined && completeEpoch === roster?.epoch &&
      netmap.alive().length === roster?.members.length;
    if (!isCalm) this.current();
  }

  /** Records that a user has killed a member through this node. */
  noteKill(id: NodeId, by: string): void {
    const boot = this.#ports.netmap.profileOf(id)?.bootId.slice(0, reportedBootCharacters);
    if (boot !== undefined) this.#ownKills.set(id, { node: idEnding(id), boot, by });
    this.current();
  }

  /** The field of this node's report that comes from here. */
  ownReport(): Pick<NodeReport, "killed"> {
    for (const [id, kill] of this.#ownKills) {
      if (!this.#appliesTo(kill, id)) this.#ownKills.delete(id);
    }
    const killed = [...this.#ownKills.values()].slice(-reportedNodesMax);
    return { killed: killed.length > 0 ? killed : undefined };
  }

  #kills(): Kill[] {
    const { netmap } = this.#ports;
    const reported = netmap.alive().flatMap((id) => netmap.profileOf(id)?.report?.killed ?? []);
    return [...this.#ownKills.values(), ...reported];
  }

  /** A kill applies until the node is removed, or has started again. */
  #appliesTo({ node, boot }: Kill, id: NodeId): boolean {
    const { netmap } = this.#ports;
    return id.endsWith(node) && netmap.stateOf(id) !== undefined &&
      netmap.profileOf(id)?.bootId.startsWith(boot) === true;
  }
}
