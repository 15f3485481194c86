// Answers that take long, such as the copy of a large part. Clients and proxies close a connection
// that stays silent. So, as in S3, the status 200 and white space go ahead, and the document
// follows. It may then be an error: clients know that of these operations.

import { streamOf } from "../../../shared/peer/byte_stream.ts";
import { within } from "../../platform/work/until_aborted.ts";
import { asS3Error, errorAnswer } from "./s3_answers.ts";

const silenceMsMax = 10_000;
const declaration = /^<\?xml[^>]*>\n/;

/** The answer itself if it comes soon, else one that has it as its end. */
export async function keptAlive(
  answer: Promise<Response>,
  { silenceMs = silenceMsMax }: { readonly silenceMs?: number } = {},
): Promise<Response> {
  const early = await within(answer, silenceMs);
  if (early !== undefined) return early;
  const late = answer.catch((thrown) => {
    const error = asS3Error(thrown);
    // A body that fails is logged.
    if (error.code === "InternalError") throw thrown;
    return errorAnswer(error, { resource: "", requestId: "" });
  });
  late.catch(() => undefined); // The client may have left, and then nobody reads the body.
  async function* bytes(): AsyncGenerator<Uint8Array, void, void> {
    const encoder = new TextEncoder();
    yield encoder.encode('<?xml version="1.0" encoding="UTF-8"?>\n');
    while (await within(late, silenceMs) === undefined) yield encoder.encode(" ");
    yield encoder.encode((await (await late).text()).replace(declaration, ""));
  }
  return new Response(streamOf(bytes()), { headers: { "content-type": "application/xml" } });
}
