// `export` and `import`: files as CARs, the archives of IPFS programs. CIDs stay the same.

import { basename, resolve } from "node:path";
import { blockApi } from "../../../../shared/api/endpoints/block_endpoints.ts";
import { ipfsApi } from "../../../../shared/api/endpoints/ipfs_endpoints.ts";
import { asCid } from "../../../../shared/base/ids.ts";
import { lastSegment } from "../../../../shared/base/paths.ts";
import { kindOf } from "../../../../shared/files/file_attributes.ts";
import { requestFor } from "../../../../web/client/api_call.ts";
import { bodyOf } from "../../../../web/client/sent_body.ts";
import { CliFailure, exitCodes } from "../../../command/cli_failure.ts";
import { changesAtOnce, type Command } from "../../../command/command.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";
import {
  checkedName,
  checkedNewName,
  filesBelow,
  type StaleFlags,
  staleFlags,
  statFile,
  withStaleFlag,
} from "../../../command/remote_file.ts";
import { fileAt } from "./set_verb.ts";
import { forEachConcurrent } from "../../../platform/work/semaphore.ts";
import { folderCar } from "../../../transfer/folder_car.ts";
import { importStore } from "../../../transfer/import/import_s3.ts";
import { isStoreUrl } from "../../../transfer/s3/store_login.ts";
import { createFile } from "../../../transfer/local/new_file.ts";
import { importFlags } from "../../../transfer/import/import_flags.ts";

/** The verb `export`. */
export const exportVerb: Verb = defineVerb({
  name: "export",
  group: "Data for programs",
  help: "exports a file or folder as a CAR file for IPFS",
  examples: ["export photo.jpg", "export photos/ - | ipfs dag import"],
  flags: staleFlags,
  modes: (mode) => [
    mode({
      operands: "NAME [FILE]",
      flags: ["--stale", "--hide-names"],
      printsContent: ([, target]) => target === "-",
      run: withStaleFlag(exportCar),
    }),
  ],
});

/** Runs `export NAME [FILE]` for a file or a folder. @throws {CliFailure} */
async function exportCar(
  command: Command<StaleFlags>,
  [asked, target]: [string, string?],
): Promise<void> {
  const { terminal, signal } = command;
  const { name, cid, bytes } = await carOf(command, asked);
  if (target === "-") {
    for await (const piece of bytes) await terminal.writeBytes(piece);
    return;
  }
  const path = resolve(command.userFolder, target ?? `${lastSegment(name)}.car`);
  await createFile(path, { pieces: bytes, signal });
  terminal.report(`exported ${name}  ${path}`, { name, cid, path });
}

async function carOf(command: Command<StaleFlags>, asked: string) {
  const { client, signal } = command;
  const file = asked.endsWith("/") ? undefined : await fileOrFolder(client, asked);
  if (file !== undefined) {
    const car = { params: { path: file.cid }, query: { format: "car" }, signal };
    const answer = await client.request(...requestFor(ipfsApi.getIpfsPath, car));
    return { name: file.name, cid: file.cid, bytes: answer.body ?? new ReadableStream() };
  }
  const name = checkedName(asked.replace(/\/+$/, ""));
  const onStale = command.args.flags.has("stale") ? () => undefined : undefined;
  const files = await filesBelow(command, name, onStale);
  return { name, ...await folderCar(command, { folder: name, files }) };
}

/** The file; undefined if the name is a folder. @throws {SkyringError} not_found */
async function fileOrFolder(client: Command["client"], name: string) {
  try {
    const file = await statFile(client, name);
    return kindOf(file) === "folder" ? undefined : file;
  } catch (error) {
    if (error instanceof CliFailure && error.exitCode === exitCodes.notFound) return undefined;
    throw error;
  }
}

/** The verb `import`. */
export const importVerb: Verb = defineVerb({
  name: "import",
  group: "Data for programs",
  help: "imports a CAR file, or the buckets of another S3 store",
  details: "Files from a CAR keep their CIDs.",
  examples: ["import site.car", "import site.car www", "import --id admin http://minio:9000"],
  flags: importFlags,
  modes: (mode) => [
    mode({ operands: "FILE.car [NAME]", flags: ["--force"], run: importCar }),
    mode({
      operands: "http://HOST:PORT[/BUCKET]",
      when: ([source = ""]) => isStoreUrl(source),
      flags: ["--id", "--secret-file", "--region", "--dry-run", "--latest", "--force"],
      run: importStore,
    }),
  ],
});

/** Runs `import FILE [NAME]`: the files of a folder get names below NAME. @throws {CliFailure} */
async function importCar(
  command: Command<{ force: true }>,
  [source, name = basename(source).replace(/\.car$/, "")]: [string, string?],
): Promise<void> {
  const { args, client, terminal, signal } = command;
  const body = bodyOf(await fileAt(resolve(command.userFolder, source)));
  const stored = await client.request(
    ...requestFor(blockApi.storeCar, { body, signal, isRepeatable: true }),
  );
  const files = (await stored.text()).split("\n").filter(Boolean).map((line) => {
    const { path, cid }: { path: string; cid: string } = JSON.parse(line);
    return { name: checkedNewName(path === "" ? name : `${name}/${path}`), cid: asCid(cid) };
  });
  if (files.length === 0) {
    throw new CliFailure(exitCodes.failed, "Cannot import the CAR: it has no files");
  }
  const onlyIf = args.flags.has("force") ? undefined : "absent";
  await forEachConcurrent(files, changesAtOnce, async (file) => {
    await client.files.link(file.name, file.cid, { onlyIf, signal });
    if (!terminal.quiet) terminal.say(`imported ${file.name}`);
  });
  terminal.give({ items: files });
}
