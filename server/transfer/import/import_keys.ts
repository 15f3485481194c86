// `access --import FILE.zip`: takes over the keys in the export of a MinIO server.

import { Buffer } from "node:buffer";
import { existsSync, readdirSync } from "node:fs";
import { join, resolve, win32 } from "node:path";
import { inflateRawSync } from "node:zlib";
import * as v from "valibot";
import { accessKeyApi } from "../../../shared/api/endpoints/access_key_endpoints.ts";
import { hasCode, messageOf } from "../../../shared/base/errors.ts";
import { counted } from "../../../shared/base/words.ts";
import { keysOfMinio, minioExportShape } from "../../../shared/files/buckets/minio_keys.ts";
import { allowsChanges, asGrant } from "../../../shared/access/people/key_grants.ts";
import { keyRightsText } from "../../../shared/words/key_words.ts";
import { callApi } from "../../../web/client/api_call.ts";
import { decodeText } from "../../platform/disk/text_file.ts";
import { CliFailure, exitCodes, misuse } from "../../command/cli_failure.ts";
import type { Command } from "../../command/command.ts";

const fileBytesMax = 64 * 2 ** 20;
/** Errors that are about one key. */
const keyRefusals = ["bad_setting", "bad_request", "bad_name", "exists", "conflict"] as const;
const includedRights =
  "note: in Skyring, a permission on files includes their versions, tags and locks, " +
  "permission to list includes reading the bucket's settings, and full access to a bucket " +
  "includes deleting it when it is empty. No key gets MinIO's admin API";

/** Stores the keys. @throws {CliFailure} if one is left out, or has other rights than before */
export async function importKeys(command: Command<{ root: string }>, path: string): Promise<void> {
  const { client, terminal } = command;
  const found = await exportAt(resolve(command.userFolder, path));
  const items = [];
  const refused = [];
  for (const outcome of keysOfMinio(found, command.args.flags.get("root"))) {
    if ("why" in outcome) {
      refused.push(outcome);
      continue;
    }
    const { key, key: { id, buckets = null }, grants, differences } = outcome;
    try {
      await callApi(client, accessKeyApi.createAccessKey, { json: key });
      const rights = allowsChanges(grants) ? key.rights : "read";
      const named = key.grants?.map(({ prefix }) => prefix.split("/")[0] || "*");
      items.push({
        id,
        rights,
        buckets: named ? [...new Set(named)] : buckets,
        grants,
        differences,
      });
    } catch (error) {
      if (!hasCode(error, ...keyRefusals)) throw error;
      refused.push({ id, why: error.message });
    }
  }
  const rows = items.map((
    { id, rights, grants },
  ) => [id, rights, keyRightsText(grants.map(asGrant))]);
  terminal.table(rows, { items, refused });
  if (items.length > 0) terminal.remark(includedRights);
  const changed = items.filter(({ differences }) => differences.length > 0);
  for (const { id, differences } of changed) {
    for (const line of differences) terminal.warn(`different permissions: ${id}: ${line}`);
  }
  for (const { id, why } of refused) terminal.warn(`not imported: ${id}: ${why}`);
  const count = changed.length + refused.length;
  if (count === 0) return;
  const text = `Cannot import ${counted(count, "key")} with the same permissions: see above. Use ` +
    "access --id to give a key different permissions";
  throw new CliFailure(exitCodes.failed, text);
}

async function exportAt(path: string): Promise<v.InferOutput<typeof minioExportShape>> {
  try {
    // A Mac adds ._NAME beside each file when it packs a folder, or copies it to a stick.
    const files = (await filesAt(path))
      .filter(([name]) => name.endsWith(".json") && !name.startsWith("._"))
      .map(([name, bytes]) => [name.replace(/\.json$/, ""), JSON.parse(decodeText(bytes))]);
    if (new Set(files.map(([name]) => name)).size < files.length) {
      throw new Error("it contains several exports");
    }
    if (!files.some(([name]) => name === "users")) throw new Error("it has no users.json");
    const read = v.safeParse(minioExportShape, Object.fromEntries(files));
    if (read.success) return read.output;
    throw new Error(`${v.getDotPath(read.issues[0])} has an unknown format`);
  } catch (error) {
    const why = error instanceof SyntaxError ? "it contains invalid JSON" : messageOf(error);
    throw misuse(`Cannot read ${path} as the output of \`mc admin cluster iam export\`: ${why}`);
  }
}

/** The files of a zip, or of the folder into which Safari unpacks one, by their last names. */
async function filesAt(path: string): Promise<(readonly [name: string, bytes: Uint8Array])[]> {
  const read = async (file: string) => {
    if ((await Deno.stat(file)).size > fileBytesMax) throw new Error("it is too large");
    return Buffer.from(await Deno.readFile(file));
  };
  if (!(await Deno.stat(path)).isDirectory) {
    // Windows PowerShell writes backslashes into a zip.
    return [...filesOfZip(await read(path))].map(([name, bytes]) => [win32.basename(name), bytes]);
  }
  const folder = [join(path, "iam-assets"), path].find(existsSync) ?? path;
  const names = readdirSync(folder).filter((name) => name.endsWith(".json"));
  return await Promise.all(names.map(async (name) => [name, await read(join(folder, name))]));
}

/** Source: PKWARE's APPNOTE.TXT, 4.3.7, 4.3.12 and 4.3.16 */
function* filesOfZip(zip: Buffer): Generator<readonly [name: string, bytes: Buffer]> {
  const end = zip.lastIndexOf("PK\x05\x06");
  if (end < 0) throw new Error("it is not a zip file");
  let at = zip.readUInt32LE(end + 16);
  for (let left = zip.readUInt16LE(end + 10); left > 0; left--) {
    const [nameBytes, local] = [zip.readUInt16LE(at + 28), zip.readUInt32LE(at + 42)];
    const start = local + 30 + zip.readUInt16LE(local + 26) + zip.readUInt16LE(local + 28);
    const stored = zip.subarray(start, start + zip.readUInt32LE(at + 20));
    const isPacked = zip.readUInt16LE(at + 10) !== 0;
    const bytes = isPacked ? inflateRawSync(stored, { maxOutputLength: fileBytesMax }) : stored;
    yield [zip.toString("utf8", at + 46, at + 46 + nameBytes), bytes];
    at += 46 + nameBytes + zip.readUInt16LE(at + 30) + zip.readUInt16LE(at + 32);
  }
}
