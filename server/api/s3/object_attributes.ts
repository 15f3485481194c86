// GetObjectAttributes: the ETag, size, checksum and parts of an object, without its bytes.

import { writtenAtOf } from "../../engine/files/file_info.ts";
import type { FileInfo } from "../../engine/files/read_results.ts";
import { element, text } from "../http/xml.ts";
import { tagOf } from "./object_headers.ts";
import { openObject } from "./object_reads.ts";
import { partsOf, sumOf, sumXml } from "./object_sums.ts";
import { versionHeader } from "./object_versions.ts";
import type { Operation } from "./operation.ts";
import { xmlAnswer } from "./s3_answers.ts";
import { S3Error } from "./s3_error.ts";
import type { S3Ports, S3Request } from "./s3_request.ts";
import { headerOf } from "./signature.ts";
import { httpDate } from "../../../shared/base/times.ts";

const partsAtOnce = 1_000;

/** The operation on attributes. */
export const attributeOperations: readonly Operation[] = [{
  name: "GetObjectAttributes",
  method: "GET",
  on: "object",
  when: ["attributes"],
  query: ["versionId"],
  headers: ["x-amz-object-attributes", "x-amz-max-parts", "x-amz-part-number-marker"],
  right: "read",
  run: getAttributes,
}];

async function getAttributes(request: S3Request, ports: S3Ports): Promise<Response> {
  const { info } = await openObject(request, ports);
  const sum = sumOf(info);
  const all = new Map([
    ["ETag", text("ETag", tagOf(info))],
    [
      "Checksum",
      sum?.value ? element("Checksum", sumXml(sum), text("ChecksumType", sum.type)) : "",
    ],
    ["ObjectParts", partsXml(request, info)],
    ["StorageClass", text("StorageClass", "STANDARD")],
    ["ObjectSize", text("ObjectSize", info.size)],
  ]);
  const asked = (headerOf(request, "x-amz-object-attributes") ?? "").split(",").map((name) =>
    name.trim()
  );
  if (!asked.every((name) => all.has(name))) {
    const names = [...all.keys()].join(", ");
    throw new S3Error("InvalidArgument", `Cannot use x-amz-object-attributes: expected ${names}`);
  }
  const inner = [...all].filter(([name]) => asked.includes(name)).map(([, xml]) => xml);
  return xmlAnswer("GetObjectAttributesResponse", inner.join(""), {
    ...versionHeader(info),
    "last-modified": httpDate(writtenAtOf(info)),
  });
}

function partsXml(request: S3Request, info: FileInfo): string {
  const parts = partsOf(info);
  if (parts === undefined) return "";
  const whole = (name: string) => Math.max(0, parseInt(headerOf(request, name) ?? "") || 0);
  const marker = whole("x-amz-part-number-marker");
  const most = Math.min(whole("x-amz-max-parts") || partsAtOnce, partsAtOnce);
  const shown = parts.slice(marker, marker + most);
  const algorithm = sumOf(info)?.algorithm;
  return element(
    "ObjectParts",
    text("PartsCount", parts.length),
    text("PartNumberMarker", marker),
    text("NextPartNumberMarker", marker + shown.length),
    text("MaxParts", most),
    text("IsTruncated", marker + shown.length < parts.length),
    ...shown.map(({ size, sum = "" }, index) =>
      element(
        "Part",
        text("PartNumber", marker + index + 1),
        text("Size", size),
        sumXml(algorithm && { algorithm, value: sum }),
      )
    ),
  );
}
