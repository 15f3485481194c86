// What `upload --encrypt` does about its passphrase before the first file is sent.

import { hasCode } from "../../shared/base/errors.ts";
import { formatDuration } from "../../shared/base/units.ts";
import { printable } from "../../shared/base/visible.ts";
import type { EncryptFor } from "../../web/client/skyring_client.ts";
import type { Command } from "../command/command.ts";
import type { PushPlan } from "./push_plan.ts";

/** The approximate time of one scrypt derivation on a current processor. */
const derivationMs = 700;
const unmentionedMsMax = 10_000;

/** Suggests a key pair for a long upload, or unlocks the one that the last upload used. */
export async function preparePassphrase(
  { client, terminal }: Command,
  { encrypt, plan: { tasks, newest } }: { readonly encrypt: EncryptFor; readonly plan: PushPlan },
): Promise<void> {
  if (!("passphrase" in encrypt) || tasks.length === 0) return;
  const expectedMs = tasks.length * derivationMs;
  if (!encrypt.keyPair && expectedMs > unmentionedMsMax) {
    terminal.remark(
      `the passphrase adds about ${formatDuration(expectedMs)} to this upload and to each ` +
        "download of these files; with --key-pair, it adds a second",
    );
  }
  if (!encrypt.keyPair || newest === undefined) return;
  // Each further key pair in a folder would add a derivation to its download.
  try {
    const { passphrase } = encrypt;
    await (await client.files.get(newest.name, { decrypt: { passphrase } })).body.cancel();
  } catch (error) {
    if (!hasCode(error, "cannot_decrypt", "not_found", "unavailable")) throw error;
    terminal.warn(
      `cannot decrypt ${
        printable(newest.name)
      } with this passphrase, so the upload gets a new key pair`,
    );
  }
}
