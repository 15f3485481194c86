// The operations on buckets and their settings.

import * as v from "valibot";
import { bucketAnswer, bucketChangeShape, bucketListAnswer } from "../bucket_answers.ts";
import { declareApi } from "../endpoint.ts";
import { text } from "../fields.ts";
import { onOff, optional, required } from "../parameters.ts";
import { formerAccessField } from "../people_answers.ts";

/** The longest policy fits, even if its characters are escaped. */
const changeBytesMax = 64 * 1024;
const params = { bucket: required(v.pipe(text, v.normalize("NFC")), "The bucket's name") };
const force = onOff("Confirms a quota or a period that would delete existing data");

/** The operations, by their IDs. */
export const bucketApi = declareApi("Buckets", {
  listBuckets: {
    at: "GET /api/buckets",
    summary: "Buckets with their settings",
    access: "admin",
    gives: bucketListAnswer,
  },
  getBucket: {
    at: "GET /api/buckets/:bucket",
    summary: "A bucket with its settings and its size",
    access: "admin",
    params,
    gives: bucketAnswer,
  },
  putBucket: {
    at: "PUT /api/buckets/:bucket",
    summary: "Creates a bucket if it is missing, and changes the given settings",
    access: "admin",
    params,
    query: {
      force,
      formerAccess: optional(
        formerAccessField,
        "Keeps or removes (`end`) existing access and expiry rules; required if there are any",
      ),
    },
    body: bucketChangeShape,
    bodyBytesMax: changeBytesMax,
    gives: bucketAnswer,
  },
  changeBucket: {
    at: "PATCH /api/buckets/:bucket",
    summary: "Changes a bucket's settings; a null value removes that setting",
    access: "admin",
    params,
    query: {
      force,
      // `skyring bucket --former-access` of 0.11.0 sends it even without --create.
      formerAccess: optional(formerAccessField, "Has no effect"),
    },
    body: bucketChangeShape,
    bodyBytesMax: changeBytesMax,
    gives: bucketAnswer,
  },
  deleteBucket: {
    at: "DELETE /api/buckets/:bucket",
    summary: "Deletes an empty bucket and its settings, and revokes its permissions and links",
    access: "admin",
    params,
  },
});
