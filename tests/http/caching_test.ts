// No shared cache may store a response that needed a credential or a link.

import * as sdk from "../packages/aws_s3.ts";
import { getSignedUrl } from "../packages/aws_presigner.ts";
import assert from "node:assert/strict";
import { restrictCaching } from "../../server/api/http/caching.ts";
import { withTeam } from "./team.ts";

function assertPrivate(headers: Headers, what: string): void {
  assert.match(headers.get("cache-control") ?? "", /^(private|no-store|no-cache)/, what);
  assert.match(headers.get("vary") ?? "", /^\*$|Authorization, Cookie/, what);
}

Deno.test("every route keeps its responses out of shared caches", () =>
  withTeam(async ({ app, admin, stranger }) => {
    await admin("PUT /api/files/anna/a.jpg", { body: "private" });
    await admin("PUT /api/kv/anna/a.jpg", { body: "private" });
    const paths = app.routes.filter(({ method }) => ["GET", "ALL"].includes(method))
      .map(({ path }) => path.replace(/:\w+(\{.*\})?/g, "anna").replace("*", "anna/a.jpg"))
      .filter((path) => !path.startsWith("/static/"));
    assert.ok(paths.length > 100);
    for (const path of paths) assertPrivate((await admin(`GET ${path}`)).headers, path);

    for (const path of ["/api/files", "/api/kv", "/dav"]) {
      const request = `GET ${path}/anna/a.jpg`;
      const etag = (await admin(request)).headers.get("etag") ?? "";
      for (const [status, headers] of [[304, { "if-none-match": etag }], [200, {}]] as const) {
        const response = await admin(request, { headers });
        assert.equal(response.status, status, path);
        const caching = path === "/dav" ? "no-store, no-transform" : "private, no-cache";
        assert.equal(response.headers.get("cache-control"), caching, path);
        // A gateway applies the rule a second time.
        const forwarded = new Headers(response.headers);
        restrictCaching(forwarded, path);
        assert.equal(forwarded.get("vary"), "Authorization, Cookie", path);
      }
    }

    const body = { names: ["anna/a.jpg"], expires: Date.now() + 3_600_000 };
    const { json: link } = await admin("POST /api/links", { body });
    const { text, headers } = await stranger(`GET ${link.url}`);
    assert.equal(text, "private");
    assertPrivate(headers, "a link");
    assert.equal(headers.get("vary"), "*");
  }));

Deno.test("S3 keeps signed responses out of shared caches, and returns an object's Cache-Control", () =>
  withTeam(async ({ s3, raw, endpoint }) => {
    await s3.send(new sdk.CreateBucketCommand({ Bucket: "photos" }));
    let signed = new Headers();
    s3.middlewareStack.add((next) => async (args) => {
      const result = await next(args);
      signed = new Headers((result.response as { headers: Record<string, string> }).headers);
      return result;
    }, { step: "deserialize" });
    const object = { Bucket: "photos", Key: "a.jpg" };
    for (const CacheControl of [undefined, "public, max-age=60"]) {
      await s3.send(new sdk.PutObjectCommand({ ...object, Body: "private", CacheControl }));
      const read = await s3.send(new sdk.GetObjectCommand(object));
      assert.equal(await read.Body?.transformToString(), "private");
      assert.equal(read.CacheControl, CacheControl);
      assert.equal(signed.get("vary"), "Origin, Authorization, Cookie");
      assert.equal(signed.get("cdn-cache-control"), "no-store");

      const url = await getSignedUrl(s3, new sdk.GetObjectCommand(object));
      const { headers } = await raw(url.slice(endpoint.length));
      assert.equal(headers.get("cache-control"), CacheControl ?? "private, no-cache");
      assert.equal(headers.get("cdn-cache-control"), "no-store");
      assert.equal(headers.get("x-accel-expires"), "0");
    }
    const Statement = [{
      Effect: "Allow",
      Principal: "*",
      Action: "s3:GetObject",
      Resource: "arn:aws:s3:::photos/*",
    }];
    const Policy = JSON.stringify({ Version: "2012-10-17", Statement });
    await s3.send(new sdk.PutBucketPolicyCommand({ Bucket: "photos", Policy }));
    const { status, headers } = await raw("/photos/a.jpg");
    assert.equal(status, 200);
    assert.equal(headers.get("cdn-cache-control"), null, "public objects stay cacheable");
  }));
