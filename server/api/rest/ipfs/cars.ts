// POST /api/cars: stores the blocks of a CAR, and answers with the files below its roots, a line
// each. PUT /api/files/{name}?from= then gives them names. At most one block is read ahead.

import { CarBlockIterator } from "@ipld/car/iterator";
import { blockApi } from "../../../../shared/api/endpoints/block_endpoints.ts";
import { messageOf, SkyringError } from "../../../../shared/base/errors.ts";
import { blockBytesMax } from "../../../../shared/base/limits.ts";
import { streamOf } from "../../../../shared/peer/byte_stream.ts";
import type { GivenBlock } from "../../../engine/blocks/store_blocks.ts";
import { serve } from "../../app/serve.ts";
import { contentLength, parseCid } from "../../http/requests.ts";
import { chunksOf } from "../../http/plain_request.ts";
import { jsonLines } from "../../http/responses.ts";
import { filesOfCar } from "./car_files.ts";
import type { App } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";

/** Adds the route. */
export function routeCars(app: App, { pool }: Services): void {
  serve(app, blockApi.storeCar, async ({ query, request }) => {
    const { signal } = request;
    const { replicas, need } = query;
    const { roots, blocks } = await readCar(chunksOf(request));
    await pool.storeBlocks(blocks, {
      signal,
      contentLength: contentLength(request.headers),
      replicas,
      need,
    });
    const lines = jsonLines(await filesOfCar(roots, (cid) => pool.block(cid, signal)));
    return new Response(streamOf(lines), { headers: { "content-type": "application/x-ndjson" } });
  });
}

/** The roots and blocks of a CAR, version 1 or 2. @throws {SkyringError} bad_request, bad_cid */
async function readCar(body: AsyncIterable<Uint8Array>) {
  // The library holds a block until it is whole, whatever length the CAR claims.
  const waiting = { bytes: 0 };
  const source = limited(body, waiting);
  try {
    const car = await CarBlockIterator.fromIterable(source);
    const roots = (await car.getRoots()).map((root) => parseCid(root.toString()));
    return { roots, blocks: blocksIn(car, { source, waiting }) };
  } catch (error) {
    throw unreadable(error);
  }
}

async function* blocksIn(
  car: CarBlockIterator,
  { source, waiting }: {
    readonly source: AsyncIterable<Uint8Array>;
    readonly waiting: { bytes: number };
  },
): AsyncGenerator<GivenBlock, void, void> {
  try {
    for await (const { cid, bytes } of car) {
      if (bytes.length > blockBytesMax) throw tooLarge();
      waiting.bytes = 0;
      yield { cid: parseCid(cid.toString()), bytes };
    }
    // Version 2 has an index at its end.
    for await (const _ of source) waiting.bytes = 0;
  } catch (error) {
    throw unreadable(error);
  }
}

async function* limited(
  body: AsyncIterable<Uint8Array>,
  waiting: { bytes: number },
): AsyncGenerator<Uint8Array, void, void> {
  for await (const piece of body) {
    waiting.bytes += piece.length;
    yield piece;
    if (waiting.bytes > 2 * blockBytesMax) throw tooLarge();
  }
}

function tooLarge(): SkyringError {
  const text = `Cannot read CAR: a block has more than ${blockBytesMax} bytes`;
  return new SkyringError("too_large", text, { data: { limit: blockBytesMax } });
}

function unreadable(error: unknown): SkyringError {
  if (error instanceof SkyringError) return error;
  return new SkyringError("bad_request", `Cannot read CAR: ${messageOf(error)}`, { cause: error });
}
