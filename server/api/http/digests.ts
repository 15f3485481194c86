// Content-Digest and Repr-Digest of requests and answers. A body here is always the whole
// representation, so both mean the same for an upload. An answer has a digest if its root is one
// raw block, because the CID then holds the hash of the bytes.
// Source: RFC 9530, RFC 8941 (dictionaries of byte sequences)

import { fromString } from "uint8arrays/from-string";
import { SkyringError } from "../../../shared/base/errors.ts";
import { digestOf, parseCid } from "../../../shared/blocks/cid.ts";
import type { PushOptions } from "../../engine/files/write_options.ts";

type Digests = NonNullable<PushOptions["digests"]>;

const lengths = { "sha-256": 32, "sha-512": 64 } as const;

/**
 * Digests to check an upload against; other algorithms are ignored.
 * @throws {SkyringError} bad_request
 */
export function requestDigests(headers: Headers): Digests {
  return ["content-digest", "repr-digest"].flatMap((name) => {
    const header = headers.get(name);
    return header === null ? [] : parseDigests(header, name);
  });
}

/** Repr-Digest of content whose root is one raw block, else undefined. @throws never */
export function knownDigest(cid: string): string | undefined {
  const parsed = parseCid(cid);
  if (!parsed.ok || parsed.codec !== "raw") return undefined;
  return `sha-256=:${digestOf(parsed.cid).toBase64()}:`;
}

function parseDigests(header: string, name: string): Digests {
  return header.split(",").flatMap((member) => {
    const match = /^\s*([a-z*][a-z0-9_.*-]*)=:([A-Za-z0-9+/]*={0,2}):\s*$/.exec(member);
    if (match === null) throw malformed(name);
    const algorithm = match[1];
    if (algorithm !== "sha-256" && algorithm !== "sha-512") return [];
    const digest = decodeBase64(match[2] ?? "", name);
    if (digest.length !== lengths[algorithm]) throw malformed(name);
    return [{ algorithm, digest } as const];
  });
}

function decodeBase64(text: string, name: string): Uint8Array {
  try {
    return fromString(text, "base64pad");
  } catch (cause) {
    throw malformed(name, cause);
  }
}

function malformed(name: string, cause?: unknown): SkyringError {
  const detail = `Cannot read ${name}: expected sha-256=:<base64>: or sha-512=:<base64>:`;
  return new SkyringError("bad_request", detail, { cause });
}
