// `import URL`: moves buckets in from another S3 store, such as MinIO or Garage. It writes through
// the pool's own S3 API, with a key that lives for this run. No failure of one bucket stops the
// others, and every run ends with the list of what did not come along.

import { accessKeyApi } from "../../../shared/api/endpoints/access_key_endpoints.ts";
import { bucketApi } from "../../../shared/api/endpoints/bucket_endpoints.ts";
import { counted } from "../../../shared/base/words.ts";
import { formatSize } from "../../../shared/base/units.ts";
import { callApi } from "../../../web/client/api_call.ts";
import { CliFailure, exitCodes, misuse } from "../../command/cli_failure.ts";
import type { Command } from "../../command/command.ts";
import { attempt, type BucketImport, type BucketReport, needing } from "./bucket_import.ts";
import { bucketsOf } from "./bucket_lists.ts";
import { importObjects } from "./import_objects.ts";
import { importSettings, prepareBucket } from "./import_settings.ts";
import { S3Store } from "../s3/s3_store.ts";
import type { S3Login } from "../s3/signed_headers.ts";
import { storeLoginOf, storeUrlOf } from "../s3/store_login.ts";
import type { ImportFlags } from "./import_flags.ts";

/** The key is revoked at the end. This is for a run that is killed. */
const keyMs = 30 * 86_400_000;

/** Runs `import URL`. @throws {CliFailure} when something was not taken over */
export async function importStore(
  command: Command<ImportFlags>,
  [address]: [string],
): Promise<void> {
  const { args: { flags }, client, terminal, signal } = command;
  const { login, bucket } = sourceOf(command, address);
  const source = new S3Store(login, signal);
  const buckets = bucket === "" ? await allBuckets(source) : [bucket];
  const { lockMsMax = Infinity } = await callApi(client, bucketApi.listBuckets);
  const wish = { rights: "admin", expires: await client.now() + keyMs } as const;
  const { id, secret } = await callApi(client, accessKeyApi.createAccessKey, { json: wish });
  const target = new S3Store({ id, secret, origin: client.url, region: "us-east-1" }, signal);
  const isDry = flags.has("dry-run");
  const reports: BucketReport[] = [];
  try {
    for (const bucket of buckets) {
      const counts = { versions: 0, bytes: 0, present: 0, expired: 0 };
      const report: BucketReport = { bucket, ...counts, failed: new Set(), notes: new Set() };
      reports.push(report);
      const run = { command, source, target, bucket, isDry, lockMsMax, report };
      await attempt(run, { name: `bucket ${bucket}`, work: () => importBucket(run) });
      if (!terminal.quiet) terminal.say(summaryOf(run));
    }
  } finally {
    printLosses(command, reports);
    await callApi(client, accessKeyApi.revokeAccessKey, { params: { id } });
  }
  const failures = reports.reduce((sum, { failed }) => sum + failed.size, 0);
  if (failures === 0) return;
  const text = `Cannot import ${counted(failures, "item")}: see above`;
  throw new CliFailure(exitCodes.failed, text);
}

function sourceOf(
  command: Command<ImportFlags>,
  address: string,
): { readonly login: S3Login; readonly bucket: string } {
  const url = storeUrlOf(address);
  const [, bucket] = /^\/([^/]*)\/?$/.exec(url?.pathname ?? "") ?? [];
  if (url === undefined || bucket === undefined) {
    throw misuse("Cannot use this URL: write http://HOST:PORT, or http://HOST:PORT/BUCKET");
  }
  return { login: storeLoginOf(command, url), bucket };
}

function allBuckets(source: S3Store): Promise<string[]> {
  return needing("s3:ListAllMyBuckets: specify one bucket in the URL", bucketsOf(source));
}

async function importBucket(run: BucketImport): Promise<void> {
  const facts = await prepareBucket(run);
  await importObjects({ ...run, ...facts });
  await importSettings({ ...run, ...facts });
}

function summaryOf({ bucket, isDry, report }: BucketImport): string {
  const { versions, bytes, present, expired, failed } = report;
  return [
    `${bucket}: ${isDry ? "would import" : "imported"} ${counted(versions, "version")}, ` +
    formatSize(bytes),
    present > 0 && `${present} ${present === 1 ? "was" : "were"} there already`,
    expired > 0 && `${expired} ${expired === 1 ? "has" : "have"} expired here`,
    failed.size > 0 && `${counted(failed.size, "item")} left out`,
  ].filter(Boolean).join("; ");
}

function printLosses({ terminal }: Command, reports: readonly BucketReport[]): void {
  const items = reports.map((report) => ({
    ...report,
    failed: [...report.failed].sort(),
    notes: [...report.notes].sort(),
  }));
  for (const line of new Set(items.flatMap(({ notes }) => notes))) terminal.remark(`note: ${line}`);
  for (const line of items.flatMap(({ failed }) => failed)) terminal.warn(`not imported: ${line}`);
  terminal.give({ items });
}
