// Messages of the record protocol `/skyring/<group>/record/1.0.0`. Several messages for one peer
// travel together. Lineage and epoch are written again only when they change.
//
//   same? [lineage epoch] kind fields... | same? [lineage epoch] kind fields... | ...

import { ByteReader } from "../../base/byte_reader.ts";
import { ByteWriter } from "../../base/byte_writer.ts";
import { asLineage, asSlot } from "../../base/ids.ts";
import {
  objectNameBytesMax,
  recordMessageBytesMax,
  rowsPerMessageMax,
  slotCount,
} from "../../base/limits.ts";
import type { ConsensusMessage } from "./consensus_port.ts";
import type { RecordBody, SlotAnswer, SlotQuestion } from "./register_message.ts";
import {
  readBallot,
  readNullable,
  readValue,
  writeBallot,
  writeNullable,
  writeValue,
} from "./value_codec.ts";

/** Kinds by their number on the wire: add new ones at the end. */
// deno-fmt-ignore
const kinds = [
  "get", "have", "prepare", "promise", "accept", "accepted", "no", "arriving",
  "slot-read", "slot-rows", "settled?", "settled", "tomb?", "tomb", "drop", "create",
] as const satisfies readonly RecordBody["kind"][];
const numbers: ReadonlyMap<string, number> = new Map(kinds.map((kind, at) => [kind, at]));

/** Kind, NUL and name. */
const registerKeyBytesMax = objectNameBytesMax + 16;
const lineagePattern = /^(?:[0-9a-f]{64})?$/;

/** Record messages from bytes, or the reason why they are none. */
export type DecodedMessages =
  | { readonly ok: true; readonly messages: readonly ConsensusMessage[] }
  | { readonly ok: false; readonly reason: string };

/** Messages for one peer, which travel together. @throws never */
export class RecordBatch {
  readonly #out = new ByteWriter();
  #last: ConsensusMessage | undefined;
  #count = 0;

  /** Messages so far. */
  get count(): number {
    return this.#count;
  }

  /** Bytes so far. */
  get length(): number {
    return this.#out.length;
  }

