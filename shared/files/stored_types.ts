// The media type that a client stores with a file. It is the Content-Type of the file's S3 object.

import type { FileLabels } from "./file_record.ts";

const typeCharactersMax = 255;

/** Browsers obey the last of several types in one header, so no parameter may contain a slash. */
const oneType = /^[\w.+-]+\/[\w.+-]+( *;[ -.0-~]*)?$/;
/** HTTP clients send these if a program names no type. The last is that of fetch() for a string. */
const clientDefault = /\/(octet-stream$|x-www-form-urlencoded)|^text\/plain;charset=UTF-8$/;

/** Whether a text is a single media type, and fits in a header. */
export function isMediaType(text: string): boolean {
  return text.length <= typeCharactersMax && oneType.test(text);
}

/** The type that was stored with a file, unless it says nothing about the content. */
export function storedTypeOf({ headers }: FileLabels): string | undefined {
  const type = headers?.["content-type"];
  return type !== undefined && isMediaType(type) && !clientDefault.test(type) ? type : undefined;
}

/** The labels that store a type with a file; none if storedTypeOf() would ignore it. */
export function labelsOfType(type: string | null | undefined): FileLabels {
  const labels = { headers: { "content-type": type ?? "" } };
  return storedTypeOf(labels) === undefined ? {} : labels;
}
