// What a request without a signature may do, and that no operation runs as another one.

import * as sdk from "../packages/aws_s3.ts";
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { createHmac } from "node:crypto";
import { operationOf, operations } from "../../server/api/s3/operations.ts";
import { S3Error } from "../../server/api/s3/s3_error.ts";
import type { Operation } from "../../server/api/s3/operation.ts";
import { pathOf } from "../../server/api/s3/s3_request.ts";
import { s3RouteOf } from "../../server/api/http/s3_routing.ts";
import { createFixture } from "./app_fixture.ts";
import { codeOf, rootKey, type S3Server, withS3Server } from "./s3_server.ts";

const Bucket = "media";

interface Wire {
  readonly name: string;
  readonly method: string;
  readonly path: string;
  readonly query: Record<string, string>;
  readonly headers: Record<string, string>;
}

/** The request of every operation that the SDK has, as it would go out before it is signed. */
async function everyRequest(): Promise<Wire[]> {
  const credentials = { accessKeyId: "a", secretAccessKey: "b" };
  const client = new sdk.S3Client({
    endpoint: "http://127.0.0.1:1",
    forcePathStyle: true,
    region: "here",
    credentials,
  });
  const caught = new Error("caught");
  const all: Wire[] = [];
  let name = "";
  client.middlewareStack.add(() => ({ request }) => {
    all.push({ ...request as Wire, name });
    throw caught;
  }, { step: "build", priority: "high" });
  const input = { Bucket, Key: "cat.jpg", UploadId: "u", Id: "i", AnnotationName: "a" };
  for (const [command, Command] of Object.entries(sdk)) {
    name = /^(\w+)Command$/.exec(command)?.[1] ?? "";
    if (name === "") continue;
    const more = {
      RequestRoute: "route",
      ...(/Copy/.test(name) && { CopySource: "media/cat.jpg" }),
      ...(/^UploadPart/.test(name) && { PartNumber: 1 }),
    };
    const sent = new (Command as typeof sdk.GetObjectCommand)({ ...input, ...more });
    await assert.rejects(client.send(sent), (error) => error === caught, name);
  }
  client.destroy();
  return all;
}

async function withCat(use: (server: S3Server) => Promise<void>): Promise<void> {
  await withS3Server(async (server) => {
    await server.s3.send(new sdk.CreateBucketCommand({ Bucket }));
    await server.s3.send(new sdk.PutObjectCommand({ Bucket, Key: "cat.jpg", Body: "cat" }));
    await use(server);
  });
}

function policy(statement: object): sdk.PutBucketPolicyCommand {
  const usual = {
    Effect: "Allow",
    Principal: "*",
    Action: "s3:GetObject",
    Resource: "arn:aws:s3:::media/*",
  };
  const Policy = JSON.stringify({ Statement: [{ ...usual, ...statement }] });
  return new sdk.PutBucketPolicyCommand({ Bucket, Policy });
}

Deno.test("every operation of the SDK runs as itself or is refused, and needs a key", async () => {
  const requests = await everyRequest();
  assert.ok(requests.length > 100);
  for (const { name, method, path, query, headers } of requests) {
    const asked = {
      method,
      ...pathOf(path),
      query: new Map(Object.entries(query)),
      headers: Object.entries(headers),
    };
    let found = name;
    try {
      found = operationOf(asked).name;
    } catch (error) {
      assert.ok(error instanceof S3Error && [405, 501].includes(error.status), name);
    }
    assert.equal(
      found,
      name === "ListDirectoryBuckets"
        ? "ListBuckets"
        : name.replace(/^DeleteBucketLifecycle$/, "$&Configuration"),
    );
  }
  await withCat(async ({ s3, raw }) => {
    const open = async () => {
      const names: string[] = [];
      for (const { name, method, path, query, headers } of requests) {
        if (!path.startsWith("/media") || name === "DeleteObject") continue;
        const amz = Object.entries(headers).filter(([one]) => one.startsWith("x-amz-"));
        const sent = {
          method,
          headers: Object.fromEntries(amz),
          ...(/^P/.test(method) && { body: "" }),
        };
        const { status } = await raw(`${path}?${new URLSearchParams(query)}`, sent);
        if (status !== 403) names.push(name);
      }
      if ((await raw("/media/gone", { method: "DELETE" })).status !== 403) {
        names.push("DeleteObject");
      }
      return names.sort();
    };
    assert.deepEqual(await open(), []);
    await s3.send(policy({}));
    assert.deepEqual(await open(), ["GetObject", "HeadObject"]);
    await s3.send(policy({ Action: "s3:*", Resource: "*" }));
    // deno-fmt-ignore
    assert.deepEqual(await open(), [
      "AbortMultipartUpload", "CompleteMultipartUpload", "CopyObject", "CreateMultipartUpload",
      "DeleteObject", "DeleteObjectTagging", "GetBucketLocation", "GetObject", "GetObjectTagging",
      "HeadBucket", "HeadObject", "ListMultipartUploads", "ListObjects", "ListObjectsV2",
      "ListParts", "PutObject", "PutObjectTagging", "UploadPart", "UploadPartCopy",
    ]);
  });
});

