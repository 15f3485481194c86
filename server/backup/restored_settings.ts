// Applies the pool settings of a backup. A restored record of settings can only raise a value
// (pool_settings.ts), which protects a live pool. A pool without files has nothing to lose, so
// there the backup's values replace the defaults, even if they are lower.

import * as v from "valibot";
import type { SkippedPart } from "../../shared/api/access_answers.ts";
import { settingApi } from "../../shared/api/endpoints/setting_endpoints.ts";
import { plainShape } from "../../shared/api/saved_records.ts";
import { isRefusal } from "../../shared/base/errors.ts";
import { lineageBeginning } from "../../shared/base/ids.ts";
import { settingsFolder, valueHeader } from "../../shared/names/own_names.ts";
import {
  candidatesOf,
  formatSetting,
  poolFlags,
  settingRecords,
  type StoredSettings,
} from "../../shared/upkeep/admin/pool_settings.ts";
import { callApi } from "../../web/client/api_call.ts";
import type { SkyringClient } from "../../web/client/skyring_client.ts";
import { parseJsonAs } from "../platform/work/json.ts";

/** The records of settings in a run, which the pool has already received. */
export interface SavedSettings {
  readonly records: readonly unknown[];
  /** The lineage of the pool that was saved, if the run has it. */
  readonly pool: string | undefined;
  /** Whether this pool lacked any of the records. */
  readonly isNew: boolean;
}

/** Sets what may be set, and names each setting. @throws as the client */
export async function applySettings(
  client: SkyringClient,
  saved: SavedSettings,
): Promise<{ readonly added: string[]; readonly skipped: SkippedPart[] }> {
  const [added, skipped]: [string[], SkippedPart[]] = [[], []];
  const stored = storedSettingsOf(saved);
  const flags = poolFlags.filter((flag) => stored.ours?.value[flag]?.value !== undefined);
  if (flags.length === 0) return { added, skipped };
  const { items } = await callApi(client, settingApi.listSettings);
  const mayLower = saved.isNew && await hasNoFiles(client);
  for (const flag of flags) {
    const [chosen] = candidatesOf(flag, { ...stored, own: { value: 0, isPinned: false } });
    const value = formatSetting(flag, chosen.value, chosen.zone);
    const current = items.find(({ name }) => name === flag);
    const subject = `the setting ${flag} ${value}`;
    let reason = current?.value === value ? undefined : `this pool keeps ${current?.value}`;
    if (reason !== undefined && mayLower && current?.source !== "pool") {
      const change = { params: { name: flag }, query: { force: true }, json: { value } };
      reason = await callApi(client, settingApi.changeSetting, change).then(
        () => undefined,
        (error) => isRefusal(error) && !error.retriable ? error.message : Promise.reject(error),
      );
    }
    if (reason !== undefined) skipped.push({ subject, reason, wasRemoved: false });
    else if (saved.isNew) added.push(subject);
  }
  return { added, skipped };
}

function storedSettingsOf({ records, pool }: SavedSettings): StoredSettings {
  const all = records.flatMap((record) => {
    if (!v.is(plainShape, record)) return [];
    const value = parseJsonAs(settingRecords.shape, record.headers[valueHeader] ?? "");
    return value === undefined ? [] : [{ id: record.name.slice(settingsFolder.length), value }];
  });
  // An unencrypted run has no lineage, and `forget --force` changes it but keeps the record.
  const [only, second] = all.filter(({ id }) => /^[0-9a-f]+$/.test(id));
  const ours = all.find(({ id }) => pool && [pool, lineageBeginning(pool)].includes(id)) ??
    (second === undefined ? only : undefined);
  return { ours, others: all.filter((record) => record !== ours) };
}

async function hasNoFiles({ files }: SkyringClient): Promise<boolean> {
  let isSure = true;
  const onDoubts = ({ stale }: { readonly stale: boolean }) => void (isSure &&= !stale);
  for await (const _file of files.list("", { copies: false, onDoubts })) return false;
  for await (const _file of files.trash.list("", { onDoubts })) return false;
  return isSure;
}
