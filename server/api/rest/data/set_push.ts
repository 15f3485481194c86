// Uploads to file sets: one member as hex in JSON or as bytes, or many in one request.

import type { Parsed } from "../../../../shared/api/endpoint.ts";
import type { setApi } from "../../../../shared/api/endpoints/set_endpoints.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import {
  setBatchBytesMax,
  setBatchMembersMax,
  setJsonBytesMax,
} from "../../../../shared/base/limits.ts";
import {
  type addedAnswer,
  type addedManyAnswer,
  batchBody,
} from "../../../../shared/api/set_answers.ts";
import type { Shaped } from "../../../../shared/api/fields.ts";
import { smallBytesMax } from "../../../engine/files/sets/member_store.ts";
import type { Sets } from "../../../engine/files/sets/set_service.ts";
import type { WholeMember } from "../../../engine/files/sets/sets.ts";
import { formParts } from "../../http/form_parts.ts";
import { bytesOfHex, hexOf } from "../../http/hex.ts";
import { chunksOf } from "../../http/plain_request.ts";
import { contentLength, readJson, typeOf } from "../../http/requests.ts";
import { type JsonResponse, jsonResponse } from "../../http/responses.ts";

type Added = JsonResponse<Shaped<typeof addedAnswer>>;

interface Upload {
  readonly request: Request;
  readonly sets: Sets;
}

/** POST of {"content":"0x..","setCount":n}. @throws {SkyringError} bad_hex, and as Sets.add() */
export async function pushHex(
  id: string,
  { index, content, setCount }: Parsed<typeof setApi.addHexMember>["body"] & {
    readonly index: number;
  },
  { request, sets }: Upload,
): Promise<Added> {
  const bytes = bytesOfHex(content);
  const member = { index, count: setCount, contentLength: bytes.length };
  return added(await sets.add(id, { ...member, body: only(bytes) }, request.signal));
}

/** PUT of the member's bytes with ?count=. @throws {SkyringError} as Sets.add() */
export async function pushMember(
  id: string,
  place: { readonly index: number; readonly count: number },
  { request, sets }: Upload,
): Promise<Added> {
  const member = {
    ...place,
    body: chunksOf(request),
    contentLength: contentLength(request.headers),
  };
  return added(await sets.add(id, member, request.signal));
}

/**
 * POST of many members, as a JSON array or as a form. A form part is named by its index; a part
 * with another name follows the one before. If one member is refused, others may have been added.
 * @throws {SkyringError} bad_request, and as Sets.add()
 */
export async function pushBatch(
  id: string,
  count: number | undefined,
  { request, sets }: Upload,
): Promise<JsonResponse<Shaped<typeof addedManyAnswer>>> {
  const batch = new Batch(id, { request, sets });
  if (typeOf(request) === "multipart/form-data") await takeForm(batch, { request, count });
  else await takeJson(batch, { request, count });
  await batch.flush();
  return jsonResponse({ success: true, added: batch.added });
}

/** A request with many members, and the `count` of its query. */
interface Members {
  readonly request: Request;
  readonly count: number | undefined;
}

async function takeJson(batch: Batch, { request, count: given }: Members): Promise<void> {
  for (const member of await readJson(request, batchBody, setJsonBytesMax)) {
    const count = member.setCount ?? given;
    if (count === undefined) {
      throw new SkyringError("bad_setting", "Cannot add members: setCount or ?count is missing");
    }
    const index = member.index ?? batch.next;
    await batch.add({ index, count, bytes: bytesOfHex(member.content) });
  }
}

async function takeForm(batch: Batch, { request, count }: Members): Promise<void> {
  if (count === undefined) {
    throw new SkyringError("bad_setting", "Cannot add members: ?count is missing");
  }
  for await (const { name, bytes } of formParts(request)) {
    const index = /^\d{1,15}$/.test(name) ? Number(name) : batch.next;
    await batch.addStream({ index, count }, bytes);
  }
}

/** Small members are stored together, large ones alone. */
export class Batch {
  readonly #id: string;
  readonly #upload: Upload;
  #members: WholeMember[] = [];
  #bytes = 0;
  added = 0;
  /** The index after the last member. */
  next = 0;

  constructor(id: string, upload: Upload) {
    this.#id = id;
    this.#upload = upload;
  }

  async add(member: WholeMember): Promise<void> {
    this.next = member.index + 1;
    if (member.bytes.length > smallBytesMax) {
      return await this.addLarge({ ...member, body: only(member.bytes) });
    }
    this.#members.push(member);
    this.#bytes += member.bytes.length;
    const isFull = this.#members.length >= setBatchMembersMax || this.#bytes >= setBatchBytesMax;
    if (isFull) await this.flush();
  }

  /** Adds a member whose size is unknown. */
  async addStream(
    place: Omit<WholeMember, "bytes">,
    bytes: AsyncIterable<Uint8Array>,
  ): Promise<void> {
    const head: Uint8Array[] = [];
    let length = 0;
    const pieces = bytes[Symbol.asyncIterator]();
    for (let piece = await pieces.next(); !piece.done; piece = await pieces.next()) {
      head.push(piece.value);
      length += piece.value.length;
      if (length > smallBytesMax) break;
    }
    if (length > smallBytesMax) await this.addLarge({ ...place, body: joined(head, pieces) });
    else await this.add({ ...place, bytes: new Uint8Array(Buffer.concat(head)) });
  }

  async addLarge(member: Parameters<Sets["add"]>[1]): Promise<void> {
    this.next = member.index + 1;
    const { sets, request } = this.#upload;
    await sets.add(this.#id, member, request.signal);
    this.added++;
  }

  async flush(): Promise<void> {
    const members = this.#members;
    this.#members = [];
    this.#bytes = 0;
    const { sets, request } = this.#upload;
    await sets.addAll(this.#id, members, request.signal);
    this.added += members.length;
  }
}

function added(leaf: Uint8Array): Added {
  return jsonResponse({ success: true, hash: hexOf(leaf) });
}

async function* only(bytes: Uint8Array): AsyncGenerator<Uint8Array, void, void> {
  if (bytes.length > 0) yield await Promise.resolve(bytes);
}

async function* joined(
  head: readonly Uint8Array[],
  rest: AsyncIterator<Uint8Array>,
): AsyncGenerator<Uint8Array, void, void> {
  yield* head;
  for (let piece = await rest.next(); !piece.done; piece = await rest.next()) yield piece.value;
}
