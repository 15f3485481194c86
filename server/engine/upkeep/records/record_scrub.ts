// One pass over all registers and catalog rows of this node. It reports damaged rows to the repair,
// puts misplaced registers back, and has a damaged catalog rebuilt. A row from before the pool had
// checksums gets them once the other copies of its record confirm it. Each row shows whether that
// has happened, so a pass that is killed loses nothing.

import { SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import type { NodeId } from "../../../../shared/base/ids.ts";
import { recordKeyOf } from "../../../../shared/cluster/consensus/register_key.ts";
import { type CopyDigest, judgeCopy } from "../../../../shared/names/record_copies.ts";
import type { Statement } from "../../../platform/disk/database.ts";
import { readRegister, readStoredRegister } from "../../cluster/consensus/committed_rows.ts";
import { ringPlacement } from "../../cluster/consensus/ring_placement.ts";
import { readWholeEntry, unlessDamaged } from "../../names/catalog_damage.ts";
import { readEntry } from "../../names/catalog_table.ts";
import { rebuildCatalog, type RecordRepair, type RecordRepairPorts } from "./record_repair.ts";
import {
  checkCatalog,
  type CheckedRow,
  checkRegisters,
  digestOf,
  type TableName,
} from "./stored_rows.ts";

type Ports = RecordRepairPorts & { readonly repair: Pick<RecordRepair, "note"> };
type Unverified = Extract<CheckedRow, { state: "unverified" }>;

/** The counts of a pass so far. `waiting` rows need a member that did not respond. */
export interface ScrubCounts {
  rows: number;
  damaged: number;
  waiting: number;
}

interface Pass {
  readonly table: TableName;
  readonly counts: ScrubCounts;
  readonly silent: Set<NodeId>;
}

/** Checks a page of rows at each step, and adds to `counts`. @throws as Database.read() */
export async function* scrubRecords(ports: Ports, counts: ScrubCounts): AsyncGenerator<void> {
  const silent = new Set<NodeId>();
  const { database } = ports;
  yield* scrubTable(ports, checkRegisters(database), { table: "registers", counts, silent });
  const pass = { table: "catalog", counts, silent } as const;
  const { rows, damaged } = counts;
  if (yield* scrubTable(ports, checkCatalog(database), pass)) return;
  const found = await rebuildCatalog(ports);
  counts.rows = rows;
  if (!(yield* scrubTable(ports, checkCatalog(database), pass))) {
    throw new SkyringError("record_damaged", "Cannot repair the catalog: it is damaged again");
  }
  // If no row was damaged, an index was.
  counts.damaged = damaged + Math.max(1, found);
}

async function* scrubTable<Result>(
  ports: Ports,
  pages: AsyncGenerator<readonly CheckedRow[], Result>,
  pass: Pass,
): AsyncGenerator<void, Result> {
  const { table, counts } = pass;
  for (;;) {
    const { done, value: rows } = await pages.next();
    if (done) return rows;
    const unverified = rows.filter((row) => row.state === "unverified");
    const damaged = rows.filter(({ state }) => state !== "intact" && state !== "unverified");
    counts.rows += rows.length;
    counts.damaged += damaged.length;
    for (const row of damaged) await report(ports, { table, row });
    if (unverified.length > 0) await verify(ports, unverified, pass);
    yield;
  }
}

/** Describes the intact copies that this node has of each record. */
export async function readDigests(
  { database }: Pick<Ports, "database">,
  keys: readonly string[],
): Promise<CopyDigest[][]> {
  await database.preload(keys, (key) => copiesOf({ database }, key));
  return keys.map((key) =>
    Object.values(copiesOf({ database }, key)).flatMap((value) => value ? digestOf(value) : [])
  );
}

function copiesOf({ database }: Pick<Ports, "database">, key: string) {
  const record = recordKeyOf(key);
  const entry = record && unlessDamaged(() => readEntry(database, record));
  return { registers: readRegister(database, key), catalog: entry?.value };
}

async function report(
  ports: Ports,
  { table, row }: { readonly table: TableName; readonly row: CheckedRow },
): Promise<void> {
  const { key } = row;
  if (row.state === "nameless") {
    const settle = () => rewrite(ports, { table, key }, row.statements);
    ports.repair.note(key, { table, left: "nothing", isOver: () => false, settle });
    return;
  }
  if (row.state === "misplaced") await rewrite(ports, { table, key }, row.statements);
  ports.repair.note(key);
}

/** Changes a row behind the caches of its table. */
async function rewrite(
  { database, catalog, consensus }: Ports,
  { table, key }: { readonly table: TableName; readonly key: string },
  statements: readonly Statement[],
): Promise<void> {
  if (table === "catalog") return await catalog.rewrite(key, statements);
  await database.write(statements);
  await consensus.repair(key);
}

async function verify(
  ports: Ports,
  rows: readonly Unverified[],
  pass: Pass,
): Promise<void> {
  const { table, counts } = pass;
  const copies = await askWitnesses(ports, rows, pass.silent);
  const confirmed: Statement[] = [];
  for (const row of rows) {
    const { key, digest } = row;
    const others = copies.get(key);
    if (others === undefined) {
      counts.waiting++;
      continue;
    }
    const second = copiesOf(ports, key)[table === "catalog" ? "registers" : "catalog"];
    const all = second === undefined ? others : [...others, digestOf(second)];
    const verdict = digest === undefined ? "confirmed" : judgeCopy(digest, all);
    if (verdict === "confirmed") confirmed.push(row.confirm);
    else counts.damaged++;
    if (verdict === "disputed") dispute(ports, { table, row });
    if (verdict !== "outvoted") continue;
    await rewrite(ports, { table, key }, [row.reject]);
    ports.repair.note(key);
  }
  if (confirmed.length === 0) return;
  const written = ports.database.write(confirmed, { synced: false }).then(() => true);
  if (!await undefinedIf("metadata_full", written)) counts.waiting += confirmed.length;
}

/** Neither copy is known to be wrong, so both stay in use. A reset sides with the register. */
function dispute(
  ports: Ports,
  { table, row: { key, confirm, reject } }: { readonly table: TableName; readonly row: Unverified },
): void {
  const { database, repair } = ports;
  const record = recordKeyOf(key);
  const isOver = () => {
    if (table === "registers") return readStoredRegister(database, key)?.value_sum !== null;
    const row = record && readWholeEntry(database, record);
    return row?.sum !== null && (!row?.content || row.content_sum !== null);
  };
  const settle = () => rewrite(ports, { table, key }, [table === "registers" ? confirm : reject]);
  repair.note(key, { table, left: "disputed", isOver, settle });
}

/** The copies on each record's other voters. It omits a record if one of them does not respond. */
async function askWitnesses(
  { self, consensus, ask }: Ports,
  rows: readonly Unverified[],
  silent: Set<NodeId>,
): Promise<Map<string, CopyDigest[]>> {
  const roster = consensus.roster();
  if (roster === undefined) return new Map();
  const copies = new Map<string, CopyDigest[]>(rows.map(({ key }) => [key, []]));
  const questions = rows.flatMap(({ key }) => {
    const voters = ringPlacement.decidersOf(roster, ringPlacement.slotOf(key));
    const witnesses = voters.length > 1 ? voters : roster.members.map(({ id }) => id);
    return witnesses.filter((id) => id !== self).map((id) => ({ id, key }));
  });
  await Promise.all([...Map.groupBy(questions, ({ id }) => id)].map(async ([id, asked]) => {
    const keys = asked.map(({ key }) => key);
    const reply = silent.has(id) ? undefined : await ask(id, ["digests", keys]);
    if (reply === undefined) silent.add(id);
    for (const [at, key] of keys.entries()) {
      if (reply === undefined) copies.delete(key);
      else copies.get(key)?.push(...reply[at] ?? []);
    }
  }));
  return copies;
}
