// What applications send beside their uploads, and what they read in the answers.

import * as sdk from "../packages/aws_s3.ts";
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { visitedUrl } from "../../server/api/http/s3_routing.ts";
import { assetAddresses } from "../../server/api/app/static_files.ts";
import { codeOf, type S3Server, withS3Server } from "./s3_server.ts";

const Bucket = "media";
const everybody = 'uri="http://acs.amazonaws.com/groups/global/AllUsers"';

function sumOf(algorithm: string, bytes: string | Uint8Array): string {
  return createHash(algorithm).update(bytes).digest("base64");
}

function withBucket(use: (server: S3Server) => Promise<void>): Promise<void> {
  return withS3Server(async (server) => {
    await server.s3.send(new sdk.CreateBucketCommand({ Bucket }));
    await use(server);
  });
}

/** Begins an upload with one part. @returns a function that ends it */
async function onePart(s3: sdk.S3Client, ChecksumAlgorithm?: sdk.ChecksumAlgorithm) {
  const object = { Bucket, Key: "films/a b" };
  const { UploadId } = await s3.send(
    new sdk.CreateMultipartUploadCommand({ ...object, ChecksumAlgorithm }),
  );
  const upload = { ...object, UploadId, PartNumber: 1 };
  const { ETag } = await s3.send(new sdk.UploadPartCommand({ ...upload, Body: "one" }));
  return (part: sdk.CompletedPart, whole: Partial<sdk.CompleteMultipartUploadRequest> = {}) => {
    const MultipartUpload = { Parts: [{ PartNumber: 1, ETag, ...part }] };
    return s3.send(
      new sdk.CompleteMultipartUploadCommand({ ...upload, MultipartUpload, ...whole }),
    );
  };
}

Deno.test("the end of an upload checks each checksum that it names, and gives a URL", () =>
  withBucket(async ({ s3, endpoint }) => {
    const end = await onePart(s3);
    assert.equal(await codeOf(end({ ChecksumCRC32: "AAAAAA==" })), "InvalidPart");
    assert.equal(await codeOf(end({ ChecksumSHA1: sumOf("sha1", "two") })), "InvalidPart");
    assert.equal(await codeOf(end({}, { ChecksumSHA1: sumOf("sha1", "two") })), "BadDigest");
    const { Location } = await end({ ChecksumSHA1: sumOf("sha1", "one") });
    assert.equal(Location, `${endpoint}/media/films/a%20b`);

    const endSha = await onePart(s3, "SHA512");
    assert.equal(await codeOf(endSha({}, { ChecksumCRC32: "AAAAAA==" })), "InvalidRequest");
    assert.equal(await codeOf(endSha({}, { ChecksumType: "FULL_OBJECT" })), "InvalidRequest");
    const part = sumOf("sha512", "one");
    const { ChecksumSHA512 } = await endSha({ ChecksumSHA512: part });
    assert.equal(ChecksumSHA512, `${sumOf("sha512", Buffer.from(part, "base64"))}-1`);
  }));

Deno.test("a form has its Content-MD5 and grants checked, and gets a URL", () =>
  withBucket(async ({ api, raw, endpoint }) => {
    await api("PATCH /api/buckets/media", { public: "upload" });
    const post = async (target: string, fields: object, headers = {}) => {
      const body =
        Object.entries({ key: "a b", ...fields, file: "one" }).map(([name, value]) =>
          `--x\r\nContent-Disposition: form-data; name="${name}"\r\n\r\n${value}\r\n`
        ).join("") + "--x--\r\n";
      const all = { ...headers, "content-type": "multipart/form-data; boundary=x" };
      const answer = await raw(target, { method: "POST", headers: all, body });
      return answer.headers.get("location") ?? /<Code>(\w+)/.exec(answer.text)?.[1];
    };
    assert.equal(await post("/media", { "Content-MD5": sumOf("md5", "two") }), "BadDigest");
    assert.equal(await post("/media", { "x-amz-grant-read": "id=bob" }), "NotImplemented");
    const right = { "Content-MD5": sumOf("md5", "one") };
    assert.equal(await post("/media/", right), `${endpoint}/media/a%20b`);
    const proxied = { host: "media.s3.test", "x-forwarded-proto": "https" };
    assert.equal(await post("/", {}, proxied), "https://media.s3.test/a%20b");
  }));

Deno.test("visitedUrl() takes the scheme of the advertised address, or else of the socket", () => {
  const urlAt = (host: string, isEncrypted: boolean) => {
    const { signal } = new AbortController();
    const request = { method: "POST", target: "/a?b", body: null, signal, isEncrypted };
    return visitedUrl({ ...request, headers: [["host", host]] }, { publicUrl: "https://s3.test" });
  };
  assert.equal(urlAt("media.s3.test", false), "https://media.s3.test/a");
  assert.equal(urlAt("nas:8000", false), "http://nas:8000/a");
  assert.equal(urlAt("nas:8000", true), "https://nas:8000/a");
});

