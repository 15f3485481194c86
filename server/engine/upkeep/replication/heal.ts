// Repairs the whole pool now. The node that starts this asks every node to check its references,
// and to fetch the blocks that it lacks. It follows their progress and reports it. No held block is
// read: full_check.ts does that.
// Nodes that do not answer are reported dead. Other nodes replace their blocks only after the
// roster expels them (--grace), so a healing right after a death does not include that.

import type { Shaped } from "../../../../shared/api/fields.ts";
import type { healProgressShape, healReportShape } from "../../../../shared/api/job_answers.ts";
import type { Cid, NodeId } from "../../../../shared/base/ids.ts";
import { lostCidsMax, silenceMsMax } from "../../../../shared/base/limits.ts";
import type { BlockStore } from "../../../../shared/blocks/block_store.ts";
import type {
  HealState,
  RepairReply,
} from "../../../../shared/upkeep/replication/repair_message.ts";
import type { Clock } from "../../../platform/work/clock.ts";
import type { Catalog } from "../../names/catalog.ts";
import { filesWith } from "./losses.ts";
import type { ReferenceSweep } from "./references/reference_sweep.ts";
import type { References } from "./references/references.ts";
import type { Repair } from "./repair.ts";
import type { RepairTalk } from "./repair_talk.ts";

export interface HealOptions {
  readonly self: NodeId;
  readonly references: References;
  readonly sweep: ReferenceSweep;
  readonly repair: Repair;
  readonly talk: RepairTalk;
  /** Leaves that have enough shards, but too few right ones (shard_check.ts). */
  readonly undecodable: () => readonly Cid[];
  readonly clock: Clock;
  /** All members of the roster, this node included. */
  readonly members: () => readonly NodeId[];
  /** Compares the catalog with another node soon. */
  readonly compare: () => void;
  readonly store: Pick<BlockStore, "use">;
  readonly catalog: Pick<Catalog, "page" | "whenCached" | "cleared">;
  readonly fetchInner: (cid: Cid, signal: AbortSignal) => Promise<Uint8Array>;
  /** Whether this node has a record that it cannot repair. */
  readonly hasLostRecords?: () => boolean;
  /** When a member last ended a check of all its blocks; null if never, or if it does not tell. */
  readonly lastCheckOf: (id: NodeId) => number | null;
}

/** One line of output: progress lines first, then one report. */
export type HealLine = Shaped<typeof healProgressShape> | HealReport;

export type HealReport = Shaped<typeof healReportShape>;

/** The search for the files of lost blocks sends no lines, and a silent HTTP request ends. */
const searchMsMax = 20_000;
const sweepFailuresMax = 5;
const pollMs = 500;
/** A smaller node checks its references within minutes, so it can afford to start over. */
const resumeBlocksMin = 10_000;
/** A member that misses so many polls counts as dead in this healing. */
const silentPollsMax = 4;

interface Patient {
  readonly id: NodeId;
  state: HealState | undefined;
  silent: number;
  dead: boolean;
}

/** Heals the pool on demand, and answers other nodes that heal. */
export class Heal {
  readonly #options: HealOptions;
  #mine: { readonly pass: number; readonly before: number; readonly at: number } | undefined;

  constructor(options: HealOptions) {
    this.#options = options;
  }

