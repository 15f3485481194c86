// Imitates popular WebDAV clients: the requests that each one sends, and the statuses that it
// needs. tests/soak/programs/joplin_test.ts runs the real Joplin.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { asking, withTeam } from "./team.ts";

interface Client {
  /** The properties that PROPFIND asks for. Without any, it has no body. */
  readonly properties?: string;
  /** Extra headers, by method. */
  readonly headers?: Record<string, Record<string, string>>;
  /** Each step is `STATUS METHOD PATH`, followed by a depth, a destination or the content. */
  readonly steps: string;
  /** A file whose ID must survive. */
  readonly document?: string;
}

const madeUp = { "if-none-match": "JoplinIgnore-48213" };
const clients: Record<string, Client> = {
  // Source: laurent22/joplin, WebDavApi.js and file-api-driver-webdav.js
  Joplin: {
    properties: "getlastmodified resourcetype",
    headers: { PROPFIND: madeUp, MKCOL: madeUp, PUT: madeUp, DELETE: madeUp, MOVE: madeUp },
    steps: `404 GET info.json, 201 MKCOL locks/, 405 MKCOL locks/, 201 PUT info.json 1,
      204 PUT info.json 2, 200 GET info.json 2, 201 PUT locks/1.json {}, 207 PROPFIND locks/ 1,
      404 PROPFIND n.md 0, 201 PUT n.md note, 201 MOVE n.md m.md, 204 DELETE locks/1.json`,
  },
  KeePass: {
    document: "db.kdbx",
    steps: `200 GET db.kdbx old, 201 PUT db.kdbx.tmp new, 204 DELETE db.kdbx,
      201 MOVE db.kdbx.tmp db.kdbx, 200 GET db.kdbx new`,
  },
  // Source: PhilippC/keepass2android, WebDavStorage.java
  Keepass2Android: {
    document: "Schlüssel.kdbx",
    properties: "displayname getlastmodified getcontentlength",
    headers: { MOVE: { overwrite: "T" } },
    steps: `201 PUT Schlüssel.tmp.40817263.kdbx new, 207 PROPFIND Schlüssel.kdbx 0,
      204 DELETE Schlüssel.kdbx, 201 MOVE Schlüssel.tmp.40817263.kdbx Schlüssel.kdbx,
      200 GET Schlüssel.kdbx new`,
  },
  // Source: keepassium/KeePassium, WebDAVInfoRequest
  KeePassium: {
    document: "db.kdbx",
    steps: "200 HEAD db.kdbx, 200 GET db.kdbx old, 204 PUT db.kdbx new, 200 GET db.kdbx new",
  },
  // Source: zotero/zotero, storage/webdav.js
  Zotero: {
    properties: "getcontentlength",
    steps: `200 OPTIONS zotero/, 404 PROPFIND zotero/ 0, 207 PROPFIND ./ 0, 201 MKCOL zotero/,
      404 GET zotero/nonexistent.prop, 201 PUT zotero/zotero-test-file.prop x,
      200 GET zotero/zotero-test-file.prop x, 204 DELETE zotero/zotero-test-file.prop,
      201 PUT zotero/K.zip zip, 201 PUT zotero/K.prop hash, 207 PROPFIND zotero/ 1`,
  },
  // Source: remotely-save/remotely-save, fsWebdav.ts
  "Remotely Save": {
    steps: `404 PROPFIND vault/ 0, 201 MKCOL vault/, 200 OPTIONS vault/, 207 PROPFIND vault 1,
      201 MKCOL vault/.obsidian/, 207 PROPFIND vault/.obsidian/ 0, 201 PUT vault/a.md,
      204 PUT vault/a.md text, 207 PROPFIND vault/a.md 0, 200 GET vault/a.md text`,
  },
  // Source: cryptomator/android, WebDavClient.kt
  Cryptomator: {
    properties: "resourcetype getcontentlength getlastmodified",
    headers: { MOVE: { depth: "infinity", overwrite: "F" } },
    steps: `200 OPTIONS ./, 207 PROPFIND ./ 0, 409 MKCOL d/AB, 201 MKCOL d, 201 MKCOL d/AB,
      405 MKCOL d, 405 PUT d x, 201 PUT d/AB/a==.c9r 1, 201 PUT d/AB/b==.c9r 2,
      412 MOVE d/AB/a==.c9r d/AB/b==.c9r, 201 MOVE d/AB d/CD, 200 GET d/CD/a==.c9r 1,
      207 PROPFIND d/CD 1, 204 DELETE d`,
  },
  // Source: seedvault-app/seedvault, WebDavBackend.kt. After the 403, it lists level by level.
  Seedvault: {
    properties: "displayname resourcetype getcontentlength",
    headers: { MOVE: { overwrite: "F" } },
    steps: `200 OPTIONS ./, 404 HEAD .backup/r, 409 MKCOL .backup/r, 201 MKCOL .backup,
      201 MKCOL .backup/r, 200 HEAD .backup/r, 201 PUT .backup/r/blob data,
      403 PROPFIND .backup/ infinity, 207 PROPFIND .backup/ 1, 201 MOVE .backup/r/ .backup/s/,
      200 GET .backup/s/blob data, 204 DELETE .backup/`,
  },
  // Source: the server logs in photoprism/photoprism, reports 1228 and 1472
  PhotoSync: {
    steps: `200 OPTIONS ./, 207 PROPFIND ./ 1, 201 MKCOL Phone, 201 MKCOL Phone/Recents,
      201 PUT Phone/Recents/1.MOV film, 405 MKCOL Phone, 200 GET Phone/Recents/1.MOV film`,
  },
  // Source: the logged PUT in photoprism/photoprism, report 3959. Temporary files are mentioned in
  // owncloud/core, report 18568.
  FolderSync: {
    headers: {
      PUT: {
        translate: "f",
        pragma: "no-cache",
        "content-type": "image/jpeg",
        "http.protocol.expect-continue": "true",
        "x-oc-mtime": "1707733564",
      },
    },
    steps: `207 PROPFIND ./ 1, 201 MKCOL DCIM/, 201 PUT DCIM/1.jpg one,
      201 PUT DCIM/2.jpg.tacitpart two, 201 MOVE DCIM/2.jpg.tacitpart DCIM/2.jpg,
      207 PROPFIND DCIM/ 1, 200 GET DCIM/1.jpg one, 200 GET DCIM/2.jpg two`,
  },
};

