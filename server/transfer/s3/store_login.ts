// How the command line names an S3 store, and the key for it: a URL, `--id`, `--secret-file` and
// `--region`.

import { unquoted } from "../../../shared/base/pasted.ts";
import { readTextFile } from "../../platform/disk/text_file.ts";
import { pathPlaces } from "../../platform/program/program.ts";
import { readPath } from "../../platform/program/typed_values.ts";
import { misuse } from "../../command/cli_failure.ts";
import type { Command } from "../../command/command.ts";
import { askHidden } from "../../command/secrets.ts";
import type { S3Login } from "./signed_headers.ts";
import { credentialsIn } from "./credentials.ts";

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
  { args: { flags }, userFolder }: Pick<
    Command<Record<"id" | "secret-file" | "region", string>>,
    "args" | "userFolder"
  >,
  { origin }: URL,
): S3Login {
  const [given, file, region] = [flags.get("id"), flags.get("secret-file"), flags.get("region")]
    .map((text) => text && unquoted(text));
  const isAsked = file === undefined && given !== undefined && Deno.stdin.isTerminal();
  const text = isAsked
    ? askHidden(`Secret key for ${given}: `)
    : file && readTextFile(keyPathOf(flags.get("secret-file") ?? file, userFolder));
  if (file === undefined && !isAsked) {
    throw misuse(`Cannot read ${origin}: specify an access key with --id and --secret-file`);
  }
  return loginFrom(text ?? "", {
    origin,
    id: given,
    region,
    source: file ?? "the secret",
    idName: "--id",
  });
}

/** Combines the text of a credentials file with a key ID. @throws {SkyringError} bad_setting */
export function loginFrom(
  text: string,
  { origin, id: given, region = "us-east-1", source, idName = "the access key ID" }: {
    readonly origin: string;
    readonly id: string | undefined;
    readonly region: string | undefined;
    /** Where the credentials came from, for error messages. `idName` names the key ID option. */
    readonly source: string;
    readonly idName?: string;
  },
): S3Login {
  const { id = given, secret, token } = credentialsIn(text, source);
  if (!secret) throw misuse(`Cannot read the secret of ${id ?? source}: it is missing or empty`);
  if (id === undefined) throw misuse(`Cannot use ${source}: found only a secret; add ${idName}`);
  if (/[^ -~]/.test(id)) {
    const name = id === given ? idName : `the key ID in ${source}`;
    throw misuse(`Cannot use ${name}: it contains characters other than printable ASCII`);
  }
  // Temporary credentials get a new ID each time.
  if (id !== (given ?? id) && token === undefined) {
    throw misuse(`Cannot use ${idName} ${given}: ${source} contains the key ${id}`);
  }
  return { origin, id, secret, token, region };
}
