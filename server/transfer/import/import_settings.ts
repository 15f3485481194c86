// The settings of a bucket in an import. They go to the pool as the documents that they are,
// without the parts that it cannot take (portable_settings.ts).

import { bucketApi } from "../../../shared/api/endpoints/bucket_endpoints.ts";
import { hasCode, SkyringError } from "../../../shared/base/errors.ts";
import type { LifecycleRule } from "../../../shared/files/buckets/lifecycle.ts";
import { lengthOf } from "../../../shared/files/buckets/versioning.ts";
import { isNewBucketName, newBucketRule } from "../../../shared/names/bucket_name.ts";
import { callApi } from "../../../web/client/api_call.ts";
import { childrenOf, element, parseXml, text, textOf } from "../../api/http/xml.ts";
import { allUsers } from "../../api/s3/object_acls.ts";
import { attempt, type BucketImport, ifThere, lose, needing } from "./bucket_import.ts";
import { expiryRefusal, rulesIn } from "./expiry_check.ts";
import { type Setting, settings } from "./portable_settings.ts";
import { statusOf } from "../s3/store_errors.ts";
import { shellWord } from "../../../shared/base/shell.ts";

/** Garage sends no `Server` header, but its key IDs have a fixed form. */
const garageKeyId = /^GK[0-9a-f]{24}$/;

/** What the copy of the objects must know of a bucket. */
export interface BucketFacts {
  readonly isMinio: boolean;
  /** Whether the old store keeps versions, and they are wanted. */
  readonly withVersions: boolean;
  readonly hasLock: boolean;
  /** The lifecycle rules that the pool has from an earlier run. */
  readonly rules: readonly LifecycleRule[];
}

/** Creates the bucket with its versioning and lock. @throws if its objects cannot be copied */
export async function prepareBucket(run: BucketImport): Promise<BucketFacts> {
  const { source, target, bucket, isDry, report, command: { args } } = run;
  const first = source.download({ bucket, query: { "list-type": "2", "max-keys": "1" } });
  const { headers, close } = await needing("s3:ListBucket", first);
  close();
  const versioning = await documentOf(run, { query: "versioning", right: "GetBucketVersioning" })
    .catch((error) => {
      // Older versions cannot be added below the present ones later, so the user must choose that.
      if (!hasCode(error, "forbidden")) throw error;
      if (args.flags.has("latest")) return void lose(run, `versioning of ${bucket}`, error);
      throw new SkyringError("forbidden", `${error.message}; --latest copies without versions`);
    });
  const root = parseXml(versioning ?? "");
  const status = root && textOf(root, "Status");
  if (/<Exclude(dPrefixes|Folders>true)/.test(versioning ?? "")) {
    report.notes.add(
      `${bucket}: the pool keeps versions of all objects, even those excluded in the source`,
    );
  }
  const lock = status === "Enabled" ? await lockOf(run) : undefined;
  if (!isNewBucketName(bucket) && await inPool(run, "location") === undefined) {
    throw new SkyringError("bad_name", `the name of a new bucket must have ${newBucketRule}`);
  }
  if (!isDry) await target.text({ method: "PUT", bucket });
  // Versioning and lock come before the objects, which would replace each other or lose locks.
  const body = element("VersioningConfiguration", text("Status", status));
  if (status) await putSetting(run, { query: "versioning", body });
  if (lock !== undefined) await putSetting(run, { query: "object-lock", body: lock });
  return {
    isMinio: /^minio/i.test(String(headers["server"])),
    withVersions: Boolean(status) && !args.flags.has("latest"),
    hasLock: lock !== undefined,
    rules: rulesIn(await inPool(run, "lifecycle")),
  };
}

