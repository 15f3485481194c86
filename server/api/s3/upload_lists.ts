// Lists of unfinished uploads, and of the parts of one.

import { compareAsListed } from "../../../shared/access/people/rights.ts";
import { isoTime } from "../../../shared/base/times.ts";
import { partName, uploadsTo } from "../../engine/files/buckets/uploads.ts";
import { requireWhole } from "../../engine/files/pool_reads.ts";
import { ownerXml, requireBucket } from "./buckets.ts";
import { versionXml } from "./object_writes.ts";
import { encoderOf, encodingOf } from "./lists.ts";
import type { Operation } from "./operation.ts";
import { xmlAnswer } from "./s3_answers.ts";
import { countOf, type S3Ports, type S3Request } from "./s3_request.ts";
import { openUpload } from "./uploads.ts";
import { element, text } from "../http/xml.ts";

const pageNames = 1_000;
/** The elements that are the same for every upload. */
const uploadFacts = ownerXml.replaceAll("Owner>", "Initiator>") + ownerXml +
  text("StorageClass", "STANDARD");

/** The lists of uploads and of their parts. */
export const uploadListOperations: readonly Operation[] = [
  {
    name: "ListParts",
    method: "GET",
    on: "object",
    when: ["uploadId"],
    query: ["max-parts", "part-number-marker", "encoding-type"],
    action: "ListMultipartUploadParts",
    right: "read",
    run: listParts,
  },
  {
    name: "ListMultipartUploads",
    method: "GET",
    on: "bucket",
    when: ["uploads"],
    query: [
      "prefix",
      "delimiter",
      "key-marker",
      "upload-id-marker",
      "max-uploads",
      "encoding-type",
    ],
    action: "ListBucketMultipartUploads",
    right: "read",
    run: listUploads,
  },
];

/** GET ?uploadId: the parts that have come. @throws {S3Error} NoSuchUpload */
async function listParts(request: S3Request, ports: S3Ports): Promise<Response> {
  const { place } = await openUpload(request, ports);
  const { bucket, key, query } = request;
  const marker = Number(query.get("part-number-marker") || 0);
  const most = countOf(request, { name: "max-parts", most: pageNames });
  const after = partName({ place }, marker);
  const { items, next, stale } = await ports.own.files.entries({
    prefix: place,
    after,
    limit: most,
    fresh: true,
  });
  // A client that resumes an upload would leave out a part that this list lacks.
  requireWhole({ stale });
  const parts = items.flatMap((entry) => entry.kind === "file" ? [entry.info] : []);
  const numberOf = ({ name }: { readonly name: string }) => Number(name.slice(place.length));
  const last = parts.at(-1);
  const inner = [
    text("Bucket", bucket),
    text("Key", key),
    text("UploadId", query.get("uploadId")),
    uploadFacts,
    text("PartNumberMarker", marker),
    text("NextPartNumberMarker", last === undefined ? marker : numberOf(last)),
    text("MaxParts", most),
    text("IsTruncated", next !== null),
    ...parts.map((part) =>
      element("Part", text("PartNumber", numberOf(part)), versionXml(part), text("Size", part.size))
    ),
  ];
  return xmlAnswer("ListPartsResult", inner.join(""));
}

/** GET /B?uploads: unfinished uploads by key. @throws {S3Error}, {SkyringError} */
async function listUploads(request: S3Request, ports: S3Ports): Promise<Response> {
  const { bucket, query } = request;
  await requireBucket(bucket, ports);
  const [prefix, keyMarker] = [query.get("prefix") ?? "", query.get("key-marker") ?? ""];
  const idMarker = query.get("upload-id-marker") ?? "";
  const most = countOf(request, { name: "max-uploads", most: pageNames });
  const [delimiter, encoding] = [query.get("delimiter") || undefined, encodingOf(request)];
  const encoded = encoderOf({ encoding });
  /** A common prefix has no id. */
  const found: { readonly key: string; readonly id: string; readonly at: number }[] = [];
  const folders = new Set<string>();
  for await (const upload of uploadsTo(ports.own, bucket)) {
    request.signal.throwIfAborted();
    if (!upload.key.startsWith(prefix)) continue;
    const end = delimiter === undefined ? -1 : upload.key.indexOf(delimiter, prefix.length);
    const { key, id } = end === -1 ? upload : { key: upload.key.slice(0, end) + delimiter, id: "" };
    if (id === "" && folders.has(key)) continue;
    if (id === "") folders.add(key);
    const order = compareAsListed(key, keyMarker);
    const isAfter = order > 0 || (order === 0 && idMarker !== "" && id > idMarker);
    if (isAfter) found.push({ key, id, at: upload.begunAt });
  }
  found.sort((one, other) => compareAsListed(one.key, other.key) || (one.id < other.id ? -1 : 1));
  const shown = found.slice(0, most);
  const last = found.length > most ? shown.at(-1) : undefined;
  const inner = [
    text("Bucket", bucket),
    text("KeyMarker", encoded(keyMarker)),
    text("UploadIdMarker", idMarker),
    text("NextKeyMarker", last && encoded(last.key)),
    text("NextUploadIdMarker", last?.id),
    text("Prefix", encoded(prefix)),
    text("Delimiter", delimiter && encoded(delimiter)),
    text("EncodingType", encoding),
    text("MaxUploads", most),
    text("IsTruncated", last !== undefined),
    ...shown.filter(({ id }) => id !== "").map(({ key, id, at }) =>
      element(
        "Upload",
        text("Key", encoded(key)),
        text("UploadId", id),
        uploadFacts,
        text("Initiated", isoTime(at)),
      )
    ),
    ...shown.filter(({ id }) => id === "").map(({ key }) =>
      element("CommonPrefixes", text("Prefix", encoded(key)))
    ),
  ];
  return xmlAnswer("ListMultipartUploadsResult", inner.join(""));
}
