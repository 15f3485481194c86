// The machines of one run, and what consensus would decide for them: rosters and registers. The
// other simulator tests consensus itself. Here a decision takes effect at one moment, and each
// process learns it a little later.

import { messageOf, SkyringError } from "../../../shared/base/errors.ts";
import { asNodeId, type NodeId } from "../../../shared/base/ids.ts";
import type { Prng } from "../../../shared/base/prng.ts";
import {
  foundingRoster,
  has,
  nextRoster,
} from "../../../shared/cluster/consensus/roster_change.ts";
import type { RosterChange } from "../../../shared/cluster/consensus/roster_message.ts";
import type { CatalogEntry } from "../../../shared/names/catalog_entry.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import type { Roster } from "../../../shared/cluster/ring/roster.ts";
import { withCrowdedHash } from "../points.ts";
import { capacityBytes, type Disk } from "./disk.ts";
import { Judge } from "./judge.ts";
import type { Machine, Process } from "./process.ts";
import { Wire } from "./wire.ts";

/** Everything of one run. */
export class World {
  readonly prng: Prng;
  readonly wire: Wire;
  /** Those whose disks exist, also dead and expelled ones. */
  readonly machines = new Set<Machine>();
  readonly registers = new Map<string, CatalogEntry>();
  readonly violations: string[] = [];
  readonly counts: Record<string, number> = {};
  readonly judge = new Judge(this);
  readonly #history: Roster[] = [];
  readonly #trace: ((line: string) => void) | undefined;
  #ids = 0;

  constructor(prng: Prng, trace: ((line: string) => void) | undefined) {
    this.prng = prng;
    this.wire = new Wire(prng);
    this.#trace = trace;
  }

  get roster(): Roster {
    return this.#history.at(-1) as Roster;
  }

  /** The processes of all members that run. */
  running(): Process[] {
    return [...this.machines].flatMap(({ id, process }) => has(this.roster, id) && process || []);
  }

  /** The disks of all machines that run, or that have run at or after the time `since`. */
  answering(since = Infinity): Disk[] {
    return [...this.machines].flatMap(({ disk, process, diedAt }) =>
      process || diedAt >= since ? disk : []
    );
  }

  machineOf(id: string): Machine | undefined {
    return this.machines.values().find((machine) => machine.id === id);
  }

  /** Ids compete for the same points, so that a point often passes from one node to another. */
  newId(): NodeId {
    return asNodeId(withCrowdedHash(`n${++this.#ids}`));
  }

  /** Admits a node, or founds the pool with it. It asks for the point that it had last. */
  join(id: NodeId): void {
    const entry = { capacity: capacityBytes, zone: id };
    if (this.#history.length === 0) {
      const founding = { founder: id, foundedAt: 1, salt: "0".repeat(32) };
      return void this.#history.push(foundingRoster({ ...founding, ...entry }));
    }
    const { point } = this.#history.flatMap(({ members }) => members)
      .findLast((member) => member.id === id) ?? {};
    const former = point === undefined ? {} : { point };
    this.decide({ kind: "join", id, at: this.roster.epoch, ...entry, ...former });
  }

  /** The id and `since` by which a change names a member. */
  stayOf(id: NodeId): { readonly id: NodeId; readonly since: number } {
    return { id, since: this.roster.members.find((member) => member.id === id)?.since ?? 0 };
  }

  /** Makes the next roster by the product's rule. */
  decide(change: RosterChange): void {
    const all = new Set(this.roster.members.map(({ id }) => id));
    const next = nextRoster([change], { history: this.#history, alive: all, followers: all });
    if (next === undefined) return;
    this.#history.push(next);
    this.note("roster", next.members.map(({ id, point }) => `${id}@${point}`).join(" "));
    this.tellAll((process) => process.adopt(next));
  }

  /** Tells each running process something, after a delay of its own. */
  tellAll(tell: (process: Process) => unknown): void {
    for (const { process } of this.machines) {
      if (process === undefined) continue;
      setTimeout(() => process.killed.aborted || tell(process), 3 * this.wire.delay());
    }
  }

  /** Sends a request to a process. @returns false if it was refused, or the process died */
  async tried(
    what: string,
    { process, request }: {
      readonly process: Process;
      readonly request: (process: Process) => Promise<unknown>;
    },
  ): Promise<boolean> {
    const { killed, netmap: { self } } = process;
    const answered = request(process).then(() => true, (error) => {
      if (!killed.aborted) this.failed(`${what} at ${self}`, error);
      return false;
    });
    const isDone = await Promise.race([answered, waitFor(300_000, killed).then(() => undefined)]);
    if (isDone === undefined && !killed.aborted) this.complain(0, `${what} at ${self} hangs`);
    if (isDone) this.note(what, `at ${self}`);
    return isDone ?? false;
  }

  /** Lets time pass until a condition holds. @returns whether it does */
  async within(ms: number, holds: () => unknown): Promise<boolean> {
    for (let waited = 0; waited < ms && !holds(); waited += 1_000) await waitFor(1_000);
    return Boolean(holds());
  }

  /** Work may be refused while nodes are dead. Any other error is a bug. */
  failed(what: string, error: unknown): void {
    if (error instanceof SkyringError) this.note("refusal", `${what}: ${error.message}`);
    else this.complain(0, `${what}: ${error instanceof Error ? error.stack : messageOf(error)}`);
  }

  trace(line: string): void {
    this.#trace?.(`${(performance.now() / 1_000).toFixed(2)} ${line}`);
  }

  /** Counts an event, and writes it to the trace. */
  note(event: string, detail = ""): void {
    this.counts[event] = (this.counts[event] ?? 0) + 1;
    this.trace(`${event} ${detail}`);
  }

  /** Reports a broken invariant by its number. 0 is for an error that nobody expects. */
  complain(invariant: number, text: string): void {
    this.note("violation", `${invariant}: ${text}`);
    this.violations.push(`${invariant}: at ${Math.round(performance.now())} ms, ${text}`);
  }
}