/** The object lock that the pool can take. Without the right to read it, the objects still come. */
async function lockOf(run: BucketImport): Promise<string | undefined> {
  const name = `object lock of ${run.bucket}`;
  const right = "GetBucketObjectLockConfiguration";
  const document = await documentOf(run, { query: "object-lock", right }).catch((error) => {
    if (!hasCode(error, "forbidden")) throw error;
    lose(run, name, error);
  });
  const root = parseXml(document ?? "");
  if (root === undefined || textOf(root, "ObjectLockEnabled") !== "Enabled") return undefined;
  const [usual = root] = childrenOf(childrenOf(root, "Rule")[0], "DefaultRetention");
  const [days = 0, years = 0] = ["Days", "Years"].map((unit) => Number(textOf(usual, unit) ?? 0));
  if (lengthOf({ mode: "GOVERNANCE", days, years }) <= run.lockMsMax) return document ?? undefined;
  lose(run, name, "its default retention is longer than the pool's --lock-max");
  return element("ObjectLockConfiguration", text("ObjectLockEnabled", "Enabled"));
}

/** The documents of the old store by their queries. One that could not be read is `null`. */
type Documents = ReadonlyMap<string, string | null | undefined>;

/** Copies the other settings, and reports those that the pool has not. */
export async function importSettings(run: BucketImport & BucketFacts): Promise<void> {
  const { bucket } = run;
  const documents = new Map<string, string | null | undefined>();
  for (const setting of settings) {
    documents.set(setting.query, null);
    const work = async () => documents.set(setting.query, await readSetting(run, setting));
    await attempt(run, { name: `${setting.query} of ${bucket}`, work });
  }
  for (const setting of settings) {
    const work = () => importSetting(run, { setting, documents });
    await attempt(run, { name: `${setting.query} of ${bucket}`, work });
  }
  if (run.isMinio) await attempt(run, { name: `quota of ${bucket}`, work: () => checkQuota(run) });
  // Garage shows quotas only through its admin API, which needs another address and a token.
  if (!run.isMinio && garageKeyId.test(run.source.keyId)) {
    const how = `garage bucket info ${shellWord(bucket)}`;
    run.report.notes.add(`quota of ${bucket} was not checked: to see it, run \`${how}\``);
  }
  await attempt(run, { name: `unfinished uploads of ${bucket}`, work: () => checkUploads(run) });
}

/** Most unfinished uploads were abandoned long ago, so they do not fail the import. */
async function checkUploads(run: BucketImport & BucketFacts): Promise<void> {
  const { source, bucket, isMinio, report: { notes } } = run;
  // MinIO lists the uploads of all its buckets.
  const name = `unfinished uploads ${isMinio ? "on the server" : `of ${bucket}`}`;
  const asked = source.text({ bucket, query: { "uploads": "", "max-uploads": "1" } });
  const list = await ifThere(needing("s3:ListBucketMultipartUploads", asked)).catch((error) => {
    if (!hasCode(error, "forbidden")) throw error;
    notes.add(`${name} were not checked: ${error.message}`);
  });
  const [upload] = childrenOf(parseXml(list ?? ""), "Upload");
  if (upload) notes.add(`${name} are not imported, such as ${textOf(upload, "Key")}`);
}

async function readSetting(
  run: BucketImport,
  setting: Setting,
): Promise<string | null | undefined> {
  try {
    return await documentOf(run, setting);
  } catch (error) {
    if (setting.isRare && statusOf(error) === 400) return undefined;
    if (!setting.isRare || !hasCode(error, "forbidden")) throw error;
    run.report.notes.add(`${setting.query} of ${run.bucket} was not checked: ${error.message}`);
    return null;
  }
}

