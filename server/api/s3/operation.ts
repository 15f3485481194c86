// An operation of S3 as a row: how a request asks for it, what it knows, and who may do it.
// A request that has a name which its operation does not know gets 501. Otherwise an operation that
// S3 adds later would run as a plain PUT or DELETE, and destroy the object.

import type { PolicyAction } from "../../../shared/files/buckets/policy.ts";
import type { S3Ports, S3Request } from "./s3_request.ts";

export interface Operation {
  /** As in the API reference of S3. */
  readonly name: string;
  readonly method: "GET" | "HEAD" | "PUT" | "POST" | "DELETE";
  readonly on: "service" | "bucket" | "object";
  /** Names of the query, or `x-amz-*` headers, that a request must have. The longest list wins. */
  readonly when?: readonly string[];
  /** The other names of the query that it knows. */
  readonly query?: readonly string[];
  /** The other `x-amz-*` headers that it knows. A last `*` stands for any rest. */
  readonly headers?: readonly string[];
  /** What a key needs. */
  readonly right: "read" | "write" | "admin";
  /** The action by which a bucket's policy opens it to everybody. Without one, no policy does. */
  readonly action?: PolicyAction;
  /** Its work may take minutes without a byte on the wire (slow_answer.ts). */
  readonly mayBeSlow?: boolean;
  readonly run: (request: S3Request, ports: S3Ports) => Promise<Response>;
}

/** The target and permissions of every operation that writes an object or one of its parts. */
export const objectWrite = { on: "object", action: "PutObject", right: "write" } as const;

/** What clients say at the start of an upload in parts. Some repeat it with each later request. */
export const repeatedHeaders: readonly string[] = [
  "x-amz-grant-*",
  "x-amz-tagging",
  "x-amz-metadata-directive",
];

/** Headers of answers. Programs that change metadata send back what HEAD has told them. */
const echoedHeaders = [
  "x-amz-request-id",
  "x-amz-version-id",
  "x-amz-expiration",
  "x-amz-tagging-count",
];

/** The headers that describe a new object. */
export const newObjectHeaders: readonly string[] = [
  ...repeatedHeaders,
  ...echoedHeaders,
  "x-amz-website-redirect-location",
  "x-amz-object-lock-mode",
  "x-amz-object-lock-retain-until-date",
  "x-amz-object-lock-legal-hold",
];

/** The conditions on the source of a copy. */
export const sourceHeaders: readonly string[] = [
  "x-amz-copy-source-if-match",
  "x-amz-copy-source-if-none-match",
  "x-amz-copy-source-if-modified-since",
  "x-amz-copy-source-if-unmodified-since",
  "x-amz-source-expected-bucket-owner",
];
