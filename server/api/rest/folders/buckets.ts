// /api/buckets: lists, creates and deletes buckets, and changes their settings.

import type { Parsed } from "../../../../shared/api/endpoint.ts";
import { bucketApi } from "../../../../shared/api/endpoints/bucket_endpoints.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import {
  bucketView,
  bucketViews,
  changeBucket,
} from "../../../engine/files/buckets/bucket_changes.ts";
import {
  claimBucket,
  deleteEmptyBucket,
  releaseBucket,
} from "../../../engine/jobs/folders/reused_names.ts";
import { serve } from "../../app/serve.ts";
import { jsonResponse } from "../../http/responses.ts";
import type { App } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";

/** Adds the routes. */
export function routeBuckets(app: App, services: Services): void {
  const change = async (
    { params: { bucket }, query: { formerAccess, force }, body, request }:
      & Parsed<typeof bucketApi.putBucket>
      & { readonly request: Request },
  ) => {
    const claim = request.method === "PUT"
      ? (create: () => Promise<void>) =>
        claimBucket(services, { name: bucket, formerAccess }, create)
      : undefined;
    await changeBucket(services, { bucket, change: body, claim, force });
    return jsonResponse(await bucketView(services, bucket));
  };
  serve(app, bucketApi.listBuckets, async ({ request }) =>
    jsonResponse({
      items: await bucketViews(services, request.signal),
      next: null,
      lockMsMax: services.buckets.lockMsMax,
    }));
  serve(
    app,
    bucketApi.getBucket,
    async ({ params }) => jsonResponse(await bucketView(services, params.bucket)),
  );
  serve(app, bucketApi.putBucket, change);
  serve(app, bucketApi.changeBucket, change);
  serve(app, bucketApi.deleteBucket, async ({ params }) => {
    const { name } = await bucketView(services, params.bucket);
    const release = () => releaseBucket(services, name);
    if (await deleteEmptyBucket(services, { bucket: name, release })) return;
    throw new SkyringError(
      "conflict",
      `Cannot delete bucket ${name}: it still contains files or versions`,
    );
  });
}
