// Keys of all kinds as the pages show them: access keys, the key in this node's settings, and the
// keys of users.

import { keysMadeBy, listKeys, type MadeKey } from "../../../engine/access/auth/access_keys.ts";
import { callerOfKey } from "../../../engine/access/people/directory.ts";
import { userKeyRow } from "../../../engine/access/people/user_keys.ts";
import { madeByOf, pausedInOf } from "../../../../shared/api/people_answers.ts";
import { keyRightsText, pausedText } from "../../../../shared/words/key_words.ts";
import { type ShownKey, shownUserKey } from "../../../../web/pages/access/key_parts.tsx";
import type { Services } from "../../app/services.ts";
import { keyPortsOf } from "../../rest/people/access.ts";
import type { KeyFacts } from "../../../../shared/formats/records/access_key.ts";

/** A page of access keys. The first page has all other keys too. */
export async function keyPage(
  services: Services,
  page: Parameters<typeof listKeys>[1],
): Promise<Omit<Awaited<ReturnType<typeof listKeys>>, "items"> & { readonly items: ShownKey[] }> {
  const { accounts, rootKey } = services;
  const { items: made, next, stale } = await listKeys(keyPortsOf(services), page);
  const items = await shownAccessKeys(services, made);
  if (page.after !== undefined) return { items, next, stale };
  if (rootKey !== undefined) {
    const [{ id }, label] = [rootKey, "--access-key of this node"];
    items.push({
      id,
      label,
      rights: "admin",
      expires: null,
      usedAt: await accounts.usedAt(id) ?? null,
      isFixed: true,
    });
  }
  return { items: [...items, ...await shownUserKeys(services)], next, stale };
}

/**
 * Lists the S3 access keys that a user has created, and the user keys that they created for other
 * users.
 */
export async function keysCreatedBy(services: Services, name: string): Promise<ShownKey[]> {
  const accessKeys = await shownAccessKeys(services, await keysMadeBy(keyPortsOf(services), name));
  return [...accessKeys, ...await shownUserKeys(services, name)];
}

async function shownAccessKeys(
  { accounts }: Services,
  keys: readonly MadeKey[],
): Promise<ShownKey[]> {
  const items: ShownKey[] = [];
  for (const key of keys.toSorted((one, other) => other.madeAt - one.madeAt)) {
    const { id, label = "", expiresAt: expires = null } = key;
    const rights = accessRightsText(key) + pausedText(pausedInOf(key));
    const usedAt = await accounts.usedAt(id) ?? null;
    const state = key.isPaused ? "paused" : undefined;
    items.push({ id, label, rights, expires, usedAt, state, ...madeByOf(key.maker) });
  }
  return items;
}

async function shownUserKeys({ accounts, now }: Services, creator?: string): Promise<ShownKey[]> {
  const directory = await accounts.directory();
  const items: ShownKey[] = [];
  for (const [id, { user, key }] of directory.keys) {
    if (creator !== undefined && (key.maker?.name !== creator || user.name === creator)) continue;
    if (callerOfKey(directory, { id, now: now() }) === undefined) continue;
    items.push(shownUserKey(await userKeyRow(key, accounts), user.name));
  }
  return items;
}

/** The rights of an access key in words. */
export function accessRightsText({ grants, isAdmin }: KeyFacts): string {
  return keyRightsText(grants) + (isAdmin ? "; admin" : "");
}
