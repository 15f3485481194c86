// GET of one member with its proof: as JSON with hex, or as bytes with the proof in a header.
//
// Invariant: headers follow from the set's index alone. A body that fails breaks the connection, so
// no client takes half a member for a whole one.

import { bytesType } from "../../../../shared/api/endpoint.ts";
import { streamOf } from "../../../../shared/peer/byte_stream.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { counted } from "../../../../shared/base/words.ts";
import type { memberAnswer } from "../../../../shared/api/set_answers.ts";
import type { Shaped } from "../../../../shared/api/fields.ts";
import type { Sets } from "../../../engine/files/sets/set_service.ts";
import type { OpenMember } from "../../../engine/files/sets/sets.ts";
import { etagOf, isNotModified, rangeApplies } from "../../http/conditions.ts";
import { hexOf, plainHexOf } from "../../http/hex.ts";
import { contentHeaders } from "../../../../shared/files/media_types.ts";
import { chooseRange } from "../../../../shared/files/byte_ranges.ts";
import { refuseServiceWorker } from "../../http/requests.ts";
import { responsePieceBytes, staleHeader } from "../../http/responses.ts";

/** The proof of a member that is sent as bytes: the same JSON as in the other answer. */
const proofHeader = "skyring-proof";

/** Answers with a member. @throws {SkyringError} as Sets.open() */
export async function pullMember(
  id: string,
  index: number,
  { request, sets, stale }: {
    readonly request: Request;
    readonly sets: Sets;
    readonly stale: boolean;
  },
): Promise<Response> {
  refuseServiceWorker(request.headers);
  const member = await sets.open(id, index, request.signal, { stale });
  const asBytes = (request.headers.get("accept") ?? "").includes(bytesType);
  const headers = {
    ...staleHeader(member),
    etag: etagOf(hexOf(member.leaf)),
    vary: "accept",
  };
  if (isNotModified(request.headers, { etag: headers.etag })) {
    return new Response(null, { status: 304, headers });
  }
  return asBytes
    ? sendBytes(member, { request, headers, name: `${id}-${member.proof.index}` })
    : sendJson(member, { request, headers });
}

interface Sending {
  readonly request: Request;
  readonly headers: Readonly<Record<string, string>>;
}

function sendBytes(
  member: OpenMember,
  { request, headers, name }: Sending & { readonly name: string },
): Response {
  const { size } = member;
  const given = rangeApplies(request.headers, hexOf(member.leaf))
    ? request.headers.get("range")
    : null;
  const range = chooseRange(given, size);
  if (range.kind === "unsatisfiable") {
    const text = `Cannot send that range: the set member has ${counted(size, "byte")}`;
    throw new SkyringError("range_unsatisfiable", text, { data: { size } });
  }
  const [start, end] = range.kind === "part" ? [range.start, range.end] : [0, size];
  const all = {
    ...headers,
    ...contentHeaders(name, { type: bytesType }),
    "accept-ranges": "bytes",
    "content-length": String(end - start),
    [proofHeader]: proofText(member),
    ...(range.kind === "part" ? { "content-range": `bytes ${start}-${end - 1}/${size}` } : {}),
  };
  const status = range.kind === "part" ? 206 : 200;
  if (request.method === "HEAD" || start === end) {
    return new Response(null, { status, headers: all });
  }
  return new Response(streamOf(member.read({ start, end }, request.signal)), {
    status,
    headers: all,
  });
}

function sendJson(member: OpenMember, { request, headers }: Sending): Response {
  const encoder = new TextEncoder();
  const [before, after] = ['{"file":"0x', `","proof":${proofText(member)}}`];
  const all = {
    ...headers,
    "content-type": "application/json",
    "content-length": String(before.length + 2 * member.size + after.length),
  };
  if (request.method === "HEAD") return new Response(null, { headers: all });
  const text = async function* () {
    yield encoder.encode(before);
    const whole = { start: 0, end: member.size };
    for await (const bytes of member.size === 0 ? [] : member.read(whole, request.signal)) {
      for (let at = 0; at < bytes.length; at += responsePieceBytes) {
        yield encoder.encode(plainHexOf(bytes.subarray(at, at + responsePieceBytes)));
      }
    }
    yield encoder.encode(after);
  };
  return new Response(streamOf(text()), { headers: all });
}

/** {"proof":["0x.."],"index":0,"treeSize":13} */
function proofText({ proof: { path, index, treeSize } }: OpenMember): string {
  const proof: Shaped<typeof memberAnswer>["proof"] = { proof: path.map(hexOf), index, treeSize };
  return JSON.stringify(proof);
}
