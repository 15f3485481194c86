// The wall clock must be a type error wherever time deletes something or ends a lock. Tests are not
// type-checked, so the gate's type check names this file. Nothing runs it.

import type { dropOldEntries } from "../../server/engine/access/people/audit.ts";
import type { dropIdleUploads } from "../../server/engine/files/buckets/uploads.ts";
import type { CatalogOptions } from "../../server/engine/names/catalog.ts";
import type { ExpiryPorts } from "../../server/engine/upkeep/lifecycle/expiry.ts";
import type { WalkPorts } from "../../server/engine/upkeep/replication/references/content_walk.ts";
import type { MinAge } from "../../shared/backup/keep_rule.ts";
import type { TrustedTimes } from "../../shared/base/trusted_time.ts";
import type { isLocked } from "../../shared/files/object_lock.ts";
import type { VersionRetention } from "../../shared/files/version_retention.ts";
import type { heldSinceOf } from "../../shared/jobs/undo/hold.ts";

declare const times: TrustedTimes;

type ExpiryTime =
  | Parameters<typeof isLocked | typeof dropIdleUploads | typeof heldSinceOf>[1]
  | Parameters<VersionRetention["purgeCutoff" | "trustedCutoff"]>[0]
  | ReturnType<ExpiryPorts["now"] | WalkPorts["trustedNow"]>
  | MinAge["now"];
type CleanupTime = ReturnType<CatalogOptions["now"]> | Parameters<typeof dropOldEntries>[1];

times.trusted() satisfies ExpiryTime;
times.strict() satisfies CleanupTime;
// @ts-expect-error: none of them takes a plain number
Date.now() satisfies ExpiryTime;
// @ts-expect-error: these need the longer wait
times.trusted() satisfies CleanupTime;
