// The settings of a bucket in words, for the dashboard and the command line.

import type { BucketView } from "../api/bucket_answers.ts";
import { settingTable } from "../files/buckets/setting_table.ts";

/** The settings that a bucket has, each with its label. The first is always who has access. */
export function settingRows(
  bucket: BucketView,
): readonly (readonly [label: string, value: string])[] {
  const rows = settingTable.flatMap((setting) => Object.entries(setting.rows(bucket)));
  if (bucket.isUnreadable) rows.splice(1, 0, ["settings", "unreadable"]);
  return rows.flatMap(([label, value]) => value ? [[label, value] as const] : []);
}

/** The settings of a bucket but for its access, in one line. */
export function settingsLine(bucket: BucketView): string {
  return settingRows(bucket).slice(1).map((row) => row.join(" ")).join(", ");
}