  /** Appends a message whose body is a RecordBody. */
  add(message: ConsensusMessage): void {
    const { lineage, epoch } = message;
    const isSame = lineage === this.#last?.lineage && epoch === this.#last.epoch;
    this.#out.flag(isSame);
    if (!isSame) {
      this.#out.text(lineage);
      this.#out.whole(epoch);
    }
    this.#last = message;
    this.#count++;
    writeBody(this.#out, message.body as RecordBody);
  }

  /** All messages as bytes. */
  done(): Uint8Array {
    return this.#out.done();
  }
}

/** The messages in any bytes. It never throws. */
export function decodeRecordMessages(bytes: Uint8Array): DecodedMessages {
  if (bytes.byteLength > recordMessageBytesMax) {
    return { ok: false, reason: `${bytes.byteLength} bytes, at most ${recordMessageBytesMax}` };
  }
  const from = new ByteReader(bytes);
  const messages: ConsensusMessage[] = [];
  try {
    let [lineage, epoch] = [asLineage(""), 0];
    do {
      if (!from.flag()) {
        lineage = asLineage(from.text(64));
        if (!lineagePattern.test(lineage)) {
          throw new RangeError("the pool ID in a message is not valid");
        }
        epoch = from.whole();
      }
      messages.push({ lineage, epoch, body: readBody(from) });
    } while (!from.atEnd);
  } catch (thrown) {
    if (thrown instanceof RangeError) return { ok: false, reason: thrown.message };
    throw thrown;
  }
  return { ok: true, messages };
}

function writeBody(out: ByteWriter, body: RecordBody): void {
  out.byte(numbers.get(body.kind) ?? kinds.length);
  if ("ask" in body) out.whole(body.ask);
  if ("key" in body) out.text(body.key);
  if ("ballot" in body) writeBallot(out, body.ballot);
  switch (body.kind) {
    case "have":
    case "promise":
      out.flag(body.sole);
      writeNullable(out, body.accepted, writeBallot);
      return writeNullable(out, body.value, writeValue);
    case "accept":
      out.flag(body.sole);
      return writeNullable(out, body.value, writeValue);
    case "create":
      return writeValue(out, body.value);
    case "no":
      out.flag(body.held);
      return writeBallot(out, body.promised);
    case "slot-read":
      return writeList(out, body.slots, writeQuestion);
    case "slot-rows":
      return writeList(out, body.slots, writeAnswer);
    case "settled?":
    case "settled":
      return writeList(out, body.slots, (to, slot) => to.whole(slot));
    case "get":
    case "prepare":
    case "accepted":
    case "arriving":
    case "tomb?":
    case "tomb":
    case "drop":
      return;
    default:
      return body satisfies never;
  }
}

function readBody(from: ByteReader): RecordBody {
  const kind = kinds[from.byte()];
  const keyOf = () => from.text(registerKeyBytesMax);
  switch (kind) {
    case "get":
      return { kind, ask: from.whole(), key: keyOf() };
    case "have":
      return { kind, ask: from.whole(), key: keyOf(), ...readSeen(from) };
    case "promise":
      return { kind, key: keyOf(), ballot: readBallot(from), ...readSeen(from) };
    case "accept": {
      const [key, ballot, sole] = [keyOf(), readBallot(from), from.flag()];
      return { kind, key, ballot, sole, value: readNullable(from, readValue) };
    }
    case "create":
      return { kind, key: keyOf(), ballot: readBallot(from), value: readValue(from) };
    case "no": {
      const [key, ballot, held] = [keyOf(), readBallot(from), from.flag()];
      return { kind, key, ballot, held, promised: readBallot(from) };
    }
    case "arriving":
      return { kind, key: keyOf() };
    case "slot-read":
    case "slot-rows": {
      const ask = from.whole();
      return kind === "slot-read"
        ? { kind, ask, slots: from.list(rowsPerMessageMax, () => readQuestion(from)) }
        : { kind, ask, slots: from.list(rowsPerMessageMax, () => readAnswer(from)) };
    }
    case "settled?":
    case "settled":
      return { kind, ask: from.whole(), slots: from.list(slotCount, () => readSlot(from)) };
    case "prepare":
    case "accepted":
    case "tomb?":
    case "tomb":
    case "drop":
      return { kind, key: keyOf(), ballot: readBallot(from) };
    case undefined:
      throw new RangeError("a message has an unknown type");
    default:
      return kind satisfies never;
  }
}

function readSeen(from: ByteReader) {
  const sole = from.flag();
  const accepted = readNullable(from, readBallot);
  return { sole, accepted, value: readNullable(from, readValue) };
}

function writeQuestion(out: ByteWriter, { slot, last, after }: SlotQuestion): void {
  out.whole(slot);
  out.whole(last);
  out.text(after);
}

function readQuestion(from: ByteReader): SlotQuestion {
  return { slot: readSlot(from), last: from.whole(), after: from.text(registerKeyBytesMax) };
}

function writeAnswer(out: ByteWriter, answer: SlotAnswer): void {
  writeQuestion(out, answer);
  out.flag(answer.yes);
  writeList(out, answer.rows, (to, { key, accepted, value }) => {
    to.text(key);
    writeBallot(to, accepted);
    writeNullable(to, value, writeValue);
  });
  writeNullable(out, answer.next, (to, next) => to.text(next));
}

function readAnswer(from: ByteReader): SlotAnswer {
  const question = readQuestion(from);
  const yes = from.flag();
  const rows = from.list(rowsPerMessageMax, () => {
    const [key, accepted] = [from.text(registerKeyBytesMax), readBallot(from)];
    return { key, accepted, value: readNullable(from, readValue) };
  });
  return { ...question, yes, rows, next: readNullable(from, () => from.text(registerKeyBytesMax)) };
}

function readSlot(from: ByteReader) {
  return asSlot(from.whole(slotCount - 1));
}

function writeList<Item>(
  out: ByteWriter,
  items: readonly Item[],
  write: (out: ByteWriter, item: Item) => void,
): void {
  out.whole(items.length);
  for (const item of items) write(out, item);
}
