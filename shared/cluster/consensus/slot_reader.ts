// Answers a handover with pages of a slot's accepted rows (CONSENSUS.md H2). Questions come only at
// this node's own epoch (M1), so rows of earlier epochs cannot change any more. Therefore pages
// need no snapshot. Their rows and bytes are limited.

import type { NodeId, Slot } from "../../base/ids.ts";
import { type Core, rosterOf } from "./consensus_core.ts";
import { isSole } from "./acceptor.ts";
import type { AcceptedRow, RecordBody, SlotAnswer, SlotQuestion } from "./register_message.ts";
import { throughOf } from "./slot_table.ts";

/** Bytes of a row on the wire without its key and body. */
const rowOverheadBytes = 1_200;
/** Bytes of an answer about a slot without rows. */
const answerBytes = 128;

/** Rows read from disk at once: a page of large values must not fill the memory. */
const rowsPerScan = 16;
/**
 * How many ring slots to preload from disk when a new voter requests their consensus records. In a
 * large pool, the records of this many slots fill one response.
 */
const preloadedSlots = 32;

/**
 * Answers as many of the asked slots as fit one message. This node's registers may have become
 * offers (F3). Then it is silent until the roster marks it, since before nobody asks for offers.
 */
export function answerSlotRead(
  core: Core,
  body: Extract<RecordBody, { kind: "slot-read" }>,
  { from, epoch }: { readonly from: NodeId; readonly epoch: number },
): void {
  const own = rosterOf(core)?.members.find(({ id }) => id === core.self);
  if (own?.offers !== true && core.rows.offers()) return;
  let left = core.settings.pageBytes;
  const slots: SlotAnswer[] = [];
  const shared: Slot[] = [];
  const occupied = core.rows.occupied(body.slots.map(({ slot }) => slot));
  for (const question of body.slots) {
    if (left <= 0) break;
    // Installed, but not on disk yet: the peer asks again soon.
    if (core.slots.unready.has(question.slot)) continue;
    const answered = answerOne(core, { question, occupied, left });
    // D1: both a no and a page without the damaged row would hide a vote.
    if (answered === undefined) continue;
    const { answer, bytes } = answered;
    // A large row gets through, but only alone.
    if (bytes > left && slots.length > 0) break;
    slots.push(answer);
    left -= bytes;
    if (from !== core.self && isSole(core, question.slot)) shared.push(question.slot);
  }
  // A peer that has read a slot may vote on it. So this node's vote is no longer a majority alone.
  core.setSlots({ kind: "answering", sole: false }, shared);
  if (slots.length > 0) {
    core.send(from, { kind: "slot-rows", ask: body.ask, slots }, { epoch });
  }
}

/**
 * Returns the first database queries needed to hand over ring slots to a new voter. The caller uses
 * the queries to load the database pages into the cache in advance.
 */
export function firstReadsOf(
  questions: readonly SlotQuestion[],
): ((rows: Core["rows"]) => unknown)[] {
  return [
    (rows) => rows.occupied(questions.map(({ slot }) => slot)),
    ...questions.slice(0, preloadedSlots).map(({ slot, after }) => (rows: Core["rows"]) =>
      rows.scan(slot, { after, limit: rowsPerScan })
    ),
  ];
}

interface Page {
  readonly rows: AcceptedRow[];
  readonly next: string | null;
  readonly bytes: number;
}

function answerOne(
  core: Core,
  { question, occupied, left }: {
    readonly question: SlotQuestion;
    readonly occupied: ReadonlySet<Slot>;
    readonly left: number;
  },
): { readonly answer: SlotAnswer; readonly bytes: number } | undefined {
  const { slot, last, after } = question;
  const epoch = rosterOf(core)?.epoch ?? 0;
  const yes = throughOf(core.slots, { slot, epoch }) >= last;
  const page: Page | undefined = yes && occupied.has(slot)
    ? pageOf(core, { slot, after, left })
    : { rows: [], next: null, bytes: 0 };
  if (page === undefined) return undefined;
  const { rows, next, bytes } = page;
  return { answer: { slot, last, after, yes, rows, next }, bytes: bytes + answerBytes };
}

/** Accepted rows after a key: as many as fit, at least one. undefined: one is damaged. */
function pageOf(
  core: Core,
  { slot, after, left }: {
    readonly slot: Slot;
    readonly after: string;
    readonly left: number;
  },
): Page | undefined {
  const rows: AcceptedRow[] = [];
  const limit = Math.min(rowsPerScan, core.settings.rowsPerPage);
  let bytes = 0;
  let previous = after;
  for (;;) {
    const found = core.rows.scan(slot, { after: previous, limit });
    for (const { key, accepted, value, damage } of found) {
      if (damage !== undefined) return undefined;
      const bodies = (value?.body.byteLength ?? 0) + (value?.content?.byteLength ?? 0);
      const size = key.length * 3 + bodies + rowOverheadBytes;
      const full = bytes + size > left || rows.length >= core.settings.rowsPerPage;
      if (rows.length > 0 && full) return { rows, next: previous, bytes };
      previous = key;
      if (accepted === null) continue;
      rows.push({ key, accepted, value });
      bytes += size;
    }
    if (found.length < limit) return { rows, next: null, bytes };
  }
}
