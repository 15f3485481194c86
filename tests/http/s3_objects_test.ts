// What ordinary clients of S3 meet: chosen keys, presigned URLs, checksums, tags and expiry.

import * as sdk from "../packages/aws_s3.ts";
import { getSignedUrl } from "../packages/aws_presigner.ts";
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { createHash, createHmac } from "node:crypto";
import { createSum, joinedCrc } from "../../server/api/s3/checksums.ts";
import { xmlAnswer } from "../../server/api/s3/s3_answers.ts";
import { keptAlive } from "../../server/api/s3/slow_answer.ts";
import { resealSecrets } from "../../server/engine/access/revocation/resealing.ts";
import { keysOfOldSecrets } from "../../server/engine/access/auth/stored_keys.ts";
import { expireIn } from "../../server/engine/upkeep/lifecycle/expiry.ts";
import { wantedBuckets } from "../../server/engine/files/buckets/wanted_buckets.ts";
import { dayMs } from "../../shared/files/buckets/lifecycle.ts";
import { codeOf, rootKey, withS3Server } from "./s3_server.ts";
import { conditionsWith } from "../worker_conditions.ts";

const Bucket = "media";

Deno.test("a chosen key has its buckets, outlives a new group secret, and is never shown", () =>
  withS3Server(async ({ api, ask, clientOf, state, ports }) => {
    for (const name of ["media", "other"]) await api(`PUT /api/buckets/${name}`, {});
    const key = { id: "app", secret: "an old secret" };
    assert.equal(
      (await api("POST /api/access", { ...key, buckets: ["media", "more"] })).status,
      201,
    );
    assert.equal(
      (await api("POST /api/access", { ...key, id: "rw-0-abcdefgh" })).json.code,
      "bad_setting",
    );
    const lists = (Bucket: string) =>
      codeOf(clientOf(key).send(new sdk.ListObjectsV2Command({ Bucket })));
    assert.deepEqual([await lists("media"), await lists("other")], ["none", "AccessDenied"]);
    for (const path of ["/api/access", "/api/records", "/api/files?prefix=.skyring/"]) {
      assert.doesNotMatch(await (await ask(path)).text(), /old secret/);
    }
    const admin = (await api("POST /api/access", { rights: "admin" })).json;
    const first = (await api("GET /api/access?limit=1")).json;
    const second = (await api(`GET /api/access?limit=1&cursor=${first.next}`)).json;
    assert.deepEqual([first.items[0].id, first.items[0].admin], [admin.id, true]);
    assert.deepEqual(
      [second.items[0].id, second.items[0].bucket, second.next],
      ["app", "media,more", null],
    );
    await api(`DELETE /api/access/${admin.id}`);
    const [old, fresh] = [new Uint8Array(32).fill(1), new Uint8Array(32).fill(2)];
    const closed = async (...nodes: Uint8Array[][]) => {
      for (const poolKeys of nodes) await resealSecrets(ports.own, poolKeys);
      return [await keysOfOldSecrets(ports.own, [old]), await keysOfOldSecrets(ports.own, [fresh])];
    };
    assert.deepEqual(await closed([fresh]), [[], ["app"]]);
    assert.deepEqual(await closed([fresh, old], [old]), [[], []]);
    assert.deepEqual(await closed([fresh], [fresh, old]), [["app"], []]);
    state.poolKeys = [fresh];
    assert.equal(await lists("media"), "none");
    await api("DELETE /api/access/app");
    assert.equal(await lists("media"), "InvalidAccessKeyId");
  }));

