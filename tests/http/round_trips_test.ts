// Counts the sequential quorum operations and catalog refreshes of everyday requests. Each costs a
// round trip between distant nodes. Storing or counting blocks adds one that is not counted here;
// the distance benchmark measures the total.

import * as s3 from "../packages/aws_s3.ts";
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { Records } from "../../server/engine/names/records.ts";
import { codeOf } from "./s3_server.ts";
import { type Asked, withTeam } from "./team.ts";

/** Runs `before` ahead of every quorum operation, until the result is disposed. */
function interceptQuorum(before: () => Promise<unknown>): Disposable {
  const { read, change } = Records.prototype;
  Records.prototype.read = function (...args) {
    return before().then(() => read.apply(this, args));
  };
  Records.prototype.change = function (...args) {
    return before().then(() => change.apply(this, args));
  };
  return { [Symbol.dispose]: () => void Object.assign(Records.prototype, { read, change }) };
}

/** Makes a change after a request has read the catalog, but before its first quorum operation. */
function changeBehindCatalog(change: () => Promise<unknown>): Disposable {
  const interception = interceptQuorum(() => {
    interception[Symbol.dispose]();
    return change();
  });
  return interception;
}

Deno.test("independent lookups of a request share their round trips", async () => {
  let trips = 0;
  let current: Promise<unknown> | undefined;
  // Simulate a 15 ms round trip. Operations that start during it wait for the same timer, so
  // concurrent operations count as one round trip.
  const travel = () =>
    current ??= sleep(15).then(() => {
      trips++;
      current = undefined;
    });
  await withTeam(async (team) => {
    const anna = await team.add("anna", { quota: 1e9 });
    const client = team.clientOf(anna.key);
    const ask = async (request: string, asked?: Asked) => {
      const { status, text } = await anna(request, asked);
      assert.ok(status < 300, `${request}: ${status} ${text}`);
    };
    const move = (from: string, to: string) =>
      ask(`MOVE /dav/${from}`, { headers: { destination: `/dav/${to}` } });
    const multipart = async (folder: string) => {
      const object = { Bucket: "anna", Key: `${folder}.bin` };
      const { UploadId } = await client.send(new s3.CreateMultipartUploadCommand(object));
      const part = { ...object, UploadId, PartNumber: 1 };
      const { ETag } = await client.send(new s3.UploadPartCommand({ ...part, Body: "part" }));
      const MultipartUpload = { Parts: [{ PartNumber: 1, ETag }] };
      await client.send(new s3.CompleteMultipartUploadCommand({ ...part, MultipartUpload }));
    };
    const rows: [label: string, expected: number, run: (at: string) => Promise<void>][] = [
      ["MKCOL", 2, (at) => ask(`MKCOL /dav/${at}`)],
      ["PUT", 2, (at) => ask(`PUT /dav/${at}/a`, { body: at })],
      ["PROPFIND", 1, (at) => ask(`PROPFIND /dav/${at}/`, { headers: { depth: "1" } })],
      ["rename", 3, (at) => ask("POST /api/moves", { body: { from: `${at}/a`, to: `${at}/b` } })],
      ["MOVE", 4, (at) => move(`${at}/b`, `${at}/c`)],
      ["file page", 1, (at) => ask(`GET /ui/file?name=${at}/c`)],
      ["DELETE", 2, (at) => ask(`DELETE /dav/${at}/c`)],
      ["second PUT", 2, (at) => ask(`PUT /dav/${at}/d`, { body: "d" })],
      [
        "rename a folder with trash",
        21,
        (at) => ask("POST /api/moves", { body: { from: `${at}/`, to: `${at}x/` } }),
      ],
      ["upload", 1, (at) => ask(`PUT /api/files/${at}y/a`, { body: "y" })],
      [
        "rename a folder",
        19,
        (at) => ask("POST /api/moves", { body: { from: `${at}y/`, to: `${at}z/` } }),
      ],
      ["delete a folder", 7, (at) => ask(`DELETE /api/folders?name=${at}z/`)],
      ["account page", 2, () => ask("GET /ui/account")],
      ["multipart", 6, multipart],
    ];
    using _delay = interceptQuorum(travel);
    const expected = Object.fromEntries(rows.map(([label, count]) => [label, count]));
    const fewest: Record<string, number> = {};
    // Repeat each request, and keep its lowest round trip count. Cold caches or a loaded machine
    // can make a count too high, but never too low.
    const isOver = () => rows.some(([label, count]) => (fewest[label] ?? Infinity) > count);
    for (let pass = 0; pass < 20 && isOver(); pass++) {
      for (const [label, , run] of rows) {
        trips = 0;
        await run(`anna/folder${pass}`);
        fewest[label] = Math.min(trips, fewest[label] ?? Infinity);
      }
    }
    assert.deepEqual(fewest, expected);
  }, { freshCatalog: () => travel().then(() => true) });
});

for (const quota of [undefined, 1e9]) {
  Deno.test(`a rename follows the quorum when the catalog is outdated, quota ${quota}`, () =>
    withTeam(async (team) => {
      const anna = await team.add("anna", { quota });
      const renameAfter = async (name: string, request: string, asked?: Asked) => {
        await anna(`PUT /api/files/anna/${name}`, { body: "old" });
        using _race = changeBehindCatalog(() => anna(request, asked));
        const [from, to] = [`anna/${name}`, `anna/${name}2`];
        const { status } = await anna("POST /api/moves", { body: { from, to } });
        const files = [await anna(`GET /api/files/${from}`), await anna(`GET /api/files/${to}`)];
        return [status, ...files.map((file) => file.status === 200 ? file.text : file.status)];
      };
      const newer = { body: "new" };
      assert.deepEqual(await renameAfter("a", "PUT /api/files/anna/a", newer), [200, 404, "new"]);
      assert.deepEqual(await renameAfter("b", "DELETE /api/files/anna/b"), [404, 404, 404]);
      assert.deepEqual(await renameAfter("c", "PUT /api/files/anna/c2", newer), [
        412,
        "old",
        "new",
      ]);
    }));
}

Deno.test("a part is not stored if the catalog has missed the abort of its upload", () =>
  withTeam(async ({ s3: client, ports }) => {
    const object = { Bucket: "films", Key: "a" };
    await client.send(new s3.CreateBucketCommand(object));
    const { UploadId } = await client.send(new s3.CreateMultipartUploadCommand(object));
    const upload = { ...object, UploadId };
    using _race = changeBehindCatalog(() =>
      client.send(new s3.AbortMultipartUploadCommand(upload))
    );
    const part = new s3.UploadPartCommand({ ...upload, PartNumber: 1, Body: "part" });
    assert.equal(await codeOf(client.send(part)), "NoSuchUpload");
    const { items } = await ports.own.files.entries({ prefix: ".skyring/uploads/", limit: 1 });
    assert.deepEqual(items, []);
  }));
