// What has happened in the pool, as one node saw it: one incident for each absence, arrival and
// repair, files by folder, and the worst moment of each of the last 60 minutes.
//
// Invariants: memory is limited, and files never push news of nodes out. A silence that ends within
// five seconds is no incident. Pure: the caller gives the time.

import { idEnding } from "../../base/ids.ts";
import type { Arrival } from "../../names/recent_changes.ts";
import { isOwnName } from "../../names/own_names.ts";
import type { Liveness } from "./status.ts";

/** The repair that has healed a pool: its blocks, its duration and its end. */
export interface FinishedRepair {
  readonly blocks: number;
  readonly ms: number;
  readonly at: number;
}

/** Times in ms since the epoch; null while it goes on. */
export type Incident =
  | {
    readonly kind: "away";
    readonly name: string;
    readonly from: number;
    readonly until: number | null;
    /** When the pool gave the node up. */
    readonly expelledAt: number | null;
    /** The repair that followed. Of nodes that were lost together, only the last one has it. */
    readonly repaired: FinishedRepair | null;
  }
  | { readonly kind: "joined"; readonly name: string; readonly from: number }
  | { readonly kind: "revoked"; readonly name: string; readonly until: number }
  | { readonly kind: "left"; readonly name: string; readonly from: number; readonly until: number }
  | {
    readonly kind: "files";
    readonly folder: string;
    /** The name of the last one. */
    readonly name: string;
    readonly deleted: boolean;
    /** Whether this change renamed or moved its files. Absent for any other kind of change. */
    readonly arrival?: Arrival;
    /** The user who did it. */
    readonly by?: string;
    readonly count: number;
    readonly from: number;
    readonly until: number;
  };

/** The pool at one moment. */
export interface PoolMoment {
  readonly now: number;
  /** How many revocations the pool has had. Nodes that disappear as it rises were shut out. */
  readonly revocations?: number;
  readonly nodes: readonly {
    readonly id: string;
    readonly name: string;
    readonly state: Liveness;
    readonly isLeaving: boolean;
  }[];
  /** The copies of the weakest block; null while not known. */
  readonly copies: { readonly least: number } | null;
  /** The repair of the last outage, as the overview reports it. */
  readonly repair?: FinishedRepair | undefined;
}

/** One minute. `least` is null if the copies were never known in it. */
export interface PoolMinute {
  readonly from: number;
  readonly least: number | null;
  /** Names of nodes that came, and of those that went. */
  readonly came: readonly string[];
  readonly went: readonly string[];
}

type Writable<Kind extends Incident["kind"]> = {
  -readonly [Key in keyof Extract<Incident, { kind: Kind }>]: Extract<
    Incident,
    { kind: Kind }
  >[Key];
};

interface Known {
  name: string;
  /** Its arrival. At first only its id is known. */
  joined: Writable<"joined"> | null;
  silentSince: number | null;
  leavingSince: number | null;
  incident: Writable<"away"> | null;
}

const brieflyMs = 5_000;
const sameFilesMs = 60_000;
const minuteMs = 60_000;
const minutesMax = 60;
const incidentsMax = 100;

/** The memory. No method throws. */
export class PoolHistory {
  readonly #nodes = new Map<string, Known>();
  readonly #incidents: Incident[] = [];
  readonly #files: Writable<"files">[] = [];
  readonly #minutes: { from: number; least: number | null; came: string[]; went: string[] }[] = [];
  /** Called when a minute begins or gets worse: then the pool is worth remembering. */
  #onMinute: (from: number) => void = () => undefined;
  #isFirst = true;
  /** The last expelled node, whose copies are still being made again. */
  #repairing: Writable<"away"> | null = null;
  #revocations = 0;

  /** Incidents, the last one first. */
  incidents(): readonly Incident[] {
    return [...this.#incidents, ...this.#files].sort((one, other) => lastOf(other) - lastOf(one));
  }

  /** The incidents of nodes that are over, the oldest first. The others recur after a start. */
  endedNodeEvents(): Incident[] {
    return this.#incidents.filter((one) => one.kind !== "away" || one.until !== null);
  }

  /** Adds the incidents from before a restart. */
  restore(incidents: readonly Incident[]): void {
    for (const incident of incidents) keep(this.#incidents, incident);
  }

  /** The last hour, the oldest minute first. */
  minutes(): readonly PoolMinute[] {
    return this.#minutes;
  }

  /** @param listener must not throw */
  onMinute(listener: (from: number) => void): void {
    this.#onMinute = listener;
  }

  /** When a node was first missed; null while it answers. */
  silentSince(id: string): number | null {
    return this.#nodes.get(id)?.silentSince ?? null;
  }

  /** Notes a stored, renamed or deleted file. */
  file(
    name: string,
    { deleted, now, by, arrival }: {
      readonly arrival?: Arrival | undefined;
      readonly deleted: boolean;
      readonly now: number;
      readonly by?: string | undefined;
    },
  ): void {
    // Marks of folders, and files of the pool itself, are no news.
    if (name.endsWith("/") || isOwnName(name)) return;
    const folder = name.slice(0, name.indexOf("/") + 1);
    const same = this.#files.find((one) =>
      one.folder === folder && one.deleted === deleted && one.by === by &&
      one.arrival === arrival &&
      now - one.until < sameFilesMs
    );
    if (same === undefined) {
      keep(this.#files, {
        kind: "files",
        folder,
        name,
        deleted,
        count: 1,
        from: now,
        until: now,
        ...(by && { by }),
        ...(arrival && { arrival }),
      });
    } else {
      // A file that is saved several times in a row is still one file.
      if (name !== same.name) same.count++;
      same.name = name;
      same.until = now;
    }
  }