Deno.test("presigned URLs keep metadata, and cannot be made into another request", () =>
  withS3Server(async ({ s3, raw, endpoint }) => {
    await s3.send(new sdk.CreateBucketCommand({ Bucket }));
    const put = new sdk.PutObjectCommand({
      Bucket,
      Key: "a",
      Metadata: { by: "me" },
      Tagging: "k=v",
    });
    const url = (await getSignedUrl(s3, put)).slice(endpoint.length);
    assert.equal((await raw(url, { method: "PUT", body: "one" })).status, 200);
    const head = await s3.send(new sdk.HeadObjectCommand({ Bucket, Key: "a" }));
    assert.deepEqual([head.Metadata, head.TagCount], [{ by: "me" }, 1]);

    const Expires = String(Math.floor(Date.now() / 1_000) + 600);
    const old = (text: string) => {
      const Signature = createHmac("sha1", rootKey.secret).update(text).digest("base64");
      return new URLSearchParams({ AWSAccessKeyId: rootKey.id, Expires, Signature });
    };
    const get = old(`GET\n\n\n${Expires}\n/media/a`);
    assert.equal((await raw(`/media/a?${get}`)).text, "one");
    assert.equal((await raw(`/a?${get}`, { headers: { host: "media.s3.test" } })).text, "one");
    for (const more of ["&retention", "&x-amz-meta-a=b", "&versionId=null"]) {
      assert.match((await raw(`/media/a?${get}${more}`)).text, /SignatureDoesNotMatch/, more);
    }
    const ofVersion = old(`GET\n\n\n${Expires}\n/media/a?response-expires=0&versionId=v`);
    const swallowed = `/media/a?${ofVersion}&response-expires=0%26versionId%3Dv`;
    assert.equal((await raw(swallowed)).status, 403);
    const md5 = createHash("md5").update("one").digest("base64");
    const bound = old(`PUT\n${md5}\n\n${Expires}\n/media/a`);
    bound.set("content-md5", md5);
    const putBound = (body: string) => raw(`/media/a?${bound}`, { method: "PUT", body });
    assert.match((await putBound("two")).text, /BadDigest/);
    assert.equal((await putBound("one")).status, 200);
    // The last byte of this value is a space in Latin-1.
    const headers = { "x-amz-meta-city": Buffer.from("città").toString("latin1") };
    const signed = old(`PUT\n\n\n${Expires}\nx-amz-meta-city:città\n/media/a`);
    const stored = await fetch(`${endpoint}/media/a?${signed}`, {
      method: "PUT",
      headers,
      body: new Uint8Array(1),
    });
    assert.equal(stored.status, 200, await stored.text());
    const read = await fetch(`${endpoint}/media/a?${get}`);
    await read.body?.cancel();
    assert.equal(read.headers.get("x-amz-meta-city"), headers["x-amz-meta-city"]);

    const inHeaders = async (date: Date, path: string) => {
      const signature = old(`GET\n\n\n${date.toUTCString()}\n/media/a`).get("Signature");
      const headers = { date: date.toUTCString(), authorization: `AWS ${rootKey.id}:${signature}` };
      const { status, text } = await raw(path, { headers });
      return /<Code>(\w+)/.exec(text)?.[1] ?? status;
    };
    assert.equal(await inHeaders(new Date(), "/media/a"), 200);
    assert.equal(await inHeaders(new Date(), "/media/a?acl"), "SignatureDoesNotMatch");
    assert.equal(await inHeaders(new Date(Date.now() - dayMs), "/media/a"), "RequestTimeTooSkewed");

    // The bucket is in a host name that the node does not know.
    const stray = await raw(`/cat.jpg?${old(`PUT\n\n\n${Expires}\n/cat.jpg`)}`, {
      method: "PUT",
      body: "cat",
    });
    assert.match(stray.text, /--s3-domain/);
    const append = new sdk.PutObjectCommand({ Bucket, Key: "a", Body: "x", WriteOffsetBytes: 1 });
    assert.equal(await codeOf(s3.send(append)), "NotImplemented");
  }));

