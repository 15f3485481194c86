// Lines for a terminal, with which common programs use a new access key.

import { folderOfGrant } from "../access/people/key_grants.ts";
import type { Grant } from "../access/people/rights.ts";
import { shellWord } from "../base/shell.ts";

/** A key that was made just now. */
export interface NewKey {
  readonly endpoint: string;
  readonly id: string;
  readonly secret: string;
  /** A bucket, or a folder in one; null if the key opens all buckets. */
  readonly bucket: string | null;
}

/**
 * The first line sets the key, and each other one runs a program. Any region will do, but for those
 * of Amazon `aws s3 presign` may use the old signatures, which Skyring refuses. @throws never
 */
export function linesToPaste({ endpoint, id, secret, bucket }: NewKey): readonly string[] {
  const [place, url] = [shellWord(bucket ?? "BUCKET"), shellWord(endpoint)];
  return [
    `export AWS_ACCESS_KEY_ID=${shellWord(id)} AWS_SECRET_ACCESS_KEY=${shellWord(secret)} ` +
    "AWS_DEFAULT_REGION=skyring",
    `aws --endpoint-url ${url} s3 ls`,
    `restic -r s3:${url}/${place}/restic init`,
    `rclone --s3-provider Other --s3-endpoint ${url} --s3-env-auth sync DIR :s3:${place}/DIR`,
  ];
}

/** The first bucket or folder that a key names, for these lines; null if it names none. */
export function placeToShow(grants: readonly Grant[]): string | null {
  const folder = grants.map(folderOfGrant).find((one) => one !== "");
  return folder?.slice(0, -1) ?? null;
}
