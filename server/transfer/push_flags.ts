// The flags of `upload`, which its plan reads too.

import type { FlagsOf } from "../command/verb_flags.ts";
import { excludeFlags } from "./local/ignore_rules.ts";
import { MiB } from "../../shared/base/limits.ts";

/** The flag of the commands that upload large files; its value is in bytes. */
export const partSizeFlags = {
  "--part-size SIZE": {
    help: "uploads large files in parts of this size (default 16MiB)",
    read: (text: string) => Number(/^([1-9]\d{0,3}) ?MiB$/i.exec(text)?.[1]) * MiB || undefined,
    expected: "a whole number of MiB, such as 8MiB",
  },
};

/** The flags of `upload`. */
export const pushFlags = {
  "-r, --recursive": "uploads folders",
  "--as NAME": "stores the file or folder under this name",
  "--force": "overwrites and encrypts without asking, compares hashes instead of dates, and " +
    "with --encrypt encrypts unchanged files again",
  "--skip-existing": "skips files that already exist in the pool with different content",
  "--replicas N": "keeps this many copies instead of the pool's default",
  "--code K+M": "overrides the storage policy with this erasure code; `none` stores copies",
  "--no-overwrite": "fails if the name exists, even if it was created concurrently",
  "--chunk-size SIZE": "block size, 256KiB or 1MiB; this changes the files' CIDs",
  ...partSizeFlags,
  "--encrypt": "encrypts with a passphrase before the upload",
  "--key-pair": "uses a key pair that the passphrase protects; fast for many files",
  "--to KEYS": "uses age public keys, separated by commas or listed in a file",
  ...excludeFlags,
  "--include-trash": "also uploads recycle bins and snapshots, such as #recycle/",
};
/** The flags that both modes of `upload` have. */
export type PushFlags = Omit<FlagsOf<typeof pushFlags>, "as"> & { "hide-names": true };
