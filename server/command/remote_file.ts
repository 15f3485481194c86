// Files of the pool for the verbs. Their names become local paths and lines on the terminal, so no
// name is trusted.

import { hasCode, SkyringError } from "../../shared/base/errors.ts";
import { checkName, checkOldName } from "../../shared/base/name.ts";
import { kindOf } from "../../shared/files/file_attributes.ts";
import type { Doubts, FileInfo, KnownFile } from "../../web/client/file_info.ts";
import type { ListOptions } from "../../web/client/files.ts";
import type { SkyringClient } from "../../web/client/skyring_client.ts";
import { CliFailure, exitCodes, misuse } from "./cli_failure.ts";
import type { Command } from "./command.ts";
import type { FlagsOf } from "./verb_flags.ts";

/** The flag of the commands that read by name. */
export const staleFlags = { "--stale": "uses the last known version if too few nodes respond" };
export type StaleFlags = FlagsOf<typeof staleFlags>;

/** Runs a mode with a client that accepts stale reads if the command has --stale. */
export function withStaleFlag<Values extends StaleFlags, Operands, Result>(
  run: (command: Command<Values>, operands: Operands) => Result,
): (command: Command<Values>, operands: Operands) => Result {
  return (command, operands) => {
    if (!command.args.flags.has("stale")) return run(command, operands);
    const client = command.client.withSignal(command.signal, { stale: true });
    return run({ ...command, client }, operands);
  };
}

/** The warning for a single file that may have a newer version. */
export const olderVersion = "too few voters responded, so this may be an older version";

// A stale listing does not say which of these causes applies.
const fewNodes = "too few nodes respond, or this node is still loading the file list";
const renaming = ", or the folder is being renamed (`stat` would show that)";

/** The name of a file, as it was written. @throws {CliFailure} usage */
export function checkedName(name: string): string {
  return checkedBy(checkOldName, name);
}

/** The new name for a file, in NFC. @throws {CliFailure} usage */
export function checkedNewName(name: string): string {
  return checkedBy(checkName, name);
}

function checkedBy(rules: typeof checkName, name: string): string {
  const check = rules(name);
  if (check.ok) return check.name;
  throw misuse(check.message);
}

/**
 * Describes a file, without counting its copies.
 * @throws {SkyringError} not_found, which says so if the name is a folder
 */
export async function statFile(client: SkyringClient, name: string): Promise<FileInfo & Doubts> {
  try {
    // The name is the user's own, because a node must not choose a local path.
    return { ...await client.files.info(name, { copies: false }), name: checkedName(name) };
  } catch (error) {
    throw await orFolder(client, { name, error });
  }
}

/** A better error if the name is a folder and not a file. */
export async function orFolder(
  client: SkyringClient,
  { name, error, advice = "use -r if the command supports it" }: {
    readonly name: string;
    readonly error: unknown;
    readonly advice?: string;
  },
): Promise<unknown> {
  if (!hasCode(error, "not_found")) return error;
  const bare = name.replace(/\/+$/, "");
  if ((await client.files.list(`${bare}/`).next()).done) return error;
  const message = `Cannot find file ${name}: it is a folder; ${advice}`;
  return new CliFailure(exitCodes.notFound, message, { cause: error });
}

/**
 * Lists all files below a folder, `DIR` or `DIR/`, including the entries of empty folders. If the
 * listing may be incomplete, it warns and calls `onStale`, or fails if there is no such callback.
 * @throws {CliFailure} not found when there are no files; {SkyringError} no_quorum
 */
export async function filesBelow(
  { client, terminal }: Pick<Command, "client" | "terminal">,
  folder: string,
  onStale?: () => void,
  past?: Pick<ListOptions, "at" | "onUnknown">,
): Promise<KnownFile[]> {
  const bare = checkedName(folder.replace(/\/+$/, ""));
  let isStale = false;
  const onDoubts = ({ stale }: Doubts) => {
    if (!stale) return;
    if (onStale === undefined) throw incompleteListing(`${bare}/`);
    isStale = true;
    terminal.warn(`${bare}/ may have more files: ${fewNodes}${renaming}`);
    onStale();
  };
  const files: KnownFile[] = [
    ...past?.at === undefined ? await client.files.find([bare], { stale: true }) : [],
  ]
    .filter((file) => kindOf(file) === "folder");
  for await (const file of client.files.list(`${bare}/`, { ...past, copies: false, onDoubts })) {
    if (!file.name.startsWith(`${bare}/`)) {
      const message = `Cannot read the response: ${file.name} is not in ${bare}/`;
      throw new CliFailure(exitCodes.failed, message);
    }
    files.push(file);
  }
  if (files.length > 0) return files;
  if (isStale) throw incompleteListing(`${bare}/`);
  const state = past?.at === undefined ? "it has no files" : "it had no files at that time";
  throw new CliFailure(exitCodes.notFound, `Cannot find folder ${bare}/: ${state}`);
}

/** The error for a listing that the node marked as stale. */
export function incompleteListing(folder: string, hint = ""): SkyringError {
  const rename = folder.endsWith("/") ? renaming : "";
  const text = `Cannot list all files in ${folder}: ${fewNodes}${rename}; try again${hint}`;
  return new SkyringError("no_quorum", text, { retriable: true });
}

/** Refuses a folder that has neither a file nor a marker. @throws {CliFailure} not found */
export async function requireFolder({ files }: SkyringClient, folder: string): Promise<void> {
  if ((await files.list(`${folder}/`, { copies: false }).next()).done !== true) return;
  throw new CliFailure(exitCodes.notFound, `Cannot find folder ${folder}/: it has no files`);
}
