// Checks the passphrase of `upload --encrypt`, and estimates its cost, before any file is sent.

import { hasCode } from "../../shared/base/errors.ts";
import { formatDuration } from "../../shared/base/units.ts";
import { printable } from "../../shared/base/visible.ts";
import type { EncryptFor } from "../../web/client/skyring_client.ts";
import type { Command } from "../command/command.ts";
import { requireConsent } from "../command/question.ts";
import type { PushFlags } from "./push_flags.ts";
import type { PushPlan } from "./push_plan.ts";

/** The approximate time of one scrypt derivation on a current processor. */
const derivationMs = 700;
const unmentionedMsMax = 10_000;

/**
 * Suggests a key pair for a long upload. Checks the passphrase of a folder or a key pair against
 * the last upload, which also unlocks that upload's key pair.
 * @throws {CliFailure} if the passphrase differs from that upload's, and nobody consents
 */
export async function preparePassphrase(
  command: Command<PushFlags>,
  { encrypt, plan: { tasks, same, kept, newest } }: {
    readonly encrypt: EncryptFor;
    readonly plan: PushPlan;
  },
): Promise<void> {
  const { client, terminal, args: { flags } } = command;
  if (!("passphrase" in encrypt) || tasks.length === 0) return;
  const expectedMs = tasks.length * derivationMs;
  if (!encrypt.keyPair && expectedMs > unmentionedMsMax) {
    terminal.remark(
      `the passphrase adds about ${formatDuration(expectedMs)} to this upload and to each ` +
        "download of these files; with --key-pair, it adds a second",
    );
  }
  const isOneFile = tasks.length + same + kept.length === 1;
  // A key pair is always unlocked: each further one in a folder would slow down its download.
  if (newest === undefined || !encrypt.keyPair && (isOneFile || flags.has("force"))) return;
  try {
    const { passphrase } = encrypt;
    await (await client.files.get(newest.name, { decrypt: { passphrase } })).body.cancel();
  } catch (error) {
    if (!hasCode(error, "cannot_decrypt", "not_found", "unavailable")) throw error;
    if (!error.data["isWrongKey"]) return;
    // A mistyped passphrase would make the new files unreadable.
    const fault = `this passphrase does not decrypt ${printable(newest.name)}`;
    await requireConsent(command, {
      text: `Encrypt with a second passphrase, although ${fault}?`,
      flag: "force",
      refusal: `Cannot upload: ${fault}`,
    });
  }
}