async function importSetting(
  run: BucketImport & BucketFacts,
  { setting, documents }: { readonly setting: Setting; readonly documents: Documents },
): Promise<void> {
  const { query, isRare, removal, portable } = setting;
  const { bucket, report: { notes } } = run;
  const [name, document] = [`${query} of ${bucket}`, documents.get(query)];
  if (document === null) return;
  const body = document && portable(document, {
    bucket,
    lose: (why) => lose(run, name, why),
    note: (line) => notes.add(`${name}: ${line}`),
  });
  const loss = query === "lifecycle" && body && await expiryRefusal(run, body);
  if (loss) return lose(run, name, loss);
  const restriction = body && restrictionOn(query, { documents, isMinio: run.isMinio });
  if (restriction) lose(run, name, restriction);
  else if (body) return await putSetting(run, { query, body });
  if (isRare && removal === undefined) return;
  const present = await inPool(run, query);
  const stays = query === "acl" ? present?.includes(allUsers) : present !== undefined;
  // Garage serves a website without a policy. Here that would also open the bucket to S3 requests.
  if (query === "policy" && !document && documents.get("website")) {
    const why = `it stays private until you run: skyring bucket ${
      shellWord(bucket)
    } --public download`;
    if (stays) {
      notes.add(
        `${name}: not set in the source, but set in the pool, which makes the website public`,
      );
    } else lose(run, `website of ${bucket}`, why);
  } else if (stays && removal !== undefined) {
    const how = removal.replace("NAME", () => shellWord(bucket));
    lose(run, name, `it is set in the pool, but not in the source; to remove it, run \`${how}\``);
  } else if (stays) notes.add(`${name}: it is set in the pool, but not in the source`);
}

/** Why a policy or an ACL would open more here than in the old store, or is refused here. */
function restrictionOn(
  query: string,
  { documents, isMinio }: { readonly documents: Documents; readonly isMinio: boolean },
): string | undefined {
  if (query !== "policy" && query !== "acl") return undefined;
  const [block, policy] = [documents.get("publicAccessBlock"), documents.get("policy")];
  if (block === null && !isMinio) {
    return "the public access block could not be read, and may restrict this access";
  }
  const blocking = query === "acl" ? /<BlockPublicAcls>true/i : /<BlockPublicPolicy>true/i;
  if (blocking.test(block ?? "")) return "the bucket blocks public access";
  const mayDeny = policy === null || /"Deny"/.test(policy ?? "");
  return query === "acl" && mayDeny
    ? "a Deny statement in the policy may restrict this access"
    : undefined;
}

/** A quota is left to the user: in the pool it could refuse the objects of the last run. */
async function checkQuota(run: BucketImport): Promise<void> {
  const { source, bucket, report, command: { client } } = run;
  const ask = { bucket: "minio", key: "admin/v3/get-bucket-quota", query: { bucket } };
  const answer = await source.text(ask).catch((error) => {
    if (statusOf(error) === undefined) throw error;
    const why = "the key lacks the permission admin:GetBucketQuota";
    if (statusOf(error) === 403) report.notes.add(`quota of ${bucket} was not checked: ${why}`);
    return "";
  });
  const [, bytes] = /"(?:size|quota)": *([1-9]\d*)/.exec(answer) ?? [];
  if (bytes === undefined) return;
  const view = await inPool(run, "location") &&
    await callApi(client, bucketApi.getBucket, { params: { bucket } });
  if (view && view.quota) return;
  lose(
    run,
    `quota of ${bucket}`,
    `after the final import, run: skyring bucket ${shellWord(bucket)} --quota ${bytes}`,
  );
}

/** A setting of the old store; undefined if the bucket or the store has none. */
async function documentOf(
  { source, bucket }: BucketImport,
  { query, right }: Pick<Setting, "query" | "right">,
): Promise<string | undefined> {
  const asked = source.text({ bucket, query: { [query]: "" } });
  const document = (await ifThere(needing(`s3:${right}`, asked)))?.trim();
  const root = parseXml(document ?? "");
  // A store that does not know a setting may answer with the list of the objects.
  return root?.children.length === 0 || root?.name === "ListBucketResult"
    ? undefined
    : document || undefined;
}

function inPool({ target, bucket }: BucketImport, query: string): Promise<string | undefined> {
  return ifThere(target.text({ bucket, query: { [query]: "" } }));
}

async function putSetting(
  { target, bucket, isDry }: BucketImport,
  { query, body }: { readonly query: string; readonly body: string },
): Promise<void> {
  if (!isDry) await target.text({ method: "PUT", bucket, query: { [query]: "" }, body });
}
