// What the records of a catalog refer to: the content of a file, the list of a complete set, the
// members of one that is still filling, the large value of a key. The walk over all blocks begins
// here.

import type { Cid } from "../../base/ids.ts";
import type { RecordKey, RecordKind, Value } from "../../cluster/consensus/value.ts";
import { decodeEntry } from "../../files/file_entry.ts";
import type { HistoryItem } from "../../files/kept_list.ts";
import { retainedFrom } from "../../files/linked_versions.ts";
import { decodeKeyRecord } from "../../names/key_record.ts";
import { membersOf, replicasOfPage } from "../../files/sets/member_page.ts";
import { decodeSetRecord } from "../../files/sets/set_record.ts";

/** Content that must stay, stored like a file. */
export interface Content {
  readonly cid: Cid;
  /** Bytes below the root. */
  readonly size: number;
  /** Copies wanted of each block. */
  readonly replicas: number;
  /** The k of the code in which all its leaves are stored. Without it, they are copies. */
  readonly need?: number | undefined;
}

/** A record, as far as its contents depend on it. */
interface Entry {
  readonly key: RecordKey;
  readonly value: Pick<Value, "body"> & Partial<Pick<Value, "deleted">>;
}

/** The kinds of records that refer to blocks. */
export const contentKinds = [
  "file",
  "member",
  "set",
  "key",
] as const satisfies readonly RecordKind[];

/** The contents that stay without a time limit. A tombstone has only kept versions. */
export function contentsOf({ key, value: { body, deleted = false } }: Entry): readonly Content[] {
  if (deleted && key.kind !== "file") return [];
  switch (key.kind) {
    case "file": {
      const { current, objectVersions } = decodeEntry({ body, deleted });
      return [...(current ? [current] : []), ...objectVersions.flatMap(contentsOfKept)];
    }
    case "set": {
      const set = decodeSetRecord(body);
      return set?.list === undefined ? [] : [{ ...set.list, replicas: set.replicas }];
    }
    case "member": {
      const replicas = replicasOfPage(body);
      return membersOf(body, 0).map(({ cid, size }) => ({ cid, size, replicas }));
    }
    case "key": {
      const record = decodeKeyRecord(body);
      if (record?.blocks === undefined) return []; // the register has the value
      const { root, replicas } = record.blocks;
      return [{ cid: root, size: record.size, replicas }];
    }
    default:
      return key.kind satisfies never;
  }
}

/** The contents of a kept version or of a page. */
export function contentsOfKept(item: HistoryItem): readonly Content[] {
  if (item.kind !== "page") return item.kind === "file" ? [item] : [];
  const empty = item.empty.map((cid) => ({ cid, size: 0, replicas: item.replicas }));
  return [item, ...empty, ...item.coded ?? []];
}

/**
 * Returns a file's earlier versions, limited to those that started their retention period after
 * `since`. Retention starts when a version is replaced or when its last link expires, whichever is
 * later. Each result has that time in `replacedAt`, in ms since the epoch.
 * @throws never
 */
export function pastContentsOf({ key, value }: Entry, since: number): readonly Content[] {
  if (key.kind !== "file") return [];
  return decodeEntry(value).expiring.map((version) => ({
    ...version,
    replacedAt: retainedFrom(version),
  })).filter(({ replacedAt }) => replacedAt > since);
}