Deno.test("what ordinary clients add to a request changes no operation", () => {
  const nameOf = (line: string, ...headers: string[]) => {
    const [method = "", target = ""] = line.split(" ");
    const query = new Map(new URLSearchParams(target.split("?")[1]));
    const pairs = headers.map((name) => [`x-amz-${name}`, "1"] as const);
    try {
      return operationOf({ method, ...pathOf(target), query, headers: pairs }).name;
    } catch (error) {
      return error instanceof S3Error && error.status;
    }
  };
  assert.equal(nameOf("GET /media/a?v=2&1700000000", "acl", "anything"), "GetObject");
  assert.equal(nameOf("GET /?max-keys=1000&prefix=&delimiter=/"), "ListBuckets");
  assert.equal(nameOf("GET /media?list-type=2&marker="), "ListObjectsV2");
  assert.equal(nameOf("HEAD /media?max-keys=1"), "HeadBucket");
  assert.equal(nameOf("PUT /media/a?Cache-Control=no-cache", "grant-read"), "PutObject");
  assert.equal(nameOf("PUT /media/a", "copy-source", "tagging-count", "expiration"), "CopyObject");
  assert.equal(nameOf("POST /media/a?uploads", "metadata-directive"), "CreateMultipartUpload");
  assert.equal(nameOf("DELETE /media/a", "acl", "storage-class"), "DeleteObject");
  // deno-fmt-ignore
  for (const line of [
    "GET /media?events=s3:ObjectCreated:*", "GET /media/a?torrent", "HEAD /media/a?uploadId=u",
    "GET /media/a?tagging%26versionId=v", "PUT /media/a?v=2", "DELETE /media/a?v=2",
  ]) assert.equal(nameOf(line), 501, line);
  assert.equal(nameOf("DELETE /media/a", "version-id"), 501);
  assert.equal(nameOf("GET /media/a", "server-side-encryption-customer-key"), 501);
});

Deno.test("a stranger gets no CID from a condition, and no service worker", () =>
  withCat(async ({ raw, api }) => {
    await api("PATCH /api/buckets/media", { public: "upload" });
    const once = { method: "PUT", headers: { "if-none-match": "*" }, body: "dog" };
    const refused = await raw("/media/cat.jpg", once);
    assert.equal(refused.status, 412);
    assert.doesNotMatch(refused.text, /baf[a-z2-7]{20}/);
    await api("PATCH /api/buckets/media", { public: "download", website: { index: "cat.jpg" } });
    const headers = { "service-worker": "script" };
    assert.equal((await raw("/media/cat.jpg", { headers })).status, 400);
    const ofSite = { ...headers, host: "media.site.test" };
    assert.equal((await raw("/cat.jpg", { headers: ofSite })).status, 200);
  }));

Deno.test("no route of a node can be taken for a bucket", () => {
  const taken = createFixture().app.routes.map(({ path }) => `${path}?v=0123456789abcdef`)
    .filter((url) => s3RouteOf({ method: "GET", url, headers: {} }, {}) !== undefined);
  assert.deepEqual(taken, []);
});

