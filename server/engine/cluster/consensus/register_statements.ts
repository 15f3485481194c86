// The SQL that writes register rows, their floors and the stage of a handover. register_rows.ts
// reads them.

import type { Slot } from "../../../../shared/base/ids.ts";
import type { ConsensusWrite } from "../../../../shared/cluster/consensus/consensus_port.ts";
import type { AcceptedRow } from "../../../../shared/cluster/consensus/register_message.ts";
import { expires, type Value } from "../../../../shared/cluster/consensus/value.ts";
import { encodeValue } from "../../../../shared/cluster/consensus/value_codec.ts";
import type { SqlValue, Statement } from "../../../platform/disk/database.ts";
import { ballotBytes } from "./ballot_bytes.ts";
import { emptyRowMark, keyBytes } from "./register_rows.ts";
import { sumOf } from "./row_sums.ts";

/** The writes that change these tables. */
export type RegisterWrite = Extract<
  ConsensusWrite,
  {
    kind:
      | "row"
      | "drop row"
      | "floor"
      | "stage"
      | "unstage"
      | "install"
      | "drop slot";
  }
>;

/** Computes a checksum, or null in a pool without them. */
type Sum = (...covered: Parameters<typeof sumOf>) => number | null;

const valueColumns = "value, tomb_ms, value_sum";
const newValue =
  "value = excluded.value, tomb_ms = excluded.tomb_ms, value_sum = excluded.value_sum";
const newBallots = "accepted = excluded.accepted, ballots_sum = excluded.ballots_sum";

/** The statements for writes of one kind. Whole slots share statements. @throws never */
export function registerStatements(writes: readonly RegisterWrite[], hasSums = false): Statement[] {
  const [first] = writes;
  if (first === undefined) return [];
  if (first.kind === "unstage" || first.kind === "install" || first.kind === "drop slot") {
    const slots = writes.flatMap((write) => "slot" in write ? [write.slot] : []);
    return wholeSlots(first, slots);
  }
  const sum = hasSums ? sumOf : () => null;
  if (writes.length === 1) return rowStatements(first, sum);
  return writes.flatMap((write) => rowStatements(write, sum));
}

/** Whether two writes can share a statement: same kind, whole slots. @throws never */
export function joins(left: ConsensusWrite, right: ConsensusWrite): boolean {
  return left.kind === right.kind && ["unstage", "install", "drop slot"].includes(left.kind);
}

function rowStatements(write: RegisterWrite, sum: Sum): Statement[] {
  switch (write.kind) {
    case "row": {
      const { value, key } = write.row;
      const promised = write.row.promised && ballotBytes(write.row.promised);
      const accepted = write.row.accepted && ballotBytes(write.row.accepted);
      const first = [write.slot, keyBytes(key), promised, sum(key, promised, accepted)];
      if (write.isPromise === true && promised !== null) {
        const sql = `INSERT INTO register_row (slot, key, promised, ballots_sum, value_sum, tomb_ms)
                     VALUES (?, ?, ?, ?, ?, ${emptyRowMark})
                     ON CONFLICT (slot, key) DO UPDATE SET promised = excluded.promised,
                       ballots_sum = excluded.ballots_sum`;
        return [{ sql, params: [...first, sum(key)] }];
      }
      // An update in place changes one page. A replaced row would change three.
      const sql = `INSERT INTO register_row
                     (slot, key, promised, ballots_sum, accepted, ${valueColumns})
                   VALUES (?, ?, ?, ?, ?, ?, ?, ?) ON CONFLICT (slot, key) DO UPDATE
                   SET promised = excluded.promised, ${newBallots}, ${newValue}`;
      return [{ sql, params: [...first, accepted, ...valueParams({ key, value }, sum)] }];
    }
    case "drop row":
      return [{
        sql: "DELETE FROM register_row WHERE slot = ? AND key = ?",
        params: [write.slot, keyBytes(write.key)],
      }];
    case "floor":
      return [{
        sql: "INSERT OR REPLACE INTO register_floor (slot, floor) VALUES (?, ?)",
        params: [write.slot, ballotBytes(write.floor)],
      }];
    case "stage":
      return write.rows.flatMap((row) =>
        (write.completes === true ? completion : staging)({ slot: write.slot, ...row }, sum)
      );
    case "unstage":
    case "install":
    case "drop slot":
      return wholeSlots(write, [write.slot]);
    default:
      return write satisfies never;
  }
}

/** The checksum of the ballots is that of the installed row, which has promised `accepted`. */
function staging(row: AcceptedRow & { readonly slot: Slot }, sum: Sum): Statement[] {
  const { slot, key } = row;
  const accepted = ballotBytes(row.accepted);
  const sql = `INSERT INTO register_stage (slot, key, accepted, ballots_sum, ${valueColumns})
               VALUES (?, ?, ?, ?, ?, ?, ?)
               ON CONFLICT (slot, key) DO UPDATE SET ${newBallots}, ${newValue}
               WHERE excluded.accepted > accepted`;
  const ballots = [accepted, sum(key, accepted, accepted)];
  return [{ sql, params: [slot, keyBytes(key), ...ballots, ...valueParams(row, sum)] }];
}

/** A copy from the catalog was staged under its version. */
function completion(row: AcceptedRow & { readonly slot: Slot }, sum: Sum): Statement[] {
  const { slot, key, value } = row;
  if (value?.content === undefined) return [];
  const sql = `UPDATE register_stage SET (${valueColumns}) = (?, ?, ?)
               WHERE slot = ? AND key = ? AND accepted = ?`;
  const where = [slot, keyBytes(key), ballotBytes(value.version)];
  return [{ sql, params: [...valueParams(row, sum), ...where] }];
}

function wholeSlots(
  write: Extract<RegisterWrite, { kind: "unstage" | "install" | "drop slot" }>,
  slots: readonly Slot[],
): Statement[] {
  const where = "WHERE slot IN (SELECT value FROM json_each(?))";
  const params = [JSON.stringify(slots)];
  const clear = (table: string) => ({ sql: `DELETE FROM ${table} ${where}`, params });
  const stage = clear("register_stage");
  if (write.kind === "unstage") return [stage];
  const rows = [clear("register_row"), clear("register_floor")];
  if (write.kind === "drop slot") return [...rows, stage];
  const copy =
    `INSERT INTO register_row (slot, key, promised, accepted, ballots_sum, ${valueColumns})
                SELECT slot, key, accepted, accepted, ballots_sum, ${valueColumns}
                FROM register_stage ${where}`;
  return [...rows, { sql: copy, params }, stage];
}

function valueParams(
  { key, value }: { readonly key: string; readonly value: Value | null },
  sum: Sum,
): SqlValue[] {
  if (value === null) return [null, emptyRowMark, sum(key)];
  const bytes = encodeValue(value);
  return [bytes, expires(value) ? value.stamp[0] : null, sum(key, bytes)];
}
