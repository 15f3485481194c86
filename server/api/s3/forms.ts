// Uploads by a browser's form (PostObject). The fields become the headers of a PutObject, which
// then runs with the rights of the key that signed the form, or as a stranger's.

import { Buffer } from "node:buffer";
import { encodeName } from "../../../shared/base/name.ts";
import { counted } from "../../../shared/base/words.ts";
import { tagsText } from "../../../shared/files/buckets/tags.ts";
import { streamOf } from "../../../shared/peer/byte_stream.ts";
import { type FormPart, formParts } from "../http/form_parts.ts";
import { requestKeyHeader } from "../http/requests.ts";
import { bytesResponse } from "../http/responses.ts";
import { visitedUrl } from "../http/s3_routing.ts";
import { documentOf, parseXml, text } from "../http/xml.ts";
import {
  checkFields,
  type FormFields,
  formSigner,
  signatureField,
  type SizeRange,
} from "./form_policy.ts";
import { headerPair, isKept } from "./object_headers.ts";
import { runIfAllowed } from "./permission.ts";
import { emptyAnswer } from "./s3_answers.ts";
import { S3Error } from "./s3_error.ts";
import { checkedKey, type S3Ports, type SignerPorts, type UncheckedRequest } from "./s3_request.ts";
import { headerOf } from "./signature.ts";
import { tagSetIn } from "./tag_sets.ts";

/** All that is read before anybody is known to have a right. */
const fieldBytesMax = 64 * 1024;
/** What an empty field counts for. */
const fieldBytesMin = 64;
const putHeader =
  /^(content-md5$|x-amz-(checksum-|grant-|object-lock-|server-side|storage-class$|acl$|tagging$))/;

/** Whether a request is an upload by a form. */
export function isForm(request: UncheckedRequest): boolean {
  return request.method === "POST" && request.bucket !== "" && request.key === "" &&
    /^multipart\/form-data/i.test(headerOf(request, "content-type") ?? "");
}

/** Stores the file of a form. `checkStranger` throws if a form without a policy gets no answer. */
export async function answerForm(
  request: UncheckedRequest,
  { ports, checkStranger }: {
    readonly ports: S3Ports & SignerPorts;
    readonly checkStranger: () => void;
  },
): Promise<Response> {
  const type = headerOf(request, "content-type") ?? "";
  const parts = formParts({
    body: request.body && streamOf(request.body),
    headers: new Headers({ "content-type": type }),
  });
  try {
    const { fields, file } = await fieldsIn(parts, request);
    const isSigned = [...fields.keys()].some((name) => signatureField.test(name));
    if (!isSigned) checkStranger();
    const signer = isSigned ? { caller: await formSigner(fields, ports) } : undefined;
    const range = isSigned ? checkFields(fields, ports.now()) : { least: 0, most: Infinity };
    const key = checkedKey(fields.get("key") ?? "");
    const put: UncheckedRequest = {
      ...request,
      method: "PUT",
      key,
      query: new Map(),
      headers: [
        ...headersOf(fields),
        ...request.headers.filter(([name]) => name === requestKeyHeader),
      ],
      body: streamOf(within(file.bytes, range)),
    };
    const stored = await runIfAllowed(put, { signer, ports });
    return successOf(stored, { fields, bucketUrl: visitedUrl(request, ports.hosts) });
  } finally {
    await parts.return();
  }
}

async function fieldsIn(
  parts: AsyncIterator<FormPart, void>,
  { bucket }: UncheckedRequest,
): Promise<{ readonly fields: FormFields; readonly file: FormPart }> {
  const fields = new Map<string, string>();
  let bytes = 0;
  const count = (more: number) => {
    if ((bytes += more) > fieldBytesMax) throw invalid("its fields exceed 64 KiB");
  };
  for (;;) {
    const { done, value: part } = await parts.next();
    if (done) throw invalid("it has no field named file");
    const name = part.name.toLowerCase();
    if (name === "file") {
      const key = fields.get("key")?.replaceAll("${filename}", () => part.filename ?? "");
      if (!key) throw invalid("the key field must come before the file");
      if ((fields.get("bucket") ?? bucket) !== bucket) {
        throw new S3Error("AccessDenied", "Cannot accept the form: it is for another bucket");
      }
      return { fields: fields.set("key", key).set("bucket", bucket), file: part };
    }
    if (fields.has(name)) throw invalid(`it has the field ${name} twice`);
    count(name.length + fieldBytesMin);
    const pieces: Uint8Array[] = [];
    for await (const piece of part.bytes) {
      count(piece.length);
      pieces.push(piece);
    }
    fields.set(name, Buffer.concat(pieces).toString());
  }
}

function headersOf(fields: FormFields): (readonly [string, string])[] {
  const pairs = [...fields].filter(([name]) => isKept(name) || putHeader.test(name));
  const acl = fields.get("acl");
  if (acl !== undefined) pairs.push(["x-amz-acl", acl]);
  const tagging = fields.get("tagging");
  if (tagging !== undefined) {
    const root = parseXml(tagging);
    if (root === undefined) throw new S3Error("MalformedXML", "Cannot read the tags of the form");
    pairs.push(["x-amz-tagging", tagsText(tagSetIn(root))]);
  }
  // The length of the file shows only at its end.
  return [...pairs.map(headerPair), ["transfer-encoding", "chunked"]];
}

/** A wrong length throws inside of the stream, so the file gets no name. */
async function* within(
  bytes: AsyncIterable<Uint8Array>,
  { least, most }: SizeRange,
): AsyncGenerator<Uint8Array, void, void> {
  let length = 0;
  for await (const piece of bytes) {
    length += piece.length;
    if (length > most) {
      throw new S3Error(
        "EntityTooLarge",
        `Cannot store the file: the form's maximum size is ${counted(most, "byte")}`,
      );
    }
    yield piece;
  }
  if (length < least) {
    throw new S3Error(
      "EntityTooSmall",
      `Cannot store the file: the form's minimum size is ${counted(least, "byte")}`,
    );
  }
}

function successOf(
  stored: Response,
  { fields, bucketUrl }: { readonly fields: FormFields; readonly bucketUrl: string },
): Response {
  const [bucket = "", key = ""] = [fields.get("bucket"), fields.get("key")];
  const etag = stored.headers.get("etag") ?? "";
  const location = `${bucketUrl.replace(/\/$/, "")}/${encodeName(key)}`;
  const { "content-length": _length, ...headers } = Object.fromEntries(stored.headers);
  const next = URL.parse(fields.get("success_action_redirect") ?? fields.get("redirect") ?? "");
  if (next !== null && /^https?:$/.test(next.protocol)) {
    for (const pair of Object.entries({ bucket, key, etag })) next.searchParams.append(...pair);
    return emptyAnswer(303, { ...headers, location: next.href });
  }
  const status = fields.get("success_action_status");
  if (status !== "201") return emptyAnswer(status === "200" ? 200 : 204, { ...headers, location });
  const inner = [
    text("Location", location),
    text("Bucket", bucket),
    text("Key", key),
    text("ETag", etag),
  ];
  return bytesResponse(documentOf("PostResponse", inner.join("")), {
    status: 201,
    headers: { ...headers, location, "content-type": "application/xml" },
  });
}

function invalid(reason: string): S3Error {
  return new S3Error("InvalidArgument", `Cannot read the form: ${reason}`);
}
