// Deno 2.5 keeps every chunk of a body that a script makes until the response has ended, so one
// download would need as much memory as its file. Here Deno gets copies, and each copy is emptied
// when Deno asks for the next. The server holds the bytes itself until it has sent them.

import { streamOf, wholeBodyOf } from "../../api/http/responses.ts";

/** The same response, of whose body nothing stays in memory once it is sent. */
export function withReleasedBody(response: Response): Response {
  if (wholeBodyOf(response) !== undefined || response.body === null) return response;
  const { status, headers, body } = response;
  return new Response(streamOf(released(body)), { status, headers });
}

async function* released(body: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  for await (const chunk of body) {
    const copy = new Uint8Array(chunk);
    yield copy;
    copy.buffer.transfer(0);
  }
}
