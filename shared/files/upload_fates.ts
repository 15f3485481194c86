// Reports which uploads to a name were later purged or moved. A client that missed the response
// to an upload needs this to tell a lost request from a file that was removed since.

import type { Cid } from "../base/ids.ts";
import { shortCid } from "./renames.ts";
import { isDeletion, type NameState, noFile } from "./timeline.ts";

/** Each field is absent if there is nothing to report. */
export interface UploadFates {
  /** When a purged upload was last current. It is a time, since a purge erases operation IDs. */
  readonly purgedUntil?: number;
  /** The operations whose files were moved to another name. */
  readonly movedOperations?: string[];
}

/** Selects the uploads to report. The author is undefined unless exactly one is known. */
export type IsOwnUpload = (author: string | undefined) => boolean;

/** Reads the fates from a name's timeline. `kept` has its current and earlier versions. */
export function uploadFatesOf(
  timeline: readonly NameState[],
  { kept, isOwn }: {
    readonly kept: readonly { readonly cid: Cid }[];
    readonly isOwn: IsOwnUpload;
  },
): UploadFates {
  const contents = new Set(kept.map(({ cid }) => shortCid(cid)));
  const moved = new Set<string>();
  let purgedUntil: number | undefined;
  let isKeptElsewhere = false;
  for (const [at, state] of timeline.entries()) {
    if (state.content === noFile) {
      isKeptElsewhere = !isDeletion(state) || state.keptAt !== undefined;
    } else if (isOwn(state.by) && isKeptElsewhere) {
      if (state.operation !== undefined) moved.add(state.operation);
    } else if (isOwn(state.by) && !contents.has(state.content)) {
      purgedUntil ??= timeline[at - 1]?.from;
    }
  }
  return {
    ...purgedUntil !== undefined && { purgedUntil },
    ...moved.size > 0 && { movedOperations: [...moved] },
  };
}
