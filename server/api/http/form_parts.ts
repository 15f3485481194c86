// The parts of a multipart/form-data body, one after another as the body arrives. A part is read
// only as fast as its reader takes it, so parts may be of any size.

import { Busboy, type BusboyInstance } from "@fastify/busboy";
import { Buffer } from "node:buffer";
import type { Readable } from "node:stream";
import { SkyringError } from "../../../shared/base/errors.ts";
import { httpHeaderBytesMax } from "../../../shared/base/limits.ts";
import { formPartsWaitingMax } from "../../../shared/base/request_limits.ts";
import { chunksOf } from "./plain_request.ts";

/** One part. Its bytes must be read before the next part is asked for. */
export interface FormPart {
  readonly name: string;
  readonly filename: string | undefined;
  readonly bytes: AsyncIterable<Uint8Array>;
}

type FormRequest = Pick<Request, "headers"> & { readonly body: AsyncIterable<Uint8Array> | null };

/** Reads the parts in order. @throws {SkyringError} bad_request; the body's own error */
export async function* formParts(request: FormRequest): AsyncGenerator<FormPart, void, void> {
  const parser = parserOf(request.headers);
  const parts: FormPart[] = [];
  let [arrived, taken] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const ended = { done: false, error: undefined as unknown };
  /** The part that the parser writes to. */
  let newest: Readable | undefined;
  const end = (error?: unknown) => {
    ended.done = true;
    ended.error ??= error;
    // Its reader would wait for ever.
    if (error !== undefined) newest?.destroy();
    arrived.resolve();
    taken.resolve();
  };
  async function* bytesOf(stream: Readable): AsyncGenerator<Uint8Array, void, void> {
    try {
      yield* stream;
    } catch (cause) {
      throw ended.error ?? malformed(cause);
    }
  }
  parser.on("file", (name: string | undefined, stream: Readable, filename?: string) => {
    // An error without a listener would end the process, and this part may have no reader yet.
    stream.on("error", (cause: unknown) => end(malformed(cause)));
    newest = stream;
    parts.push({ name: name ?? "", filename, bytes: bytesOf(stream) });
    arrived.resolve();
  });
  parser.on("finish", () => end());
  parser.on("error", (cause: unknown) => end(malformed(cause)));
  const hasRoom = async () => {
    while (parts.length >= formPartsWaitingMax && !ended.done) {
      await (taken = Promise.withResolvers()).promise;
    }
    return !ended.done;
  };
  const feeding = feed(request, { parser, hasRoom }).catch(end);
  try {
    for (;;) {
      const part = parts.shift();
      taken.resolve();
      if (part !== undefined) yield part;
      else if (ended.done) break;
      else await (arrived = Promise.withResolvers()).promise;
    }
    if (ended.error !== undefined) throw ended.error;
  } finally {
    end();
    parser.destroy();
    await feeding;
  }
}

function parserOf(headers: Headers): BusboyInstance {
  const type = headers.get("content-type") ?? "";
  try {
    return new Busboy({
      headers: { "content-type": type },
      // A plain field is a small member, too.
      isPartAFile: () => true,
      limits: { headerSize: httpHeaderBytesMax },
    });
  } catch (cause) {
    throw malformed(cause);
  }
}

async function feed(
  request: FormRequest,
  { parser, hasRoom }: {
    readonly parser: BusboyInstance;
    /** Waits while too many parts have no reader. false: nobody wants more. */
    readonly hasRoom: () => Promise<boolean>;
  },
): Promise<void> {
  const closed = new Promise<void>((resolve) => parser.once("close", resolve));
  for await (const bytes of chunksOf(request)) {
    if (!await hasRoom()) return;
    const { buffer, byteOffset, byteLength } = bytes;
    if (parser.write(Buffer.from(buffer, byteOffset, byteLength))) continue;
    const drained = new Promise<void>((resolve) => parser.once("drain", resolve));
    await Promise.race([drained, closed]);
  }
  parser.end();
}

function malformed(cause: unknown): SkyringError {
  return new SkyringError("bad_request", "Cannot read form: it is not multipart/form-data", {
    cause,
  });
}
