// Derives the permissions of a node or gateway from its settings, such as a data folder on another
// disk. Node.js runs this file too.

import { lstatSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { readTextFile } from "../../platform/disk/text_file.ts";
import { usedNotesFolder } from "../../platform/disk/used_notes.ts";
import { type Config, resolveConfig, takeFlags } from "./config.ts";
import { gatewayRights, nodeRights } from "./permissions.ts";
import { temporaryHome } from "./temporary_home.ts";
import { homeFolder, pathPlaces, programFolder } from "../../platform/program/program.ts";

/** Rights of a node with these arguments. @throws {SkyringError} bad_setting */
export function rightsOfNode(args: readonly string[]): string[] {
  const { config, read } = readSettings(args);
  const write = [...writablePaths(config), temporaryHome()];
  return nodeRights({
    read: [
      programFolder,
      ...read,
      ...write,
      ...pathsIn(config.dataRoot).filter(isLink),
      ...notedFolders(config),
    ],
    write,
    chain: config.tlsCert,
  });
}

/** The home's data folders outside data/, among which a node looks for its pool. */
function notedFolders({ dataRoot }: Config): string[] {
  return pathsIn(usedNotesFolder(dataRoot)).flatMap((note) => {
    try {
      return readFileSync(note, "utf8").split("\n")[0] || [];
    } catch {
      return []; // the node cannot read this note either
    }
  });
}

/** The folders that a node writes to, any of which may be on a separate disk. */
export function storagePaths(config: Config): string[] {
  return [...writablePaths(config), ...dataPaths(config)];
}

function writablePaths(config: Config): string[] {
  // A link may put a node's folder, or its blocks, on another disk.
  return [config.dataRoot, config.data, config.backupFolder, ...dataPaths(config).filter(isLink)]
    .filter((path) => path !== undefined);
}

/** The data folders that a node may choose, and their folders of blocks. */
function dataPaths({ dataRoot, data, name }: Config): string[] {
  const folders = data !== undefined
    ? [data]
    : name !== undefined
    ? [join(dataRoot, name)]
    : pathsIn(dataRoot);
  return folders.flatMap((folder) => [folder, join(folder, "blocks")]);
}

/** Rights of a gateway with these arguments. @throws {SkyringError} bad_setting */
export function rightsOfGateway(args: readonly string[]): string[] {
  const { config, read } = readSettings(takeFlags(args, { nodes: "value" }).rest);
  return gatewayRights({
    read: [programFolder, ...read, config.dataRoot, ...pathsIn(config.dataRoot).filter(isLink)],
    write: join(config.dataRoot, "gateway"),
    httpsLan: config.httpsLan,
    chain: config.tlsCert,
  });
}

function pathsIn(folder: string): string[] {
  try {
    return readdirSync(folder).map((name) => join(folder, name));
  } catch {
    return []; // the node makes a missing folder, and tells why it cannot use another one
  }
}

/** Whether a path is a symbolic link. */
export function isLink(path: string): boolean {
  try {
    return lstatSync(path).isSymbolicLink();
  } catch {
    return false; // it is missing, or the node cannot use it either
  }
}

/** The settings, and the files that belong to them. @throws {SkyringError} bad_setting */
export function readSettings(
  args: readonly string[],
): { readonly config: Config; readonly read: readonly (string | undefined)[] } {
  const read: string[] = [];
  const config = resolveConfig({
    args,
    environment: process.env,
    ...pathPlaces(),
    home: homeFolder(),
    readFile: (path) => {
      read.push(path);
      return readTextFile(path);
    },
  });
  return { config, read: [...read, config.tlsCert, config.tlsKey] };
}
