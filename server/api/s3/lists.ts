// Lists of objects, in the three forms that clients ask for. They read records only. Entries come
// in byte order over all pages: sync programs merge by it.

import { Buffer } from "node:buffer";
import { writtenAtOf } from "../../engine/files/file_info.ts";
import { requireWhole } from "../../engine/files/pool_reads.ts";
import type { EntryPage, EntryQuery, KnownFile } from "../../engine/files/read_results.ts";
import { ownerXml, requireBucket } from "./buckets.ts";
import { tagOf } from "./object_headers.ts";
import { checkedVersionId } from "./object_versions.ts";
import type { Operation } from "./operation.ts";
import { xmlAnswer } from "./s3_answers.ts";
import { S3Error } from "./s3_error.ts";
import { countOf, type S3Ports, type S3Request } from "./s3_request.ts";
import { element, text } from "../http/xml.ts";
import { folderIsSplit } from "../../../shared/jobs/folders/folder_split.ts";
import { isoTime } from "../../../shared/base/times.ts";
import { urlComponent } from "../../../shared/base/well_formed.ts";
import { isSplit } from "../../engine/jobs/folders/split_folders.ts";

const keysMax = 1_000;

interface ListQuery {
  readonly prefix: string;
  readonly delimiter: string;
  readonly maxKeys: number;
  readonly encoding: string | undefined;
  /** The last key or common prefix of the page before. */
  readonly after: string | undefined;
}

type Page = EntryPage & { readonly query: ListQuery };

const common = ["prefix", "delimiter", "max-keys", "encoding-type"];
const list = { method: "GET", on: "bucket", right: "read" } as const;
const headers = ["x-amz-optional-object-attributes"];

/** The lists of objects. */
export const listOperations: readonly Operation[] = [
  {
    name: "ListObjects",
    ...list,
    query: [...common, "marker"],
    headers,
    action: "ListBucket",
    run: listObjects,
  },
  {
    name: "ListObjectsV2",
    ...list,
    when: ["list-type"],
    query: [...common, "continuation-token", "start-after", "fetch-owner", "metadata"],
    headers,
    action: "ListBucket",
    run: listObjectsV2,
  },
  {
    name: "ListObjectVersions",
    ...list,
    when: ["versions"],
    query: [...common, "key-marker", "version-id-marker", "metadata"],
    run: listVersions,
  },
];

/** GET /B?list-type=2. @throws {S3Error}, {SkyringError} when the list may lack a name */
export async function listObjectsV2(request: S3Request, ports: S3Ports): Promise<Response> {
  const { query } = request;
  const token = query.get("continuation-token") || undefined;
  const start = query.get("start-after") || undefined;
  const page = await pageOf(request, ports, token === undefined ? start : plainToken(token));
  const owner = query.get("fetch-owner") === "true" ? ownerXml : "";
  const encoded = encoderOf(page.query);
  const next = nextOf(page, request);
  const inner = [
    ...headXml(request, page),
    text("KeyCount", page.items.length),
    text("ContinuationToken", query.get("continuation-token")),
    text("NextContinuationToken", next && Buffer.from(next).toString("base64url")),
    text("StartAfter", start && encoded(start)),
    ...entriesXml(request, page, owner),
  ];
  return xmlAnswer("ListBucketResult", inner.join(""));
}

/** GET /B, the older form. @throws as listObjectsV2() */
async function listObjects(request: S3Request, ports: S3Ports): Promise<Response> {
  const marker = request.query.get("marker") ?? "";
  const page = await pageOf(request, ports, marker || undefined);
  const encoded = encoderOf(page.query);
  const next = page.query.delimiter === "" ? undefined : nextOf(page, request);
  const inner = [
    ...headXml(request, page),
    text("Marker", encoded(marker)),
    text("NextMarker", next && encoded(next)),
    ...entriesXml(request, page, ownerXml),
  ];
  return xmlAnswer("ListBucketResult", inner.join(""));
}