  /** Compares the pool with the moment before. */
  look({ now, nodes, copies, repair, revocations = 0 }: PoolMoment): void {
    const before = this.#minutes.at(-1);
    const minute = this.#minuteOf(now);
    const least = copies === null ? minute.least : Math.min(minute.least ?? Infinity, copies.least);
    const isNews = minute !== before || least !== minute.least;
    minute.least = least;
    for (const node of nodes) this.#lookAt(node, now);
    const ids = new Set(nodes.map(({ id }) => id));
    for (const [id, known] of this.#nodes) {
      if (ids.has(id)) continue;
      this.#nodes.delete(id);
      this.#gone(known, { now, isRevoked: revocations > this.#revocations });
    }
    this.#revocations = revocations;
    this.#isFirst = nodes.length === 0 && this.#isFirst;
    if (repair !== undefined) this.#noteRepair(repair);
    if (isNews) this.#onMinute(minute.from);
  }

  #lookAt(node: PoolMoment["nodes"][number], now: number): void {
    const { id, name, state, isLeaving } = node;
    let known = this.#nodes.get(id);
    if (known === undefined) {
      known = { name, joined: null, silentSince: null, leavingSince: null, incident: null };
      this.#nodes.set(id, known);
      if (!this.#isFirst) {
        known.joined = { kind: "joined", name, from: now };
        keep(this.#incidents, known.joined);
        this.#minuteOf(now).came.push(name);
      }
    }
    if (known.name !== name && name !== idEnding(id)) this.#rename(known, name);
    if (isLeaving) known.leavingSince ??= now;
    if (state === "alive") {
      if (known.incident !== null) {
        known.incident.until = now;
        this.#minuteOf(now).came.push(name);
      }
      known.incident = null;
      known.silentSince = null;
      return;
    }
    known.silentSince ??= now;
    if (known.incident !== null || now - known.silentSince < brieflyMs) return;
    known.incident = {
      kind: "away",
      name,
      from: known.silentSince,
      until: null,
      expelledAt: null,
      repaired: null,
    };
    keep(this.#incidents, known.incident);
    this.#minuteOf(now).went.push(name);
  }

  /** Until a node has reported its name, it is known by the end of its ID. */
  #rename(known: Known, name: string): void {
    for (const names of this.#minutes.flatMap(({ came, went }) => [came, went])) {
      if (names.includes(known.name)) names[names.lastIndexOf(known.name)] = name;
    }
    for (const record of [known.joined, known.incident, known]) if (record) record.name = name;
  }

  #gone(
    { name, incident, leavingSince }: Known,
    { now, isRevoked }: { readonly now: number; readonly isRevoked: boolean },
  ): void {
    if (isRevoked) keep(this.#incidents, { kind: "revoked", name, until: now });
    if (incident === null) {
      const from = leavingSince ?? now;
      if (!isRevoked) keep(this.#incidents, { kind: "left", name, from, until: now });
      this.#minuteOf(now).went.push(name);
      return;
    }
    incident.until = now;
    incident.expelledAt = now;
    this.#repairing = incident;
  }

  #noteRepair(repair: FinishedRepair): void {
    const incident = this.#repairing;
    if (incident === null || repair.at < incident.from) return;
    incident.repaired = repair;
    this.#repairing = null;
  }

  #minuteOf(now: number) {
    const from = Math.floor(now / minuteMs) * minuteMs;
    const last = this.#minutes.at(-1);
    if (last !== undefined && last.from >= from) return last;
    const minute = { from, least: null, came: [], went: [] };
    this.#minutes.push(minute);
    if (this.#minutes.length > minutesMax) this.#minutes.shift();
    return minute;
  }
}

function keep<Item>(list: Item[], item: Item): void {
  list.push(item);
  if (list.length > incidentsMax) list.shift();
}

/** When something was last known to change. */
function lastOf(incident: Incident): number {
  switch (incident.kind) {
    case "away":
      return incident.repaired?.at ?? incident.until ?? incident.from;
    case "joined":
      return incident.from;
    default:
      return incident.until;
  }
}
