// `upload --encrypt` over an unencrypted file leaves its content readable as an earlier version.
// The pool does not record which files are encrypted, so this reads the start of a few.

import { hasCode, undefinedIf } from "../../shared/base/errors.ts";
import { printable } from "../../shared/base/visible.ts";
import { kindOf } from "../../shared/files/file_attributes.ts";
import type { Command } from "../command/command.ts";
import type { PushPlan } from "./push_plan.ts";

const ageHeader = "age-encryption.org/v1\n";
/** Each costs a request, and one unencrypted file is enough for the warning. */
const samplesMax = 8;

/** Warns if an encrypted upload is about to overwrite unencrypted files. @throws {SkyringError} */
export async function warnOfPlaintext(
  { client, terminal }: Pick<Command, "client" | "terminal">,
  { replaced }: PushPlan,
): Promise<void> {
  // Encryption makes a file longer, so those of unchanged size are the likeliest.
  const samples = replaced.filter(({ file }) => kindOf(file) === "file" && file.size > 0)
    .sort((a, b) => Number(b.file.size === b.size) - Number(a.file.size === a.size))
    .slice(0, samplesMax);
  const isUnreadable = (error: unknown) => hasCode(error, "not_found", "unavailable");
  const startOf = async (name: string) => {
    const { body } = await client.files.get(name, { end: ageHeader.length, verify: false });
    return await new Response(body).text();
  };
  for (const { file: { name } } of samples) {
    const start = await undefinedIf(isUnreadable, startOf(name));
    if (start === undefined || start === ageHeader) continue;
    return terminal.warn(
      `this upload overwrites unencrypted files, such as ${printable(name)}, which stay readable ` +
        `as earlier versions; afterwards, purge those on the dashboard's "Space" page`,
    );
  }
}
