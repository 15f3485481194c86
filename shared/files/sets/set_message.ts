// Messages of the "sets" channel: CBOR arrays with the kind first. The reply to "enter" is the page
// as it is now. The reply to "finish" is one byte: 1 when the work is done, 0 while it still runs.

import { encode } from "cborg";
import * as v from "valibot";
import { decodeCbor } from "../../base/cbor.ts";
import { nameBytesMax } from "../../base/limits.ts";

/** What one member asks of another. */
export type SetRequest =
  /** Enter these members into the page of this name. */
  | { readonly kind: "enter"; readonly name: string; readonly page: Uint8Array }
  /** Complete this set, whose members are all there. */
  | { readonly kind: "finish"; readonly id: string };

const name = v.pipe(v.string(), v.maxLength(nameBytesMax));
const schema = v.union([
  v.strictTuple([v.literal("enter"), name, v.instance(Uint8Array)]),
  v.strictTuple([v.literal("finish"), name]),
]);

/** A request as bytes. @throws never */
export function encodeSetRequest(request: SetRequest): Uint8Array {
  return request.kind === "enter"
    ? encode(["enter", request.name, request.page])
    : encode(["finish", request.id]);
}

/** The request in bytes from a peer, or undefined when they are not one. @throws never */
export function decodeSetRequest(bytes: Uint8Array): SetRequest | undefined {
  const parsed = v.safeParse(schema, decodeCbor(bytes));
  if (!parsed.success) return undefined;
  const message = parsed.output;
  return message[0] === "enter"
    ? { kind: "enter", name: message[1], page: message[2] }
    : { kind: "finish", id: message[1] };
}
