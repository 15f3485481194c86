// The group secret and the admin token as files in the data folder, mode 0600. Each is 32 random
// bytes, generated at the first start. A value from the settings is stored too, so a restart
// without the flag keeps it.

import { join } from "node:path";
import { readIfThere, writeDurably } from "./durable_file.ts";
import { blocksFolder, isSharedByHost } from "./disk_space.ts";
import { randomWord } from "../work/random.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { shellWord } from "../../../shared/base/shell.ts";

/** Which of the two files. */
export type SecretName = "secret" | "token";

/** The file with the token of the node's pool, which may differ from its own. */
export const poolTokenFile = "pool-token.json";

/** A node writes node.json first, so that file reveals a folder's modes before any secret does. */
const privateFiles = ["node.json", "identity", "token", "secret", poolTokenFile];

/** A new secret or token. */
export function randomSecret(): string {
  return randomWord(32);
}

/** The stored text; undefined when there is none. @throws {SkyringError} disk_failed */
export async function readSecret(folder: string, name: SecretName): Promise<string | undefined> {
  const bytes = await readIfThere(join(folder, name));
  const text = bytes && new TextDecoder().decode(bytes).trim();
  return text ? text : undefined;
}

/** Stores a text on disk, readable by its owner only. @throws {SkyringError} disk_failed */
export async function writeSecret(folder: string, name: SecretName, text: string): Promise<void> {
  await writeDurably(join(folder, name), `${text}\n`);
}

/** The stored text. If there is none, it is made and stored, and `made` is true. */
export async function ensureSecret(
  folder: string,
  name: SecretName,
): Promise<{ readonly text: string; readonly made: boolean }> {
  const stored = await readSecret(folder, name);
  if (stored !== undefined) return { text: stored, made: false };
  const text = randomSecret();
  await writeSecret(folder, name, text);
  return { text, made: true };
}

/**
 * Makes the blocks and the database readable by their owner only, also before they exist. The data
 * folder may belong to the user and hold other things, so its mode stays. SQLite gives its other
 * files the same mode. @throws system errors, except where files have no modes
 */
export async function closeToOthers(folder: string, database: string): Promise<void> {
  const blocks = blocksFolder(folder);
  await Deno.mkdir(blocks, { recursive: true, mode: 0o700 });
  (await Deno.open(database, { write: true, create: true, mode: 0o600 })).close();
  await setMode(blocks, 0o700);
  for (const path of [database, `${database}-wal`, `${database}-shm`]) await setMode(path, 0o600);
}

/** Whether other users of the machine can read the secrets in a data folder, by its modes. */
export async function exposesSecrets(folder: string): Promise<boolean> {
  // On Windows, and in the folders that it shares, modes say nothing about other users.
  if (Deno.build.os === "windows" || isSharedByHost(folder)) return false;
  const modeOf = async (name: string) =>
    (await Deno.stat(join(folder, name)).catch(() => undefined))?.mode ?? 0;
  // Who may read a file must also be allowed to enter its folder.
  const entering = await modeOf(".") << 2 & 0o044;
  const modes = await Promise.all(privateFiles.map(modeOf));
  return modes.some((mode) => (mode & entering) !== 0);
}

/**
 * Corrects the modes of a data folder's secrets, which a careless copy may have widened.
 * @throws {SkyringError} bad_setting if its file system keeps them readable; system errors
 */
export async function requirePrivateFolder(folder: string): Promise<void> {
  if (!await exposesSecrets(folder)) return;
  for (const name of privateFiles) await setMode(join(folder, name), 0o600);
  if (!await exposesSecrets(folder)) return;
  const text = `Cannot use data folder ${folder}: other users of this machine could read the ` +
    `admin token and all files.\n  To make it private: ${privacyAdvice(folder)}`;
  throw new SkyringError("bad_setting", text);
}

/** What to do about exposesSecrets(). */
export function privacyAdvice(folder: string): string {
  return `chmod 700 ${shellWord(folder)}; on exFAT, FAT or NTFS, mount the disk with ` +
    "umask=077,uid=UID instead, where UID is the ID of the user who runs the node; in " +
    "a container, use a volume";
}

async function setMode(path: string, mode: number): Promise<void> {
  try {
    await Deno.chmod(path, mode);
  } catch (error) {
    const { NotFound, PermissionDenied, NotSupported } = Deno.errors;
    // Some file systems, such as those of memory cards, have no modes.
    if ([NotFound, PermissionDenied, NotSupported].some((kind) => error instanceof kind)) return;
    throw error;
  }
}
