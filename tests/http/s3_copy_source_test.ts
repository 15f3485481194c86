// Programs disagree about `+` in the source of a copy.

import * as sdk from "../packages/aws_s3.ts";
import assert from "node:assert/strict";
import { codeOf, withS3Server } from "./s3_server.ts";

const Bucket = "media";

Deno.test("a plus in the source of a copy is a space if that object exists, and else a plus", () =>
  withS3Server(async ({ s3 }) => {
    await s3.send(new sdk.CreateBucketCommand({ Bucket }));
    for (const Key of ["a b", "a+b", "c+d", "e + f", "e   f"]) {
      await s3.send(new sdk.PutObjectCommand({ Bucket, Key, Body: Key }));
    }
    const copy = (source: string) =>
      s3.send(new sdk.CopyObjectCommand({ Bucket, Key: "copy", CopySource: `media/${source}` }));
    const meant = {
      "a+b": "a b",
      "a%2Bb": "a+b",
      "c+d": "c+d",
      "e+%2B+f": "e + f",
      "e%20+%20f": "e + f",
    };
    for (const [source, key] of Object.entries(meant)) {
      await copy(source);
      const { Body } = await s3.send(new sdk.GetObjectCommand({ Bucket, Key: "copy" }));
      assert.equal(await Body?.transformToString(), key);
    }
    assert.equal(await codeOf(copy("g+h")), "NoSuchKey");
  }));