Deno.test("an ACL of an object is accepted only where it holds already", () =>
  withBucket(async ({ s3, raw }) => {
    const Resource = "arn:aws:s3:::media/open/*";
    const Statement = [{ Effect: "Allow", Principal: "*", Action: "s3:GetObject", Resource }];
    const Policy = JSON.stringify({ ID: "as MinIO writes it", Statement });
    await s3.send(new sdk.PutBucketPolicyCommand({ Bucket, Policy }));
    for (const [Key, opening] of [["open/a", "none"], ["closed", "NotImplemented"]] as const) {
      const put = (more: object) =>
        codeOf(s3.send(new sdk.PutObjectCommand({ Bucket, Key, Body: "x", ...more })));
      const set = (more: object) =>
        codeOf(s3.send(new sdk.PutObjectAclCommand({ Bucket, Key, ...more })));
      for (const ask of [put, set]) {
        assert.equal(await ask({ GrantFullControl: "id=skyring" }), "none");
        assert.equal(await ask({ GrantRead: everybody }), opening);
        assert.equal(await ask({ GrantRead: "id=skyring, id=bob" }), "NotImplemented");
        assert.equal(await ask({ GrantFullControl: everybody }), "NotImplemented");
      }
      assert.equal(await set({ ACL: "public-read" }), opening);
      assert.equal(await set({ ACL: "public-read-write" }), "NotImplemented");
      assert.equal(await set({ ACL: "authenticated-read" }), "NotImplemented");
    }
    assert.equal((await raw("/media/closed")).status, 403);
  }));

Deno.test("a bucket keeps its ownership, and BucketOwnerEnforced excludes a public ACL", () =>
  withS3Server(async ({ s3 }) => {
    await s3.send(new sdk.CreateBucketCommand({ Bucket, ObjectOwnership: "BucketOwnerEnforced" }));
    const set = (ObjectOwnership: sdk.ObjectOwnership) => {
      const OwnershipControls = { Rules: [{ ObjectOwnership }] };
      return codeOf(
        s3.send(new sdk.PutBucketOwnershipControlsCommand({ Bucket, OwnershipControls })),
      );
    };
    const open = () => codeOf(s3.send(new sdk.PutBucketAclCommand({ Bucket, ACL: "public-read" })));
    assert.deepEqual([await open(), await set("BucketOwnerEnforced")], ["InvalidArgument", "none"]);
    assert.deepEqual([await set("ObjectWriter"), await open()], ["none", "none"]);
    assert.equal(await set("BucketOwnerEnforced"), "InvalidArgument");
    const shown = await s3.send(new sdk.GetBucketOwnershipControlsCommand({ Bucket }));
    assert.deepEqual(shown.OwnershipControls?.Rules, [{ ObjectOwnership: "ObjectWriter" }]);
  }));

Deno.test("the bucket static can be public, and the dashboard keeps its own files", () =>
  withS3Server(async ({ s3, api, raw }) => {
    assert.equal(
      (await api("PUT /api/buckets/static", { public: "download" })).json.public,
      "download",
    );
    for (const Key of ["style.css", "css/app.css", "icon.svg"]) {
      await s3.send(new sdk.PutObjectCommand({ Bucket: "static", Key, Body: "stored" }));
    }
    for (const path of ["style.css", "style.css?v=3", "css/app.css"]) {
      assert.equal((await raw(`/static/${path}`)).text, "stored", path);
    }
    const { scripts, style } = assetAddresses();
    for (const path of [...scripts, style, "/static/icon.svg"]) {
      assert.equal((await raw(path)).status, 401, "the dashboard asks for a login");
    }
  }));

Deno.test("a website follows the redirect of an object, and a copy has none", () =>
  withBucket(async ({ s3, api, raw }) => {
    await api("PATCH /api/buckets/media", { public: "download", website: { index: "index.html" } });
    const put = (WebsiteRedirectLocation: string) =>
      s3.send(new sdk.PutObjectCommand({ Bucket, Key: "old", Body: "", WebsiteRedirectLocation }));
    assert.equal(await codeOf(put("new")), "InvalidArgument");
    await put("/new");
    await s3.send(new sdk.CopyObjectCommand({ Bucket, Key: "copy", CopySource: "media/old" }));
    const visit = async (path: string) => {
      const { status, headers } = await raw(path, { headers: { host: "media.site.test" } });
      return [status, headers.get("location")];
    };
    assert.deepEqual([await visit("/old"), await visit("/copy")], [[301, "/new"], [200, null]]);
  }));
