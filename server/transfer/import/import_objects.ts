// Copies the objects of one bucket from another S3 store, each version with its id, date, ETag,
// headers, checksum, tags and lock. shared/files/buckets/import_plan.ts decides which ones.
//
// A failure that may pass ends its key, so that the next run goes on in the right order. A version
// that is damaged or gone is left out, and the later ones still come. Nothing is deleted.

import { Buffer } from "node:buffer";
import type * as v from "valibot";
import { fileApi } from "../../../shared/api/endpoints/file_endpoints.ts";
import { importedHeader, type importedShape } from "../../../shared/api/version_answers.ts";
import { hasCode, SkyringError } from "../../../shared/base/errors.ts";
import { allowed, checkOldName } from "../../../shared/base/name.ts";
import { planImport } from "../../../shared/files/buckets/import_plan.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import { requestFor } from "../../../web/client/api_call.ts";
import { bodyOf, type Content } from "../../../web/client/sent_body.ts";
import { summedBytes } from "../../api/s3/checked_body.ts";
import { isSumName } from "../../api/s3/checksums.ts";
import { isKept } from "../../api/s3/object_headers.ts";
import { keptSum, type ObjectSum } from "../../api/s3/object_sums.ts";
import { tagHeaders } from "../../api/s3/tag_sets.ts";
import { transferEach } from "../../command/command.ts";
import { type Progress, startProgress } from "../../command/progress.ts";
import { type BucketImport, ifThere, lose, needing } from "./bucket_import.ts";
import { bare, keysOf, type Listed, versionsAmong } from "./bucket_lists.ts";
import type { BucketFacts } from "./import_settings.ts";
import type { Download } from "../s3/s3_store.ts";
import { placeOf, VersionLabels } from "./version_labels.ts";

type Copying = BucketImport & BucketFacts & {
  readonly progress: Progress;
  readonly labels: VersionLabels;
};

type Imported = v.InferOutput<typeof importedShape>;

/** The pauses before a version is sent to the pool again. */
const pausesMs = [200, 1_000, 4_000, 15_000];

/** Copies what the pool lacks. @throws when a list cannot be read, or a store keeps failing */
export async function importObjects(prepared: BucketImport & BucketFacts): Promise<void> {
  const { source, target, bucket, withVersions, command: { signal, terminal, now } } = prepared;
  const progress = startProgress({ label: bucket, total: undefined, terminal, now });
  const run = { ...prepared, progress, labels: new VersionLabels(prepared) };
  const pages = keysOf(source, run);
  const right = withVersions ? "s3:ListBucketVersions" : "s3:ListBucket";
  try {
    for (let before = "";;) {
      const { done, value: page } = await needing(right, pages.next());
      if (done) return;
      const keys = [...page.keys()];
      const known = await ifThere(versionsAmong(target, { bucket, keys, before }));
      before = keys.at(-1) ?? before;
      const files = [...page].map(([key, versions]) => ({
        name: `${bucket}/${key}`,
        size: Math.max(0, versions[0]?.size ?? 0),
        versions,
        there: known?.get(key) ?? [],
      }));
      const work = (file: typeof files[number]) =>
        importKey(run, file).catch((error) => {
          if (!signal.aborted) lose(run, file.name, error);
          throw error;
        });
      await transferEach(files, { work, signal, isAlone: false });
    }
  } finally {
    progress.end();
  }
}

async function importKey(
  run: Copying,
  { name, versions, there }: {
    readonly name: string;
    readonly versions: readonly Listed[];
    readonly there: readonly Listed[];
  },
): Promise<void> {
  const { report, rules, labels } = run;
  allowed(checkOldName(name));
  const steps = planImport(versions, { there, rules, now: Date.now() });
  for (const { version, step } of steps) {
    const leaveOut = (why: unknown) => lose(run, `${name}, version ${version.versionId}`, why);
    if (step === "late") leaveOut("the pool has a later version");
    else if (step === "expired") report.expired++;
    else if (step !== "copy") report.present++;
    else {
      await importVersion(run, version).catch((error) => {
        if (!hasCode(error, "digest_mismatch", "not_found")) throw error;
        leaveOut(error);
      });
    }
    if (step === "covered") {
      report.notes.add(`${name}: skipped, because the pool has a later change`);
    }
  }
  for (const { version, step, inPool } of steps) {
    if (step !== "copy" && inPool && !version.isMarker) await labels.complete(version, inPool);
  }
}

async function importVersion(run: Copying, version: Listed): Promise<void> {
  const { isDry, report, command: { client, signal } } = run;
  // The client repeats only the first few MiB of a stream, so the download begins again too.
  for (let tries = 0;; tries++) {
    const { imported, content, close } = await openVersion(run, version);
    const json = Buffer.from(JSON.stringify(imported)).toString("base64url");
    const sent = {
      headers: { [importedHeader]: json },
      body: bodyOf(content, version.size),
      signal,
    };
    try {
      if (!isDry) {
        await (await client.request(...requestFor(fileApi.importVersion, sent))).arrayBuffer();
      }
      break;
    } catch (error) {
      const pauseMs = error instanceof SkyringError && error.retriable
        ? pausesMs[tries]
        : undefined;
      if (pauseMs === undefined) throw error;
      await waitFor(pauseMs, signal);
    } finally {
      close();
    }
  }
  report.versions++;
  report.bytes += version.size;
}

