// Copies and erasure codes as the verbs for files read and show them.

import { messageOf } from "../../shared/base/errors.ts";
import {
  type Form,
  formText,
  holdersOfFile,
  parseForm,
} from "../../shared/upkeep/policies/form.ts";
import type { FileInfo } from "../../web/client/file_info.ts";
import type { GivenFlags } from "./verb_flags.ts";
import { misuse } from "./cli_failure.ts";

/** The form in an operand, such as 3 or 4+2. @throws {CliFailure} usage */
export function formIn(text: string): Form {
  try {
    return parseForm(text);
  } catch (error) {
    throw misuse(messageOf(error));
  }
}

/** What --replicas and --code ask for. @throws {CliFailure} usage */
export function formOfFlags(flags: GivenFlags<{ replicas: string; code: string }>): Partial<Form> {
  const [replicas, code] = [flags.get("replicas"), flags.get("code")];
  const copies = replicas === undefined ? {} : { replicas: Number(replicas) };
  if (code === undefined) return copies;
  if (code === "none") return { ...copies, need: 1 };
  if (replicas !== undefined) throw misuse("Cannot use --replicas together with an erasure code");
  if (!code.includes("+")) {
    throw misuse(`Cannot use --code ${code}: expected none, or K+M such as 4+2`);
  }
  return formIn(code);
}

/** A file's code, such as "4+2". */
export function codeOf({ need, replicas }: FileInfo): string {
  return formText({ need, replicas: replicas.wanted });
}

/** "3 of 3 copies", or "6 of 6 shards (4+2)". */
export function holdersText(file: FileInfo): string {
  const { least, wanted } = holdersOfFile(file);
  return `${least} of ${wanted} ${file.need === undefined ? "copies" : `shards (${codeOf(file)})`}`;
}
