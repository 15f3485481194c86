// The small documents that clients send, with their sums checked.

import { bodyCopies } from "../../../shared/access/memory/request_shares.ts";
import { appendPiece, joined } from "../../../shared/base/bytes.ts";
import { type Element, readXml, textOf } from "../http/xml.ts";
import { checkedBody } from "./checked_body.ts";
import { S3Error } from "./s3_error.ts";
import type { S3Request } from "./s3_request.ts";
import { headerOf } from "./signature.ts";

/** Documents that clients send: a list of 10,000 parts fits. */
const xmlBytesMax = 4 * 1024 * 1024;

/** The XML that a client sent. @throws {S3Error} */
export async function documentIn(request: S3Request): Promise<Element> {
  const root = readXml(await smallBody(request));
  if (typeof root !== "string") return root;
  throw new S3Error("MalformedXML", `Cannot read the XML body: ${root}`);
}

/** The XML that a client sent, with the root that is expected. @throws {S3Error} MalformedXML */
export async function documentNamed(
  request: S3Request,
  name: string,
): Promise<Element> {
  const root = await documentIn(request);
  if (root.name === name) return root;
  throw new S3Error("MalformedXML", `Cannot read the XML body: expected the root element ${name}`);
}

/** The whole number in a child; undefined without that child. @throws {S3Error} InvalidArgument */
export function wholeIn(parent: Element, name: string): number | undefined {
  const digits = textOf(parent, name);
  if (digits === undefined) return undefined;
  if (/^\d{1,15}$/.test(digits)) return Number(digits);
  throw new S3Error("InvalidArgument", `Cannot use ${name}: expected a whole number`);
}

/** A small document that a client sent, with its sums checked. @throws {S3Error} */
export async function smallBody(request: S3Request): Promise<string> {
  const tooLong = () =>
    new S3Error("EntityTooLarge", `Cannot read the document: it exceeds ${xmlBytesMax} bytes`);
  const declared = headerOf(request, "x-amz-decoded-content-length") ??
    headerOf(request, "content-length");
  if (Number(declared) > xmlBytesMax) throw tooLong();
  const { bytes } = checkedBody(request, request);
  const pieces: Uint8Array[] = [];
  let length = 0;
  for await (const piece of bytes) {
    length += piece.length;
    if (length > xmlBytesMax) throw tooLong();
    request.share?.cover(bodyCopies * length);
    appendPiece(pieces, piece);
  }
  return new TextDecoder().decode(joined(pieces));
}
