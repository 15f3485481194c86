// /api/backup/records: all records of the pool as a backup keeps them, and their way back. Blocks
// go out through /api/blocks, small ones together through /api/backup/blocks, and come back through
// /api/cars.

import { Buffer } from "node:buffer";
import * as v from "valibot";
import {
  blockBatch,
  poolKeysAnswer,
  restoredAnswer,
  savedRecordsAnswer,
} from "../../../shared/api/backup_answers.ts";
import { checkedCid, isOn } from "../../../shared/api/fields.ts";
import { isRefusal, undefinedIf } from "../../../shared/base/errors.ts";
import { recordKeyOf, registerKey } from "../../../shared/cluster/consensus/register_key.ts";
import { recordJsonSchema, restoredAtOnceMax } from "../../../shared/names/record_json.ts";
import { audit } from "../../engine/access/people/audit.ts";
import { jsonOfRecord, recordOfJson } from "../../engine/upkeep/rescue/saved_record.ts";
import { forEachConcurrent } from "../../platform/work/semaphore.ts";
import { encodeCursor, invalidCursor, pageOf, parseCid, readJson } from "../http/requests.ts";
import { jsonResponse } from "../http/responses.ts";
import { type App, pageQuery, route } from "../app/routes.ts";
import type { Services } from "../app/services.ts";

const restoreBody = v.object({
  items: v.pipe(v.array(recordJsonSchema), v.maxLength(restoredAtOnceMax)),
});
const blocksBody = v.object({
  cids: v.pipe(v.array(checkedCid), v.maxLength(blockBatch.blocksMax)),
});
const bodyBytesMax = 2 * 2 ** 20;
const blocksAtOnce = 32;

/** Adds the routes of backup and restore. */
export function routeBackup(app: App, services: Services): void {
  routeRecords(app, services);
  route(app, "POST /api/backup/blocks", {
    summary:
      "Several small blocks, each prefixed with its 4-byte length (0 if too large or missing)",
    body: blocksBody,
    answers: "application/octet-stream",
    handle: async ({ req: { raw } }) => {
      const cids = (await readJson(raw, blocksBody, bodyBytesMax)).cids.map(parseCid);
      const pieces: Uint8Array[] = [];
      await forEachConcurrent(cids.entries(), blocksAtOnce, async ([index, cid]) => {
        const found = await undefinedIf(isRefusal, services.pool.block(cid, raw.signal));
        const bytes = found && found.length <= blockBatch.blockBytesMax ? found : Buffer.alloc(0);
        const length = Buffer.alloc(4);
        length.writeUInt32BE(bytes.length);
        [pieces[2 * index], pieces[2 * index + 1]] = [length, bytes];
      });
      const headers = { "content-type": "application/octet-stream" };
      return new Response(Buffer.concat(pieces), { headers });
    },
  });
  // They follow from the group's secret, which an admin gets with any invite.
  route(app, "POST /api/backup/keys", {
    summary: "The keys that another pool needs to restore this pool's encrypted records",
    gives: poolKeysAnswer,
    handle: async () => {
      const { accessKeys, shareKey } = services;
      await audit(services, { action: "backup.keys", subject: "" });
      const text = (key: Uint8Array) => Buffer.from(key).toString("base64");
      const keys = { access: accessKeys().map(text), links: text(shareKey()) };
      return jsonResponse({ keys, hasSecret: true });
    },
  });
}

function routeRecords(app: App, { poolRecords, now }: Services): void {
  route(app, "GET /api/backup/records", {
    summary: "The metadata of all files, key-value entries and file sets, for a backup; " +
      "`renames` adds the targets of recent renames, so names can repeat",
    query: { ...pageQuery, renames: isOn, stale: isOn },
    gives: savedRecordsAnswer,
    handle: async ({ req }) => {
      const { limit, after: text } = pageOf(req.url);
      // A cursor has the last key, and the time at which the listing began.
      const [, key = text, time = now()] = /^(\w+\0.*)\0(\d+)$/s.exec(text ?? "") ?? [];
      const after = key === undefined ? null : recordKeyOf(key);
      if (after === undefined) throw invalidCursor();
      const startedAt = Math.floor(Number(time));
      const renamedSince = req.query("renames") === "1" ? startedAt : Infinity;
      const stale = req.query("stale") === "1";
      const { items, next } = await poolRecords.page({ after, limit, renamedSince, stale });
      const cursor = encodeCursor(next && `${registerKey(next)}\0${startedAt}`);
      return jsonResponse({ items: items.map(jsonOfRecord), next: cursor });
    },
  });
  route(app, "POST /api/backup/records", {
    summary:
      "Restores file metadata after its blocks are uploaded; `replace` overwrites newer changes",
    query: { "dry-run": isOn, replace: isOn },
    body: restoreBody,
    gives: restoredAnswer,
    handle: async ({ req }) => {
      const { items } = await readJson(req.raw, restoreBody, bodyBytesMax);
      const [dryRun, replaces] = [req.query("dry-run") === "1", req.query("replace") === "1"];
      const options = { dryRun, replaces, signal: req.raw.signal };
      const outcomes = await poolRecords.restore(items.map(recordOfJson), options);
      return jsonResponse({ items: outcomes, needMax: poolRecords.needMax(), canReplace: true });
    },
  });
}
