// The policy of a bucket: what everybody may do there without a key.

/** What a policy can allow. */
export type PolicyAction =
  | "GetObject"
  | "PutObject"
  | "DeleteObject"
  | "ListBucket"
  | "GetBucketLocation"
  | "ListBucketMultipartUploads"
  | "ListMultipartUploadParts"
  | "AbortMultipartUpload"
  | "GetObjectTagging"
  | "PutObjectTagging"
  | "DeleteObjectTagging";
