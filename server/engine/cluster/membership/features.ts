// Switches on a feature that an older node would damage (CONSENSUS.md R9). A service calls use()
// before it stores the first thing that needs the feature. Until then, the pool can go back one
// release. Afterwards older programs are not admitted (shared/peer/speech.ts), and refuse the data
// folder (server/platform/disk/feature_marks.ts).

import { SkyringError } from "../../../../shared/base/errors.ts";
import { operationDeadlineMs } from "../../../../shared/base/limits.ts";
import { oldestPeerFeatures, zonesFirstFeature } from "../../../../shared/base/version.ts";
import { listed } from "../../../../shared/base/words.ts";
import type { NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import type { Roster } from "../../../../shared/cluster/ring/roster.ts";
import type { Clock } from "../../../platform/work/clock.ts";
import type { ConsensusDriver } from "../consensus/consensus_driver.ts";

export interface FeaturePorts {
  readonly consensus: Pick<ConsensusDriver, "roster" | "propose">;
  /** The roster by which blocks are placed. It follows that of consensus after a commit. */
  readonly placing: () => Roster | undefined;
  /** A row for each member, with the last profile that this node knows of it. */
  readonly members: () => readonly Pick<
    NodeSnapshot,
    "id" | "name" | "state" | "version" | "features"
  >[];
  /** The features that this node's data folder is marked with. */
  readonly marked: () => readonly string[];
  readonly clock: Clock;
}

/** How often use() looks at the roster. It runs once in the life of a pool. */
const lookMs = 50;

/** The features of this node's pool. */
export class Features {
  readonly #ports: FeaturePorts;

  constructor(ports: FeaturePorts) {
    this.#ports = ports;
  }

  /** Whether the pool has switched a feature on. */
  isOn(name: string): boolean {
    return hasFeature(this.#ports.consensus.roster(), name);
  }

  /** Whether every member has shown that it supports a feature. */
  isSupported(name: string): boolean {
    return this.#lacking(name).length === 0;
  }

  /**
   * Resolves once the feature is on.
   * @throws {SkyringError} conflict (data.upgrade names the nodes that lack it), not_ready,
   * outcome_unknown (it may be switched on later); the signal's reason
   */
  async use(name: string, signal: AbortSignal): Promise<void> {
    const { clock } = this.#ports;
    const deadlineAt = clock.now() + operationDeadlineMs;
    while (!this.isOn(name)) {
      signal.throwIfAborted();
      const refusal = this.#propose(name);
      const isLate = clock.now() >= deadlineAt;
      const isStarting = refusal?.code === "not_ready" || this.#awaitsProfile();
      if (refusal !== undefined && (isLate || !isStarting)) throw refusal;
      if (isLate) {
        const text = `Cannot enable ${name} now: too few nodes responded in time`;
        throw new SkyringError("outcome_unknown", text, { retriable: true });
      }
      await clock.sleep(lookMs, signal);
    }
    // Else the first coded upload would find no points, and store copies.
    while (!hasFeature(this.#ports.placing(), name) && clock.now() < deadlineAt) {
      await clock.sleep(lookMs, signal);
    }
  }

  /**
   * Whether a feature is on. If not, it asks for it without waiting, but only once every member has
   * shown that it supports it. So starting a node beside much older ones enables nothing.
   */
  ask(name: string): boolean {
    if (this.isOn(name)) return true;
    if (this.isSupported(name)) this.#propose(name);
    return false;
  }

  /**
   * Asks for the features that this node's data need, if the pool lacks them. That happens when a
   * pool with features has joined one without (CONSENSUS.md F2). Call it now and then.
   */
  carryOver(): void {
    // No data need zones-first placement, and the other pool's files may not fit with it.
    for (const name of this.#ports.marked()) if (name !== zonesFirstFeature) this.ask(name);
  }

  /** Whether a member has only just started, so that its version is not known yet. */
  #awaitsProfile(): boolean {
    return this.#ports.members().some(({ state, version }) => state === "alive" && version === "");
  }

  /** Asks the council for a feature, without waiting. @returns why it cannot be switched on */
  #propose(name: string): SkyringError | undefined {
    const { consensus } = this.#ports;
    const [refusal, at] = [this.#refusal(name), consensus.roster()?.epoch ?? 0];
    if (refusal === undefined) consensus.propose({ kind: "feature", name, at });
    return refusal;
  }

  #lacking(name: string): ReturnType<FeaturePorts["members"]> {
    return this.#ports.members().filter(({ features }) => !features?.includes(name));
  }

  #refusal(name: string): SkyringError | undefined {
    const { consensus, members } = this.#ports;
    const roster = consensus.roster();
    const rows = new Set(members().map(({ id }) => id));
    if (roster === undefined || !roster.members.every(({ id }) => rows.has(id))) {
      const text = `Cannot enable ${name}: this node has not joined yet`;
      return new SkyringError("not_ready", text, { retriable: true });
    }
    // A node without such a feature cannot join anyway, so a stopped one need not be heard from.
    const lacking = oldestPeerFeatures.includes(name) ? [] : this.#lacking(name);
    if (lacking.length === 0) return undefined;
    const named = lacking.map((row) =>
      `${row.name} (${row.version === "" ? "version unknown" : row.version})`
    );
    const text =
      `Cannot enable ${name}: every node, even a stopped one, must support it. Upgrade and ` +
      `start ${listed(named)}`;
    const upgrade = lacking.map((row) => row.name);
    return new SkyringError("conflict", text, { data: { feature: name, upgrade } });
  }
}

function hasFeature(roster: Roster | undefined, name: string): boolean {
  return roster?.features?.some((one) => one.name === name) ?? false;
}
