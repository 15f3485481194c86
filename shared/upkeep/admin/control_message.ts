// Messages of the control protocol `/skyring/<group>/control/1.0.0`. With them a member tells
// another one to leave, to stop or to change its capacity. It also asks for jobs, the clock, and
// its turn to leave.
//
//   request   {version, body: {kind, ...}}        reply   {version, body: {kind, ...}}
//
// The refusal of another version names both versions, so the operator knows which node to update.
// Every admitted member may ask about any job.

import { encode } from "cborg";
import * as v from "valibot";
import { decodeCbor } from "../../base/cbor.ts";
import type { ErrorCode } from "../../base/errors.ts";
import { controlJobsMax } from "../../base/limits.ts";
import { clockEvidenceShape } from "../../cluster/consensus/clock_witnesses.ts";
import { whole } from "../../cluster/consensus/register_value.ts";
import { jobId, jobShape, planShape, text } from "./job.ts";
import { type CallName, nodeCalls } from "./node_calls.ts";
import { downtimeShape } from "./drill.ts";

export const controlVersion = 1;

/** Most rows of each list in a look. */
export const lookRowsMax = 64;

export type Decoded<T> =
  | { readonly ok: true; readonly body: T }
  | { readonly ok: false; readonly reason: string };

/** Codes that cross the wire. Any other code is sent as `internal`. */
const codes = [
  "bad_request",
  "bad_setting",
  "bad_message",
  "forbidden",
  "not_found",
  "conflict",
  "busy",
  "no_quorum",
  "too_few_copies",
  "read_only",
  "not_ready",
  "unavailable",
  "full",
  "disk_failed",
  "unreachable",
  "timeout",
  "stopped",
  "clock_off",
  "internal",
] as const satisfies readonly ErrorCode[];

const rowsOf = <Row extends v.GenericSchema>(row: Row) =>
  v.pipe(v.array(row), v.maxLength(lookRowsMax), v.readonly());
const look = v.strictObject({
  /** The first blocks that it wants, each with a file that has it. */
  wanted: rowsOf(v.strictObject({ cid: text(128), file: v.nullable(text(1_024)) })),
  connections: rowsOf(v.strictObject({
    id: text(128),
    role: text(32),
    roundTripMs: v.nullable(v.pipe(v.number(), v.finite(), v.minValue(0))),
  })),
  workers: rowsOf(v.strictObject({
    name: text(64),
    state: v.picklist(["running", "idle", "paused", "failed"]),
    progress: text(1_024),
    lastError: v.nullable(text(1_024)),
  })),
});

/** What a node tells about itself beyond its profile. */
export type NodeLook = v.InferOutput<typeof look>;

/** Characters of each text of a setting. */
export const settingCharactersMax = 1_024;
const setting = v.strictObject({
  flag: text(64),
  help: text(settingCharactersMax),
  /** Null for a secret, and for a default. */
  value: v.nullable(text(settingCharactersMax)),
  /** The command line, a variable or a file; null for a default. */
  origin: v.nullable(text(settingCharactersMax)),
});

/** One setting of a node's start. */
export type NodeSetting = v.InferOutput<typeof setting>;

const flag = v.boolean();
const request = v.variant("kind", [
  v.strictObject({
    kind: v.literal("leave"),
    dryRun: flag,
    force: flag,
    erase: v.exactOptional(v.literal(true)),
  }),
  /** With `kill`, the node exits without shutting down. It restarts after `downtimeMs`. */
  v.strictObject({
    kind: v.literal("stop"),
    dryRun: flag,
    kill: v.exactOptional(v.literal(true)),
    downtimeMs: v.exactOptional(downtimeShape),
  }),
  v.strictObject({ kind: v.literal("resize"), bytes: whole, dryRun: flag, force: flag }),
  /** Jobs of the asked node; of one id when given. */
  v.strictObject({ kind: v.literal("jobs"), id: v.nullable(jobId) }),
  v.strictObject({ kind: v.literal("cancel"), id: jobId }),
  /** News about a job of the asker. */
  v.strictObject({ kind: v.literal("told"), job: jobShape }),
  /** Its time, and what it knows about its clock. */
  v.strictObject({ kind: v.literal("clock") }),
  /** The time of the newest stamp that the asked node knows. */
  v.strictObject({ kind: v.literal("stamp") }),
  /** What the asked node does now. */
  v.strictObject({ kind: v.literal("look") }),
  /** How the asked node was started. */
  v.strictObject({ kind: v.literal("settings") }),
  /** Deletes unreferenced blocks now: starts the collection `id`, or polls it. */
  v.strictObject({ kind: v.literal("pollCollect"), id: jobId }),
  /** Give up blocks that have lost their names. */
  v.strictObject({ kind: v.literal("release") }),
  /** A remote procedure call, as defined in node_calls.ts. */
  v.strictObject({
    kind: v.literal("call"),
    name: v.picklist(Object.keys(nodeCalls) as CallName[]),
    json: v.string(),
  }),
]);

