// Reads the fields of the dashboard's forms.

import { Buffer } from "node:buffer";
import { messageOf, SkyringError } from "../../../shared/base/errors.ts";
import { httpJsonBytesMax } from "../../../shared/base/limits.ts";
import { allowed, checkName, checkOldName } from "../../../shared/base/name.ts";
import { readSmall, typeOf } from "../http/requests.ts";
import { decodeText } from "../../platform/disk/text_file.ts";

/** Fields of a form. @throws {SkyringError} bad_request, too_large */
export async function readForm(
  request: Request,
  bytesMax: number = httpJsonBytesMax,
): Promise<URLSearchParams> {
  if (typeOf(request) !== "application/x-www-form-urlencoded") {
    throw new SkyringError("bad_request", "Cannot read form: expected URL-encoded fields");
  }
  return new URLSearchParams(new TextDecoder().decode(await readSmall(request, bytesMax)));
}

/** The name of a file. @throws {SkyringError} bad_name */
export function nameIn(fields: URLSearchParams, field: string): string {
  return allowed(checkOldName(fields.get(field) ?? ""));
}

/** The new name for a file. @throws {SkyringError} bad_name */
export function newNameIn(fields: URLSearchParams, field: string): string {
  return allowed(checkName(fields.get(field) ?? ""));
}

/**
 * Returns the text of a form field that accepts pasted text or an uploaded file. It also copies an
 * uploaded file's text into `fields`, so the user sees that text if the form is rejected.
 * @throws {SkyringError} bad_setting
 */
export function pastedOrUploaded(fields: URLSearchParams, name: string): string {
  const file = fields.get(`${name}File`);
  try {
    if (file) fields.set(name, decodeText(Buffer.from(file, "base64")));
  } catch (error) {
    throw new SkyringError("bad_setting", `Cannot read the chosen file: ${messageOf(error)}`);
  }
  return fields.get(name)?.trim() ?? "";
}

/**
 * Rejects a typed name with a slash, which would silently create a folder.
 * @throws {SkyringError} bad_name
 */
export function requireNoSlash(name: string): string {
  if (!name.includes("/")) return name;
  throw new SkyringError("bad_name", `Cannot use the name ${name}: a name cannot contain a slash`);
}
