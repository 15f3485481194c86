// The three operations that most settings of a bucket have: get, put and delete.

import type { BucketSettings } from "../../../shared/files/buckets/bucket_settings.ts";
import { changeSettings, type SettingsEdit } from "../../engine/files/buckets/settings.ts";
import { requireBucket } from "./buckets.ts";
import type { Operation } from "./operation.ts";
import { emptyAnswer } from "./s3_answers.ts";
import { type S3Code, S3Error } from "./s3_error.ts";
import type { S3Ports, S3Request } from "./s3_request.ts";

/** How one field of the settings looks in S3. */
export interface SettingForm<Field extends keyof BucketSettings> {
  /** The names of its operations, without Get, Put and Delete. */
  readonly name: string;
  readonly query: string;
  readonly field: Field;
  /** What a change needs. */
  readonly right: Operation["right"];
  /** The error of a bucket without it. */
  readonly absent: S3Code;
  readonly headers?: readonly string[];
  /** Other names that the query of a get may have. */
  readonly getQuery?: readonly string[];
  /** The status after a put. Default: 200. */
  readonly status?: number;
  readonly read: (request: S3Request) => Promise<BucketSettings[Field]>;
  readonly show: (value: NonNullable<BucketSettings[Field]>) => Response;
}

/** The operations of a setting. */
export function settingOperations<Field extends keyof BucketSettings>(
  form: SettingForm<Field>,
): Operation[] {
  const { name, query, field, right, headers = [], getQuery = [] } = form;
  const get: Operation["run"] = async ({ bucket, settings }, ports) => {
    await requireBucket(bucket, ports);
    const value = settings[field];
    if (value !== undefined) return form.show(value);
    throw new S3Error(form.absent, `This bucket has no ${query}`, { BucketName: bucket });
  };
  const put: Operation["run"] = async (request, ports) => {
    const value = await form.read(request);
    await editBucket(request, { ports, edit: () => ({ [field]: value }) });
    return emptyAnswer(form.status ?? 200);
  };
  const remove: Operation["run"] = async (request, ports) => {
    await editBucket(request, { ports, edit: () => ({ [field]: undefined }) });
    return emptyAnswer(204);
  };
  const all = { on: "bucket", when: [query] } as const;
  return [
    { name: `Get${name}`, method: "GET", ...all, query: getQuery, right: "read", run: get },
    { name: `Put${name}`, method: "PUT", ...all, headers, right, run: put },
    { name: `Delete${name}`, method: "DELETE", ...all, right, run: remove },
  ];
}

/** Changes the settings of the bucket of a request. @throws {S3Error} NoSuchBucket */
export async function editBucket(
  { bucket }: S3Request,
  { ports, edit }: { readonly ports: S3Ports; readonly edit: SettingsEdit },
): Promise<void> {
  await requireBucket(bucket, ports);
  await changeSettings(ports, { bucket, edit });
}
