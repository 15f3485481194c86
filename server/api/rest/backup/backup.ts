// /api/backup/records: all records of the pool as a backup keeps them, and their way back. Blocks
// go out through /api/blocks, small ones together through /api/backup/blocks, and come back through
// /api/cars.

import { Buffer } from "node:buffer";
import { blockBatch } from "../../../../shared/api/backup_answers.ts";
import { backupApi } from "../../../../shared/api/endpoints/backup_endpoints.ts";
import { isRefusal, undefinedIf } from "../../../../shared/base/errors.ts";
import type { Cid } from "../../../../shared/base/ids.ts";
import { recordKeyOf, registerKey } from "../../../../shared/cluster/consensus/register_key.ts";
import { audit } from "../../../engine/access/people/audit.ts";
import { jsonOfRecord, recordOfJson } from "../../../engine/upkeep/rescue/saved_record.ts";
import { serve } from "../../app/serve.ts";
import { encodeCursor, invalidCursor, pageIn, parseCid } from "../../http/requests.ts";
import { shareOf } from "../../http/plain_request.ts";
import { bytesResponse, jsonResponse } from "../../http/responses.ts";
import type { App } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";

const blocksAtOnce = 32;

/** Adds the routes of backup and restore. */
export function routeBackup(app: App, services: Services): void {
  routeRecords(app, services);
  serve(app, backupApi.readBackupBlocks, async ({ body, request }) => {
    const cids = body.cids.map(parseCid);
    const { pool } = services;
    const pieces: Uint8Array[] = [];
    let bytesSoFar = 0;
    for (let first = 0; first < cids.length; first += blocksAtOnce) {
      const some = cids.slice(first, first + blocksAtOnce);
      const local = await undefinedIf(isRefusal, pool.smallBlocks(some, blockBatch.blockBytesMax));
      const read = async (cid: Cid) =>
        local?.get(cid) ?? await undefinedIf(isRefusal, pool.block(cid, request.signal));
      for (const found of await Promise.all(some.map(read))) {
        const bytes = found && found.length <= blockBatch.blockBytesMax ? found : Buffer.alloc(0);
        const length = Buffer.alloc(4);
        length.writeUInt32BE(bytes.length);
        pieces.push(length, bytes);
        bytesSoFar += bytes.length;
      }
      // The blocks are copied once, into the response.
      shareOf(request)?.cover(2 * bytesSoFar);
    }
    const headers = { "content-type": "application/octet-stream" };
    return bytesResponse(Buffer.concat(pieces), { status: 200, headers });
  });
  // They follow from the group's secret, which an admin gets with any invite.
  serve(app, backupApi.exportPoolKeys, async () => {
    const { accessKeys, shareKey } = services;
    await audit(services, { action: "backup.keys", subject: "" });
    const text = (key: Uint8Array) => Buffer.from(key).toString("base64");
    const keys = { access: accessKeys().map(text), links: text(shareKey()) };
    return jsonResponse({ keys, hasSecret: true });
  });
}

function routeRecords(app: App, { poolRecords, now }: Services): void {
  serve(app, backupApi.listBackupRecords, async ({ query }) => {
    const { limit, after: text } = pageIn(query);
    // A cursor has the last key, and the time at which the listing began.
    const [, key = text, time = now()] = /^(\w+\0.*)\0(\d+)$/s.exec(text ?? "") ?? [];
    const after = key === undefined ? null : recordKeyOf(key);
    if (after === undefined) throw invalidCursor();
    const startedAt = Math.floor(Number(time));
    const renamedSince = query.renames ? startedAt : Infinity;
    const { stale } = query;
    const { items, next } = await poolRecords.page({ after, limit, renamedSince, stale });
    const cursor = encodeCursor(next && `${registerKey(next)}\0${startedAt}`);
    return jsonResponse({ items: items.map(jsonOfRecord), next: cursor });
  });
  serve(app, backupApi.restoreBackupRecords, async ({ query, body, request }) => {
    const options = { dryRun: query["dry-run"], replaces: query.replace, signal: request.signal };
    const outcomes = await poolRecords.restore(body.items.map(recordOfJson), options);
    return jsonResponse({ items: outcomes, needMax: poolRecords.needMax(), canReplace: true });
  });
}
