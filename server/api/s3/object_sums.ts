// The checksum and the parts of an object, which S3 keeps and gives back. They are in headers of
// the file:
//
//   skyring-sum        ALGORITHM TYPE VALUE     an unfinished upload has no VALUE
//   skyring-parts      SIZE*COUNT,SIZE*COUNT    of an object that came in parts
//   skyring-part-sums  VALUE,VALUE

import { Buffer } from "node:buffer";
import { sumHeader } from "../../../shared/files/file_labels.ts";
import type { FileInfo } from "../../engine/files/read_results.ts";
import { text } from "../http/xml.ts";
import { createSum, isCrc, isSumName, joinedCrc, type SumName } from "./checksums.ts";
import { S3Error } from "./s3_error.ts";
import { headerOf, type WireRequest } from "./signature.ts";

const partsHeader = "skyring-parts";
const partSumsHeader = "skyring-part-sums";
const sentHeader = /^x-amz-checksum-(?!algorithm$|type$|mode$)(.*)$/;
/** Every catalog has every header, so a longer list of parts is not kept. */
const listBytesMax = 2_048;

type Headers = Readonly<Record<string, string>>;
type WithHeaders = { readonly headers?: Headers | undefined };

export interface ObjectSum {
  readonly algorithm: SumName;
  /** A composite sum is the sum of the parts' sums. */
  readonly type: "FULL_OBJECT" | "COMPOSITE";
  /** Base64, with `-PARTS` after a composite one; "" while an upload is not finished. */
  readonly value: string;
}

export interface ObjectPart {
  readonly start: number;
  readonly size: number;
  readonly sum: string | undefined;
}

/** The checksum of a file or an upload, if it has one. */
export function sumOf({ headers }: WithHeaders): ObjectSum | undefined {
  const [algorithm = "", type, value = ""] = (headers?.[sumHeader] ?? "").split(" ");
  if (!isSumName(algorithm)) return undefined;
  return { algorithm, type: type === "COMPOSITE" ? type : "FULL_OBJECT", value };
}

/** The header of a file that keeps a checksum. */
export function keptSum(sum: ObjectSum | undefined): Headers {
  return sum === undefined ? {} : { [sumHeader]: `${sum.algorithm} ${sum.type} ${sum.value}` };
}

/** The headers that describe the content itself. They go with every copy. */
export function sumHeadersOf({ headers = {} }: WithHeaders): Headers {
  const names = [sumHeader, partsHeader, partSumsHeader];
  return Object.fromEntries(Object.entries(headers).filter(([name]) => names.includes(name)));
}

/** A checksum in the headers of an answer. */
export function sumAnswer(sum: ObjectSum | undefined): Headers {
  if (!sum?.value) return {};
  return { [`x-amz-checksum-${sum.algorithm}`]: sum.value, "x-amz-checksum-type": sum.type };
}

/** The value of a checksum as an element. */
export function sumXml(sum: Pick<ObjectSum, "algorithm" | "value"> | undefined): string {
  return sum?.value ? text(`Checksum${sum.algorithm.toUpperCase()}`, sum.value) : "";
}

/** The parts in which an object came; undefined if it came whole, or they are not kept. */
export function partsOf({ headers }: WithHeaders): ObjectPart[] | undefined {
  const sums = headers?.[partSumsHeader]?.split(",");
  let end = 0;
  return headers?.[partsHeader]?.split(",").flatMap((run) => {
    const [size = 0, count = 0] = run.split("*").map(Number);
    return Array.from({ length: count }, () => size);
  }).map((size, index) => ({ start: (end += size) - size, size, sum: sums?.[index] }));
}

/** The checksums of a request. Those of a trailer have no value yet. @throws {S3Error} */
export function sumsSent(request: WireRequest): Map<SumName, string | undefined> {
  const trailers = (headerOf(request, "x-amz-trailer") ?? "").toLowerCase().split(",");
  const sent = new Map<SumName, string | undefined>();
  for (
    const [name, value] of [
      ...request.headers,
      ...trailers.map((one) => [one.trim()] as const),
    ]
  ) {
    const algorithm = sentHeader.exec(name)?.[1];
    if (algorithm === undefined) continue;
    if (!isSumName(algorithm)) {
      throw new S3Error(
        "InvalidRequest",
        `Cannot check ${name}: this checksum algorithm is not supported`,
      );
    }
    sent.set(algorithm, value);
  }
  return sent;
}

