// The S3 face of a node: finds what a request names and who asks, runs its operation if that is
// allowed, and turns every failure into an error of S3. Only a signature or the bucket's policy
// gives a right: cookies and tokens count for nothing here.

import { isSame } from "../../engine/access/auth/signing.ts";
import { requesterOf, strangerAt } from "../../../shared/access/memory/request_shares.ts";
import { poolMarkHeader, poolMarkOf } from "../../../shared/api/pool_mark.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { RecentMap } from "../../../shared/base/recent_map.ts";
import type { BucketSettings } from "../../../shared/files/buckets/bucket_settings.ts";
import { isBucketName } from "../../../shared/names/bucket_name.ts";
import { perCaller } from "../../engine/access/people/per_caller.ts";
import { knownSettings } from "../../engine/files/buckets/settings.ts";
import type { WantedBuckets } from "../../engine/files/buckets/wanted_buckets.ts";
import { coverResponse, takeS3Share } from "../http/http_shares.ts";
import type { RawRequest, S3Handler } from "../http/raw_request.ts";
import { causedBy } from "../http/request_end.ts";
import { hostCheckedHeader, hostCheckedSeal, isServedHost, isSigned } from "../http/s3_routing.ts";
import { adminTokens } from "../http/auth.ts";
import { restrictS3Caching } from "../http/caching.ts";
import { corsHeaders, preflight } from "./cors.ts";
import { answerForm, isForm } from "./forms.ts";
import { guarded, runIfAllowed } from "./permission.ts";
import { asS3Error, errorAnswer } from "./s3_answers.ts";
import { S3Error } from "./s3_error.ts";
import { type Place, placeOf, withQueryHeaders } from "./s3_place.ts";
import type { S3Ports, SignerPorts, UncheckedRequest } from "./s3_request.ts";
import { headerOf, queryOf, type SigningKeys } from "./signature.ts";
import { signerOf } from "./signer.ts";
import { answerSite } from "./website.ts";

export interface S3FaceOptions extends SignerPorts, Omit<S3Ports, "guardedFor" | "noteUse"> {
  readonly wanted?: WantedBuckets;
  /** The pool's lineage, once the node has a roster. */
  readonly lineage?: () => string | undefined;
}

type FacePorts = S3FaceOptions & S3Ports & { readonly signingKeys: SigningKeys };

/** The scopes and secrets of about a thousand clients. */
const signingCharactersMax = 100_000;

/** The face over a pool. */
export function createS3Face(options: S3FaceOptions): S3Handler {
  const ports: FacePorts = {
    ...options,
    guardedFor: perCaller((caller): S3Ports => guarded(ports, caller)),
    noteUse: (id) => options.accounts.noteUse(id),
    signingKeys: new RecentMap(signingCharactersMax),
  };
  return async (request) => {
    const requestId = crypto.randomUUID();
    const resource = request.target.split("?", 1)[0] ?? "";
    let settings: BucketSettings = {};
    let lineage: string | undefined;
    let response: Response;
    try {
      // If that fails, other buckets still work, and the loop that tries again reports the error.
      if (ports.wanted?.left()) await ports.wanted.create().catch(() => undefined);
      const place = await placeOf(request, ports);
      if (place.key === "") lineage = ports.lineage?.();
      if (isBucketName(place.bucket)) settings = await knownSettings(ports.own, place.bucket);
      response = request.method === "OPTIONS"
        ? preflight(request, settings)
        : coverResponse(await answer(request, { place, settings, ports }), request);
    } catch (thrown) {
      response = causedBy(errorAnswer(asS3Error(thrown), { resource, requestId }), thrown);
    }
    response.headers.set("x-amz-request-id", requestId);
    for (const [name, value] of corsHeaders(request, settings)) response.headers.set(name, value);
    const authorization = headerOf(request, "authorization");
    if (isSigned(request.target, authorization)) {
      restrictS3Caching(response.headers, { isPresigned: authorization === undefined });
      if (lineage !== undefined) response.headers.set(poolMarkHeader, poolMarkOf(lineage));
    }
    return response;
  };
}

async function answer(
  raw: RawRequest,
  { place, settings, ports }: {
    readonly place: Place;
    readonly settings: BucketSettings;
    readonly ports: FacePorts;
  },
): Promise<Response> {
  const { bucket, key, hosted } = place;
  const query = new Map(queryOf(raw.target));
  const request: UncheckedRequest = { ...withQueryHeaders(raw), bucket, key, query, settings };
  const name = () => key === "" ? undefined : `${bucket}/${key}`;
  if (raw.share) raw.share.subject = { caller: undefined, name };
  if (hosted !== "site" && isSigned(raw.target, headerOf(raw, "authorization"))) {
    const signer = await signerOf(raw, { place, ports });
    if (raw.share) raw.share.subject = { caller: signer.caller, name };
    const waiting = takeS3Share(raw, requesterOf(signer.caller));
    if (waiting !== undefined) await waiting;
    return await runIfAllowed(request, { signer, ports });
  }
  await takeS3Share(raw, strangerAt(raw.peer ?? "", bucket));
  // A form has its signature in its body, and may be sent to any name of this node.
  if (hosted !== "site" && isForm(request)) {
    return await answerForm(request, { ports, checkStranger: () => checkStranger(raw, ports) });
  }
  checkStranger(raw, ports);
  if (hosted === "site") return await answerSite(request, ports);
  return await runIfAllowed(request, { signer: undefined, ports });
}

function checkStranger(request: RawRequest, { hosts, isInStep }: FacePorts): void {
  const seal = headerOf(request, hostCheckedHeader) ?? "";
  const isChecked = isServedHost(headerOf(request, "host"), hosts) ||
    adminTokens(hosts).some((token) => isSame(seal, hostCheckedSeal({ token })));
  if (!isChecked) {
    throw new S3Error("AccessDenied", "Cannot serve this host: allow it with --allow-host");
  }
  if (isInStep()) return;
  throw new SkyringError(
    "not_ready",
    "Cannot serve the request yet: this node is still synchronizing bucket policies; try again",
  );
}
