// Deno 2.5 keeps every chunk of a body that a script makes until the response has ended, so one
// download would need as much memory as its file. Here Deno gets copies, and each copy is emptied
// when Deno asks for the next. The server holds the bytes itself until it has sent them.

import { KiB } from "../../../shared/base/limits.ts";
import { streamOf } from "../../../shared/peer/byte_stream.ts";
import { wholeBodyOf } from "../../api/http/responses.ts";
import { freeBehind } from "../../platform/net/sockets/socket_buffers.ts";

/** Even an empty chunk takes memory, so small ones are joined if the body's length is known. */
const joinedBytes = 256 * KiB;

/** The same response, of whose body nothing stays in memory once it is sent. */
export function withReleasedBody(response: Response): Response {
  if (wholeBodyOf(response) !== undefined || response.body === null) return response;
  const { status, headers, body } = response;
  const bytesMin = headers.has("content-length") ? joinedBytes : 1;
  return new Response(streamOf(released(copies(body, bytesMin))), { status, headers });
}

async function* released(
  body: AsyncIterable<Uint8Array<ArrayBuffer>>,
): AsyncGenerator<Uint8Array> {
  for await (const copy of body) {
    yield copy;
    copy.buffer.transfer(0);
  }
}

/** New chunks, all but the last of at least `bytesMin`. */
async function* copies(
  body: AsyncIterable<Uint8Array>,
  bytesMin: number,
): AsyncGenerator<Uint8Array<ArrayBuffer>> {
  const chunks: Uint8Array[] = [];
  let size = 0;
  const take = () => {
    const copy = new Uint8Array(size);
    for (const chunk of chunks.splice(0)) {
      copy.set(chunk, copy.length - size);
      size -= chunk.length;
      freeBehind(chunk);
    }
    return copy;
  };
  for await (const chunk of body) {
    chunks.push(chunk);
    size += chunk.length;
    if (size >= bytesMin) yield take();
  }
  if (size > 0) yield take();
}
