// The flags of `download`, which its plan reads too.

import type { FlagsOf } from "../command/verb_flags.ts";
import { excludeFlags } from "./local/ignore_rules.ts";
import { staleFlags } from "../command/remote_file.ts";

/** The flags of the commands that open a link. */
export const linkPasswordFlags = {
  "--password": "prompts for the link's password",
  "--password-file FILE": "reads the link's password from a file",
};

/** The flags of `download`. */
export const pullFlags = {
  "-r, --recursive":
    "downloads a folder; FOLDER/@TIME, such as Pictures/@2h, is its state at that time",
  "--force": "compares hashes instead of dates, and overwrites local files without asking",
  "--skip-existing": "keeps existing local files that differ",
  "--decrypt": "decrypts with a passphrase (SKYRING_PASSPHRASE or a prompt)",
  "--identity KEYS": "decrypts with the age private keys in this file",
  ...linkPasswordFlags,
  ...staleFlags,
  ...excludeFlags,
};
export type PullFlags = Omit<FlagsOf<typeof pullFlags>, "password" | "password-file"> & {
  "hide-names": true;
};

/** Whether an operand is a link, and not a name in the pool or a CID. */
export function isUrl(operand: string): boolean {
  return /^https?:\/\//i.test(operand);
}
