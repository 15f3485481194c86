// The address to which the pool posts its problems. An admin sets it for all nodes, in a record
// that is secret, since such an address often contains a key. A node's own --notify comes first.

import * as v from "valibot";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { notifyFolder } from "../../../../shared/names/own_names.ts";
import type { OwnRecords } from "../../files/own/own_records.ts";

/** There is at most one such record. */
export const notifyRecords = {
  folder: notifyFolder,
  shape: v.object({ url: v.string(), isDaily: v.optional(v.boolean()) }),
  isUrgent: true,
} as const;
const id = "pool";

/** The pool's address, as this node knows it; undefined without one. */
export async function poolNotifyUrl(own: OwnRecords): Promise<string | undefined> {
  return (await own.peek(notifyRecords, id, { tolerate: true }))?.value.url;
}

/** Sets the pool's address, or removes it. @throws {SkyringError} bad_setting; as OwnRecords */
export async function setPoolNotifyUrl(own: OwnRecords, url: string | undefined): Promise<void> {
  if (url === undefined) return await own.remove(notifyRecords, id);
  if (!/^https?:\/\/\S+$/i.test(url) || !URL.canParse(url)) {
    const text = "Cannot use that address: expected a URL that begins with http:// or https://";
    throw new SkyringError("bad_setting", text);
  }
  await own.change(notifyRecords, { id, edit: (old) => ({ ...old, url }) });
}

/** Whether the pool posts a daily summary to its address. */
export async function postsDailySummary(own: OwnRecords): Promise<boolean> {
  return (await own.peek(notifyRecords, id, { tolerate: true }))?.value.isDaily === true;
}

/** Turns the daily summary on or off. @throws {SkyringError} conflict; as OwnRecords */
export async function setDailySummary(own: OwnRecords, isDaily: boolean): Promise<void> {
  if (await own.changeIfThere(notifyRecords, { id, edit: (old) => ({ ...old, isDaily }) })) return;
  throw new SkyringError("conflict", "Cannot change the daily summary: no address is set");
}
