// What a person who watches a node is told: nodes that come and go, the stages of an outage, other
// problems when they begin, and their end. It compares each look at the pool with what it has told.

import { idEnding } from "../../base/ids.ts";
import { counted, listed } from "../../base/words.ts";
import type { NodeSnapshot } from "../../cluster/membership/status.ts";
import { describeOutage, stageWordOf } from "./outage_words.ts";
import { isRestart, type Outage } from "./outage.ts";
import { type HealthReport, isByDesign, isFault, isOfOutage, type Problem } from "./problem.ts";
import { plainText } from "./remedy.ts";

/** A problem is told when it has lasted this long, and so is its end. */
const steadyMs = 3_000;
const namesMax = 8;

/** The pool at one moment. `now` is in milliseconds that never go back. */
export interface PoolLook {
  readonly now: number;
  /** Whether this node is a member and serves requests. */
  readonly isReady: boolean;
  readonly nodes: readonly Pick<NodeSnapshot, "id" | "name" | "state" | "phase">[];
  readonly health: Pick<HealthReport, "summary" | "problems" | "advice">;
  readonly outage?: Outage | undefined;
}

/** One message. The first one of a node lists the members that it has found. */
export interface NewsItem {
  readonly kind: "members" | "change";
  readonly text: string;
}

/** What has been told of a pool. */
export class PoolNews {
  #nodes: PoolLook["nodes"] | undefined;
  readonly #since = new Map<string, number>();
  /** The problems that were told, with the ids of their nodes. */
  readonly #told = new Map<string, readonly string[]>();
  #troubledAt: number | undefined;
  /** The outage's current state as a key, and when it began. */
  #stage = { key: "", since: 0 };
  /** The key of the last state that was told; undefined once its outage has ended. */
  #toldStage: string | undefined;

  /** What is new since the last look. */
  of(look: PoolLook): NewsItem[] {
    const isKnown = look.nodes.every((node) => hasName(node) || node.state !== "alive");
    if (this.#nodes === undefined && look.isReady && isKnown) {
      this.#nodes = look.nodes;
      const names = look.nodes.map(({ name }) => name).sort();
      const some = names.length > namesMax ? "" : `: ${listed(names)}`;
      const text = `The pool has ${counted(names.length, "node")}${some}.`;
      return names.length > 1 ? [{ kind: "members", text }] : [];
    }
    return [...this.#ofNodes(look), ...this.#ofOutage(look), ...this.#ofProblems(look)]
      .map((text) => ({ kind: "change", text }));
  }

  #ofNodes({ nodes }: PoolLook): string[] {
    const before = this.#nodes;
    if (before === undefined) return [];
    const texts: string[] = [];
    const known = (id: string) => before.some((node) => node.id === id);
    this.#nodes = nodes.filter((node) => hasName(node) || known(node.id));
    for (const { id, name, state } of this.#nodes) {
      const was = before.find((node) => node.id === id)?.state;
      const isMissed = [...this.#told.values()].some((ids) => ids.includes(id));
      if (was === undefined) texts.push(`${name} joined the pool.`);
      else if (was !== "alive" && state === "alive" && isMissed) texts.push(`${name} is online.`);
    }
    const gone = before.filter(({ id }) => nodes.every((node) => node.id !== id));
    for (const { name, phase } of gone) {
      if (phase.phase === "leaving") texts.push(`${name} left the pool.`);
    }
    return texts;
  }

  #ofOutage({ now, outage }: PoolLook): string[] {
    const key = outage === undefined ? "" : stageKeyOf(outage);
    if (key !== this.#stage.key) this.#stage = { key, since: now };
    if (outage === undefined) {
      // It ended without healing, as in a pool of two. The end of its problems is told instead.
      if (this.#toldStage !== undefined) this.#troubledAt = now;
      this.#toldStage = undefined;
      return [];
    }
    const isHealed = outage.stage === "healed";
    const isSteady = now - this.#stage.since >= steadyMs;
    const isRepair = outage.stage === "repairing";
    const isDue = isHealed
      ? this.#toldStage !== undefined
      : key !== this.#toldStage && (isRepair && outage.progress !== undefined || isSteady);
    if (!isDue) return [];
    this.#toldStage = isHealed ? undefined : key;
    const { sentence, background, action } = describeOutage(outage);
    const parts = [`${stageWordOf(outage)}:`, sentence, background, plainText(action)];
    return [parts.filter((part) => part !== "").join(" ")];
  }

  #ofProblems({ now, outage, health: { problems, summary } }: PoolLook): string[] {
    const faults = new Map(problems.filter(isFault).map((one) => [keyOf(one), one]));
    for (const key of this.#since.keys()) {
      if (faults.has(key)) continue;
      this.#since.delete(key);
      // A count of copies has pauses, in which it is not known whether they are still missing.
      if (key !== "copies_missing") this.#told.delete(key);
    }
    const texts: string[] = [];
    for (const [key, { code, nodes, message, action }] of faults) {
      const since = this.#since.get(key) ?? now;
      this.#since.set(key, since);
      if (now - since < steadyMs || this.#told.has(key)) continue;
      this.#told.set(key, nodes.map(({ id }) => id));
      if (outage !== undefined && isOfOutage(code)) continue;
      this.#troubledAt = now;
      texts.push(`${message} ${action}`);
    }
    if (this.#troubledAt === undefined) return texts;
    if (faults.size > 0 || problems.some(({ code }) => code === "counting")) this.#troubledAt = now;
    if (now - this.#troubledAt < steadyMs) return texts;
    this.#troubledAt = undefined;
    this.#told.clear();
    // A standing warning about the pool's design would read like a new loss here.
    const isStanding = problems.some(({ code, message }) =>
      isByDesign(code) && message === summary
    );
    return [`The earlier problems are resolved.${isStanding ? "" : ` Current state: ${summary}`}`];
  }
}

/** Changes with the stage, and with the nodes that the pool is waiting for. */
function stageKeyOf(outage: Outage): string {
  const offline = outage.nodes.filter(({ state }) => state === "offline").map(({ id }) => id);
  return [
    outage.stage,
    isRestart(outage),
    ...outage.stage === "stuck" ? [outage.obstacle.kind] : offline,
  ].join(" ");
}

/** A member goes by the end of its id until its profile has come. */
function hasName({ id, name }: PoolLook["nodes"][number]): boolean {
  return name !== idEnding(id);
}

function keyOf({ code, id, nodes, files }: Problem): string {
  if (code === "mass_change") return [code, id, ...files].join(" ");
  return code === "copies_missing"
    ? code
    : [code, id, ...nodes.map(({ id }) => id).sort()].join(" ");
}