Deno.test("an object keeps its checksum and its parts", () =>
  withS3Server(async ({ s3 }) => {
    await s3.send(new sdk.CreateBucketCommand({ Bucket }));
    const object = { Bucket, Key: "big" };
    const ChecksumAlgorithm = "CRC32";
    const { UploadId } = await s3.send(
      new sdk.CreateMultipartUploadCommand({
        ...object,
        ChecksumAlgorithm,
        ChecksumType: "FULL_OBJECT",
      }),
    );
    const Parts = [];
    for (const [at, Body] of [Buffer.alloc(5 * 2 ** 20, 1), Buffer.from("end")].entries()) {
      const part = { ...object, UploadId, PartNumber: at + 1, Body };
      Parts.push({
        PartNumber: at + 1,
        ETag: (await s3.send(new sdk.UploadPartCommand(part))).ETag,
      });
    }
    const end = { ...object, UploadId, MultipartUpload: { Parts } };
    const wrong = new sdk.CompleteMultipartUploadCommand({ ...end, ChecksumCRC32: "AAAAAQ==" });
    assert.equal(await codeOf(s3.send(wrong)), "BadDigest");
    const { ChecksumCRC32 } = await s3.send(new sdk.CompleteMultipartUploadCommand(end));
    // The SDK checks each of these bodies against the checksum of its answer.
    const whole = await s3.send(new sdk.GetObjectCommand({ ...object, ChecksumMode: "ENABLED" }));
    assert.equal((await whole.Body?.transformToByteArray())?.length, 5 * 2 ** 20 + 3);
    assert.ok(ChecksumCRC32 !== undefined && whole.ChecksumCRC32 === ChecksumCRC32);
    const last = await s3.send(new sdk.GetObjectCommand({ ...object, PartNumber: 2 }));
    assert.deepEqual([await last.Body?.transformToString(), last.PartsCount], ["end", 2]);
    const { ObjectParts, Checksum } = await s3.send(
      new sdk.GetObjectAttributesCommand({
        ...object,
        ObjectAttributes: ["ObjectParts", "Checksum"],
      }),
    );
    assert.deepEqual(ObjectParts?.Parts?.map(({ Size }) => Size), [5 * 2 ** 20, 3]);
    assert.equal(Checksum?.ChecksumCRC32, ChecksumCRC32);
    const { CopyObjectResult } = await s3.send(
      new sdk.CopyObjectCommand({
        Bucket,
        Key: "copy",
        CopySource: "media/big",
        ChecksumAlgorithm: "SHA1",
      }),
    );
    const sha1 = createHash("sha1").update(Buffer.alloc(5 * 2 ** 20, 1)).update("end");
    assert.equal(CopyObjectResult?.ChecksumSHA1, sha1.digest("base64"));
  }));

Deno.test("joinedCrc() gives the CRC of the pieces in a row", async () => {
  const pieces = ["", "a", "bcdefghijklmnopqrs", "t".repeat(1_001), ""].map((text) =>
    Buffer.from(text)
  );
  for (const name of ["crc32", "crc32c", "crc64nvme"] as const) {
    const of = async (bytes: Uint8Array) => {
      const sum = await createSum(name);
      sum.update(bytes);
      return { digest: sum.digest(), size: bytes.length };
    };
    const { digest } = await of(Buffer.concat(pieces));
    const joined = joinedCrc(name, await Promise.all(pieces.map(of)));
    assert.deepEqual([...joined], [...digest], name);
  }
});

Deno.test("keptAlive() sends white space until a slow answer is there", async () => {
  const slow = Promise.withResolvers<Response>();
  const { body } = await keptAlive(slow.promise, { silenceMs: 1 });
  let text = "";
  for await (const piece of body ?? []) {
    text += Buffer.from(piece).toString();
    if (text.endsWith("  ")) slow.resolve(xmlAnswer("Done", ""));
  }
  assert.match(text, /^<\?xml[^>]+>\n {2,}<Done [^>]+><\/Done>$/);
});

