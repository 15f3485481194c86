// How the command line names an S3 store, and the key for it: a URL, `--id`, `--secret-file` and
// `--region`.

import { unquoted } from "../../../../shared/base/pasted.ts";
import { readTextFile } from "../../../platform/disk/text_file.ts";
import { pathPlaces } from "../../launch/program.ts";
import { readPath } from "../../launch/typed_values.ts";
import { misuse } from "../base/cli_failure.ts";
import type { Command } from "../base/command.ts";
import { askHidden } from "../base/secrets.ts";
import type { S3Login } from "./signed_headers.ts";

/** The endpoints of providers whose consoles show URLs of the form https://BUCKET.ENDPOINT. */
const endpoints = [
  /s3(\.dualstack)?([.-][a-z]{2}(-[a-z]+)+-\d)?\.amazonaws\.com/,
  /s3\.[\w-]+\.backblazeb2\.com/,
  /[0-9a-f]{32}(\.\w+)?\.r2\.cloudflarestorage\.com/,
  /storage\.googleapis\.com/,
  /s3(\.[\w-]+)?\.wasabisys\.com|s3\.[\w-]+\.scw\.cloud/,
  /[a-z]{3}\d\.(digitaloceanspaces|your-objectstorage)\.com/,
];
const bucketInHost = new RegExp(`^(.+?)\\.(${endpoints.map(({ source }) => source).join("|")})$`);

/** How files of providers and their tools name the fields of a key, without case and separators. */
const fieldNames = {
  id: /^(aws)?accesskey(id)?$|^keyid$|^id$/,
  secret: /^(aws)?secret(access)?(key)?$|^applicationkey$/,
  token: /^(aws)?sessiontoken$/,
};

/** Whether an operand names an S3 store. */
export function isStoreUrl(operand: string): boolean {
  return /^(s3|https?):\/\//i.test(unquoted(operand));
}

/**
 * The URL of such an operand, with the bucket in its path; undefined if it is none, or has a login
 * in it.
 */
export function storeUrlOf(operand: string): URL | undefined {
  const url = URL.parse(unquoted(operand).replace(/^s3:/i, "https:"));
  if (url === null || url.username !== "" || url.password !== "") return undefined;
  const [, bucket, hostname] = bucketInHost.exec(url.hostname) ?? [];
  if (hostname === undefined) return url;
  return Object.assign(url, { hostname, pathname: `/${bucket}${url.pathname}` });
}

/** The absolute path of `--key-file` or `--secret-file`. @throws {SkyringError} bad_setting */
export function keyPathOf(text: string, userFolder: string): string {
  const read = readPath(text, { ...pathPlaces(), userFolder });
  if ("path" in read) return read.path;
  throw misuse(`Cannot use the file "${text}": ${read.doubt}`);
}

/** The key for a store. A terminal is asked for its secret. @throws {SkyringError} bad_setting */
export function storeLoginOf(
  { args: { flags }, userFolder }: Pick<Command, "args" | "userFolder">,
  { origin }: URL,
): S3Login {
  const [given, file, region] = ["id", "secret-file", "region"]
    .map((flag) => flags.get(flag)).map((text) => text && unquoted(text));
  const isAsked = file === undefined && given !== undefined && Deno.stdin.isTerminal();
  const text = isAsked
    ? askHidden(`Secret key for ${given}: `)
    : file && readTextFile(keyPathOf(flags.get("secret-file") ?? file, userFolder));
  const key = credentialsIn(text ?? "");
  const id = key.id ?? given;
  if (id === undefined || (file === undefined && !isAsked)) {
    throw misuse(`Cannot read ${origin}: specify an access key with --id and --secret-file`);
  }
  if (/[^ -~]/.test(id)) {
    const source = key.id === undefined ? "--id" : `the key ID in ${file}`;
    throw misuse(`Cannot use ${source}: it contains characters other than printable ASCII`);
  }
  if (!key.secret) throw misuse(`Cannot read the secret of ${id}: it is missing or empty`);
  // Temporary credentials get a new ID each time.
  if (id !== (given ?? id) && key.token === undefined) {
    throw misuse(`Cannot use --id ${given}: ${file} contains the key ${id}`);
  }
  return { origin, id, secret: key.secret, token: key.token, region: region ?? "us-east-1" };
}

/**
 * The key in a file: a bare secret, or JSON, CSV or `name = value` lines as providers export them.
 * @throws {SkyringError} bad_setting if it has several keys
 */
export function credentialsIn(
  text: string,
): Partial<Record<keyof typeof fieldNames, string | undefined>> {
  const [head = [], ...rows] = text.trim().split("\n").map((line) => line.split(/[,;]/));
  const columns = rows.flatMap((row) => head.map((name, at) => [name, row[at] ?? ""]));
  const lines = [...text.matchAll(/([\w ]+?)"?\s*[=:][ \t]*(["'][^"'\n]*|[^\s"',{]+)/g)];
  const fields = [...head.length > 1 ? columns : [], ...lines.map((match) => match.slice(1))];
  const valuesOf = (pattern: RegExp) =>
    fields.filter(([name = ""]) => pattern.test(name.toLowerCase().replace(/^export |[\W_]/g, "")))
      .map(([, value = ""]) => unquoted(value).replace(/^["']|"$/g, "").replaceAll("\\/", "/"));
  const [secret, other] = valuesOf(fieldNames.secret);
  const [id] = valuesOf(fieldNames.id);
  // A bare secret may itself look like one field.
  const isBare = id === undefined && !/secret.?(access)?.?key/i.test(text);
  if (secret === undefined || isBare) return { secret: unquoted(text) };
  if (other !== undefined) throw misuse("Cannot use --secret-file: it contains several keys");
  return { id, secret, token: valuesOf(fieldNames.token)[0] };
}
