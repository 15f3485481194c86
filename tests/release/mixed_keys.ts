// Access keys in a pool in which one node still runs the last release.

import assert from "node:assert/strict";
import type { NodeChild } from "../e2e/node_child.ts";
import { HeadObjectCommand } from "../packages/aws_s3.ts";
import { sdkClient } from "../pool/fetch_sdk.ts";
import { post, put } from "./requests.ts";

/** A key from the upgraded first node or the old third works at both at once, for its bucket. */
export async function useKeysAtBoth([upgraded, , old]: readonly NodeChild[]): Promise<void> {
  for (const bucket of ["keyed", "other"]) await put(old, `/api/files/${bucket}/a`, "a");
  for (const maker of [upgraded, old]) {
    const key = await post(maker, "/api/access", { bucket: "keyed", rights: "read" });
    for (const { url: endpoint } of [old, upgraded]) {
      const read = (Bucket: string) =>
        sdkClient({ ...key, endpoint }).send(new HeadObjectCommand({ Bucket, Key: "a" }));
      await read("keyed");
      await assert.rejects(read("other"), (error) => error.$metadata.httpStatusCode === 403);
    }
  }
}