Deno.test("lifecycle rules end what fits them, when it is due, and nothing that is locked", () =>
  withS3Server(async ({ s3, api, ask, ports }) => {
    await api("PUT /api/buckets/media", {});
    const put = (Key: string, more = {}) =>
      s3.send(new sdk.PutObjectCommand({ Bucket, Key, Body: "x", ...more }));
    const after = (days: number) =>
      expireIn(
        { ...ports, now: () => Date.now() + days * dayMs },
        { bucket: Bucket, signal: new AbortController().signal },
      );
    const left = async () => {
      const { Versions = [], DeleteMarkers = [] } = await s3.send(
        new sdk.ListObjectVersionsCommand({ Bucket }),
      );
      return [...Versions.map(({ Key }) => Key), ...DeleteMarkers.map(({ Key }) => `no ${Key}`)];
    };
    const set = (Rules: sdk.LifecycleRule[]) =>
      s3.send(
        new sdk.PutBucketLifecycleConfigurationCommand({
          Bucket,
          LifecycleConfiguration: { Rules },
        }),
      );
    const Filter = { And: { Prefix: "tmp/", Tags: [{ Key: "kind", Value: "log" }] } };
    const Rules: sdk.LifecycleRule[] = [
      { ID: "logs", Status: "Enabled", Filter, Expiration: { Days: 2 } },
      { ID: "off", Status: "Disabled", Filter: {}, Expiration: { Days: 1 } },
      {
        ID: "parts",
        Status: "Enabled",
        Filter: {},
        AbortIncompleteMultipartUpload: { DaysAfterInitiation: 2 },
      },
    ];
    const moving = {
      ...Rules[0],
      Transitions: [{ Days: 1, StorageClass: "GLACIER" }],
    } as sdk.LifecycleRule;
    assert.equal(await codeOf(set([moving])), "NotImplemented");
    const none = { NoncurrentVersionExpiration: { NewerNoncurrentVersions: 0 } };
    assert.equal(
      await codeOf(set([{ Status: "Enabled", Filter: {}, ...none }])),
      "InvalidArgument",
    );
    await set(Rules);
    assert.deepEqual(
      (await s3.send(new sdk.GetBucketLifecycleConfigurationCommand({ Bucket }))).Rules,
      Rules,
    );
    assert.match(
      (await put("tmp/a", { Tagging: "kind=log" })).Expiration ?? "",
      /00:00:00 GMT", rule-id="logs"/,
    );
    await Promise.all([put("tmp/b"), put("c", { Tagging: "kind=log" })]);
    await s3.send(new sdk.CreateMultipartUploadCommand({ Bucket, Key: "d" }));
    const uploads = async () =>
      (await s3.send(new sdk.ListMultipartUploadsCommand({ Bucket }))).Uploads?.length ?? 0;
    assert.deepEqual(
      [await after(1.9), await uploads(), await after(3), await uploads()],
      [0, 1, 1, 0],
    );
    assert.deepEqual(await left(), ["c", "tmp/b"]);
    const trash = async () => (await api("GET /api/trash")).json.items.length;
    assert.equal(await trash(), 1);
    await api("PATCH /api/buckets/media?force=1", { trashDays: 1 });
    assert.deepEqual([await after(0), await trash(), await after(1), await trash()], [0, 1, 0, 0]);

    await api("PATCH /api/buckets/media?force=1", {
      lock: {},
      expireDays: 5,
      expireVersionDays: 1,
    });
    await (await ask("/api/files/media/e", { method: "PUT", body: "by the API" })).text();
    await put("held", { ObjectLockLegalHoldStatus: "ON" });
    await after(6);
    assert.equal((await left()).length, 8, "each file is below a marker");
    await after(6);
    assert.deepEqual(await left(), ["held", "no held"]);
  }));

Deno.test("the buckets of the settings are created when the pool can write, and never changed", () =>
  withS3Server(async ({ api, ports }) => {
    await api("PUT /api/buckets/old", {});
    let isWritable = false;
    const names = ["old:public", "new:download"];
    const conditions = conditionsWith((trouble) => trouble === "no quorum" && !isWritable);
    const wanted = wantedBuckets(names, { ...ports, conditions });
    await wanted.create();
    assert.equal(wanted.left(), 2);
    isWritable = true;
    await Promise.all([wanted.create(), wanted.create()]);
    const levelOf = async (name: string) => (await api(`GET /api/buckets/${name}`)).json.public;
    assert.deepEqual(
      [wanted.left(), await levelOf("old"), await levelOf("new")],
      [0, "none", "download"],
    );
  }));