Deno.test("a policy opens what it names, and nothing beside it", () =>
  withCat(async ({ s3, raw, api, ask, clientOf, state }) => {
    const status = async (...asked: Parameters<S3Server["raw"]>) => (await raw(...asked)).status;
    const refusals = await Promise.all(
      ["/media/cat.jpg", "/nothing/cat.jpg"].map((path) => raw(path)),
    );
    for (const { text } of refusals) {
      assert.match(text, /<Code>AccessDenied<\/Code><Message>Access denied: no key/);
    }
    // deno-fmt-ignore
    for (const wrong of [
      { Effect: "Deny" }, { NotResource: "x" }, { Principal: { AWS: "somebody" } },
      { Action: "s3:PutBucketPolicy" }, { Resource: "arn:aws:s3:::other/*" },
      { Condition: { IpAddress: { "aws:SourceIp": "10.0.0.0/8" } } },
    ]) assert.equal(await codeOf(s3.send(policy(wrong))), "MalformedPolicy");
    const writer = clientOf((await api("POST /api/access", {})).json);
    assert.equal(await codeOf(writer.send(policy({}))), "AccessDenied");
    const acl = new sdk.PutBucketAclCommand({ Bucket, ACL: "public-read" });
    assert.equal(await codeOf(writer.send(acl)), "AccessDenied");

    await s3.send(
      policy({ Action: ["s3:GetObject", "s3:PutObject"], Resource: "arn:aws:s3:::media/open/*" }),
    );
    await (await ask("/api/files/media/open/a.html", { method: "PUT", body: "<p>" })).text();
    const page = await raw("/media/open/a.html?v=2");
    assert.deepEqual([page.status, page.text], [200, "<p>"]);
    assert.match(page.headers.get("content-security-policy") ?? "", /^sandbox/);
    for (
      const path of [
        "/media/cat.jpg",
        "/media",
        "/media/open/a.html?versionId=null",
        "/media/open/a.html?response-content-type=text/html",
      ]
    ) {
      assert.equal(await status(path), 403, path);
    }
    assert.equal(await status("/media/open/..%2Fcat.jpg"), 400);
    for (
      const headers of [
        { "x-amz-copy-source": "media/cat.jpg" },
        { "x-amz-object-lock-legal-hold": "ON" },
      ]
    ) {
      assert.equal(await status("/media/open/b", { method: "PUT", headers, body: "" }), 403);
    }
    assert.equal(await status("/media/open/a.html", { headers: { host: "rebound.test" } }), 403);
    state.isInStep = false;
    assert.equal(await status("/media/open/a.html"), 503);
    state.isInStep = true;

    // The settings end with their bucket, and not with its files.
    for (const Key of ["cat.jpg", "open/a.html"]) {
      await s3.send(new sdk.DeleteObjectCommand({ Bucket, Key }));
    }
    assert.equal(
      await codeOf(writer.send(new sdk.DeleteBucketCommand({ Bucket }))),
      "AccessDenied",
    );
    await s3.send(new sdk.DeleteBucketCommand({ Bucket }));
    await (await ask("/api/files/media/open/a.html", { method: "PUT", body: "<p>" })).text();
    assert.equal(await status("/media/open/a.html"), 403);
    assert.equal(
      (await api("PUT /api/buckets/api", { public: "download" })).json.code,
      "bad_setting",
    );
  }));

Deno.test("a host names a bucket or a website, and never reaches the dashboard", () =>
  withCat(async ({ s3, raw, api }) => {
    const at = (host: string, path: string) => raw(path, { headers: { host } });
    for (const Key of ["index.html", "docs/index.html", "404.html"]) {
      await s3.send(new sdk.PutObjectCommand({ Bucket, Key, Body: Key, ContentType: "text/html" }));
    }
    await api("PATCH /api/buckets/media", { website: { index: "index.html", error: "404.html" } });
    assert.equal((await at("media.site.test", "/")).status, 403);
    await api("PATCH /api/buckets/media", { public: "download" });
    for (const host of ["media.s3.test", "media.localhost", "media.site.test"]) {
      assert.equal((await at(host, "/cat.jpg")).text, "cat", host);
    }
    assert.match((await at("media.s3.test", "/health")).text, /NoSuchKey/);
    const home = await at("media.site.test", "/");
    assert.deepEqual(
      [home.text, home.headers.get("content-security-policy")],
      ["index.html", null],
    );
    assert.ok((await at("media.s3.test", "/index.html")).headers.has("content-security-policy"));
    assert.equal((await at("media.site.test", "/docs?a=1")).headers.get("location"), "/docs/?a=1");
    const lost = await at("media.site.test", "/api/status");
    assert.deepEqual([lost.status, lost.text], [404, "404.html"]);
    assert.equal((await raw("/minio/health/live")).status, 200);
  }));