/** GET /B?versions: versions and markers, the newest of a key first. @throws as listObjectsV2() */
async function listVersions(request: S3Request, ports: S3Ports): Promise<Response> {
  const { bucket } = request;
  const marker = request.query.get("key-marker") ?? "";
  const versionId = checkedVersionId(request.query.get("version-id-marker") || undefined);
  if (marker === "" && versionId !== undefined) {
    throw new S3Error("InvalidArgument", "Cannot use version-id-marker without key-marker");
  }
  const query = listQueryOf(request, marker || undefined);
  const after = { name: `${bucket}/${marker}`, versionId };
  const page = await ports.pool.kept.list({ ...entryQueryOf(request, query), after });
  requireWhole(page);
  if (page.items.length === 0) await requireBucket(bucket, ports);
  const encoded = (name: string) => encoderOf(query)(keyOf(request, name));
  const versions = page.items.flatMap((item) => {
    if (item.kind === "prefix") return [];
    const { name, versionId, isLatest, writtenAt, file } = item.version;
    const head = text("Key", encoded(name)) + text("VersionId", versionId) +
      text("IsLatest", isLatest);
    return file === undefined
      ? element("DeleteMarker", head, text("LastModified", isoTime(writtenAt)), ownerXml)
      : element("Version", head, ...factsXml(file, ownerXml));
  });
  const prefixes = page.items.flatMap((item) =>
    item.kind === "prefix" ? element("CommonPrefixes", text("Prefix", encoded(item.prefix))) : []
  );
  const inner = [
    ...headXml(request, { query, next: page.next?.name ?? null }),
    text("KeyMarker", encoderOf(query)(marker)),
    text("VersionIdMarker", versionId ?? ""),
    text("NextKeyMarker", page.next === null ? undefined : encoded(page.next.name)),
    text("NextVersionIdMarker", page.next?.versionId),
    ...versions,
    ...prefixes,
  ];
  return xmlAnswer("ListVersionsResult", inner.join(""));
}

async function pageOf(
  request: S3Request,
  ports: S3Ports,
  after: string | undefined,
): Promise<Page> {
  const query = listQueryOf(request, after);
  const page = await ports.pool.entries(entryQueryOf(request, query));
  requireWhole(page);
  // A program that mirrors the folder would delete its copies of the files that have moved.
  if (await isSplit(ports.own, [`${request.bucket}/${query.prefix}`])) throw folderIsSplit();
  if (page.items.length === 0) await requireBucket(request.bucket, ports);
  return { ...page, query };
}

function listQueryOf(request: S3Request, after: string | undefined): ListQuery {
  const { query } = request;
  return {
    prefix: query.get("prefix") ?? "",
    delimiter: query.get("delimiter") ?? "",
    maxKeys: countOf(request, { name: "max-keys", most: keysMax }),
    encoding: encodingOf(request),
    after,
  };
}

function entryQueryOf({ bucket }: S3Request, asked: ListQuery): EntryQuery {
  return {
    prefix: `${bucket}/${asked.prefix}`,
    delimiter: asked.delimiter,
    // The bucket's own mark is in no list, and comes before all other names.
    after: `${bucket}/${asked.after ?? ""}`,
    limit: asked.maxKeys,
    fresh: asked.after === undefined,
  };
}

const keyOf = ({ bucket }: S3Request, name: string) => name.slice(bucket.length + 1);

function nextOf({ next }: Page, request: S3Request): string | undefined {
  return next === null ? undefined : keyOf(request, next);
}

function plainToken(token: string): string {
  const text = Buffer.from(token, "base64url").toString("utf8");
  if (Buffer.from(text).toString("base64url") === token.replace(/=+$/, "")) return text;
  throw new S3Error("InvalidArgument", "Cannot read the continuation token");
}

/** The encoding of keys that a list asks for. @throws {S3Error} InvalidArgument */
export function encodingOf({ query }: S3Request): string | undefined {
  const encoding = query.get("encoding-type") || undefined;
  if (encoding === undefined || encoding === "url") return encoding;
  throw new S3Error("InvalidArgument", "Cannot use encoding-type: expected url");
}

/** How keys are written: percent-encoded when the client asked for it. */
export function encoderOf({ encoding }: Pick<ListQuery, "encoding">): (key: string) => string {
  if (encoding === undefined) return (key) => key;
  return (key) => urlComponent(key).replaceAll("%2F", "/");
}

function headXml({ bucket }: S3Request, { query, next }: Pick<Page, "query" | "next">): string[] {
  const encoded = encoderOf(query);
  return [
    text("Name", bucket),
    text("Prefix", encoded(query.prefix)),
    text("Delimiter", query.delimiter === "" ? undefined : encoded(query.delimiter)),
    text("MaxKeys", query.maxKeys),
    text("EncodingType", query.encoding),
    text("IsTruncated", next !== null),
  ];
}

function entriesXml(request: S3Request, { items, query }: Page, owner: string): string[] {
  const encoded = (name: string) => encoderOf(query)(keyOf(request, name));
  const files = items.filter((entry) => entry.kind === "file").map(({ info }) =>
    element("Contents", text("Key", encoded(info.name)), ...factsXml(info, owner))
  );
  const prefixes = items.filter((entry) => entry.kind === "prefix")
    .map(({ prefix }) => element("CommonPrefixes", text("Prefix", encoded(prefix))));
  return [...files, ...prefixes];
}

function factsXml(info: KnownFile, owner: string): string[] {
  return [
    text("LastModified", isoTime(writtenAtOf(info))),
    text("ETag", `"${tagOf(info)}"`),
    text("Size", info.size),
    owner,
    text("StorageClass", "STANDARD"),
  ];
}
