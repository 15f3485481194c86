// A new password, typed twice or read from a file. No flag takes one as its value, since other
// users of the machine can see a command line.

import { resolve } from "node:path";
import { readTextFile } from "../../../platform/disk/text_file.ts";
import { misuse } from "../../../command/cli_failure.ts";
import type { Command } from "../../../command/command.ts";
import { askHidden } from "../../../command/secrets.ts";

/** The password; undefined if no flag asks for one. `ask` prompts for it. @throws {CliFailure} */
export function newPassword(
  { args: { flags }, userFolder }: Command<{ password: true; "password-file": string }>,
  question: string,
  ask: (question: string) => string = askNewPassword,
): string | undefined {
  const file = flags.get("password-file");
  if (file !== undefined) {
    const text = readTextFile(resolve(userFolder, file));
    if (text === undefined) throw misuse(`Cannot use --password-file ${file}: no such file`);
    // `echo word > file` in cmd.exe ends the line with a space.
    const lines = text.split("\n").map((line) => line.trimEnd()).filter((line) => line !== "");
    if (text.includes("\uFFFD")) throw misuse(`Cannot read ${file}: save it as UTF-8`);
    if (lines.length === 1) return lines[0];
    const fault = lines.length === 0
      ? "it is empty"
      : `it has ${lines.length} lines instead of one`;
    throw misuse(`Cannot use --password-file ${file}: ${fault}`);
  }
  if (!flags.has("password")) return undefined;
  if (!Deno.stdin.isTerminal()) {
    throw misuse("Cannot ask for a password without a terminal: use --password-file");
  }
  return ask(question);
}

/** Asks twice at the terminal. @throws {CliFailure} */
export function askNewPassword(question: string): string {
  const typed = askHidden(`${question}: `);
  if (askHidden("Repeat the password: ") !== typed) throw misuse("The two passwords differ");
  return typed;
}
