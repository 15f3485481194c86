// DeleteObject and DeleteObjects. With the id of a version they remove that one. Otherwise they
// delete the key, which in a bucket with versioning only puts a marker on top.

import { undefinedIf } from "../../../shared/base/errors.ts";
import { folderOf } from "../../../shared/base/paths.ts";
import { keepEmptiedFolders } from "../../engine/access/links/shared_folders.ts";
import { knownSettings } from "../../engine/files/buckets/settings.ts";
import { writtenAtOf } from "../../engine/files/file_info.ts";
import type { KnownFile } from "../../engine/files/read_results.ts";
import type { ChangeCaller } from "../../engine/files/write_options.ts";
import { forEachPaced } from "../../platform/work/paced_lanes.ts";
import { childrenOf, type Element, element, text, textOf } from "../http/xml.ts";
import { requireBucket } from "./buckets.ts";
import {
  bypassesGovernance,
  bypassHeader,
  checkedVersionId,
  versionHeader,
  versionPlaceOf,
} from "./object_versions.ts";
import type { Operation } from "./operation.ts";
import { counted } from "../../../shared/base/words.ts";
import { documentIn } from "./request_body.ts";
import { asS3Error, emptyAnswer, xmlAnswer } from "./s3_answers.ts";
import { hasTag } from "./s3_conditions.ts";
import { noKey, S3Error } from "./s3_error.ts";
import { callerOf, checkedKey, nameOf, type S3Ports, type S3Request } from "./s3_request.ts";
import { headerOf } from "./signature.ts";

/** Deletions that wait at the same time share their messages and commits. */
const deletedAtOnce = 128;
const deletedMax = 1_000;
const sizeHeader = "x-amz-if-match-size";
const timeHeader = "x-amz-if-match-last-modified-time";

/** What to delete, and what it must be like. */
interface Deletion {
  readonly key: string;
  readonly versionId: string | undefined;
  readonly tags: string | undefined;
  readonly size: string | undefined;
  readonly time: string | undefined;
}

/** The version that a delete removed, or the marker that it made. */
interface Deleted {
  readonly versionId?: string | undefined;
  readonly isMarker?: boolean;
  /** True if a version with content was removed by its id. */
  readonly isVersion?: boolean;
}

/** The operations that delete objects. */
export const deleteOperations: readonly Operation[] = [
  {
    name: "DeleteObject",
    method: "DELETE",
    on: "object",
    query: ["versionId"],
    headers: [bypassHeader, sizeHeader, timeHeader],
    action: "DeleteObject",
    right: "write",
    run: deleteObject,
  },
  {
    name: "DeleteObjects",
    method: "POST",
    on: "bucket",
    when: ["delete"],
    headers: [bypassHeader],
    right: "write",
    run: deleteObjects,
  },
];

/** DELETE of one object, which may be absent. @throws {S3Error}, {SkyringError} */
async function deleteObject(request: S3Request, ports: S3Ports): Promise<Response> {
  await requireBucket(request.bucket, ports);
  const [tags, size, time] = ["if-match", sizeHeader, timeHeader].map((name) =>
    headerOf(request, name)
  );
  const deletion = { ...versionPlaceOf(request), tags, size, time };
  let deleted = undefined as Deleted | undefined;
  const asked = deletion.versionId === undefined ? [] : [deletion.key];
  await withVersionAudit(request, { ports, asked }, async () => {
    deleted = await remove(request, { ports, deletion, caller: callerOf(request) });
    if (deleted) await keepEmptiedFolders(ports, nameOf({ ...deletion, bucket: request.bucket }));
    return deleted?.isVersion ? asked : [];
  });
  if (deleted === undefined && tags !== undefined) throw noKey(request);
  const { versionId = deletion.versionId, isMarker = false } = deleted ?? {};
  return emptyAnswer(204, {
    ...(versionId && versionHeader({ versionId })),
    ...(isMarker && { "x-amz-delete-marker": "true" }),
  });
}