for (const [name, { properties, headers: extra, steps, document }] of Object.entries(clients)) {
  Deno.test(`WebDAV serves the requests of ${name}`, () =>
    withTeam(async ({ add, endpoint }) => {
      const anna = await add("anna");
      await anna("MKCOL /dav/anna/My%20apps");
      const file = `/api/files/anna/My%20apps/${document}`;
      const id = document && (await anna(`PUT ${file}`, { body: "old" })).json.id;
      const base = `${endpoint}/dav/anna/My apps/`;
      const send = asking(base, { authorization: `Basic ${btoa(`anna:${anna.key.secret}`)}` });
      const propfind = properties &&
        `<propfind xmlns="DAV:"><prop>${properties.replace(/\w+/g, "<$&/>")}</prop></propfind>`;
      for (const step of steps.split(/,\s+/)) {
        const [status, method, path, argument] = step.split(" ");
        const headers = { ...extra?.[method] };
        if (method === "PROPFIND") headers.depth = argument;
        // Some clients do not percent-encode the destination.
        if (method === "MOVE") {
          headers.destination = Buffer.from(base + argument).toString("latin1");
        }
        const body = { PUT: argument, PROPFIND: propfind }[method];
        const reply = await send(`${method} ${path}`, { headers, body });
        assert.equal(reply.status, Number(status), `${step}: ${reply.text}`);
        if (method === "GET" && argument) assert.equal(reply.text, argument, step);
        const seconds = extra?.PUT?.["x-oc-mtime"];
        if (method === "GET" && reply.status === 200 && seconds) {
          assert.equal(Date.parse(reply.headers.get("last-modified")), seconds * 1_000, step);
        }
        if (method === "OPTIONS") assert.equal(reply.headers.get("dav"), "1, 2");
        if (reply.status === 207) assert.match(reply.text, /<D:href>\/dav\/anna\/My%20apps\//);
      }
      if (document) assert.equal((await anna(`GET ${file}?view=info`)).json.id, id);
    }));
}
