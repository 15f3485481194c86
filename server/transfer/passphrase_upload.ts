// Checks the passphrase of `upload --encrypt`, and estimates its cost, before any file is sent.

import { hasCode } from "../../shared/base/errors.ts";
import { formatDuration } from "../../shared/base/units.ts";
import { printable } from "../../shared/base/visible.ts";
import { foldersAbove, parentOf } from "../../shared/base/paths.ts";
import type { KnownFile } from "../../web/client/file_info.ts";
import type { EncryptFor } from "../../web/client/skyring_client.ts";
import type { Command } from "../command/command.ts";
import { requireConsent } from "../command/question.ts";
import { confirmPassphrase } from "../command/secrets.ts";
import { isEncrypted } from "./plaintext_versions.ts";
import type { PushFlags } from "./push_flags.ts";
import type { PushPlan } from "./push_plan.ts";

/** The approximate time of one scrypt derivation on a current processor. */
const derivationMs = 700;
const unmentionedMsMax = 10_000;
/** One page of a listing. */
const listedMax = 1_000;
/** Each file that may be the sample costs a request. */
const samplesMax = 16;

/**
 * Suggests a key pair for a long upload. Checks the passphrase against the destination's last
 * encrypted file, which also unlocks that file's key pair. A new passphrase must be typed twice.
 * @throws {CliFailure} if the passphrase differs from that file's, and nobody consents
 */
export async function preparePassphrase(
  command: Command<PushFlags>,
  { encrypt, plan, plan: { tasks } }: {
    readonly encrypt: EncryptFor;
    readonly plan: PushPlan;
  },
): Promise<void> {
  const { terminal, args: { flags } } = command;
  if (!("passphrase" in encrypt) || tasks.length === 0) return;
  const expectedMs = tasks.length * derivationMs;
  if (!encrypt.keyPair && expectedMs > unmentionedMsMax) {
    terminal.remark(
      `the passphrase adds about ${formatDuration(expectedMs)} to this upload and to each ` +
        "download of these files; with --key-pair, it adds a second",
    );
  }
  // A key pair is always unlocked: each further one in a folder would slow down its download.
  const sample = encrypt.keyPair || !flags.has("force")
    ? await findSample(command, plan)
    : undefined;
  const opens = sample === undefined ? undefined : await decrypts(command, { sample, ...encrypt });
  if (opens === true) return;
  if (opens === false) {
    // A mistyped passphrase would make the new files unreadable.
    const mismatch = `does not decrypt ${printable(sample ?? "")}`;
    await requireConsent(command, {
      text: `Encrypt with a second passphrase, although this one ${mismatch}?`,
      flag: "force",
      refusal: `Cannot upload: this passphrase may be mistyped, since it ${mismatch}`,
    });
  }
  confirmPassphrase();
}

/** Finds the newest encrypted file that has the name of a source, or is in the nearest folder. */
async function findSample(
  command: Command,
  { found, tasks }: PushPlan,
): Promise<string | undefined> {
  const newestIn = async (files: readonly KnownFile[]) => {
    const newest = files.toSorted((a, b) => b.modifiedAt - a.modifiedAt).slice(0, samplesMax);
    for (const file of newest) if (await isEncrypted(command, file)) return file.name;
    return undefined;
  };
  // Files at the top of the pool belong to no folder, and may each have their own passphrase.
  const folders = foldersAbove(tasks[0]?.name ?? "")
    .filter((folder) => tasks.every(({ name }) => name.startsWith(folder))).reverse();
  let sample = await newestIn(found);
  for (const [depth, folder] of folders.entries()) {
    sample ??= await newestIn(await listSome(command, { folder, isDeep: depth === 0 }));
  }
  return sample;
}

/** The first files of a folder, and with `isDeep` of its subfolders, if it can be listed. */
async function listSome(
  { client }: Command,
  { folder, isDeep }: { readonly folder: string; readonly isDeep: boolean },
): Promise<KnownFile[]> {
  const files: KnownFile[] = [];
  let count = 0;
  try {
    for await (const file of client.files.list(folder, { copies: false })) {
      if (isDeep || parentOf(file.name) === folder) files.push(file);
      if (++count === listedMax) break;
    }
  } catch (error) {
    // A key may be limited to a subfolder, or to uploads.
    if (!hasCode(error, "forbidden", "not_found")) throw error;
  }
  return files;
}

/** Whether the passphrase opens a file; undefined if the file cannot be read. */
async function decrypts(
  { client }: Command,
  { sample, passphrase }: { readonly sample: string; readonly passphrase: string },
): Promise<boolean | undefined> {
  try {
    await (await client.files.get(sample, { decrypt: { passphrase } })).body.cancel();
    return true;
  } catch (error) {
    if (!hasCode(error, "cannot_decrypt", "not_found", "unavailable")) throw error;
    return error.data["isWrongKey"] ? false : undefined;
  }
}
