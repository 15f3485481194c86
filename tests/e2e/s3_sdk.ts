// What programs do with Amazon's SDK, as steps of a test against nodes or a gateway of a pool.

import {
  CompleteMultipartUploadCommand,
  CopyObjectCommand,
  CreateBucketCommand,
  CreateMultipartUploadCommand,
  DeleteBucketCommand,
  DeleteObjectsCommand,
  GetObjectCommand,
  HeadObjectCommand,
  ListObjectsV2Command,
  ListPartsCommand,
  paginateListObjectsV2,
  PutObjectCommand,
  S3Client,
  S3ServiceException,
  UploadPartCommand,
} from "../packages/aws_s3.ts";
import { getSignedUrl } from "../packages/aws_presigner.ts";
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { createReadStream } from "node:fs";
import { join } from "node:path";
import type { S3Place } from "./s3_programs.ts";

const partBytes = 5 * 2 ** 20;
const Bucket = "sdk";

/** A client of one node or gateway. */
export function sdkClient({ endpoint, id, secret }: Omit<S3Place, "folder">): S3Client {
  return new S3Client({
    endpoint,
    forcePathStyle: true,
    region: "here",
    credentials: { accessKeyId: id, secretAccessKey: secret },
  });
}

const bytesOf = async (
  { Body }: { readonly Body?: { transformToByteArray(): Promise<Uint8Array> } | undefined },
) => Buffer.from(await Body?.transformToByteArray() ?? []);

/** The status that the SDK made an error of. */
async function refused(asked: Promise<unknown>): Promise<number | undefined> {
  try {
    await asked;
  } catch (error) {
    if (error instanceof S3ServiceException) return error.$metadata.httpStatusCode;
    throw error;
  }
  return undefined;
}

/** Objects with odd keys are stored, read, copied, listed and deleted. */
export async function keepObjects(place: S3Place): Promise<void> {
  const s3 = sdkClient(place);
  await s3.send(new CreateBucketCommand({ Bucket }));
  const Key = "sub folder/ü + & = % # ?.txt";
  const Metadata = { "made-by": "nobody" };
  const put = await s3.send(
    new PutObjectCommand({ Bucket, Key, Body: "0123456789", ContentType: "text/odd", Metadata }),
  );
  const head = await s3.send(new HeadObjectCommand({ Bucket, Key }));
  assert.deepEqual(
    [head.ContentLength, head.ContentType, head.Metadata, head.ETag],
    [...[10, "text/odd", Metadata, put.ETag]],
  );
  const part = await s3.send(new GetObjectCommand({ Bucket, Key, Range: "bytes=3-5" }));
  assert.deepEqual([part.ContentRange, (await bytesOf(part)).toString()], ["bytes 3-5/10", "345"]);

  // A stream goes out in chunks, with its checksum behind it.
  const path = join(place.folder, "stream");
  await Deno.writeTextFile(path, "stream");
  const stream = createReadStream(path);
  const empty = { Bucket, Key: "empty", Body: new Uint8Array(0) };
  await s3.send(new PutObjectCommand(empty));
  await s3.send(new PutObjectCommand({ Bucket, Key: "s", Body: stream }));
  assert.equal(
    (await bytesOf(await s3.send(new GetObjectCommand({ Bucket, Key: "s" })))).length,
    6,
  );

  const CopySource = encodeURIComponent(`${Bucket}/${Key}`);
  await s3.send(new CopyObjectCommand({ Bucket, Key: "copy", CopySource }));
  const copy = await s3.send(new GetObjectCommand({ Bucket, Key: "copy" }));
  assert.deepEqual([copy.Metadata, (await bytesOf(copy)).toString()], [Metadata, "0123456789"]);

  const url = await getSignedUrl(s3, new GetObjectCommand({ Bucket, Key }), { expiresIn: 60 });
  assert.equal(await (await fetch(url)).text(), "0123456789");
  const target = await getSignedUrl(
    s3,
    new PutObjectCommand({ Bucket, Key: "given", ContentLength: 4 }),
  );
  assert.equal((await fetch(target, { method: "PUT", body: "gift" })).status, 200);
  assert.equal(await refused(s3.send(new PutObjectCommand({ ...empty, IfMatch: '"other"' }))), 412);
  assert.equal(await refused(s3.send(new HeadObjectCommand({ Bucket, Key: "none" }))), 404);

  const level = await s3.send(new ListObjectsV2Command({ Bucket, Delimiter: "/" }));
  assert.deepEqual(level.CommonPrefixes, [{ Prefix: "sub folder/" }]);
  const keys: (string | undefined)[] = [];
  const pages = paginateListObjectsV2({ client: s3, pageSize: 2 }, { Bucket });
  for await (const { Contents = [] } of pages) keys.push(...Contents.map((object) => object.Key));
  assert.deepEqual(keys, ["copy", "empty", "given", "s", Key]);
  const Objects = keys.map((Key) => ({ Key }));
  const { Errors } = await s3.send(new DeleteObjectsCommand({ Bucket, Delete: { Objects } }));
  assert.equal(Errors, undefined);
  await s3.send(new DeleteBucketCommand({ Bucket }));
  const stranger = sdkClient({ ...place, secret: "wrong" });
  assert.equal(await refused(stranger.send(new ListObjectsV2Command({ Bucket }))), 403);
}

