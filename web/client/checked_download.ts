// Downloads whose bytes are checked on their way. A file's CID is the hash of its blocks, and the
// inner blocks name the leaves. So each leaf is checked as soon as it is whole, and a node that
// sends wrong bytes is replaced by another one.

import { sha256 } from "@noble/hashes/sha2.js";
import { ipfsApi } from "../../shared/api/endpoints/ipfs_endpoints.ts";
import { joined } from "../../shared/base/bytes.ts";
import { hasCode, SkyringError } from "../../shared/base/errors.ts";
import type { Cid } from "../../shared/base/ids.ts";
import { checkedBytes } from "../../shared/blocks/checked_content.ts";
import { digestOf, parseCid } from "../../shared/blocks/cid.ts";
import { fileSizeOf } from "../../shared/blocks/dag_reader.ts";
import { pathFor } from "./api_call.ts";
import type { CallOptions, Connection } from "./connection.ts";
import { type Download, downloadedBytes } from "./download.ts";

/**
 * Yields a part of the content `cid`, checked. `first` is the answer that began it.
 * @throws {SkyringError} bad_block, when no node sends the right bytes; and as downloadedBytes()
 */
export async function* checkedDownload(
  connection: Connection,
  first: Response | undefined,
  { cid: text, part, onProgress, load: given, ...call }: Download,
): AsyncGenerator<Uint8Array> {
  const cid = requireCid(text);
  const { start, end, size: total } = part;
  const load = given ?? ((wanted: Cid) => blockOf(connection, wanted, call));
  const sources = new Set<string>();
  let response = first;
  for (let at = start, tries = 1;; tries++) {
    const bytes = downloadedBytes(connection, response, {
      ...call,
      sources,
      cid,
      part: { ...part, start: at },
    });
    const rest = { cid, shows: "file", start: at, end, total } as const;
    try {
      for await (const piece of checkedBytes(bytes, rest, { load, hash: hashPieces })) {
        at += piece.length;
        onProgress?.({ done: at - start, total: end - start });
        yield piece;
      }
      return;
    } catch (error) {
      const isWrong = hasCode(error, "bad_block");
      if (!isWrong || tries >= connection.count) throw error;
      response = undefined;
    }
  }
}

/** A file's size according to its root block. @throws {SkyringError} bad_message, bad_block */
export async function verifiedSize(
  connection: Connection,
  text: string,
  call: CallOptions,
): Promise<number> {
  const cid = requireCid(text);
  const root = fileSizeOf(cid, await blockOf(connection, cid, call));
  if (root.ok) return root.size;
  throw new SkyringError("bad_block", `Cannot verify the file: ${cid} is not the root of a file`);
}

/** A whole block from a node that sends the right one. @throws {SkyringError} bad_block */
export async function blockOf(
  connection: Connection,
  cid: Cid,
  call: CallOptions,
): Promise<Uint8Array> {
  const liars: string[] = [];
  for (;;) {
    const asked = { ...call, except: liars };
    const path = pathFor(ipfsApi.getIpfsPath, { params: { path: cid }, query: { format: "raw" } });
    const { response, bytes } = await connection.askWhole("GET", path, asked);
    const digest = digestOf(cid);
    if ((await hashPieces([bytes])).every((byte, at) => byte === digest[at])) return bytes;
    const base = connection.baseOf(response);
    liars.push(base);
    if (liars.length < connection.count) continue;
    const text = `Cannot trust ${base}: it sent the wrong content for block ${cid}`;
    throw new SkyringError("bad_block", text, { data: { base, cid } });
  }
}

/** SHA-256. Browsers have the fast hash only on HTTPS pages and on this machine. */
export async function hashPieces(pieces: readonly Uint8Array[]): Promise<Uint8Array> {
  const whole = joined(pieces);
  const subtle = globalThis.crypto.subtle as SubtleCrypto | undefined;
  if (subtle === undefined) return sha256(whole);
  return new Uint8Array(await subtle.digest("SHA-256", whole));
}

function requireCid(text: string): Cid {
  const parsed = parseCid(text);
  if (parsed.ok) return parsed.cid;
  throw new SkyringError("bad_message", "Cannot verify the file: the node did not send its CID");
}