Deno.test("an access list is set as it says, or refused", () =>
  withS3Server(async ({ s3, raw }) => {
    await s3.send(new sdk.CreateBucketCommand({ Bucket }));
    const { Owner, Grants = [] } = await s3.send(new sdk.GetBucketAclCommand({ Bucket }));
    const set = async (...more: sdk.Grant[]) => {
      const AccessControlPolicy = { Owner, Grants: [...Grants, ...more] };
      const code = await codeOf(
        s3.send(new sdk.PutBucketAclCommand({ Bucket, AccessControlPolicy })),
      );
      return [code, (await raw("/media")).status];
    };
    const Grantee = {
      Type: "Group",
      URI: "http://acs.amazonaws.com/groups/global/AllUsers",
    } as const;
    const bob = { Type: "CanonicalUser", ID: "bob" } as const;
    assert.deepEqual(await set({ Grantee: bob, Permission: "READ" }), ["InvalidArgument", 403]);
    assert.deepEqual(await set({ Grantee, Permission: "WRITE" }), [
      "AccessControlListNotSupported",
      403,
    ]);
    assert.deepEqual(await set({ Grantee, Permission: "READ" }), ["none", 200]);
    assert.deepEqual(await set(), ["none", 403]);
  }));

Deno.test("a delete that does not fit deletes nothing, and a restore brings all headers back", () =>
  withS3Server(async ({ s3, api }) => {
    await s3.send(new sdk.CreateBucketCommand({ Bucket }));
    const Key = "a";
    const given = {
      ContentType: "text/x-odd",
      Metadata: { by: "me" },
      ContentDisposition: "inline",
    };
    const { ETag } = await s3.send(
      new sdk.PutObjectCommand({ Bucket, Key, Body: "one", Tagging: "k=v", ...given }),
    );
    const head = async () => {
      const { ETag, TagCount, ContentType, Metadata, ContentDisposition } = await s3.send(
        new sdk.HeadObjectCommand({ Bucket, Key }),
      );
      return { ETag, TagCount, ContentType, Metadata, ContentDisposition };
    };
    const Objects = [
      { Key, VersionId: "0123456789abcdef0123456789abcdef" },
      { Key, VersionId: "no id" },
      { Key, Size: 4 },
      { Key, LastModifiedTime: new Date(0) },
      { Key, ETag: "other" },
    ];
    await s3.send(new sdk.DeleteObjectsCommand({ Bucket, Delete: { Objects } }));
    assert.deepEqual(await head(), { ETag, TagCount: 1, ...given });
    await s3.send(new sdk.DeleteObjectCommand({ Bucket, Key }));
    assert.equal(await codeOf(head()), "NotFound");
    assert.equal((await api("POST /api/trash?prefix=media/")).status, 200);
    assert.deepEqual(await head(), { ETag, TagCount: 1, ...given });
  }));

Deno.test("copies work as the AWS CLI asks for them, and no object has annotations", () =>
  withS3Server(async ({ s3 }) => {
    await s3.send(new sdk.CreateBucketCommand({ Bucket }));
    await s3.send(new sdk.PutObjectCommand({ Bucket, Key: "a", Body: "text" }));
    for (const Key of ["EXCLUDE", "COPY"] as const) {
      const copy = { Bucket, Key, CopySource: `${Bucket}/a`, AnnotationDirective: Key };
      await s3.send(new sdk.CopyObjectCommand(copy));
      const { Body } = await s3.send(new sdk.GetObjectCommand({ Bucket, Key }));
      assert.equal(await Body?.transformToString(), "text");
    }
    const list = (Key: string) => s3.send(new sdk.ListObjectAnnotationsCommand({ Bucket, Key }));
    const { AnnotationCount, Annotations } = await list("a");
    assert.deepEqual([AnnotationCount, Annotations], [0, []]);
    assert.equal(await codeOf(list("none")), "NoSuchKey");
    const note = { Bucket, Key: "a", AnnotationName: "note" };
    const get = new sdk.GetObjectAnnotationCommand(note);
    assert.equal(await codeOf(s3.send(get)), "NoSuchAnnotation");
    const put = new sdk.PutObjectAnnotationCommand({ ...note, AnnotationPayload: "x" });
    assert.equal(await codeOf(s3.send(put)), "NotImplemented");
  }));