/** A version of the old store as the pool takes it. The caller calls `close`. */
async function openVersion(
  run: Copying,
  version: Listed,
): Promise<{ readonly imported: Imported; readonly content: Content; readonly close: () => void }> {
  const { bucket, isDry, labels } = run;
  const { key, versionId, writtenAt, isMarker, etag } = version;
  const head = { name: `${bucket}/${key}`, versionId, writtenAt };
  if (isMarker) return { imported: { ...head, isMarker }, content: "", close: () => undefined };
  const right = run.withVersions ? "s3:GetObjectVersion" : "s3:GetObject";
  const answer = await ifThere(needing(right, download(run, version)));
  if (answer === undefined) throw new SkyringError("not_found", "the source no longer has it");
  try {
    if (bare(answer.headers.etag ?? "") !== etag) {
      throw new SkyringError("conflict", "it changed during the import: run this command again");
    }
    // Only an answer that was read to its end leaves its connection open.
    if (isDry) await Array.fromAsync(answer.bytes);
    const { tags, lock } = await labels.read(version, answer.headers);
    const sum = sumIn(answer, version);
    const given = Object.entries(answer.headers).filter(([name]) => isKept(name));
    const headers = {
      ...Object.fromEntries(given.map(([name, value]) => [name, String(value)])),
      ...tagHeaders(tags),
      ...keptSum(sum),
    };
    const content = checkedBytes(run, { answer, version, sum });
    return { imported: { ...head, etag, headers, ...lock }, content, close: answer.close };
  } catch (error) {
    answer.close();
    throw error;
  }
}

/** The bytes of a version as they were stored. */
async function download(run: Copying, version: Listed): Promise<Download> {
  const ask = { ...placeOf(run, version), method: run.isDry ? "HEAD" : "GET" } as const;
  const headers = { "x-amz-checksum-mode": "ENABLED" };
  const answer = await run.source.download({ ...ask, headers });
  if (Number(answer.headers["content-length"]) === version.size) return answer;
  // Cloudflare R2 and Google decompress an object unless the client accepts gzip. That is not
  // offered at first, because a proxy would then compress other objects.
  answer.close();
  const again = await run.source.download({
    ...ask,
    headers: { ...headers, "accept-encoding": "gzip" },
  });
  const isStoredForm = again.headers["content-encoding"] === undefined ||
    Number(again.headers["content-length"] ?? version.size) === version.size &&
      bare(again.headers.etag ?? "") === version.etag;
  if (isStoredForm) return again;
  again.close();
  return await run.source.download({ ...ask, headers });
}

/** The checksum that the old store keeps. Not all stores say when it is a composite one. */
function sumIn({ headers }: Download, { etag }: Listed): ObjectSum | undefined {
  const algorithm = Object.keys(headers).map((name) => name.replace("x-amz-checksum-", ""))
    .find((name) => `x-amz-checksum-${name}` in headers && isSumName(name));
  if (algorithm === undefined || !isSumName(algorithm)) return undefined;
  const [value = "", parts = etag.split("-")[1]] = String(headers[`x-amz-checksum-${algorithm}`])
    .split("-");
  const isWhole = parts === undefined || algorithm === "crc64nvme" ||
    headers["x-amz-checksum-type"] === "FULL_OBJECT";
  return isWhole
    ? { algorithm, type: "FULL_OBJECT", value }
    : { algorithm, type: "COMPOSITE", value: `${value}-${parts}` };
}

/** The bytes of an object. The last piece waits for the check, so no wrong one is stored whole. */
async function* checkedBytes(
  { progress }: Copying,
  { answer, version: { etag, size }, sum }: {
    readonly answer: Download;
    readonly version: Listed;
    readonly sum: ObjectSum | undefined;
  },
): AsyncGenerator<Uint8Array> {
  const hasMd5 = /^[0-9a-f]{32}$/.test(etag) && !("x-amz-server-side-encryption" in answer.headers);
  const whole = sum?.type === "FULL_OBJECT" ? sum : undefined;
  const summed = summedBytes(answer.bytes, { algorithms: whole ? [whole.algorithm] : [] });
  let [last, bytes] = [undefined as Uint8Array | undefined, 0];
  for await (const piece of summed.bytes) {
    if (last !== undefined) yield last;
    last = piece;
    bytes += piece.length;
    progress.add(piece.length);
  }
  if (bytes !== size || (hasMd5 && summed.md5() !== etag) || summed.sum()?.value !== whole?.value) {
    throw new SkyringError(
      "digest_mismatch",
      "its content does not match its size, ETag or checksum",
    );
  }
  if (last !== undefined) yield last;
}
