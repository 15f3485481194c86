// How this program writes and reads each format of format_samples.ts.

import { Buffer } from "node:buffer";
import * as v from "valibot";
import { decodeLeaf, encodeShards } from "../../server/engine/blocks/shards/coder.ts";
import { pointOfShard } from "../../server/engine/blocks/shards/shard_format.ts";
import { headerOf, parseHeader } from "../../server/engine/blocks/store/segment_format.ts";
import { jsonOfRecord, recordOfJson } from "../../server/engine/upkeep/rescue/saved_record.ts";
import * as control from "../../shared/upkeep/admin/control_message.ts";
import type { Cid } from "../../shared/base/ids.ts";
import { storedIdOf } from "../../shared/blocks/shard_id.ts";
import * as chord from "../../shared/cluster/chord/chord_message.ts";
import {
  decodeRecordMessages,
  RecordBatch,
} from "../../shared/cluster/consensus/record_message.ts";
import * as roster from "../../shared/cluster/consensus/roster_codec.ts";
import { decodeValue, encodeValue } from "../../shared/cluster/consensus/value_codec.ts";
import { decodeEntry, encodeEntry } from "../../shared/files/file_entry.ts";
import { decodeList, encodeList } from "../../shared/files/kept_list.ts";
import * as swim from "../../shared/cluster/membership/swim_codec.ts";
import * as catalog from "../../shared/names/catalog_message.ts";
import { decodeKeyRecord, encodeKeyRecord } from "../../shared/names/key_record.ts";
import { decodeAdmission, encodeAdmission } from "../../shared/peer/admission.ts";
import * as block from "../../shared/peer/block_message.ts";
import * as copy from "../../shared/peer/copy_order.ts";
import * as frames from "../../shared/peer/frame.ts";
import { decodeInvite, encodeInvite } from "../../shared/peer/invite.ts";
import { decodeTicket, encodeTicket } from "../../shared/peer/ticket_text.ts";
import * as repair from "../../shared/upkeep/replication/repair_message.ts";
import { decodeSetRequest, encodeSetRequest } from "../../shared/files/sets/set_message.ts";
import { decodeSetRecord, encodeSetRecord } from "../../shared/files/sets/set_record.ts";
import { accessFields } from "../../shared/files/buckets/public_access.ts";
import { pausedFoldersField, pauseShape } from "../../shared/access/people/pause_records.ts";
import { samples } from "./format_samples.ts";

/** `read` also gets the sample, for what a real reader knows from elsewhere, such as a count. */
type Codec = readonly [
  write: (value: never) => Uint8Array | string,
  read: (bytes: Uint8Array, sample: never) => unknown,
];

const textOf = (bytes: Uint8Array) => new TextDecoder().decode(bytes);
/** The field of a result that has succeeded, or else the failure. */
const unwrap = (result: { ok: boolean }, field: string): unknown =>
  result.ok ? Reflect.get(result, field) : result;
/** The place of a node on the ring is computed, and not sent. */
const withoutPositions = (value: unknown) => plainOf(value, "position");

const rosterMessage: Codec = [
  roster.encodeRosterMessage,
  (bytes) => unwrap(roster.decodeRosterMessage(bytes), "message"),
];

