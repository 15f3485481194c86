// What a store's refusal means. Providers use different statuses and codes for the same cause, and
// 403 AccessDenied for almost anything, so one table tells the causes apart.

import { hasCode, SkyringError } from "../../../shared/base/errors.ts";

/** A store's answer to a request that failed. */
export interface Refusal {
  readonly origin: string;
  /** The header Server. */
  readonly server?: string | undefined;
  readonly status: number;
  readonly code: string | undefined;
  readonly message: string | undefined;
  /** The store's clock minus this computer's, in ms; NaN if the answer has no date. */
  readonly skewMs: number;
  /** Whether the request was about a bucket, and not about an object. */
  readonly isOfBucket: boolean;
  /** The action that a policy must allow for the request, such as s3:PutObject. */
  readonly permission: string;
}

/** Signatures are accepted for this long. */
const skewMsMax = 15 * 60_000;

/**
 * The first row that matches "STATUS CODE: MESSAGE" gives the cause. Each pattern is followed by
 * the providers that need it.
 */
const causes = {
  full: [
    /^507|^\d+ \w*(Quota|StorageFull|InsufficientStorage)/, // Skyring, MinIO, Ceph
    /storage cap exceeded|^\d+ (storage_)?cap_exceeded/i, // Backblaze B2
    /quota is reached/i, // Garage
  ],
  capped: [/cap.exceeded/i], // Backblaze B2, for downloads and transactions
  archived: [/^\d+ InvalidObjectState/], // Amazon, and stores that imitate its Glacier
  locked: [
    /protected by object lock/i, // Amazon
    /WORM protected/, // MinIO
    /^\d+ (ObjectLocked|RetentionPolicyNotMet|ObjectUnderActiveHold)/, // Cloudflare R2, Google
  ],
  clock: [
    /^\d+ RequestTimeTooSkewed/, // Amazon, Cloudflare R2, Google, MinIO, Skyring
    /Timestamp .* is (too far )?in the (future|past)/i, // Backblaze B2
    /Date is too old/, // Garage
  ],
  token: [/^\d+ (ExpiredToken|InvalidToken|TokenRefreshRequired)/], // Amazon, MinIO
  account: [/^\d+ (AllAccessDisabled|\w*AccountProblem|NotEntitled)/], // Amazon, Google, R2
  credentials: [
    /^\d+ (InvalidAccessKeyId|SignatureDoesNotMatch|InvalidSecurity)|^401/,
    /No such key: GK|Invalid signature/, // Garage
  ],
  denied: [/^403/],
  unsupported: [/^(405|501)|^\d+ NotImplemented/],
  busy: [/^(408|429|50[0234]|52\d|530)|^\d+ (RequestTimeout|OperationAborted|SlowDown)/],
} as const;

/** Why a store refused a request. */
export type RefusalCause = keyof typeof causes | "bucket_in_host" | "other";

const advice: Readonly<Partial<Record<RefusalCause, string>>> = {
  capped: "Raise the account's daily cap, or wait until it is reset",
  archived: "The object is in an archive storage class such as Glacier. Restore it in the " +
    "provider's console, and remove the lifecycle rule that archived it",
  clock: "This computer's clock differs from the store's; correct whichever is wrong",
  token:
    "The temporary credentials have expired or are incomplete; save new ones in the --secret-file",
  account: "The provider has disabled the account or the bucket; check its billing page",
  credentials: "Check the access key and its secret, and that the key is still active",
  bucket_in_host: "The host name already selects a bucket. Remove the bucket from the host, and " +
    "write https://HOST/BUCKET/PREFIX",
};

const seaweedAdvice =
  "SeaweedFS returns this when a bucket is over its quota or has no free volume; see its log";

/** A `conflict` whose data has the store's `code`, the `answered` status, and the `cause`. */
export function refusalError(refusal: Refusal): SkyringError {
  const { origin, status, code = `status ${status}`, message, permission } = refusal;
  const cause = causeIn(refusal);
  const denied = `The access key lacks the permission ${permission}, or is not for this bucket`;
  const mayBeFull = status === 500 && /SeaweedFS/.test(refusal.server ?? "");
  const next = cause === "denied" ? denied : mayBeFull ? seaweedAdvice : advice[cause];
  const said = `${origin} answered ${code}${message ? `: ${message.replace(/\.$/, "")}` : ""}`;
  return new SkyringError("conflict", next === undefined ? said : `${said}. ${next}`, {
    data: { code, answered: status, cause },
    retriable: cause === "busy",
  });
}

/** Why a store refused a request; undefined for any other error. */
export function refusalCauseOf(error: unknown): RefusalCause | undefined {
  if (!(error instanceof SkyringError)) return undefined;
  return error.data["cause"] as RefusalCause | undefined ?? refusalCauseOf(error.cause);
}

/** The status with which a store refused a request; undefined for any other error. */
export function statusOf(error: unknown): number | undefined {
  const status = hasCode(error, "conflict") ? error.data["answered"] : undefined;
  return typeof status === "number" ? status : undefined;
}

function causeIn({ status, code = "", message = "", skewMs, isOfBucket }: Refusal): RefusalCause {
  // The store took the bucket's name in the path for the name of an object.
  if (isOfBucket && code === "NoSuchKey") return "bucket_in_host";
  const text = `${status} ${code}: ${message}`;
  const [cause = "other"] = Object.entries(causes)
    .find(([, patterns]) => patterns.some((pattern) => pattern.test(text))) ?? [];
  // The answer to HEAD has no code, and some stores blame the signature.
  const mayBeClock = cause === "credentials" || (cause === "denied" && code === "");
  return mayBeClock && Math.abs(skewMs) > skewMsMax ? "clock" : cause as RefusalCause;
}