/** The checksum that the start of an upload asks for. @throws {S3Error} InvalidRequest */
export function sumAskedBy(request: WireRequest): ObjectSum | undefined {
  const algorithm = headerOf(request, "x-amz-checksum-algorithm")?.toLowerCase();
  if (algorithm === undefined) return undefined;
  const usual = algorithm === "crc64nvme" ? "FULL_OBJECT" : "COMPOSITE";
  const type = headerOf(request, "x-amz-checksum-type")?.toUpperCase() ?? usual;
  const isPossible = type === "COMPOSITE" ||
    (type === "FULL_OBJECT" && isCrc(algorithm));
  if (isSumName(algorithm) && isPossible) return { algorithm, type, value: "" };
  throw new S3Error(
    "InvalidRequest",
    `Cannot use ${algorithm} for a ${type} checksum of a multipart upload`,
  );
}

/** The parts of an upload that ends. */
interface Joining {
  readonly upload: WithHeaders;
  readonly parts: readonly FileInfo[];
  /** The checksum of a part in any algorithm, in base64. */
  readonly sumOfPart: (part: FileInfo, algorithm: SumName) => Promise<string>;
}

/**
 * The headers for the object that these parts make. The checksum that the request names is checked.
 * @throws {S3Error} BadDigest, InvalidRequest
 */
export async function joinedSums(request: WireRequest, joining: Joining): Promise<Headers> {
  const { parts } = joining;
  const runs: [size: number, count: number][] = [];
  for (const { size } of parts) {
    const last = runs.at(-1);
    if (last?.[0] === size) last[1]++;
    else runs.push([size, 1]);
  }
  const { sum, partSums = [] } = await checkedSum(request, joining) ?? {};
  const lists = {
    [partsHeader]: runs.map((run) => run.join("*")).join(","),
    [partSumsHeader]: partSums.join(","),
  };
  const kept = Object.entries(lists).filter(([, list]) =>
    list !== "" && list.length <= listBytesMax
  );
  return { ...keptSum(sum), ...Object.fromEntries(kept) };
}

async function checkedSum(
  request: WireRequest,
  { upload, parts, sumOfPart }: Joining,
): Promise<{ readonly sum: ObjectSum; readonly partSums: readonly string[] } | undefined> {
  const asked = sumOf(upload);
  const [[algorithm, given] = [asked?.algorithm], second] = sumsSent(request);
  if (algorithm === undefined) return undefined;
  const type = headerOf(request, "x-amz-checksum-type")?.toUpperCase() ?? asked?.type;
  if (second !== undefined || (asked && (asked.algorithm !== algorithm || asked.type !== type))) {
    const expected = asked === undefined
      ? "one checksum"
      : `a ${asked.type} ${asked.algorithm} checksum`;
    throw new S3Error("InvalidRequest", `Cannot complete the upload: expected ${expected}`);
  }
  const ofSums = await createSum(algorithm);
  const pieces = [];
  for (const part of parts) {
    const digest = Buffer.from(await sumOfPart(part, algorithm), "base64");
    ofSums.update(digest);
    pieces.push({ size: part.size, digest });
  }
  const base64 = (digest: Uint8Array | undefined) => Buffer.from(digest ?? []).toString("base64");
  const possible: ObjectSum[] = [
    { algorithm, type: "COMPOSITE", value: `${base64(ofSums.digest())}-${parts.length}` },
    { algorithm, type: "FULL_OBJECT", value: base64(joinedCrc(algorithm, pieces)) },
  ];
  const fitting = possible.find(({ value }) =>
    value && (given === undefined || [given, `${given}-${parts.length}`].includes(value))
  );
  if (fitting === undefined) {
    throw new S3Error(
      "BadDigest",
      `Cannot complete the upload: the ${algorithm} checksum does not match the uploaded parts`,
    );
  }
  const sum = possible.find((one) => one.type === asked?.type) ?? fitting;
  return { sum, partSums: pieces.map(({ digest }) => base64(digest)) };
}