Deno.test("a form stores its file only within its policy, and CORS follows the rules", () =>
  withCat(async ({ s3, raw, endpoint }) => {
    const post = async (fields: Record<string, string>, content = "dog") => {
      const conditions = [
        { bucket: Bucket },
        ["starts-with", "$key", "up/"],
        ["content-length-range", 2, 4],
      ];
      const expiration = new Date(Date.now() + 600_000).toISOString();
      const policy = Buffer.from(JSON.stringify({ expiration, conditions })).toString("base64");
      const signature = createHmac("sha1", rootKey.secret).update(policy).digest("base64");
      const body = new FormData();
      const all = {
        key: "up/${filename}",
        AWSAccessKeyId: rootKey.id,
        policy,
        signature,
        ...fields,
      };
      for (const [name, value] of Object.entries(all)) if (value !== "") body.append(name, value);
      body.append("file", new File([content], "dog.txt"));
      const answer = await fetch(`${endpoint}/media`, { method: "POST", body });
      return /<Code>(\w+)/.exec(await answer.text())?.[1] ?? answer.status;
    };
    assert.equal(await post({ key: "cat.jpg" }), "AccessDenied");
    assert.equal(await post({ "x-amz-meta-a": "b" }), "AccessDenied");
    assert.equal(await post({ signature: "AAAA" }), "SignatureDoesNotMatch");
    assert.equal(await post({ AWSAccessKeyId: "", policy: "", signature: "" }), "AccessDenied");
    assert.deepEqual(
      [await post({}, "d"), await post({}, "doggy")],
      ["EntityTooSmall", "EntityTooLarge"],
    );
    const dog = () => s3.send(new sdk.GetObjectCommand({ Bucket, Key: "up/dog.txt" }));
    assert.equal(await codeOf(dog()), "NoSuchKey");
    assert.equal(await post({}), 204);
    assert.equal(await (await dog()).Body?.transformToString(), "dog");

    const asks = async (origin: string) => {
      const headers = { origin, "access-control-request-method": "PUT" };
      const answer = await raw("/media/a", { method: "OPTIONS", headers });
      return [answer.status, answer.headers.get("access-control-allow-origin")];
    };
    assert.deepEqual(await asks("https://any.test"), [200, "*"]);
    const CORSRules = [{ AllowedOrigins: ["https://*.app.test"], AllowedMethods: ["PUT"] }];
    await s3.send(new sdk.PutBucketCorsCommand({ Bucket, CORSConfiguration: { CORSRules } }));
    assert.deepEqual(await asks("https://any.test"), [403, null]);
    assert.deepEqual(await asks("https://a.app.test"), [200, "https://a.app.test"]);
  }));

Deno.test("the pool of a public request reaches only the name that the policy allowed", () =>
  withCat(async ({ s3, api, raw }) => {
    await s3.send(new sdk.PutObjectCommand({ Bucket, Key: "dog.jpg", Body: "dog" }));
    await api(`PATCH /api/buckets/${Bucket}`, { public: "download" });
    const operation = operations.find(({ name }) => name === "GetObject") ?? assert.fail();
    const { run } = operation;
    const probe: Operation["run"] = async (request, ports) => {
      const refused = { code: "forbidden" };
      await assert.rejects(ports.pool.stat(`${Bucket}/dog.jpg`), refused);
      await assert.rejects(ports.pool.remove(`${Bucket}/cat.jpg`), refused);
      const answer = await run(request, ports);
      answer.headers.set("x-probed", "yes");
      return answer;
    };
    Object.assign(operation, { run: probe });
    const answer = await raw(`/${Bucket}/cat.jpg`).finally(() => Object.assign(operation, { run }));
    assert.deepEqual([answer.text, answer.headers.get("x-probed")], ["cat", "yes"]);
  }));