/** Twenty writers, each through the next endpoint, may only create one key. */
export async function race(place: S3Place, endpoints: readonly string[]): Promise<void> {
  const clients = endpoints.map((endpoint) => sdkClient({ ...place, endpoint }));
  await clients[0]?.send(new CreateBucketCommand({ Bucket }));
  const Key = "lock";
  const outcomes = await Promise.all(Array.from({ length: 20 }, (_, index) => {
    const client = clients[index % clients.length] ?? assert.fail();
    const wish = { Bucket, Key, Body: `writer ${index}`, IfNoneMatch: "*" };
    return refused(client.send(new PutObjectCommand(wish)));
  }));
  const winners = outcomes.flatMap((status, index) => status === undefined ? [index] : []);
  assert.equal(winners.length, 1, outcomes.join(" "));
  assert.deepEqual(new Set(outcomes), new Set([undefined, 412]));
  for (const client of clients) {
    const lock = await client.send(new GetObjectCommand({ Bucket, Key }));
    assert.equal((await bytesOf(lock)).toString(), `writer ${winners[0]}`);
  }
}

/** An upload in parts, which can go on through any endpoint. */
export class PartedUpload {
  readonly #place: S3Place;
  readonly #bodies: Uint8Array[] = [];
  #UploadId: string | undefined;

  constructor(place: S3Place) {
    this.#place = place;
  }

  async begin(endpoint: string): Promise<void> {
    const made = await this.#client(endpoint).send(new CreateMultipartUploadCommand(this.#of));
    this.#UploadId = made.UploadId;
  }

  /** Sends the next part. */
  async add(endpoint: string, bytes = partBytes): Promise<void> {
    const Body = Buffer.alloc(bytes, crypto.getRandomValues(new Uint8Array(65_536)));
    this.#bodies.push(Body);
    const part = { ...this.#of, PartNumber: this.#bodies.length, Body };
    await this.#client(endpoint).send(new UploadPartCommand(part));
  }

  /** Joins what the endpoint lists, and reads the object back through another one. */
  async end(endpoint: string, reader: string): Promise<void> {
    const { Parts = [] } = await this.#client(endpoint).send(new ListPartsCommand(this.#of));
    assert.deepEqual(Parts.map(({ Size }) => Size), this.#bodies.map(({ length }) => length));
    const MultipartUpload = { Parts: Parts.map(({ PartNumber, ETag }) => ({ PartNumber, ETag })) };
    await this.#client(endpoint).send(
      new CompleteMultipartUploadCommand({ ...this.#of, MultipartUpload }),
    );
    const object = await this.#client(reader).send(new GetObjectCommand(this.#of));
    assert.ok((await bytesOf(object)).equals(Buffer.concat(this.#bodies)));
  }

  get #of() {
    return { Bucket, Key: "parts", UploadId: this.#UploadId };
  }

  #client(endpoint: string): S3Client {
    return sdkClient({ ...this.#place, endpoint });
  }
}
