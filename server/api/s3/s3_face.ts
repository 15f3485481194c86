// The S3 face of a node: checks who asks, finds the operation, and turns every failure into an
// error of S3. A request's signature is its only authority.

import { randomBytes } from "node:crypto";
import { secretOf } from "../../engine/buckets/access_keys.ts";
import { type KeyPorts, liveRights } from "../../engine/buckets/made_keys.ts";
import type { Pool } from "../../engine/files/pool.ts";
import type { RawRequest, SignedHandler } from "../http/raw_request.ts";
import { causedBy } from "../http/request_end.ts";
import { operationOf } from "./operations.ts";
import { asS3Error, errorAnswer } from "./s3_answers.ts";
import { S3Error } from "./s3_error.ts";
import { pathOf, type S3Ports, type S3Request } from "./s3_request.ts";
import { checkSignature, checkTime, headerOf, queryOf, readClaim } from "./signature.ts";

export interface S3FaceOptions extends KeyPorts, Pick<S3Ports, "hasMajority"> {
  readonly pool: Pool;
}

/** The face over a pool. @throws never */
export function createS3Face(options: S3FaceOptions): SignedHandler {
  const ports: S3Ports = {
    pool: options.pool,
    own: options.own,
    now: options.now,
    hasMajority: options.hasMajority,
    held: { bytes: 0 },
  };
  return async (request) => {
    const requestId = randomBytes(8).toString("hex");
    const resource = request.target.split("?", 1)[0] ?? "";
    let response: Response;
    try {
      response = request.method === "OPTIONS"
        ? preflight(request)
        : await answer(request, { options, ports });
    } catch (thrown) {
      response = causedBy(errorAnswer(asS3Error(thrown), { resource, requestId }), thrown);
    }
    response.headers.set("x-amz-request-id", requestId);
    if (headerOf(request, "origin") !== undefined) {
      response.headers.set("access-control-allow-origin", "*");
      response.headers.set("access-control-expose-headers", "*");
    }
    return response;
  };
}

async function answer(
  request: RawRequest,
  { options, ports }: { readonly options: S3FaceOptions; readonly ports: S3Ports },
): Promise<Response> {
  const claim = readClaim(request);
  const rights = await liveRights(options, claim.id);
  if (rights === undefined) {
    throw new S3Error("InvalidAccessKeyId", "This access key is unknown, expired or revoked", {
      AWSAccessKeyId: claim.id,
    });
  }
  checkTime(claim, options.now());
  const secrets = options.poolKeys().map((key) => secretOf(claim.id, key));
  const seal = checkSignature(request, { claim, secrets });
  const full: S3Request = {
    ...request,
    ...pathOf(request.target),
    query: new Map(queryOf(request.target)),
    claim,
    seal,
    rights,
  };
  const operation = operationOf(full);
  const isOther = rights.bucket !== undefined && full.bucket !== "" &&
    rights.bucket !== full.bucket;
  const has = { read: true, write: rights.mayWrite, admin: rights.isAdmin === true };
  if (isOther || !has[operation.right]) {
    throw new S3Error("AccessDenied", "Cannot do this: the key has no right to it");
  }
  return await operation.run(full, ports);
}

/** A page's question whether it may ask. No cookie counts here, so any page may. */
function preflight(request: RawRequest): Response {
  return new Response(null, {
    status: 204,
    headers: {
      "access-control-allow-origin": "*",
      "access-control-allow-methods": "GET, HEAD, PUT, POST, DELETE",
      "access-control-allow-headers": headerOf(request, "access-control-request-headers") ?? "*",
      "access-control-max-age": "3600",
    },
  });
}
