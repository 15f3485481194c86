// /api/buckets: lists, creates and deletes buckets, and changes their settings.

import {
  bucketAnswer,
  bucketChangeShape,
  bucketListAnswer,
} from "../../../shared/api/bucket_answers.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import {
  bucketView,
  bucketViews,
  changeBucket,
} from "../../engine/files/buckets/bucket_changes.ts";
import { formerAccessField, formerAccessIn } from "../../../shared/api/people_answers.ts";
import {
  claimBucket,
  deleteEmptyBucket,
  releaseBucket,
} from "../../engine/jobs/folders/reused_names.ts";
import { readJson } from "../http/requests.ts";
import { jsonResponse } from "../http/responses.ts";
import { type App, route, routeAction } from "../app/routes.ts";
import type { Services } from "../app/services.ts";

/** The longest policy fits, also with escapes. */
const changeBytesMax = 64 * 1024;

/** Adds the routes. */
export function routeBuckets(app: App, services: Services): void {
  const change = async (raw: Request, bucket: string) => {
    const asked = await readJson(raw, bucketChangeShape, changeBytesMax);
    const formerAccess = formerAccessIn(new URL(raw.url).searchParams);
    const claim = raw.method === "PUT"
      ? (create: () => Promise<void>) =>
        claimBucket(services, { name: bucket, formerAccess }, create)
      : undefined;
    await changeBucket(services, { bucket, change: asked, claim });
    return jsonResponse(await bucketView(services, bucket));
  };
  route(app, "GET /api/buckets", {
    summary: "Buckets with their settings",
    gives: bucketListAnswer,
    handle: async ({ req }) =>
      jsonResponse({
        items: await bucketViews(services, req.raw.signal),
        next: null,
        lockMsMax: services.buckets.lockMsMax,
      }),
  });
  route(app, "GET /api/buckets/:bucket", {
    summary: "A bucket with its settings and its size",
    gives: bucketAnswer,
    handle: async ({ req }) =>
      jsonResponse(await bucketView(services, req.param("bucket").normalize("NFC"))),
  });
  route(app, "PUT /api/buckets/:bucket", {
    summary: "Creates a bucket if it is missing, and changes the given settings",
    query: { formerAccess: formerAccessField },
    body: bucketChangeShape,
    gives: bucketAnswer,
    handle: ({ req }) => change(req.raw, req.param("bucket").normalize("NFC")),
  });
  route(app, "PATCH /api/buckets/:bucket", {
    summary: "Changes a bucket's settings; a null value removes that setting",
    body: bucketChangeShape,
    gives: bucketAnswer,
    handle: ({ req }) => change(req.raw, req.param("bucket").normalize("NFC")),
  });
  routeAction(app, "DELETE /api/buckets/:bucket", {
    summary: "Deletes an empty bucket and its settings, and revokes its permissions and links",
    handle: async ({ req }) => {
      const { name } = await bucketView(services, req.param("bucket").normalize("NFC"));
      const release = () => releaseBucket(services, name);
      if (await deleteEmptyBucket(services, { bucket: name, release })) return;
      throw new SkyringError(
        "conflict",
        `Cannot delete bucket ${name}: it still contains files or versions`,
      );
    },
  });
}
