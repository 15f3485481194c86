// The state of consensus on disk, without the registers: rosters, council votes, slot states and
// the count of starts. It also detects a lost or restored database: it is missing, or has seen
// fewer starts than the identity file. Such a node must take a new identity.
//
// Rosters and council votes have checksums once the database is marked with their feature. An
// earlier release would change a vote without its checksum, but it refuses such a database.

import { SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { endedChainsMax } from "../../../../shared/base/limits.ts";
import { rosterChecksumsFeature } from "../../../../shared/base/version.ts";
import { asSlot } from "../../../../shared/base/ids.ts";
import type {
  ConsensusWrite,
  SavedConsensus,
  SavedSlot,
} from "../../../../shared/cluster/consensus/consensus_port.ts";
import {
  decodeCouncilState,
  decodeRoster,
  encodeCouncilState,
  encodeRoster,
} from "../../../../shared/cluster/consensus/roster_codec.ts";
import type { Roster } from "../../../../shared/cluster/ring/roster.ts";
import type { Database, SqlValue, Statement } from "../../../platform/disk/database.ts";
import { hasFeatureMark, markFeature } from "../../../platform/disk/feature_marks.ts";
import { damageAdvice } from "../../../platform/disk/renewal.ts";
import { setAside } from "./offer_table.ts";
import { sumOf } from "./row_sums.ts";

/** The writes that change these tables. */
export type RosterWrite = Extract<
  ConsensusWrite,
  { kind: "roster" | "trim" | "council" | "slots" | "node" | "end" }
>;

/** A stored roster or council vote. */
interface Summed {
  readonly body: Uint8Array;
  readonly sum: number | null;
}

const hasSums = hasFeatureMark(rosterChecksumsFeature);
/** The SQL for a checksum parameter, which is stored only with the feature. */
const sumParam = `iif(${hasSums}, ?, NULL)`;
/** The table, the column and the checksum of everything that has one. */
const summedColumns = [
  ["roster", "body", "sum"],
  ["ended_chain", "last", "sum"],
  ["agreement_node", "council", "council_sum"],
] as const;

/** The saved state without the registers. @throws {SkyringError} corrupt */
export function loadConsensus(database: Database): SavedConsensus {
  const chain = loadChain(database);
  const slots = database.read<SlotRow>("SELECT slot, through, sole FROM slot_state");
  return { ...chain, slots: slots.map(slotOfRow) };
}

/** The saved state without its thousands of slot rows. @throws {SkyringError} corrupt */
export function loadChain(database: Database): Omit<SavedConsensus, "slots"> {
  const node = database.readOne<{ leaving: number }>("SELECT leaving FROM agreement_node");
  if (node === undefined) throw corrupt("this node's entry is missing from the database");
  const [rosters = [], ended = [], [council] = []] = summedColumns.map(([table, body, sum]) =>
    database.read<Summed>(
      `SELECT ${body} AS body, ${sum} AS sum FROM ${table}
         WHERE ifnull(${body}, ${sum}) IS NOT NULL ORDER BY rowid`,
    ).map(intactBodyOf)
  );
  try {
    return {
      leaving: node.leaving === 1,
      council: council === undefined ? null : decodeCouncilState(council),
      rosters: rosters.map(decodeRoster),
      ended: ended.map(decodeRoster),
    };
  } catch (cause) {
    throw corrupt("a roster cannot be read", cause);
  }
}

function intactBodyOf({ body, sum }: Summed): Uint8Array {
  if (sum === null || sum === sumOf("", body)) return body;
  throw corrupt("a roster or a vote for one fails its checksum");
}

/** Gives checksums to the rosters and the vote from before the feature. Call it before voting. */
export async function addRosterSums(database: Database): Promise<void> {
  const statements = summedColumns.flatMap(([table, body, sum]) =>
    database.read<{ id: number; body: Uint8Array }>(
      `SELECT rowid AS id, ${body} AS body FROM ${table}
         WHERE ${sum} IS NULL AND ${body} IS NOT NULL AND ${hasSums}`,
    ).map((row) => ({
      sql: `UPDATE ${table} SET ${sum} = ? WHERE rowid = ?`,
      params: [sumOf("", row.body), row.id],
    }))
  );
  if (statements.length > 0) await undefinedIf("metadata_full", database.write(statements));
}

/** The parameters for a body and `sumParam`. */
function withSum(body: Uint8Array | null): SqlValue[] {
  return [body, body && sumOf("", body)];
}

/** The statements of one write. @throws never */
export function rosterStatements(write: RosterWrite): Statement[] {
  switch (write.kind) {
    case "roster":
      return [...marksOf(write.roster), {
        sql: `INSERT OR REPLACE INTO roster (epoch, body, sum) VALUES (?, ?, ${sumParam})`,
        params: [write.roster.epoch, ...withSum(encodeRoster(write.roster))],
      }];
    case "trim":
      return [{ sql: "DELETE FROM roster WHERE epoch < ?", params: [write.before] }];
    case "council":
      return [...marksOf(write.state?.accepted?.roster), {
        sql: `UPDATE agreement_node SET council = ?, council_sum = ${sumParam}`,
        params: withSum(write.state && encodeCouncilState(write.state)),
      }];
    case "node":
      return [{
        sql: "UPDATE agreement_node SET leaving = ?",
        params: [write.leaving ? 1 : 0],
      }];
    case "slots":
      return [slotStatement(write)];
    case "end":
      return endStatements(write);
    default:
      return write satisfies never;
  }
}

/** A program that lacks one of a roster's features must refuse the data folder. */
function marksOf(roster: Roster | undefined): Statement[] {
  return (roster?.features ?? []).map(({ name }) => markFeature(name));
}

/** Number of starts in the database; 0 for a new one. @throws {SkyringError} corrupt */
export function startsSeen(database: Database): number {
  return database.readOne<{ boot: number }>("SELECT boot FROM agreement_node")?.boot ?? 0;
}

/**
 * Whether the database may vote for an identity whose file has counted `starts` earlier starts. A
 * start is counted first in the database (`countStart`), then in the identity file. So a crash in
 * between leaves the database ahead, never behind.
 * @returns "new identity" when the database was lost or restored from a backup
 */
export function checkStarts(database: Database, starts: number): "same" | "new identity" {
  return startsSeen(database) >= starts ? "same" : "new identity";
}

/** Writes the number of this start to disk, before its first message. */
export async function countStart(database: Database, boot: number): Promise<void> {
  await database.write([{
    sql: "UPDATE agreement_node SET boot = max(boot, ?)",
    params: [boot],
  }]);
}

/** Deletes all state of consensus, for a node that took a new identity. */
export async function forgetConsensus(database: Database): Promise<void> {
  await database.write([
    ...emptyChain,
    { sql: "DELETE FROM ended_chain", params: [] },
    {
      sql: "UPDATE agreement_node SET boot = 0, leaving = 0, council = NULL, council_sum = NULL",
      params: [],
    },
  ]);
}

const emptyChain: readonly Statement[] = [
  "roster",
  "slot_state",
  "register_row",
  "register_floor",
  "register_stage",
].map((table) => ({ sql: `DELETE FROM ${table}`, params: [] }));

/** Ends the chain: its records become offers, and only its last roster is kept. */
function endStatements({ last, late }: Extract<RosterWrite, { kind: "end" }>): Statement[] {
  return [
    ...setAside({ late }),
    ...emptyChain,
    ...marksOf(last ?? undefined),
    ...(last === null ? [] : [{
      sql: `INSERT INTO ended_chain (last, sum) VALUES (?, ${sumParam})`,
      params: withSum(encodeRoster(last)),
    }]),
    {
      sql: `DELETE FROM ended_chain
              WHERE id NOT IN (SELECT id FROM ended_chain ORDER BY id DESC LIMIT ?)`,
      params: [endedChainsMax],
    },
  ];
}

/** The state of a slot that is not `none`. */
interface SlotRow {
  readonly slot: number;
  /** null while this node answers for it. */
  readonly through: number | null;
  readonly sole: number;
}

function slotOfRow({ slot, through, sole }: SlotRow): SavedSlot {
  const state = through === null
    ? { kind: "answering", sole: sole === 1 } as const
    : { kind: "held", through } as const;
  return { slot: asSlot(slot), state };
}

/** One statement for all slots, since a founding writes every slot of the ring. */
function slotStatement({ slots, state }: Extract<RosterWrite, { kind: "slots" }>): Statement {
  const json = JSON.stringify(slots);
  if (state.kind === "none") {
    const sql = "DELETE FROM slot_state WHERE slot IN (SELECT value FROM json_each(?))";
    return { sql, params: [json] };
  }
  return {
    sql: `INSERT OR REPLACE INTO slot_state (slot, through, sole)
          SELECT value, ?, ? FROM json_each(?)`,
    params: state.kind === "held" ? [state.through, 0, json] : [null, state.sole ? 1 : 0, json],
  };
}

function corrupt(reason: string, cause?: unknown): SkyringError {
  const text = `Cannot read the pool's saved membership: ${reason}. ${damageAdvice}`;
  return new SkyringError("corrupt", text, { cause, data: { reason } });
}
