// Listings are compressed for remote clients that accept gzip. Stored content never is.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { type IncomingMessage, request } from "node:http";
import { gunzipSync } from "node:zlib";
import { signedHeaders } from "../../server/transfer/s3/signed_headers.ts";
import { rootKey } from "./s3_server.ts";
import { withTeam } from "./team.ts";
import { testToken } from "./token_fetch.ts";

const remote = { "accept-encoding": "br, gzip", "x-forwarded-for": "192.0.2.1" };

Deno.test("JSON, S3 and WebDAV listings are compressed, and files are not", () =>
  withTeam(async ({ admin, endpoint }) => {
    const body = JSON.stringify(Array(2_000).fill(0));
    for (let at = 0; at < 30; at++) await admin(`PUT /api/files/docs/${at}.json`, { body });
    const send = async (line: string, more: Record<string, string>) => {
      const [method = "", path = ""] = line.split(" ");
      const login = { ...rootKey, origin: endpoint, region: "here" };
      const credential = path.startsWith("/docs")
        ? signedHeaders(login, { method, path, search: "", body: "", more: {}, now: Date.now() })
        : { authorization: `Bearer ${testToken}` };
      const options = { method, agent: false, headers: { ...credential, depth: "1", ...more } };
      const response = await new Promise<IncomingMessage>((resolve, reject) =>
        request(endpoint + path, options, resolve).on("error", reject).end()
      );
      const bytes = Buffer.concat(await Array.fromAsync(response));
      assert.ok(Number(response.statusCode) < 300, `${line}: ${bytes}`);
      return { bytes, encoding: response.headers["content-encoding"], vary: response.headers.vary };
    };
    for (const listing of ["GET /api/files", "GET /docs", "PROPFIND /dav/docs/"]) {
      const plain = await send(listing, { ...remote, "accept-encoding": "gzip;q=0" });
      const { bytes, encoding, vary } = await send(listing, remote);
      assert.equal(encoding, "gzip", listing);
      assert.match(vary ?? "", /Accept-Encoding/);
      assert.equal(gunzipSync(bytes).toString(), plain.bytes.toString());
      assert.ok(bytes.length < plain.bytes.length / 4);
      assert.equal((await send(listing, { "accept-encoding": "gzip" })).encoding, undefined);
    }
    for (const api of ["/api/files", "/dav", ""]) {
      assert.equal((await send(`GET ${api}/docs/0.json`, remote)).bytes.toString(), body);
    }
  }));