  /** Answers another node that heals the pool. */
  answer(begin: boolean): RepairReply {
    // After a restart, this node no longer knows of the healing that is being polled.
    if (begin || this.#mine === undefined) this.#begin();
    return { kind: "healing", state: this.#state() };
  }

  /**
   * Heals the pool; the last line is the report. Only the signal ends it early. @throws its reason
   */
  async *run(signal: AbortSignal): AsyncGenerator<HealLine, void, void> {
    const { self, members, clock } = this.#options;
    const patients = members().map((id): Patient => {
      return { id, state: undefined, silent: 0, dead: false };
    });
    this.#begin();
    for (let first = true;; first = false) {
      await Promise.all(patients.map(async (patient) => {
        if (patient.id === self) patient.state = this.#state();
        else if (!patient.dead) await this.#ask(patient, { begin: first, signal });
      }));
      signal.throwIfAborted();
      const alive = patients.filter(({ dead }) => !dead);
      yield progressOf(patients);
      if (alive.every(({ state }) => state?.done === true)) break;
      await clock.sleep(pollMs, signal);
      signal.throwIfAborted();
    }
    yield await this.#report(patients, signal);
  }

  /** A block that several nodes miss counts as lost once. */
  async #report(patients: readonly Patient[], signal: AbortSignal): Promise<HealReport> {
    const { catalog, clock, fetchInner, lastCheckOf } = this.#options;
    const alive = patients.filter(({ dead }) => !dead);
    const lists = alive.map(({ state }) => state?.lost ?? []);
    const cids = new Set(lists.flat());
    const loadInner = (cid: Cid) => fetchInner(cid, signal);
    const found = await filesWith({ catalog, clock, loadInner }, { cids, withinMs: searchMsMax });
    signal.throwIfAborted();
    const checks = alive.flatMap(({ id }) => lastCheckOf(id) ?? []);
    return {
      kind: "report",
      nodesChecked: patients.length,
      nodesDead: patients.length - alive.length,
      blocksRestored: patients.reduce((sum, { state }) => sum + (state?.restored ?? 0), 0),
      blocksLost: cids.size,
      ...found,
      complete: found.complete && lists.every(({ length }) => length < lostCidsMax),
      lastCheckAt: checks.length > 0 && checks.length === alive.length ? Math.min(...checks) : null,
    };
  }

  #begin(): void {
    const { sweep, repair, compare, clock, store } = this.#options;
    compare();
    const pass = sweep.request({ mayResume: store.use().blocks >= resumeBlocksMin });
    this.#mine = { pass, before: repair.counts.blocks, at: clock.now() };
    repair.retry();
  }

  #state(): HealState {
    const { references, sweep, repair, store, undecodable, clock } = this.#options;
    const { wanted } = references;
    const lost = wanted.lost();
    const mine = this.#mine;
    // A check of the references that keeps failing would never end. The health report names why.
    const walked = mine !== undefined && (sweep.whole?.pass ?? -1) >= mine.pass ||
      this.#options.hasLostRecords?.() === true || sweep.failures >= sweepFailuresMax;
    // A full node would never get the blocks that it wants.
    const isStuck = wanted.size > 0 && store.use().full;
    // Nor would one that stays cut off from their holders. The health report tells of both.
    const isCut = repair.metSilence && clock.now() - (mine?.at ?? Infinity) > silenceMsMax;
    return {
      done: walked && (isStuck || ((isCut || wanted.size === lost.length) && repair.idle)),
      wanted: sweep.missing,
      restored: repair.counts.blocks - (mine?.before ?? repair.counts.blocks),
      lost: [...lost, ...undecodable()],
    };
  }

  async #ask(
    patient: Patient,
    how: { readonly begin: boolean; readonly signal: AbortSignal },
  ): Promise<void> {
    const begin = how.begin || patient.state === undefined;
    const reply = await this.#options.talk.ask(patient.id, { kind: "heal", begin }, how.signal);
    if (reply?.kind === "healing") {
      patient.state = reply.state;
      patient.silent = 0;
    } else if (++patient.silent >= silentPollsMax) patient.dead = true;
  }
}

function progressOf(patients: readonly Patient[]): HealLine {
  const known = patients.filter(({ dead }) => !dead);
  return {
    kind: "progress",
    nodesDone: known.filter(({ state }) => state?.done === true).length,
    nodes: patients.length,
    blocksWanted: known.reduce((sum, { state }) => sum + (state?.wanted ?? 0), 0),
    blocksRestored: known.reduce((sum, { state }) => sum + (state?.restored ?? 0), 0),
  };
}
