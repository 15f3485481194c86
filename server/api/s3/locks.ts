// The operations of object lock: on a bucket, and on the retention and legal hold of a version.
// What they may change is decided by the pool (shared/files/object_lock.ts).

import { managesBuckets } from "../../../shared/access/people/rights.ts";
import type { DefaultRetention } from "../../../shared/files/buckets/versioning.ts";
import { type VersionLock } from "../../../shared/files/file_record.ts";
import { isoTime } from "../../../shared/base/times.ts";
import { knownSettings } from "../../engine/files/buckets/settings.ts";
import type { FileInfo } from "../../engine/files/read_results.ts";
import { childrenOf, type Element, element, text, textOf } from "../http/xml.ts";
import { requireBucket } from "./buckets.ts";
import {
  bypassesGovernance,
  bypassHeader,
  futureDate,
  openVersion,
  orNoVersion,
  versionPlaceOf,
} from "./object_versions.ts";
import type { Operation } from "./operation.ts";
import { documentIn } from "./request_body.ts";
import { emptyAnswer, xmlAnswer } from "./s3_answers.ts";
import { S3Error } from "./s3_error.ts";
import { callerOf, nameOf, type S3Ports, type S3Request } from "./s3_request.ts";
import { changeVersioning } from "./versions.ts";
import { retentionModes } from "../../../shared/files/version_values.ts";

const bucket = { on: "bucket", when: ["object-lock"] } as const;
const retention = { on: "object", when: ["retention"], query: ["versionId"] } as const;
const hold = { on: "object", when: ["legal-hold"], query: ["versionId"] } as const;
const get = { method: "GET", right: "read" } as const;

/** The operations on locks. */
export const lockOperations: readonly Operation[] = [
  { name: "GetObjectLockConfiguration", ...bucket, ...get, run: getLock },
  { name: "PutObjectLockConfiguration", ...bucket, method: "PUT", right: "admin", run: putLock },
  { name: "GetObjectRetention", ...retention, ...get, run: getRetention },
  {
    name: "PutObjectRetention",
    ...retention,
    method: "PUT",
    headers: [bypassHeader],
    right: "write",
    run: putRetention,
  },
  { name: "GetObjectLegalHold", ...hold, ...get, run: getHold },
  { name: "PutObjectLegalHold", ...hold, method: "PUT", right: "write", run: putHold },
];

async function getLock({ bucket }: S3Request, ports: S3Ports): Promise<Response> {
  await requireBucket(bucket, ports);
  const { lock } = await knownSettings(ports.own, bucket);
  if (lock === undefined) {
    throw new S3Error(
      "ObjectLockConfigurationNotFoundError",
      "Object lock is not enabled for this bucket",
    );
  }
  const { mode, days, years } = lock.retention ?? {};
  const usual = element(
    "DefaultRetention",
    text("Mode", mode),
    text("Days", days),
    text("Years", years),
  );
  const rule = mode === undefined ? "" : element("Rule", usual);
  return xmlAnswer("ObjectLockConfiguration", text("ObjectLockEnabled", "Enabled") + rule);
}

async function putLock(request: S3Request, ports: S3Ports): Promise<Response> {
  const root = await documentIn(request);
  if (root.name !== "ObjectLockConfiguration" || textOf(root, "ObjectLockEnabled") !== "Enabled") {
    throw malformed("ObjectLockEnabled must be Enabled, because object lock cannot be disabled");
  }
  const [rule] = childrenOf(root, "Rule");
  const lock = rule === undefined ? {} : { retention: defaultIn(rule) };
  await changeVersioning(request, { ports, change: { lock } });
  return emptyAnswer(200);
}

function defaultIn(rule: Element): DefaultRetention {
  const [usual = rule] = childrenOf(rule, "DefaultRetention");
  const [days, years] = [textOf(usual, "Days"), textOf(usual, "Years")];
  if ((days === undefined) === (years === undefined)) throw malformed("expected Days or Years");
  const [mode, count] = [modeIn(usual), Number(days ?? years)];
  if (!Number.isSafeInteger(count) || count < 1) {
    throw new S3Error(
      "InvalidRetentionPeriod",
      "Cannot use this retention period: Days or Years must be 1 or more",
    );
  }
  return days === undefined ? { mode, years: count } : { mode, days: count };
}

async function getRetention(request: S3Request, ports: S3Ports): Promise<Response> {
  const { retention } = await lockedFile(request, ports);
  if (retention === undefined) throw unlocked("retention");
  const until = isoTime(retention.until);
  return xmlAnswer("Retention", text("Mode", retention.mode) + text("RetainUntilDate", until));
}

/** An empty document removes the retention. */
async function putRetention(request: S3Request, ports: S3Ports): Promise<Response> {
  const root = await documentIn(request);
  const date = textOf(root, "RetainUntilDate");
  if (root.name !== "Retention" || (date === undefined && textOf(root, "Mode"))) {
    throw malformed("expected a Retention with Mode and RetainUntilDate");
  }
  const retention = date === undefined
    ? undefined
    : { mode: modeIn(root), until: futureDate(date, ports.now()) };
  return await setLock(request, { ports, lock: { retention } });
}

async function getHold(request: S3Request, ports: S3Ports): Promise<Response> {
  const { legalHold } = await lockedFile(request, ports);
  if (legalHold === undefined) throw unlocked("legal hold");
  return xmlAnswer("LegalHold", text("Status", legalHold ? "ON" : "OFF"));
}

async function putHold(request: S3Request, ports: S3Ports): Promise<Response> {
  const root = await documentIn(request);
  const status = textOf(root, "Status");
  if (root.name !== "LegalHold" || (status !== "ON" && status !== "OFF")) {
    throw malformed("expected a LegalHold whose Status is ON or OFF");
  }
  // Otherwise a hold would not protect against a stolen key of the program that writes.
  if (status === "OFF" && !managesBuckets(request.caller)) {
    throw new S3Error("AccessDenied", "Cannot release a legal hold: an admin key is required");
  }
  return await setLock(request, { ports, lock: { legalHold: status === "ON" } });
}

async function setLock(
  request: S3Request,
  { ports, lock }: { readonly ports: S3Ports; readonly lock: VersionLock },
): Promise<Response> {
  const place = versionPlaceOf(request);
  await requireBucket(request.bucket, ports);
  const change = ports.pool.kept.setLock(nameOf(place), {
    ...callerOf(request),
    versionId: place.versionId,
    lock,
    bypassesGovernance: bypassesGovernance(request),
  });
  await orNoVersion(change, { place, ports });
  return emptyAnswer(200);
}

async function lockedFile(request: S3Request, ports: S3Ports): Promise<FileInfo> {
  const { info } = await openVersion(versionPlaceOf(request), ports);
  if ((await knownSettings(ports.own, request.bucket)).lock !== undefined) return info;
  // Clients know a bucket without object lock by these words.
  throw new S3Error("InvalidRequest", "Bucket is missing ObjectLockConfiguration");
}

function modeIn(parent: Element): DefaultRetention["mode"] {
  const mode = retentionModes.find((one) => one === textOf(parent, "Mode"));
  if (mode === undefined) throw malformed("Mode must be GOVERNANCE or COMPLIANCE");
  return mode;
}

function unlocked(what: string): S3Error {
  return new S3Error("NoSuchObjectLockConfiguration", `This version has no ${what}`);
}

function malformed(why: string): S3Error {
  return new S3Error("MalformedXML", `Cannot use this lock: ${why}`);
}
