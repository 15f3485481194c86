// POST /api/cars: stores the blocks of a CAR, and answers with the files below its roots, a line
// each. PUT /api/files/{name}?from= then gives them names. At most one block is read ahead.

import { createDecoder } from "@ipld/car/decoder";
import { blockApi } from "../../../../shared/api/endpoints/block_endpoints.ts";
import { messageOf, SkyringError } from "../../../../shared/base/errors.ts";
import { parseCidBytes } from "../../../../shared/blocks/cid.ts";
import { streamOf } from "../../../../shared/peer/byte_stream.ts";
import type { GivenBlocks } from "../../../engine/blocks/store_blocks.ts";
import { serve } from "../../app/serve.ts";
import { contentLength, parseCid } from "../../http/requests.ts";
import { chunksOf } from "../../http/plain_request.ts";
import { jsonLines } from "../../http/responses.ts";
import { filesOfCar } from "./car_files.ts";
import { CarReader } from "./car_reader.ts";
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
  const reader = new CarReader(body);
  const decoder = createDecoder(reader);
  const blocks: GivenBlocks = async function* (allocate) {
    reader.allocate = allocate;
    try {
      for await (const { cid, bytes } of decoder.blocks()) {
        const stored = parseCidBytes(cid.bytes);
        yield { cid: stored.ok ? stored.cid : parseCid(cid.toString()), bytes };
      }
      // Version 2 has an index at its end.
      await reader.drain();
    } catch (error) {
      throw unreadable(error);
    }
  };
  try {
    const { roots } = await decoder.header();
    return { roots: roots.map((root) => parseCid(root.toString())), blocks };
  } catch (error) {
    throw unreadable(error);
  }
}

function unreadable(error: unknown): SkyringError {
  if (error instanceof SkyringError) return error;
  return new SkyringError("bad_request", `Cannot read CAR: ${messageOf(error)}`, { cause: error });
}
