// The job of `heal --read`: every member reads all its blocks back and compares them with their
// CIDs, and checks its records. Then the pool heals, which replaces the damaged ones.
//
// This node asks each member for one short step after the other (scrub.ts). So a cancelled job
// leaves nothing running, and a member that restarts goes on where it was. The job's mark has the
// position of every member, so the job also survives a restart of this node.
//
// The first step is in hash order, and reports how many blocks the member has. A member with many
// blocks then starts over in disk order.

import * as v from "valibot";
import { SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { asCid, type NodeId } from "../../../../shared/base/ids.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import { counted, listed } from "../../../../shared/base/words.ts";
import type {
  BlockAmount,
  ReadStep,
} from "../../../../shared/upkeep/replication/repair_message.ts";
import type { Clock } from "../../../platform/work/clock.ts";
import { assertRepaired, type RecordCheck } from "../records/record_upkeep.ts";
import type { HealLine, HealReport } from "./heal.ts";
import type { RepairTalk } from "./repair_talk.ts";
import type { JobReport } from "../../../../shared/upkeep/admin/job.ts";
import type { Scrub } from "./scrub.ts";

/** What the check needs of its job (admin/jobs.ts). */
export interface CheckRun {
  readonly signal: AbortSignal;
  readonly mark: string;
  report(report: JobReport): void;
  setMark(mark: string, options: { readonly final: boolean }): Promise<void>;
}

export interface FullCheckPorts {
  readonly self: NodeId;
  /** All members of the roster, this node included. */
  readonly members: () => readonly NodeId[];
  readonly nameOf: (id: NodeId) => string;
  readonly talk: RepairTalk;
  readonly scrub: Pick<Scrub, "readAfter" | "scanAfter">;
  readonly heal: (signal: AbortSignal) => AsyncIterable<HealLine>;
  readonly checkRecords: (signal: AbortSignal) => Promise<RecordCheck>;
  readonly clock: Clock;
}

const amount = v.object({ blocks: v.number(), bytes: v.number() });
const readingShape = v.object({
  after: v.nullable(v.pipe(v.string(), v.transform(asCid))),
  /** Set if the member reads in disk order; `after` is then null. */
  place: v.exactOptional(v.nullable(v.string())),
  isDone: v.boolean(),
  read: amount,
  held: amount,
  bad: v.number(),
});
const markShape = v.record(v.string(), readingShape);

/** How far one member is. */
type Reading = v.InferOutput<typeof readingShape>;

const nothing = { blocks: 0, bytes: 0 };
const notBegun: Reading = { after: null, isDone: false, read: nothing, held: nothing, bad: 0 };

const askAgainMs = 1_000;
/** A member that has answered before gets this long for a restart. */
const restartMsMax = 120_000;
/** A check in disk order can take days, so it outlasts a node that is off for a weekend. */
const absenceMsMax = 3 * 86_400_000;
const hashOrderBlocksMax = 1_000;
/** A member that has never answered is dead after so many requests. */
const firstTriesMax = 2;
const markEveryMs = 10_000;
const filesNamed = 3;

/**
 * Runs the job.
 * @throws {SkyringError} corrupt: data is lost; unavailable: some member did not read its blocks
 */
export async function checkAllBlocks(run: CheckRun, ports: FullCheckPorts): Promise<void> {
  const { signal } = run;
  const saved = run.mark === "" ? {} : v.parse(markShape, JSON.parse(run.mark));
  const readings = new Map(ports.members().map((id) => [id, saved[id] ?? notBegun]));
  let markedAt = ports.clock.now();
  const note = async (id: NodeId, reading: Reading) => {
    readings.set(id, reading);
    run.report(progressOf([...readings.values()]));
    const endsLongCheck = reading.isDone && reading.place !== undefined;
    if (!endsLongCheck && Math.abs(ports.clock.now() - markedAt) < markEveryMs) return;
    markedAt = ports.clock.now();
    const mark = JSON.stringify(Object.fromEntries(readings));
    await undefinedIf("metadata_full", run.setMark(mark, { final: false }));
  };
  const ends = await Promise.allSettled(
    [...readings].map(([id, from]) => readMember(ports, { id, from, note, run })),
  );
  signal.throwIfAborted();
  for (const end of ends) if (end.status === "rejected") throw end.reason;
  const records = await ports.checkRecords(signal);
  const found = foundText([...readings.values()]) +
    (records.damaged === 0 ? "" : `, and ${counted(records.damaged, "damaged record")}`);
  run.report({ note: `${found}; repairing` });
  let report: HealReport | undefined;
  for await (const line of ports.heal(signal)) if (line.kind === "report") report = line;
  const unread = [...readings].filter(([id, { isDone }]) => !isDone || records.silent.includes(id))
    .map(([id]) => ports.nameOf(id));
  assertRepaired(records);
  assertWhole({ found, unread, report });
  run.report({ note: `${found}; nothing is lost` });
}

async function readMember(
  ports: FullCheckPorts,
  { id, from, note, run }: {
    readonly id: NodeId;
    readonly from: Reading;
    readonly note: (id: NodeId, reading: Reading) => Promise<void>;
    readonly run: CheckRun;
  },
): Promise<void> {
  const { clock } = ports;
  const { signal } = run;
  let reading = from;
  let answeredAt = clock.now();
  let misses = 0;
  while (!reading.isDone && !signal.aborted) {
    let next = await advance(ports, reading, { id, signal });
    if (next === undefined) {
      const patienceMs = reading.place === undefined ? restartMsMax : absenceMsMax;
      const isGone = reading === notBegun
        ? ++misses >= firstTriesMax
        : clock.now() - answeredAt > patienceMs;
      if (isGone) return;
      run.report({ note: `waiting for ${ports.nameOf(id)}` });
      await clock.sleep(askAgainMs, signal);
      continue;
    }
    if (reading === notBegun && next.held.blocks > hashOrderBlocksMax) {
      const inDiskOrder: Reading = { ...notBegun, place: null, bad: next.bad };
      next = await advance(ports, inDiskOrder, { id, signal }) ?? next;
    }
    answeredAt = clock.now();
    reading = next;
    await note(id, reading);
  }
}

/** Has a member take one step. @returns undefined if it does not respond */
async function advance(
  { self, scrub, talk }: FullCheckPorts,
  reading: Reading,
  { id, signal }: { readonly id: NodeId; readonly signal: AbortSignal },
): Promise<Reading | undefined> {
  const { after, place } = reading;
  const add = (step: ReadStep<unknown>): Omit<Reading, "after"> => ({
    isDone: step.next === null,
    read: sumOf([reading.read, step.read]),
    held: step.held,
    bad: reading.bad + step.bad,
  });
  if (place === undefined) {
    const reply = id === self
      ? { kind: "read", step: await scrub.readAfter(after) } as const
      : await talk.ask(id, { kind: "read", after }, signal);
    return reply?.kind === "read" ? { ...add(reply.step), after: reply.step.next } : undefined;
  }
  const reply = id === self
    ? { kind: "scanned", step: await scrub.scanAfter(place) } as const
    : await talk.ask(id, { kind: "scan", after: place }, signal);
  if (reply?.kind !== "scanned") return undefined;
  return { ...add(reply.step), after: null, place: reply.step.next };
}

function sumOf(amounts: readonly BlockAmount[]): BlockAmount {
  const sum = (of: keyof BlockAmount) => amounts.reduce((all, one) => all + one[of], 0);
  return { blocks: sum("blocks"), bytes: sum("bytes") };
}

function progressOf(readings: readonly Reading[]): JobReport {
  const done = sumOf(readings.map(({ read }) => read));
  // Blocks come and go meanwhile, so only a member that has ended knows its total.
  const total = sumOf(readings.map(({ isDone, read, held }) => isDone ? read : held));
  return {
    note: foundText(readings),
    blocks: { done: done.blocks, total: Math.max(done.blocks, total.blocks) },
    bytes: { done: done.bytes, total: Math.max(done.bytes, total.bytes) },
  };
}

function foundText(readings: readonly Reading[]): string {
  const { blocks, bytes } = sumOf(readings.map(({ read }) => read));
  const nodes = readings.filter((reading) => reading !== notBegun).length;
  const bad = readings.reduce((sum, reading) => sum + reading.bad, 0);
  return `read ${counted(blocks, "block")} (${formatSize(bytes)}) on ` +
    `${counted(nodes, "node")}, ${bad} damaged`;
}

function assertWhole(
  { found, unread, report }: {
    readonly found: string;
    readonly unread: readonly string[];
    readonly report: HealReport | undefined;
  },
): void {
  const { blocksLost = 0, filesLost = 0, files = [] } = report ?? {};
  if (blocksLost > 0) {
    const names = [...files.slice(0, filesNamed), ...filesLost > filesNamed ? ["..."] : []];
    const of = filesLost === 0 ? "" : ` of ${counted(filesLost, "file")} (${names.join(", ")})`;
    const what = `${counted(blocksLost, "block")}${of}`;
    throw new SkyringError(
      "corrupt",
      `Cannot repair ${what}: no node has an intact copy; ${found}`,
    );
  }
  if (unread.length === 0) return;
  throw new SkyringError(
    "unavailable",
    `Cannot read the blocks of ${listed(unread)}: no response; ${found}`,
  );
}
