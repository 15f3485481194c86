// The state that all parts of the consensus machine share, and the outputs of the present step. All
// writes of a step become one `persist` before everything that it sends. So no part can reply
// before its state is on disk.

import { asLineage, type NodeId, type Slot } from "../../base/ids.ts";
import { assert } from "../../base/assert.ts";
import { has, majority } from "./roster_change.ts";
import type { Roster } from "../ring/roster.ts";
import type { RosterBody } from "./roster_message.ts";
import type {
  ConsensusOptions,
  ConsensusOutput,
  ConsensusWrite,
  RegisterRows,
  SlotState,
  VoterPaths,
} from "./consensus_port.ts";
import type { RecordBody } from "./register_message.ts";
import { createSlotTable, type SlotTable } from "./slot_table.ts";
import { asStrictTime, type StrictTime } from "../../base/trusted_time.ts";

export interface Core extends Omit<ConsensusOptions, "disk"> {
  readonly paths: VoterPaths;
  /** Milliseconds of this node's steady clock. */
  now: number;
  /** Milliseconds since the epoch, null while in doubt. Only the removal of tombstones uses it. */
  wallMs: number | null;
  /** The time against which the age of tombstones is measured. */
  strictMs: StrictTime;
  /** The highest round of a register's ballot that this node met since its start. */
  rounds: number;
  /** The chain: ascending epochs without gaps, the present roster last. Empty without one. */
  readonly history: Roster[];
  readonly slots: SlotTable;
  readonly rows: RegisterRows;
  /** Last rosters of ended chains, oldest first, for members that do not know of the end yet. */
  readonly ended: Roster[];
  /** The last epoch at which all members answered for all their slots; 0: none since the start. */
  settledEpoch: number;
  leaving: boolean;
  stopped: boolean;
  alive: ReadonlySet<NodeId>;
  /** Members that sent a message under a roster that lists them, this node included. */
  readonly followers: Set<NodeId>;
  /** Members that answer for all their slots under the present roster. */
  settled: ReadonlySet<NodeId>;
  /** For each row whose ballots are damaged, the roster under which that was first seen. */
  readonly lostPromises: Map<string, Pick<Roster, "lineage" | "epoch">>;
  /** Since when operations have waited for a later epoch, which their catalog entries have (B6). */
  catalogAheadSince: number | undefined;
  write(write: ConsensusWrite): void;
  /** To a peer, or to this node itself: that arrives after the step is on disk. */
  send(to: NodeId, body: RosterBody | RecordBody, under?: { epoch: number }): void;
  emit(output: ConsensusOutput): void;
  /** Gives slots a state, in memory and on disk. */
  setSlots(state: SlotState, slots: readonly Slot[]): void;
  /** Installs the staged rows of slots. The node answers from them once they are on disk. */
  install(slots: readonly Slot[]): void;
  /** Notes that installed rows are on disk, unless a later install of the slot is under way. */
  installed(body: { readonly ask: number; readonly slots: readonly Slot[] }): void;
  /** A number that this node never used before. */
  ask(): number;
  /** Returns the outputs of this step, in order, and begins the next. */
  flush(): readonly ConsensusOutput[];
}

/** The present roster. */
export function rosterOf({ history }: Pick<Core, "history">): Roster | undefined {
  return history[history.length - 1];
}

/** Whether this node is in the present roster. */
export function isMember(core: Core): boolean {
  const roster = rosterOf(core);
  return roster !== undefined && has(roster, core.self);
}

/** Whether a majority of the present council seems alive (R6). */
export function hasCouncil(core: Core): boolean {
  const council = rosterOf(core)?.council ?? [];
  return council.filter((id) => core.alive.has(id)).length >= majority(council.length);
}

/** The core with the state from the disk. @throws {AssertionError} when the saved chain has gaps */
export function createCore(options: ConsensusOptions): Core {
  const { self, boot, prng, disk, placement, settings } = options;
  const { saved, rows } = disk;
  assertChain(saved.rosters);
  let writes: ConsensusWrite[] = [];
  let outputs: ConsensusOutput[] = [];
  let asked = 0;

  const core: Core = {
    self,
    boot,
    prng,
    placement,
    settings,
    paths: options.paths ?? { distanceMs: () => 0, probe() {}, isResponsive: () => false },
    now: 0,
    wallMs: null,
    strictMs: asStrictTime(0),
    rounds: 0,
    history: [...saved.rosters],
    slots: createSlotTable(saved.slots, { rosters: saved.rosters, placement }),
    rows,
    ended: [...saved.ended],
    settledEpoch: 0,
    leaving: saved.leaving,
    stopped: false,
    alive: new Set([self]),
    followers: new Set([self]),
    settled: new Set(),
    lostPromises: new Map(),
    catalogAheadSince: undefined,
    write: (write) => void writes.push(write),
    send(to, body, under) {
      const roster = rosterOf(core);
      const lineage = roster?.lineage ?? asLineage("");
      const epoch = under?.epoch ?? roster?.epoch ?? 0;
      outputs.push({ kind: "send", to, message: { lineage, epoch, body } });
    },
    emit: (output) => void outputs.push(output),
    setSlots(state, slots) {
      if (slots.length === 0) return;
      for (const slot of slots) core.slots.states[slot] = state;
      core.write({ kind: "slots", slots, state });
    },
    install(slots) {
      const ask = core.ask();
      for (const slot of slots) {
        core.slots.unready.set(slot, ask);
        core.write({ kind: "install", slot });
      }
      const roster = rosterOf(core);
      const isAlone = (slot: Slot) =>
        roster !== undefined && placement.decidersOf(roster, slot).length === 1;
      core.setSlots({ kind: "answering", sole: true }, slots.filter(isAlone));
      core.setSlots({ kind: "answering", sole: false }, slots.filter((slot) => !isAlone(slot)));
      core.emit({ kind: "installed", ask, slots });
    },
    installed({ ask, slots }) {
      for (const slot of slots) {
        if (core.slots.unready.get(slot) === ask) core.slots.unready.delete(slot);
      }
    },
    ask: () => boot * 2 ** 32 + asked++,
    flush() {
      const flushed = outputs;
      outputs = [];
      if (writes.length === 0) return flushed;
      flushed.unshift({ kind: "persist", writes });
      writes = [];
      return flushed;
    },
  };
  return core;
}

function assertChain(rosters: readonly Roster[]): void {
  for (const [at, roster] of rosters.entries()) {
    const before = rosters[at - 1];
    assert(before === undefined || roster.epoch === before.epoch + 1, "a chain has no gaps");
  }
}
