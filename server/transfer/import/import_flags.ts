// The flags of `import`, for CAR files and S3 stores.

import type { FlagsOf } from "../../command/verb_flags.ts";

/** The flags of `import`. */
export const importFlags = {
  "--force": "lets a CAR overwrite files, or lifecycle rules expire the pool's own files",
  "--id ID": "source access key with full read permission",
  "--secret-file FILE": "the key's secret, or the provider's credentials file (default: prompt)",
  "--region NAME": "source region (default: the one that the source reports)",
  "--dry-run": "lists what cannot be imported from the source, and copies nothing",
  "--latest": "imports only the current version of objects in versioned buckets",
};
export type ImportFlags = FlagsOf<typeof importFlags>;
