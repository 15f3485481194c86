// The disk of a simulated node, with its durable state and the writes that are not synced yet. It
// does exactly what consensus_port.ts promises: rows and floors show at once, everything else only
// when durable. A crash keeps some of the first unsynced transactions, each one whole. A machine
// that relies on more fails here.

import type { Lineage, Slot } from "../../shared/base/ids.ts";
import type {
  ConsensusDisk,
  ConsensusWrite,
  RegisterRow,
  RegisterRows,
  SavedConsensus,
  SlotState,
} from "../../shared/cluster/consensus/consensus_port.ts";
import type { AcceptedRow } from "../../shared/cluster/consensus/register_message.ts";
import type { Ballot, Value } from "../../shared/cluster/consensus/value.ts";
import type { Roster } from "../../shared/cluster/ring/roster.ts";
import type { CouncilState } from "../../shared/cluster/consensus/roster_message.ts";
import { compareVersions } from "./history.ts";

/** The catalog of a node: decided values by key. */
export interface SimCatalog {
  /** The chain whose values it copies. */
  lineage: Lineage | undefined;
  readonly values: Map<string, Value>;
  /** The last comparison while the council was reached; undefined: never. */
  comparedAt: number | undefined;
}

/** A disk with its unsynced writes. */
export interface SimDisk {
  /** Count of starts, durable before the first message of a start. */
  boot: number;
  /** Records of ended chains that are still to be offered, by key; durable. */
  readonly offers: Map<string, Value[]>;
  /** Durable as soon as it is written. */
  readonly catalog: SimCatalog;
  /** Takes one transaction, which is not durable yet. */
  write(writes: readonly ConsensusWrite[]): void;
  readonly unsynced: number;
  /** Whether the end of a chain is among the unsynced transactions. */
  readonly isEnding: boolean;
  /** The disk is full: it refuses writes until there is room again. */
  isFull: boolean;
  /** The rows that fail a checksum. A write replaces the object, and so ends its damage. */
  readonly damaged: Map<RegisterRow, NonNullable<RegisterRow["damage"]>>;
  /** All rows as they were written. */
  rows(): RegisterRow[];
  /** Makes the oldest `count` unsynced transactions durable. */
  sync(count: number): void;
  /** Drops what is not durable. */
  crash(): void;
  /** The state at a start. Its rows show later changes too. */
  open(): ConsensusDisk;
}

interface SlotRows {
  readonly rows: Map<string, RegisterRow>;
  floor: Ballot | null;
  readonly stage: Map<string, AcceptedRow>;
}

/** Unsynced rows (null: deleted) and floors, by slot and key. */
interface Overlay {
  readonly rows: Map<string, { readonly row: RegisterRow | null; readonly transaction: number }>;
  readonly floors: Map<Slot, { readonly floor: Ballot; readonly transaction: number }>;
  /** The unsynced transaction that ends a chain. It hides all durable rows. */
  endedBy: number;
}

interface Durable {
  leaving: boolean;
  council: CouncilState | null;
  rosters: Roster[];
  readonly ended: Roster[];
  readonly states: Map<Slot, SlotState>;
  readonly slots: Map<Slot, SlotRows>;
  readonly offers: Map<string, Value[]>;
  readonly catalog: SimCatalog;
}

