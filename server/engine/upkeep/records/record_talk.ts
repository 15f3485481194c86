// The "records" channel, on which members compare, restore and reset damaged records. Requests and
// replies are CBOR.

import { encode } from "cborg";
import * as v from "valibot";
import { decodeCbor } from "../../../../shared/base/cbor.ts";
import { isSkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import type { NodeId } from "../../../../shared/base/ids.ts";
import { recordMessageBytesMax } from "../../../../shared/base/limits.ts";
import type { Channel } from "../../../platform/net/network.ts";

/** The limits of the channel. */
export const recordChannelLimits = {
  messageBytesMax: recordMessageBytesMax,
  concurrencyMax: 4,
  queueMax: 256,
  roles: ["member"],
} as const;

const [text, number] = [v.string(), v.number()];
const digest = v.object({ version: text, moment: text, head: number, content: v.nullable(number) });
const damagedRecord = v.object({
  /** Its register key. */
  key: text,
  foundAt: number,
  /** What a reset would leave: some copy, a key without its value, nothing, or the voter's copy. */
  left: v.picklist(["copy", "head", "nothing", "disputed"]),
});

/** A record that a node could not repair. */
export type DamagedRecord = v.InferOutput<typeof damagedRecord>;

/** The request and the reply of each call. Keys are register keys. */
const calls = {
  /** The catalog's entry, as an encoded value. */
  copy: [text, v.nullable(v.custom<Uint8Array>((bytes) => bytes instanceof Uint8Array))],
  /** For each key, the intact copies in the catalog and the registers. */
  digests: [v.array(text), v.array(v.array(digest))],
  /** Begins a check of all rows if true, and reports its progress. */
  check: [v.boolean(), v.object({ isDone: v.boolean(), rows: number, damaged: number })],
  list: [v.null(), v.array(damagedRecord)],
  /** The reply says whether the record is intact afterwards. */
  reset: [text, v.boolean()],
} as const;

type Call = keyof typeof calls;
type Request<Name extends Call> = v.InferOutput<typeof calls[Name][0]>;
type Reply<Name extends Call> = v.InferOutput<typeof calls[Name][1]>;

/** What a node answers. */
export type RecordHandlers = {
  readonly [Name in Call]: (request: Request<Name>) => Reply<Name> | Promise<Reply<Name>>;
};

/** Calls a member, which may be this node. @returns undefined if it gives no reply */
export type AskMember = <Name extends Call>(
  member: NodeId,
  call: readonly [Name, Request<Name>],
) => Promise<Reply<Name> | undefined>;

const envelope = v.tuple([v.picklist(Object.keys(calls) as Call[]), v.unknown()]);
/** A reset may wait for a new epoch and a quorum. */
const timeoutMs = 15_000;

/** Answers other members with `handlers`, and returns the function that calls them. */
export function openRecordTalk(
  { self, channel }: { readonly self: NodeId; readonly channel: Channel },
  handlers: RecordHandlers,
): AskMember {
  const handle = async (name: Call, request: unknown) => await handlers[name](request as never);
  channel.handle(async (_from, bytes) => {
    const call = decodeCbor(bytes);
    if (!v.is(envelope, call) || !v.is(calls[call[0]][0], call[1])) return undefined;
    return encode(await handle(...call));
  });
  const request = async (member: NodeId, call: readonly [Call, unknown]): Promise<unknown> =>
    member === self
      ? await handle(...call)
      : decodeCbor(await channel.request(member, encode(call), { timeoutMs }));
  return async (member, call) => {
    const reply = await undefinedIf(isSkyringError, request(member, call));
    return v.is(calls[call[0]][1], reply) ? reply as never : undefined;
  };
}