/** What a member asks of another. */
export type ControlRequest = v.InferOutput<typeof request>;

const dataValue = v.union([
  text(1_024),
  v.pipe(v.number(), v.finite()),
  v.boolean(),
  v.pipe(v.array(text(1_024)), v.maxLength(256), v.readonly()),
]);
const data = v.pipe(
  v.record(v.pipe(v.string(), v.regex(/^[A-Za-z]{1,32}$/)), dataValue),
  v.check((fields) => Object.keys(fields).length <= 32, "too many fields"),
);
const reply = v.variant("kind", [
  v.strictObject({ kind: v.literal("plan"), plan: planShape }),
  v.strictObject({ kind: v.literal("job"), job: jobShape }),
  v.strictObject({
    kind: v.literal("jobs"),
    jobs: v.pipe(v.array(jobShape), v.maxLength(controlJobsMax), v.readonly()),
  }),
  v.strictObject({ kind: v.literal("time"), at: whole }),
  v.strictObject({ kind: v.literal("clock"), at: whole, evidence: clockEvidenceShape }),
  v.strictObject({ kind: v.literal("done") }),
  /** The collection is still running, and has walked this many records. */
  v.strictObject({ kind: v.literal("collecting"), done: whole, total: whole }),
  v.strictObject({ kind: v.literal("result"), json: v.string() }),
  v.strictObject({ kind: v.literal("looked"), look }),
  v.strictObject({
    kind: v.literal("settings"),
    settings: v.pipe(v.array(setting), v.maxLength(256), v.readonly()),
  }),
  v.strictObject({
    kind: v.literal("collected"),
    blocks: whole,
    freedBytes: whole,
    keptBytes: v.exactOptional(whole),
  }),
  v.strictObject({
    kind: v.literal("refused"),
    code: v.picklist(codes),
    message: text(2_048),
    data,
  }),
]);

type Received = v.InferOutput<typeof reply>;
export type ControlReply =
  | Exclude<Received, { kind: "refused" }>
  | Omit<Extract<Received, { kind: "refused" }>, "code"> & { readonly code: ErrorCode };

/** A request as bytes. @throws never */
export function encodeControlRequest(body: ControlRequest): Uint8Array {
  return encode({ version: controlVersion, body });
}

/** A reply as bytes. Codes that are not in `codes` become `internal`. @throws never */
export function encodeControlReply(body: ControlReply): Uint8Array {
  const known: ControlReply = body.kind === "refused"
    ? { ...body, code: codes.find((code) => code === body.code) ?? "internal" }
    : body;
  return encode({ version: controlVersion, body: known });
}

/** A request from any bytes. Never throws, whatever the bytes. */
export function decodeControlRequest(bytes: Uint8Array): Decoded<ControlRequest> {
  return decodeBody<ControlRequest>(bytes, request);
}

/** A reply from any bytes. Never throws, whatever the bytes. */
export function decodeControlReply(bytes: Uint8Array): Decoded<ControlReply> {
  return decodeBody<ControlReply>(bytes, reply);
}

const envelope = v.object({ version: whole, body: v.unknown() });

function decodeBody<T>(
  bytes: Uint8Array,
  schema: v.GenericSchema<unknown, T>,
): Decoded<T> {
  const outer = v.safeParse(envelope, decodeCbor(bytes));
  if (!outer.success) return { ok: false, reason: "it has no version" };
  const { version, body } = outer.output;
  if (version !== controlVersion) {
    return {
      ok: false,
      reason: `it uses protocol version ${version}, but this node uses ${controlVersion}`,
    };
  }
  const parsed = v.safeParse(schema, body);
  if (parsed.success) return { ok: true, body: parsed.output };
  return { ok: false, reason: parsed.issues[0].message };
}
