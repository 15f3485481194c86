// Reads the fields of the dashboard's forms.

import { SkyringError } from "../../../shared/base/errors.ts";
import { httpJsonBytesMax } from "../../../shared/base/limits.ts";
import { allowed, assertNotBlank, checkOldName } from "../../../shared/base/name.ts";
import { readSmall, typeOf } from "../http/requests.ts";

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

/**
 * Rejects a typed name that is blank, or has a slash, which would silently create a folder.
 * @throws {SkyringError} bad_name
 */
export function requireNoSlash(name: string): string {
  assertNotBlank(name);
  if (!name.includes("/")) return name;
  throw new SkyringError("bad_name", `Cannot use the name ${name}: a name cannot contain a slash`);
}