/** An empty disk. @throws never */
export function createSimDisk(): SimDisk {
  const durable: Durable = {
    leaving: false,
    council: null,
    rosters: [],
    ended: [],
    states: new Map(),
    slots: new Map(),
    offers: new Map(),
    catalog: { lineage: undefined, values: new Map(), comparedAt: undefined },
  };
  const overlay: Overlay = { rows: new Map(), floors: new Map(), endedBy: Infinity };
  let pending: (readonly ConsensusWrite[])[] = [];
  let written = 0;
  const damaged: SimDisk["damaged"] = new Map();
  return {
    boot: 0,
    isFull: false,
    damaged,
    rows() {
      const intact = shownRows({ durable, overlay, damaged: new Map() });
      return [...durable.slots.keys()].flatMap((slot) =>
        intact.scan(slot, { after: "", limit: Infinity })
      );
    },
    offers: durable.offers,
    catalog: durable.catalog,
    write(writes) {
      written += 1;
      pending.push(writes);
      for (const write of writes) show(overlay, write, written);
    },
    get isEnding() {
      return overlay.endedBy !== Infinity;
    },
    get unsynced() {
      return pending.length;
    },
    sync(count) {
      for (const writes of pending.slice(0, count)) {
        for (const write of writes) apply(durable, write);
      }
      pending = pending.slice(count);
      settle(overlay, written - pending.length);
    },
    crash() {
      pending = [];
      overlay.rows.clear();
      overlay.floors.clear();
      overlay.endedBy = Infinity;
    },
    open: () => ({ saved: saved(durable), rows: shownRows({ durable, overlay, damaged }) }),
  };
}

const rowName = (slot: Slot, key: string) => `${slot}/${key}`;

/** What reads must show before it is durable. */
function show(overlay: Overlay, write: ConsensusWrite, transaction: number): void {
  if (write.kind === "row") {
    overlay.rows.set(rowName(write.slot, write.row.key), { row: write.row, transaction });
  } else if (write.kind === "drop row") {
    overlay.rows.set(rowName(write.slot, write.key), { row: null, transaction });
  } else if (write.kind === "floor") {
    overlay.floors.set(write.slot, { floor: write.floor, transaction });
  } else if (write.kind === "end") {
    overlay.rows.clear();
    overlay.floors.clear();
    overlay.endedBy = transaction;
  }
}

/** Forgets transactions up to `durable`: the durable state shows them now. */
function settle(overlay: Overlay, durable: number): void {
  for (const [name, { transaction }] of overlay.rows) {
    if (transaction <= durable) overlay.rows.delete(name);
  }
  for (const [slot, { transaction }] of overlay.floors) {
    if (transaction <= durable) overlay.floors.delete(slot);
  }
  if (overlay.endedBy <= durable) overlay.endedBy = Infinity;
}

function slotOf({ slots }: Durable, slot: Slot): SlotRows {
  let found = slots.get(slot);
  if (found === undefined) {
    found = { rows: new Map(), floor: null, stage: new Map() };
    slots.set(slot, found);
  }
  return found;
}

function apply(durable: Durable, write: ConsensusWrite): void {
  switch (write.kind) {
    case "roster":
      durable.rosters.push(write.roster);
      return;
    case "trim":
      durable.rosters = durable.rosters.filter((roster) => roster.epoch >= write.before);
      return;
    case "council":
      durable.council = write.state;
      return;
    case "slots":
      for (const slot of write.slots) durable.states.set(slot, write.state);
      return;
    case "row":
      slotOf(durable, write.slot).rows.set(write.row.key, write.row);
      return;
    case "drop row":
      slotOf(durable, write.slot).rows.delete(write.key);
      return;
    case "floor":
      slotOf(durable, write.slot).floor = write.floor;
      return;
    case "stage":
      return stage(slotOf(durable, write.slot), write);
    case "unstage":
      slotOf(durable, write.slot).stage.clear();
      return;
    case "install":
      return install(slotOf(durable, write.slot));
    case "drop slot":
      durable.slots.delete(write.slot);
      return;
    case "node":
      durable.leaving = write.leaving;
      return;
    case "end":
      return end(durable, write.last);
    default:
      throw write satisfies never;
  }
}

/** Registers and catalog become offers in one transaction, as in offer_table.ts of the server. */
function end(durable: Durable, last: Roster | null): void {
  const setAside = (key: string, value: Value | null): void => {
    if (value !== null) durable.offers.set(key, [...durable.offers.get(key) ?? [], value]);
  };
  for (const { rows } of durable.slots.values()) {
    for (const { key, value } of rows.values()) setAside(key, value);
  }
  for (const [key, value] of durable.catalog.values) setAside(key, value);
  durable.rosters = [];
  if (last !== null) durable.ended.push(last);
  durable.states.clear();
  durable.slots.clear();
}

