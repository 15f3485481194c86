// The flags of `upload`, which its plan reads too.

import type { FlagsOf } from "../command/verb_flags.ts";
import { excludeFlags } from "./local/ignore_rules.ts";
import { partSizeFlags } from "./push_file.ts";

/** The flags of `upload`. */
export const pushFlags = {
  "-r, --recursive": "uploads folders",
  "--as NAME": "stores the file or folder under this name",
  "--force": "overwrites differing files without asking",
  "--skip-existing": "skips files that already exist in the pool with different content",
  "--replicas N": "keeps this many copies instead of the pool's default",
  "--code K+M": "overrides the storage policy with this erasure code; `none` stores copies",
  "--no-overwrite": "fails if the name exists, even if it was created concurrently",
  "--chunk-size SIZE": "block size, 256KiB or 1MiB; this changes the files' CIDs",
  ...partSizeFlags,
  "--encrypt": "encrypts with a passphrase before the upload",
  "--to KEYS": "encrypts to these age public keys instead of a passphrase",
  ...excludeFlags,
  "--include-trash": "also uploads recycle bins and snapshots, such as #recycle/",
};
export type PushFlags = FlagsOf<typeof pushFlags>;