const codecs: Record<keyof typeof samples, Codec> = {
  "file record": [(entry) => encodeEntry(entry).body, (body, sample) => {
    return plainOf(decodeEntry({ body, deleted: !("current" in sample) }), "changedAt");
  }],
  "list of versions": [
    encodeList,
    (bytes, { length }: unknown[]) => decodeList(bytes, { count: length } as never),
  ],
  "key record": [encodeKeyRecord, decodeKeyRecord],
  "set record": [encodeSetRecord, decodeSetRecord],
  "stored value": [encodeValue, decodeValue],
  "roster": [roster.encodeRoster, roster.decodeRoster],
  "pause of a link or permission": asJson(pauseShape),
  "paused folders of a key": asJson(pausedFoldersField),
  "paused public access": asJson(accessFields.pausedPublic),
  "council state": [roster.encodeCouncilState, roster.decodeCouncilState],
  "record of a backup": [
    (record) => JSON.stringify(jsonOfRecord(record)),
    (bytes) => recordOfJson(JSON.parse(textOf(bytes))),
  ],
  "header in a segment": [
    ({ cid, bytes }: { cid: Cid; bytes: number }) =>
      headerOf({ cid, bytes: new Uint8Array(bytes) }),
    parseHeader,
  ],
  "copy order": [copy.encodeCopyOrder, copy.decodeCopyOrder],
  "copy reply": [copy.encodeCopyReply, copy.decodeCopyReply],
  "shards": [writeShards, readShards],
  "invite": [encodeInvite, (bytes) => unwrap(decodeInvite(textOf(bytes)), "invite")],
  "ticket": [encodeTicket, (bytes) => decodeTicket(textOf(bytes))],
  "admission": [encodeAdmission, decodeAdmission],
  "record messages": [writeRecords, (bytes) => unwrap(decodeRecordMessages(bytes), "messages")],
  "roster message": rosterMessage,
  "roster change": rosterMessage,
  "catalog request": [catalog.encodeCatalogRequest, catalog.decodeCatalogRequest],
  "catalog reply": [catalog.encodeCatalogReply, catalog.decodeCatalogReply],
  "control request": [
    control.encodeControlRequest,
    (bytes) => unwrap(control.decodeControlRequest(bytes), "body"),
  ],
  "control reply": [
    control.encodeControlReply,
    (bytes) => unwrap(control.decodeControlReply(bytes), "body"),
  ],
  "chord request": [
    chord.encodeChord,
    (bytes) => withoutPositions(chord.decodeChordRequest(bytes)),
  ],
  "chord reply": [chord.encodeChord, (bytes) => withoutPositions(chord.decodeChordReply(bytes))],
  "liveness message": [swim.encodeSwimMessage, swim.decodeSwimMessage],
  "profile": [swim.encodeProfile, swim.decodeProfile],
  "repair request": [repair.encodeRepairRequest, repair.decodeRepairRequest],
  "repair reply": [repair.encodeRepairReply, repair.decodeRepairReply],
  "set request": [encodeSetRequest, decodeSetRequest],
  "block frame": [writeFrame, readFrame],
  "part": [block.encodePart, block.decodePart],
  "have": [block.encodeHave, block.decodeHave],
  "held": [block.encodeHeld, (bytes, { length }: unknown[]) => block.decodeHeld(bytes, length)],
  "put header": [block.encodePutHeader, block.decodePutHeader],
  "stored": [block.encodeStored, block.decodeStored],
  "credit": [block.encodeCredit, block.decodeCredit],
};

/** A value with this program's codec. Bytes are hex digits. */
export interface Sample {
  readonly value: unknown;
  write(): string;
  read(hex: string): unknown;
}

/** All samples, by names such as "file record: locked". */
export const samplesByName: ReadonlyMap<string, Sample> = new Map(
  Object.entries(samples).flatMap(([format, values]) => {
    const [write, read] = codecs[format as keyof typeof samples];
    return Object.entries(values).map(([name, value]): [string, Sample] => [`${format}: ${name}`, {
      value,
      write: () => Buffer.from(write(value as never)).toString("hex"),
      read: (hex) => plainOf(read(new Uint8Array(Buffer.from(hex, "hex")), value as never)),
    }]);
  }),
);

/** A copy without undefined fields, and without those of one name. */
function plainOf(value: unknown, omitted?: string): unknown {
  if (value instanceof Uint8Array) return new Uint8Array(value);
  if (Array.isArray(value)) return value.map((item) => plainOf(item, omitted));
  if (typeof value !== "object" || value === null) return value;
  const fields = Object.entries(value).filter(([name, is]) => is !== undefined && name !== omitted);
  return Object.fromEntries(fields.map(([name, field]) => [name, plainOf(field, omitted)]));
}

function writeRecords(messages: readonly never[]): Uint8Array {
  const batch = new RecordBatch();
  for (const message of messages) batch.add(message);
  return batch.done();
}

function writeFrame(frame: Omit<frames.Frame, "kind"> & { kind: keyof typeof block.blockFrame }) {
  return frames.encodeFrame({ ...frame, kind: block.blockFrame[frame.kind] });
}

function readFrame(bytes: Uint8Array): unknown {
  const found: frames.Frame[] = [];
  const sink = frames.createFrameGatherer({ onFrame: (frame) => found.push(frame) > 0 });
  frames.createFrameScanner(sink, { payloadBytesMax: bytes.length }).push(bytes);
  const [kind] = Object.entries(block.blockFrame).find(([, is]) => is === found[0]?.kind) ?? [];
  return { ...found[0], kind };
}

interface Shards {
  readonly cid: Cid;
  readonly need: number;
  readonly points: readonly number[];
  readonly leaf: Uint8Array;
}

function writeShards({ cid, need, points, leaf }: Shards): Uint8Array {
  return Buffer.concat(encodeShards({ id: storedIdOf(cid, need), leaf }, { points }));
}

function readShards(bytes: Uint8Array, { cid, need }: Shards): unknown {
  const size = bytes.length / need;
  const shards = Array.from({ length: need }, (_, at) => bytes.slice(at * size, (at + 1) * size));
  return {
    cid,
    need,
    points: shards.map(pointOfShard),
    leaf: decodeLeaf(storedIdOf(cid, need), { shards }),
  };
}

/** The codec of a field in an internal record. */
function asJson(shape: v.GenericSchema) {
  return [
    (value: unknown) => JSON.stringify(v.parse(shape, value)),
    (bytes: Uint8Array) => v.parse(shape, JSON.parse(textOf(bytes))),
  ];
}
