// Keys and passphrases for `--encrypt`, `--decrypt` and `--hide-names`. They come from files, from
// the terminal or from SKYRING_PASSPHRASE, and never from the command line, which others can see.

import { resolve } from "node:path";
import type { DecryptWith, EncryptFor } from "../../web/client/skyring_client.ts";
import { decodeText, readTextFile } from "../platform/disk/text_file.ts";
import { CliFailure, exitCodes, misuse } from "./cli_failure.ts";
import type { Command } from "./command.ts";
import type { GivenFlags } from "./verb_flags.ts";

const environmentName = "SKYRING_PASSPHRASE";
const [interrupt, endOfText, backspace, rubout] = [0x03, 0x04, 0x08, 0x7f];
let known: string | undefined;

/** The passphrase. It is asked once for each run. @throws {CliFailure} usage, when there is none */
export function readPassphrase(): string {
  known ??= Deno.env.get(environmentName) || askHidden("Passphrase: ");
  if (known !== "") return known;
  throw misuse("Cannot use an empty passphrase");
}

/** Asks again for a passphrase that was typed. @throws {CliFailure} usage, if the two differ */
export function confirmPassphrase(): void {
  if (Deno.env.get(environmentName) || askHidden("Repeat the passphrase: ") === known) return;
  throw misuse("Cannot upload: the passphrases differ");
}

/** Whether an upload encrypts. Hidden names imply that. */
export function isEncrypting(flags: GivenFlags<{ encrypt: true; "hide-names": true }>): boolean {
  return flags.has("encrypt") || flags.has("hide-names");
}

/** Who can read the uploaded files; undefined if they stay plain. @throws {CliFailure} usage */
export function encryptionOf(
  { args: { flags }, userFolder }: Pick<
    Command<{ encrypt: true; "key-pair": true; to: string; "hide-names": true }>,
    "args" | "userFolder"
  >,
): EncryptFor | undefined {
  const to = flags.get("to");
  if (!isEncrypting(flags)) return undefined;
  const keyPair = flags.has("key-pair") || !flags.has("encrypt");
  if (to === undefined) return { passphrase: readPassphrase(), keyPair };
  const recipients = to.startsWith("age1")
    ? to.split(",").map((key) => key.trim())
    : linesOf(to, userFolder);
  return { recipients };
}

/** What opens downloaded files; undefined if none is decrypted. @throws {CliFailure} usage */
export function decryptionOf(
  { args: { flags }, userFolder }: Pick<
    Command<{ decrypt: true; identity: string; "hide-names": true }>,
    "args" | "userFolder"
  >,
): DecryptWith | undefined {
  const file = flags.get("identity");
  if (file !== undefined) return { identities: linesOf(file, userFolder) };
  if (flags.has("decrypt")) return { passphrase: readPassphrase() };
  // Releases up to 0.11.0 stored plain content under hidden names.
  return flags.has("hide-names") ? { passphrase: readPassphrase(), isOptional: true } : undefined;
}

/** Keys in a file of the age program: one a line, and comments. */
function linesOf(path: string, userFolder: string): string[] {
  const text = readTextFile(resolve(userFolder, path));
  if (text === undefined) throw misuse(`Cannot read keys from ${path}: no such file`);
  const keys = text.split("\n").map((line) => line.trim()).filter((line) => /^[^#]/.test(line));
  if (keys.length > 0) return keys;
  throw misuse(`Cannot read keys from ${path}: the file has only comments or empty lines`);
}

/** All of standard input, which may come from a file in any usual encoding. */
export async function readInputText(): Promise<string> {
  return decodeText(await new Response(Deno.stdin.readable).bytes());
}

/** Reads a line that the terminal does not show. */
export function askHidden(question: string): string {
  if (!Deno.stdin.isTerminal()) {
    throw misuse(`Cannot ask for the passphrase: there is no terminal; set ${environmentName}`);
  }
  const say = (text: string) => Deno.stderr.writeSync(new TextEncoder().encode(text));
  say(question);
  Deno.stdin.setRaw(true);
  try {
    const typed: number[] = [];
    for (const key = new Uint8Array(1); Deno.stdin.readSync(key) === 1;) {
      const [byte = endOfText] = key;
      if (byte === interrupt) throw new CliFailure(exitCodes.interrupted, "Interrupted");
      if (byte === endOfText || byte === 0x0d || byte === 0x0a) break;
      if (byte === backspace || byte === rubout) {
        // A character may have several bytes; those after the first begin with the bits 10.
        while (((typed.pop() ?? 0) & 0xc0) === 0x80);
      } else {
        typed.push(byte);
      }
    }
    return new TextDecoder().decode(Uint8Array.from(typed));
  } finally {
    Deno.stdin.setRaw(false);
    say("\n");
  }
}
