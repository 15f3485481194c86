// What S3 programs store: objects, buckets, an open upload, and access keys.

import * as s3 from "../../packages/aws_s3.ts";
import assert from "node:assert/strict";
import { join } from "node:path";
import { concat } from "uint8arrays/concat";
import { assertSameBytes } from "../../e2e/content.ts";
import { sdkClient } from "../../pool/fetch_sdk.ts";
import { get, post, remove } from "../requests.ts";
import { contentOf, type Kind, type Place } from "./kind.ts";

const Bucket = "bucket";
const object = contentOf(6, 70_000);
const parts = [contentOf(7, 5 * 2 ** 20), contentOf(8, 1_000)] as const;
export const chosen = { id: "chosen", secret: "a secret of my own" };

export const objectsAndUploads: Kind = {
  since: "0.1.0",
  async store(place) {
    const node = place.pool.node(0);
    const keyOf = async (limits: object) => {
      const { id, secret } = await post(node, "/api/access", limits);
      return { id, secret };
    };
    const key = await keyOf({});
    const reader = await keyOf({ bucket: Bucket, rights: "read" });
    const revoked = await keyOf({});
    await remove(node, `/api/access/${revoked.id}`);
    const client = clientOf(place, key);
    for (const name of [Bucket, "empty"]) {
      await client.send(new s3.CreateBucketCommand({ Bucket: name }));
    }
    const headers = {
      ContentType: "image/x-test",
      CacheControl: "max-age=7",
      Metadata: { colour: "blue" },
    };
    await client.send(new s3.PutObjectCommand({ Bucket, Key: "object", Body: object, ...headers }));
    await finishUpload(client, await beginUpload(client, "joined"));
    const open = await beginUpload(client, "open");
    const heads = [await headOf(client, "object"), await headOf(client, "joined")];
    const metadata = heads.map(({ Metadata }) => Metadata);
    assert.deepEqual(metadata, [{ colour: "blue" }, { colour: "red" }]);
    return { key, reader, revoked, open, heads };
  },
  async check(place, { key, reader, revoked, open, heads }) {
    const [client, reading, refused] = [key, reader, revoked].map((one) => clientOf(place, one));
    const joined = concat([...parts]);
    await assertObject(client, "object", object);
    await assertObject(client, "joined", joined);
    assert.deepEqual([await headOf(client, "object"), await headOf(client, "joined")], heads);
    const { Buckets } = await client.send(new s3.ListBucketsCommand());
    assert.ok(Buckets?.some(({ Name }) => Name === "empty"));

    const { Uploads } = await client.send(new s3.ListMultipartUploadsCommand({ Bucket }));
    assert.deepEqual(Uploads?.map(({ UploadId }) => UploadId), [open.UploadId]);
    await finishUpload(client, open);
    await assertObject(client, "open", joined);
    assert.deepEqual((await headOf(client, "open")).Metadata, { colour: "red" });

    await assertObject(reading, "object", object);
    const write = reading.send(new s3.PutObjectCommand({ Bucket, Key: "x", Body: "x" }));
    await assert.rejects(write, { name: "AccessDenied" });
    await assert.rejects(assertObject(refused, "object", object), { name: "InvalidAccessKeyId" });
    const { items } = await get(place.pool.node(2), "/api/access");
    const ids = items.map(({ id }) => id).filter((id: string) => id !== chosen.id);
    assert.deepEqual(ids.sort(), [key.id, reader.id].sort());
  },
};

export const chosenKey: Kind = {
  since: "0.4.3",
  async store({ cli, folder }) {
    await Deno.writeTextFile(join(folder, "secret"), chosen.secret);
    await cli("bucket", "app", "--create");
    await cli("access", "--id", chosen.id, "--secret-file", "secret", "app");
  },
  async check(place) {
    const client = clientOf(place, chosen);
    await client.send(new s3.HeadBucketCommand({ Bucket: "app" }));
    await assert.rejects(
      client.send(new s3.HeadBucketCommand({ Bucket })),
      ({ $metadata }) => $metadata.httpStatusCode === 403,
    );
  },
};

/** The modification time that an S3 client sent is also the file's time outside S3. */
export const objectTime: Kind = {
  since: "0.9.0",
  async store(place) {
    const object = { Bucket: "app", Key: "dated", Body: "x", Metadata: { mtime: "981173106" } };
    await clientOf(place, chosen).send(new s3.PutObjectCommand(object));
  },
  async check(place) {
    const head = new s3.HeadObjectCommand({ Bucket: "app", Key: "dated" });
    assert.deepEqual((await clientOf(place, chosen).send(head)).Metadata, { mtime: "981173106" });
    const { mtime } = await get(place.pool.node(1), "/api/files/app/dated?view=info");
    assert.equal(mtime, 981_173_106_000);
  },
};

function clientOf({ pool }: Place, key: { id: string; secret: string }): s3.S3Client {
  return sdkClient({ ...key, endpoint: pool.node(1).url });
}

async function headOf(client: s3.S3Client, Key: string) {
  const head = await client.send(new s3.HeadObjectCommand({ Bucket, Key }));
  const { ETag, ContentType, CacheControl = null, LastModified, Metadata } = head;
  return { ETag, ContentType, CacheControl, LastModified: LastModified?.toISOString(), Metadata };
}

async function assertObject(client: s3.S3Client, Key: string, expected: Uint8Array) {
  const { Body } = await client.send(new s3.GetObjectCommand({ Bucket, Key }));
  assertSameBytes(await Body?.transformToByteArray() ?? new Uint8Array(), expected, Key);
}

/** Stores the first part. @returns what finishUpload() needs */
async function beginUpload(client: s3.S3Client, Key: string) {
  const creation = { Bucket, Key, Metadata: { colour: "red" } };
  const { UploadId } = await client.send(new s3.CreateMultipartUploadCommand(creation));
  return { Key, UploadId, first: await sendPart(client, { Key, UploadId }, 1) };
}

async function finishUpload(client: s3.S3Client, { first, ...upload }): Promise<void> {
  const MultipartUpload = { Parts: [first, await sendPart(client, upload, 2)] };
  await client.send(new s3.CompleteMultipartUploadCommand({ Bucket, ...upload, MultipartUpload }));
}

async function sendPart(client: s3.S3Client, upload: object, PartNumber: 1 | 2) {
  const part = { Bucket, ...upload, PartNumber, Body: parts[PartNumber - 1] };
  return { PartNumber, ETag: (await client.send(new s3.UploadPartCommand(part))).ETag };
}
