// Invite tokens: what a new node needs to join, in one string that survives chat and paper.
//
//   sky1 | base32( CBOR [group, addresses, secret or null] | first 4 bytes of its SHA-256 )
//
// base32 is RFC 4648 in lower case without padding, which is safe in URLs and shells. The checksum
// tells a typing error from a wrong token. The token contains the group secret, so anyone who has
// it can join.

import { decode, encode } from "cborg";
import { fromString } from "uint8arrays/from-string";
import { toString } from "uint8arrays/to-string";
import * as v from "valibot";
import { assert } from "../base/assert.ts";
import { joined } from "../base/bytes.ts";
import { sha256 } from "../base/hash.ts";

/** The longest token that is read; 16 addresses need far less. */
export const inviteCharactersMax = 8_192;
/** More addresses do not help. */
export const inviteAddressesMax = 16;

const prefix = "sky1";
const checksumBytes = 4;

const schema = v.strictTuple([
  v.pipe(v.string(), v.minLength(1), v.maxLength(63)),
  v.pipe(
    v.array(v.pipe(v.string(), v.minLength(1), v.maxLength(512))),
    v.minLength(1),
    v.maxLength(inviteAddressesMax),
  ),
  v.nullable(v.pipe(v.string(), v.minLength(1), v.maxLength(256))),
]);

/** The content of a token. */
export interface Invite {
  readonly group: string;
  /** Multiaddrs or node URLs, 1 to inviteAddressesMax. */
  readonly addresses: readonly string[];
  /** Undefined in a group on one machine. */
  readonly secret: string | undefined;
}

/** An invite, or the reason why the text is not one. */
export type InviteRead =
  | { readonly ok: true; readonly invite: Invite }
  | {
    readonly ok: false;
    readonly fault: "not_an_invite" | "too_long" | "mistyped" | "bad_content";
    readonly message: string;
  };

/** Whether a text claims to be an invite token. @throws never */
export function isInvite(text: string): boolean {
  return text.toLowerCase().startsWith(prefix);
}

/** Those of a node's addresses that other machines can use; all, if it has only loopback. */
export function addressesToInvite(own: readonly string[]): string[] {
  const beyond = own.filter((address) => !/\/127\.|\/::1|localhost/.test(address));
  return [...new Set(beyond.length > 0 ? beyond : own)].slice(0, inviteAddressesMax);
}

/** The token of an invite. @throws {AssertionError} when it exceeds the limits above */
export function encodeInvite(invite: Invite): string {
  const content = [invite.group, [...invite.addresses], invite.secret ?? null];
  assert(v.is(schema, content), "an invite must keep to its limits");
  const body = encode(content);
  const whole = joined([body, sha256(body).subarray(0, checksumBytes)]);
  return prefix + toString(whole, "base32");
}

/** Reads a token. Spaces around it and capital letters are allowed. @throws never */
export function decodeInvite(text: string): InviteRead {
  const trimmed = text.trim().toLowerCase();
  if (!isInvite(trimmed)) {
    return refuse("not_an_invite", `it does not begin with ${prefix}`);
  }
  if (trimmed.length > inviteCharactersMax) {
    return refuse(
      "too_long",
      `it has ${trimmed.length} characters; the limit is ${inviteCharactersMax}`,
    );
  }
  const bytes = fromBase32(trimmed.slice(prefix.length));
  if (!bytes || bytes.length <= checksumBytes) {
    return refuse("mistyped", "it is incomplete or contains invalid characters");
  }
  const body = bytes.subarray(0, -checksumBytes);
  const expected = sha256(body).subarray(0, checksumBytes);
  if (!bytes.subarray(-checksumBytes).every((byte, index) => byte === expected[index])) {
    return refuse("mistyped", "its checksum does not match");
  }
  return readContent(body);
}

function readContent(body: Uint8Array): InviteRead {
  try {
    const [group, addresses, secret] = v.parse(schema, decode(body));
    return { ok: true, invite: { group, addresses, secret: secret ?? undefined } };
  } catch {
    // The checksum is right, so another version of this format made the token.
    return refuse("bad_content", "it was created by a different version of Skyring");
  }
}

function refuse(
  fault: Extract<InviteRead, { ok: false }>["fault"],
  reason: string,
): InviteRead {
  return { ok: false, fault, message: `Cannot read the invitation: ${reason}` };
}

function fromBase32(text: string): Uint8Array | undefined {
  if (!/^[a-z2-7]+$/.test(text)) return undefined;
  try {
    return fromString(text, "base32");
  } catch {
    return undefined; // bits are left over, so the text is incomplete
  }
}
