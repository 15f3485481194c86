// `export` and `import`: files as CARs, the archives of IPFS programs. CIDs stay the same.

import { basename, resolve } from "node:path";
import { blockApi } from "../../../../shared/api/endpoints/block_endpoints.ts";
import { ipfsApi } from "../../../../shared/api/endpoints/ipfs_endpoints.ts";
import { asCid, type Cid } from "../../../../shared/base/ids.ts";
import { lastSegment } from "../../../../shared/base/paths.ts";
import type { InnerBlock } from "../../../../shared/blocks/dag_builder.ts";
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
import { sha256 } from "../../../../shared/base/hash.ts";
import { encodeCarHeader, encodeCarSection } from "../../../../shared/blocks/car.ts";
import { cidOfDigest, codecOf } from "../../../../shared/blocks/cid.ts";
import { encodeFolder } from "../../../../shared/blocks/folder_blocks.ts";
import { encodeSymlinkNode, readFolderNode } from "../../../../shared/blocks/folder_node.ts";
import type { KnownFile } from "../../../../web/client/file_info.ts";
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

type Pieces = AsyncIterable<Uint8Array>;

/** A file, link or folder: its root, the bytes of all its blocks, and these as CAR sections. */
interface Item {
  readonly cid: Cid;
  readonly totalBytes: number;
  readonly sections: () => Pieces;
}

/** Folders by name, down to the items. */
type Tree = Map<string, Tree | Item>;

/**
 * The CAR of a folder. The pool has names and no folders, so this machine makes the UnixFS nodes of
 * the folders, and copies the blocks of the files. Each folder comes before what is in it, so that
 * readers can check every block when it arrives. `files` are all files below it.
 * @throws {CliFailure}
 */
async function folderCar(
  { client, signal }: Pick<Command, "client" | "signal">,
  { folder, files }: { readonly folder: string; readonly files: readonly KnownFile[] },
): Promise<{ readonly cid: Cid; readonly bytes: Pieces }> {
  const ask = (cid: Cid, format: "car" | "raw") =>
    client.request(
      ...requestFor(ipfsApi.getIpfsPath, { params: { path: cid }, query: { format }, signal }),
    );
  const root: Tree = new Map();
  await forEachConcurrent(files, changesAtOnce, async (file) => {
    const path = file.name.slice(folder.length).split("/").filter(Boolean);
    if (kindOf(file) === "folder") return void folderAt(root, path, file.name);
    const item = await itemOf(file, ask);
    const [name = "", ...above] = path.reverse();
    const parent = folderAt(root, above.reverse(), file.name);
    if (parent.has(name)) throw twoThings(file.name);
    parent.set(name, item);
  });
  const { cid, sections } = await folderItem(root);
  return { cid, bytes: joined([encodeCarHeader(cid)], sections) };
}

/** The folder at a path, made if it is missing. */
function folderAt(root: Tree, path: readonly string[], name: string): Tree {
  let folder = root;
  for (const segment of path) {
    const next: Tree | Item = folder.get(segment) ?? new Map();
    if (!(next instanceof Map)) throw twoThings(name);
    folder.set(segment, next);
    folder = next;
  }
  return folder;
}

function twoThings(name: string): CliFailure {
  const message = `Cannot export ${name}: a file and a folder have the same name`;
  return new CliFailure(exitCodes.failed, message);
}

async function itemOf(
  { size, ...file }: KnownFile,
  ask: (cid: Cid, format: "car" | "raw") => Promise<Response>,
): Promise<Item> {
  const cid = asCid(file.cid);
  const root = async () => new Uint8Array(await (await ask(cid, "raw")).arrayBuffer());
  if (kindOf(file) === "link") return linkItem(await root());
  const sections = async function* () {
    let left = encodeCarHeader(cid).length;
    for await (const piece of (await ask(cid, "car")).body ?? []) {
      if (piece.length > left) yield piece.subarray(left);
      left = Math.max(0, left - piece.length);
    }
  };
  if (codecOf(cid) === "raw") return { cid, totalBytes: size, sections };
  const block = await root();
  const below = readFolderNode(block)?.links.reduce((sum, link) => sum + link.totalBytes, 0) ?? 0;
  return { cid, totalBytes: block.length + below, sections };
}

async function folderItem(tree: Tree): Promise<Item> {
  const items = await Promise.all([...tree].map(async ([name, below]) => ({
    name,
    ...below instanceof Map ? await folderItem(below) : below,
  })));
  const blocks = await encodeFolder(items);
  const ownBytes = blocks.reduce((sum, { bytes }) => sum + bytes.length, 0);
  return {
    cid: blocks[0].cid,
    totalBytes: items.reduce((sum, { totalBytes }) => sum + totalBytes, ownBytes),
    sections: () => joined(sectionsOf(blocks), ...items.map(({ sections }) => sections)),
  };
}

function linkItem(target: Uint8Array): Item {
  const bytes = encodeSymlinkNode(target);
  const cid = cidOfDigest(sha256(bytes), "dag-pb");
  return { cid, totalBytes: bytes.length, sections: () => joined(sectionsOf([{ cid, bytes }])) };
}

function sectionsOf(blocks: readonly InnerBlock[]): readonly Uint8Array[] {
  return blocks.flatMap(({ cid, bytes }) => [encodeCarSection(cid, bytes.length), bytes]);
}

async function* joined(
  first: Pieces | readonly Uint8Array[],
  ...rest: readonly (() => Pieces)[]
): Pieces & AsyncGenerator<Uint8Array> {
  yield* first;
  for (const next of rest) yield* next();
}
