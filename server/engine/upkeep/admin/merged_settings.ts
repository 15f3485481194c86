// Protects the files of a pool that merges into another, whose settings may be lower.

import { isOwnRecord } from "../../../../shared/names/own_names.ts";
import { retainedFrom } from "../../../../shared/files/linked_versions.ts";
import { decodeEntry } from "../../../../shared/files/file_entry.ts";
import { fileKey } from "../../../../shared/files/file_record.ts";
import {
  type PoolFlag,
  settingRecords,
  type SettingValues,
} from "../../../../shared/upkeep/admin/pool_settings.ts";
import type { OwnRecords } from "../../files/own/own_records.ts";
import { readEntry } from "../../files/own/record_index.ts";
import type { OfferedFiles } from "../../names/offers.ts";
import type { LiveSettings } from "./live_settings.ts";

interface MergePorts {
  readonly self: string;
  readonly live: Pick<LiveSettings, "own">;
  readonly own: Pick<OwnRecords, "change" | "clock">;
  /** Whether the pool that this node has joined uses pool-wide settings. */
  readonly hasSettings: boolean;
}

/** Stores the former pool's values, if it had files. Call it before those are merged. */
export async function carryOverSettings(
  { self, live, own, hasSettings }: MergePorts,
  offered: OfferedFiles,
): Promise<void> {
  const former = await Array.fromAsync(
    offered(settingRecords.folder),
    // An unreadable record gives its safe value, since a lower period would purge versions.
    ({ name, value }) => readEntry(settingRecords, { key: fileKey(name), value })?.record?.value,
  );
  if (!hasSettings && former.length === 0) return;
  const highest = (flag: PoolFlag): number =>
    Math.max(live.own(flag).value, ...former.map((record) => record?.[flag]?.value ?? 0));
  const [now, keepMs] = [own.clock.now(), highest("keep-versions")];
  const oldest = await findOldestVersion(offered, { now, keepMs });
  if (oldest === undefined) return;
  await own.change(settingRecords, {
    id: self,
    edit(earlier): SettingValues {
      // After a restart, the records that were already merged are no longer offered.
      const valueOf = (flag: PoolFlag) => Math.max(highest(flag), earlier?.[flag]?.value ?? 0);
      // An earlier floor would revive versions whose blocks the other pool has deleted.
      const expiredUntil = Math.min(oldest - 1, earlier?.["keep-versions"]?.expiredUntil ?? now);
      return {
        "keep-versions": { value: valueOf("keep-versions"), expiredUntil },
        "versions-share": { value: valueOf("versions-share") },
        replicas: { value: valueOf("replicas") },
      };
    },
  });
}

/** When the oldest unexpired version was replaced; `now` if none was; undefined without files. */
async function findOldestVersion(
  offered: OfferedFiles,
  { now, keepMs }: { readonly now: number; readonly keepMs: number },
): Promise<number | undefined> {
  let oldest: number | undefined;
  for await (const { name, value } of offered("")) {
    if (isOwnRecord(name)) continue;
    const times = decodeEntry(value).expiring.map(retainedFrom);
    oldest = Math.min(oldest ?? now, ...times.filter((time) => time > now - keepMs));
  }
  return oldest;
}