/** POST ?delete: up to 1,000 keys, each with its own outcome. @throws {S3Error} */
async function deleteObjects(request: S3Request, ports: S3Ports): Promise<Response> {
  const root = await documentIn(request);
  const objects = childrenOf(root, "Object");
  if (root.name !== "Delete" || objects.length === 0 || objects.length > deletedMax) {
    throw new S3Error("MalformedXML", `Cannot delete: expected 1 to ${deletedMax} objects`);
  }
  await requireBucket(request.bucket, ports);
  const isQuiet = textOf(root, "Quiet")?.toLowerCase() === "true";
  const [answers, removed] = [new Array<string>(), new Array<string>()];
  const keyOf = (object: Element) => childrenOf(object, "Key")[0]?.text ?? "";
  // Changes of one key would only compete with each other.
  const byKey = Map.groupBy(objects.entries(), ([, object]) => keyOf(object));
  const folders = new Set<string>();
  const removeAll = async () => {
    await forEachPaced([...byKey], deletedAtOnce, async ([key, ofKey]) => {
      for (const [index, object] of ofKey) {
        const [id, tags, size, time] = ["VersionId", "ETag", "Size", "LastModifiedTime"]
          .map((name) => textOf(object, name) || undefined);
        const head = text("Key", key) + text("VersionId", id);
        try {
          if (key === "") throw new S3Error("MalformedXML", "Cannot delete: an object has no key");
          const deletion = {
            key: checkedKey(key),
            versionId: checkedVersionId(id),
            tags,
            size,
            time,
          };
          const caller = { signal: request.signal };
          const deleted = await remove(request, { ports, deletion, caller });
          if (deleted) folders.add(folderOf(nameOf({ ...deletion, bucket: request.bucket })));
          const { versionId, isMarker, isVersion } = deleted ?? {};
          if (isVersion) removed.push(key);
          const marker = text("DeleteMarker", true) + text("DeleteMarkerVersionId", versionId);
          answers[index] = isQuiet ? "" : element("Deleted", head, isMarker ? marker : "");
        } catch (error) {
          const { code, message } = asS3Error(error);
          answers[index] = element("Error", head, text("Code", code), text("Message", message));
        }
      }
    });
    await forEachPaced([...folders], deletedAtOnce, (one) => keepEmptiedFolders(ports, one));
  };
  const asked = objects.filter((object) => textOf(object, "VersionId")).map(keyOf);
  await withVersionAudit(request, { ports, asked }, () => removeAll().then(() => removed));
  return xmlAnswer("DeleteResult", answers.join(""));
}

/**
 * Runs a deletion and logs it. `asked` has the key of each requested version, and `change` returns
 * those that it removed. Access keys are not logged, since backup programs delete versions all day.
 */
async function withVersionAudit(
  { caller, bucket }: S3Request,
  { ports: { withAudit }, asked }: { readonly ports: S3Ports; readonly asked: readonly string[] },
  change: () => Promise<readonly string[]>,
): Promise<void> {
  if (asked.length === 0 || caller.kind !== "user" || !withAudit) return void await change();
  const detailOf = (keys: readonly string[]): string =>
    `${counted(keys.length, "version")}, the first of ${keys[0]}`;
  const deed = { action: "version.delete", subject: `${bucket}/`, detail: detailOf(asked) };
  await withAudit(caller, { ...deed, detailOf, isLogged: (keys) => keys.length > 0 }, change);
}

/** @returns undefined if there was nothing to delete */
async function remove(
  request: S3Request,
  { ports, deletion, caller }: {
    readonly ports: S3Ports;
    readonly deletion: Deletion;
    readonly caller: ChangeCaller;
  },
): Promise<Deleted | undefined> {
  const [{ pool, own }, { key, versionId, tags, size, time }] = [ports, deletion];
  const name = nameOf({ bucket: request.bucket, key });
  const allows = (tags ?? size ?? time) === undefined
    ? undefined
    : (file: KnownFile | undefined) => file !== undefined && fits(file, deletion);
  const isKey = versionId === undefined ||
    (versionId === "null" && (await knownSettings(own, request.bucket)).versioning === undefined);
  if (isKey) {
    const condition = allows && { kind: "judged", allows } as const;
    const removal = pool.remove(name, { ...caller, condition, marksAbsent: true });
    const done = await undefinedIf("not_found", removal);
    return done && { versionId: done.marker, isMarker: done.marker !== undefined };
  }
  const removal = pool.kept.remove(name, {
    ...caller,
    versionId,
    allows: ({ file }) => allows?.(file) ?? true,
    bypassesGovernance: bypassesGovernance(request),
  });
  const done = await undefinedIf("not_found", removal);
  return done && { versionId, isMarker: done.file === undefined, isVersion: !!done.file };
}

function fits(file: KnownFile, { tags = "*", size, time }: Deletion): boolean {
  const secondOf = (ms: number) => Math.floor(ms / 1_000);
  return hasTag(tags, file) &&
    (size === undefined || Number(size) === file.size) &&
    (time === undefined || secondOf(Date.parse(time)) === secondOf(writtenAtOf(file)));
}
