// `upload --encrypt` over an unencrypted file leaves its content readable as an earlier version.
// The pool does not record which files are encrypted, so this reads the start of each one.

import { hasCode, undefinedIf } from "../../shared/base/errors.ts";
import { printable } from "../../shared/base/visible.ts";
import { kindOf } from "../../shared/files/file_attributes.ts";
import type { KnownFile } from "../../web/client/file_info.ts";
import type { Command } from "../command/command.ts";
import { requireConsent } from "../command/question.ts";
import { forEachConcurrent } from "../platform/work/semaphore.ts";
import type { PushFlags } from "./push_flags.ts";
import type { PushPlan } from "./push_plan.ts";

const ageHeader = "age-encryption.org/v1\n";
const readsAtOnce = 8;

/**
 * Asks before an encrypted upload overwrites unencrypted files.
 * @throws {CliFailure} if nobody consents; {SkyringError}
 */
export async function confirmPlaintextVersions(
  command: Command<PushFlags>,
  { replaced }: PushPlan,
): Promise<void> {
  let plain: KnownFile | undefined;
  await forEachConcurrent(replaced, readsAtOnce, async (file) => {
    if (plain === undefined && await isEncrypted(command, file) === false) plain ??= file;
  });
  if (plain === undefined) return;
  const fault = `overwrites unencrypted files, such as ${printable(plain.name)}, which stay ` +
    `readable as earlier versions until you purge those on the dashboard's "Space" page`;
  await requireConsent(command, {
    text: `This upload ${fault}. Continue?`,
    flag: "force",
    refusal: `Cannot upload: this ${fault}`,
  });
  command.terminal.warn(`this upload ${fault}`);
}

/** Whether a file is in the age format; undefined if it has no readable content. */
export async function isEncrypted(
  { client }: Pick<Command, "client">,
  file: Pick<KnownFile, "name" | "size" | "mode">,
): Promise<boolean | undefined> {
  if (kindOf(file) !== "file" || file.size === 0) return undefined;
  const start = await undefinedIf(
    (error: unknown) => hasCode(error, "not_found", "unavailable", "forbidden"),
    client.files.get(file.name, { end: ageHeader.length, verify: false, decrypt: false })
      .then(({ body }) => new Response(body).text()),
  );
  return start === undefined ? undefined : start === ageHeader;
}