function stage(
  slot: SlotRows,
  { rows, completes }: Extract<ConsensusWrite, { kind: "stage" }>,
): void {
  for (const row of rows) {
    const staged = slot.stage.get(row.key);
    const { value } = row;
    if (completes === true) {
      const isSame = staged !== undefined && value?.content !== undefined &&
        compareVersions(staged.accepted, value.version) === 0;
      if (isSame) slot.stage.set(row.key, { ...staged, value });
    } else if (staged === undefined || compareVersions(row.accepted, staged.accepted) > 0) {
      slot.stage.set(row.key, row);
    }
  }
}

function install(slot: SlotRows): void {
  slot.rows.clear();
  for (const { key, accepted, value } of slot.stage.values()) {
    slot.rows.set(key, { key, promised: accepted, accepted, value });
  }
  slot.stage.clear();
  slot.floor = null;
}

function saved({ leaving, council, rosters, ended, states }: Durable): SavedConsensus {
  const slots = [...states].map(([slot, state]) => ({ slot, state }));
  return { leaving, council, rosters: [...rosters], slots, ended: [...ended] };
}

interface Source {
  readonly durable: Durable;
  readonly overlay: Overlay;
  readonly damaged: SimDisk["damaged"];
}

function durableSlots({ durable, overlay }: Source): ReadonlyMap<Slot, SlotRows> {
  return overlay.endedBy === Infinity ? durable.slots : new Map();
}

function shownRows(source: Source): RegisterRows {
  const { overlay } = source;
  const numbers = new Map<string, number>();
  const numberOf = (key: string) => numbers.get(key) ?? numbers.set(key, numbers.size + 1).size;
  const get = (slot: Slot, key: string) => {
    const shown = overlay.rows.get(rowName(slot, key));
    const row = shown === undefined
      ? durableSlots(source).get(slot)?.rows.get(key)
      : shown.row ?? undefined;
    const damage = row && source.damaged.get(row);
    if (row === undefined || damage === undefined) return row;
    return {
      ...row,
      ...damage === "ballots" && { promised: null, accepted: null },
      value: null,
      damage,
    };
  };
  return {
    get,
    scan: (slot, { after, limit }) =>
      keysOf(source, slot)
        .filter((key) => key > after)
        .sort()
        .flatMap((key) => get(slot, key) ?? [])
        .slice(0, limit),
    occupied: (slots) => new Set(slots.filter((slot) => keysOf(source, slot).length > 0)),
    empty: () =>
      [...overlay.rows.values()].every(({ row }) => row === null) &&
      [...durableSlots(source).keys()].every((slot) =>
        keysOf(source, slot).every((key) => get(slot, key) === undefined)
      ),
    offers: () => source.overlay.endedBy !== Infinity || source.durable.offers.size > 0,
    floor: (slot) =>
      overlay.floors.get(slot)?.floor ?? durableSlots(source).get(slot)?.floor ?? null,
    removable({ beforeMs, after = [0, 0], limit }) {
      const found = [...durableSlots(source).keys()].flatMap((slot) =>
        keysOf(source, slot)
          .filter((key) => isRemovable(get(slot, key), beforeMs))
          .map((key) => ({ slot, key, position: [0, numberOf(key)] as const }))
      );
      return found.filter(({ position }) => position[1] > after[1])
        .sort((a, b) => a.position[1] - b.position[1])
        .slice(0, limit);
    },
  };
}

function keysOf(source: Source, slot: Slot): string[] {
  const keys = new Set(durableSlots(source).get(slot)?.rows.keys() ?? []);
  const prefix = rowName(slot, "");
  for (const name of source.overlay.rows.keys()) {
    if (name.startsWith(prefix)) keys.add(name.slice(prefix.length));
  }
  return [...keys];
}

function isRemovable(row: RegisterRow | undefined, beforeMs: number): boolean {
  if (row === undefined || row.value?.deleted === false) return false;
  return (row.value?.stamp[0] ?? 0) < beforeMs;
}
