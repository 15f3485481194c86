// Compares the health reports of a pool with what a campaign does to it. A report is false if it
// warns of something that has not happened, blames a sound node, or omits a fault that still lasts.

import assert from "node:assert/strict";
import type { HealthReport, Problem } from "../../shared/upkeep/health/problem.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import type { NodeChild } from "../e2e/node_child.ts";
import { until } from "../e2e/until.ts";
import { patient, say } from "./pool_orders.ts";

type Code = Problem["code"];

const everyMs = 500;
/** The manual promises five seconds for a death, and a minute on a busy machine. */
const toldWithinMs = 60_000;
/** The nodes of these problems are the ones at fault. */
const blames: readonly Code[] = ["node_down", "node_stopped", "node_expelled", "disk_full"];

/** What is done to a pool. */
export interface Fault {
  readonly nodes: readonly NodeChild[];
  /** The warnings that are true meanwhile. */
  readonly mayTell: readonly Code[];
}

/** Asks one node after the other, until it is disposed of. */
export class HealthWatch implements AsyncDisposable {
  /** Each false statement once. */
  readonly falsehoods = new Set<string>();
  reports = 0;
  readonly #nodes: () => readonly NodeChild[];
  readonly #stop = new AbortController();
  readonly #asking: Promise<void>;
  #fault: Fault = { nodes: [], mayTell: [] };
  #mustTell: Code | undefined;

  constructor(nodes: () => readonly NodeChild[]) {
    this.#nodes = nodes;
    this.#asking = this.#ask();
  }

  /** Runs `work`, which causes a fault and mends it. Then it waits until every node says "ok". */
  async during(fault: Fault, work: () => Promise<void>): Promise<void> {
    this.#fault = fault;
    await work();
    await this.#untilAll("good health", ({ status }) => status === "ok", patient.withinMs);
    this.#fault = { nodes: [], mayTell: [] };
  }

  /** Waits until every node reports the present fault. They must do so until `work` ends. */
  async whileTold(code: Code, work: () => Promise<void>): Promise<void> {
    await this.#untilAll(code, (report) => this.#tells(report, code), toldWithinMs);
    this.#mustTell = code;
    await work().finally(() => this.#mustTell = undefined);
  }

  assertTrue(): void {
    assert.deepEqual([...this.falsehoods], []);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort();
    await this.#asking;
  }

  async #untilAll(what: string, holds: (report: HealthReport) => boolean, withinMs: number) {
    let last = "";
    await until(what, async () => {
      for (const node of this.#nodes()) {
        const report: HealthReport = await node.json("/api/health");
        last = `${node.name}: ${JSON.stringify(report.problems)}`;
        if (!holds(report)) return false;
      }
      return true;
    }, { withinMs, detail: () => last });
  }

  #tells({ problems }: HealthReport, code: Code): boolean {
    const named = problems.filter((one) => one.code === code).flatMap(({ nodes }) => nodes);
    return this.#fault.nodes.every((node) => named.some(({ name }) => isNameOf(node, name)));
  }

  async #ask(): Promise<void> {
    for (let turn = 0; !this.#stop.signal.aborted; turn++) {
      const node = this.#nodes()[turn % this.#nodes().length] as NodeChild;
      const [fault, mustTell] = [this.#fault, this.#mustTell];
      const report = await node.json("/api/health").catch(() => undefined); // it was just ended
      const isSameState = fault === this.#fault && mustTell === this.#mustTell;
      if (report?.problems !== undefined && isSameState) this.#judge(report, node);
      await waitFor(everyMs, this.#stop.signal);
    }
  }

  #judge(report: HealthReport, teller: NodeChild): void {
    this.reports += 1;
    const { nodes: hurt, mayTell } = this.#fault;
    for (const { code, severity, nodes, message } of report.problems) {
      const isUnjust = blames.includes(code) &&
        nodes.some(({ name }) => !hurt.some((node) => isNameOf(node, name)));
      const isFalse = severity !== "info" && (isUnjust || !mayTell.includes(code));
      if (isFalse) this.#note(`${teller.name} tells ${code}: ${message}`);
    }
    if (this.#mustTell !== undefined && !this.#tells(report, this.#mustTell)) {
      this.#note(`${teller.name} omits ${this.#mustTell}: ${report.summary}`);
    }
  }

  #note(falsehood: string): void {
    if (!this.falsehoods.has(falsehood)) say(`FALSE: ${falsehood}`);
    this.falsehoods.add(falsehood);
  }
}

/** Of two members with one name, a report adds the end of the id. */
function isNameOf(node: NodeChild, name: string): boolean {
  return name.split("-")[0] === node.name;
}
