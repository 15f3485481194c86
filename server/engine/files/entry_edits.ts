// How callers describe a change of a file's record to Histories.change().

import type { Ballot } from "../../../shared/cluster/consensus/value.ts";
import type { FileEntry } from "../../../shared/files/file_entry.ts";
import type { Provenance } from "../../../shared/files/file_ids.ts";
import type { OpenPage } from "../../../shared/files/kept_list.ts";
import type { LockRights } from "../../../shared/files/object_lock.ts";
import type { Cause } from "../../../shared/files/timeline.ts";
import type { ChangeOptions } from "../names/records.ts";

/** Makes the next entry of a name from the present one; undefined refuses. It may run again. */
export type EntryEdit = (entry: FileEntry, open: OpenPage) => FileEntry | undefined;

/** A change of one record, with what its history must say about it. */
export interface HistoryChange extends Omit<ChangeOptions, "lock"> {
  /** Called after `edit`. `takesVersions`: they leave with a rename, and are not given up. */
  readonly cause?: () => Cause & { readonly takesVersions?: boolean | undefined };
  readonly edit: EntryEdit;
  /** Whether the file is new, renamed or restored (the default). This determines its file ID. */
  readonly provenance?: Provenance | undefined;
  /** For an admin who explicitly purges versions. */
  readonly overridesHold?: boolean | undefined;
  readonly lock?: Omit<LockRights, "open"> | undefined;
  /** As ChangeCaller.wholeFolder. */
  readonly wholeFolder?: string | undefined;
  readonly wasChecked?: boolean;
  /** Refuses unless the record has this version; null stands for no record. */
  readonly ifVersion?: Ballot | null;
  /** Refuses unless the record has the rename mark with this ID, and removes that mark. */
  readonly endsMark?: string;
  /** Stores the result of `edit` as it is, without a new time or any addition to the history. */
  readonly isSilent?: boolean | undefined;
}
