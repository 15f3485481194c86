// What is attached to a folder in the model: rights, keys, links, settings and storage policies.
// Source: docs/folders.md

import { allGrants, type Credential, endCredentials, isLive, type Model } from "./model.ts";
import { holderOf, parentOf } from "./model.ts";
import { type Bucket, isInBucket, owns, type Pair, setRight, sharesOf, topOf } from "./model.ts";
import { revealPast } from "./model_sight.ts";

/** The keys and links that open nothing but this folder, or a folder in it. */
export function credentialsOn(model: Model, folder: string): Credential[] {
  return model.credentials.filter((one) => isLive(model, one) && one.folder?.startsWith(folder));
}

/** Whether a right, key or link is attached to this folder, or to one in it. */
export function isShared(model: Model, folder: string): boolean {
  return credentialsOn(model, folder).length > 0 ||
    allGrants(model).some((grants) => hasKeyBelow(grants, folder));
}

export function hasAttachments(model: Model, folder: string): boolean {
  return isShared(model, folder) || Object.values(model.buckets.get(folder) ?? {}).some(Boolean) ||
    hasKeyBelow(model.policies, folder);
}

/** Whether a key or a setting of a bucket cannot go to its new name, even if that is free. */
export function losesAttachments(model: Model, { from, to }: Pair): boolean {
  const settings = model.buckets.get(from) ?? {};
  return credentialsOn(model, from).some((one) => !canMove(one, to)) ||
    Object.values(settings).filter(Boolean).length > Object.keys(settingsFor(settings, to)).length;
}

/** Gives the new name to all that can have it, and ends the rest. */
export function moveAttachments(
  model: Model,
  { from, to, user }: Pair & { readonly user: string | undefined },
): void {
  const hasSameOwner = topOf(from) === topOf(to) ||
    [from, to].every((folder) => owns(model, user, folder));
  const renamed = (folder: string) => to + folder.slice(from.length);
  const attached = credentialsOn(model, from);
  endCredentials(model, (one) => attached.includes(one) && !canMove(one, to));
  for (const one of credentialsOn(model, from)) one.folder &&= renamed(one.folder);
  for (const { file } of model.credentials) {
    if (file?.name.startsWith(from)) file.name = renamed(file.name);
  }
  for (const holder of [...model.users.values(), ...model.groups.values()]) {
    const shares = sharesOf(holder);
    for (const [old, access] of [...holder.grants].filter(([one]) => one.startsWith(from))) {
      const [folder, present] = [renamed(old), holder.grants.get(renamed(old))];
      holder.grants.delete(old);
      // A share takes the place of no right that an admin gave.
      const yields = present !== undefined && shares.includes(old) && !shares.includes(folder);
      const isShare = shares.includes(old) && hasSameOwner;
      const isInherited = holder.inherited?.delete(old) && access === "write";
      if (present === "write" || yields) continue;
      // A permission keeps its time, and the rename was confirmed if its new name has a past.
      revealPast(model, holder, { folder, access });
      setRight(holder, { folder, access, isShare });
      if (isInherited) holder.inherited?.add(folder);
    }
  }
  for (const [folder, form] of [...model.policies].filter(([one]) => one.startsWith(from))) {
    model.policies.delete(folder);
    model.policies.set(renamed(folder), form);
  }
  const moved = settingsFor(model.buckets.get(from) ?? {}, to);
  if (Object.keys(moved).length > 0) model.buckets.set(to, { ...model.buckets.get(to), ...moved });
}

/** A bucket that has versions left keeps the settings that protect them. */
export function endSettings(model: Model, top: string): void {
  const { versioning, lockDays } = model.buckets.get(top) ?? {};
  const hasVersions = [...model.files].some(([name, { kept }]) =>
    name.startsWith(top) && kept.length > 0
  );
  if (hasVersions && versioning !== undefined) model.buckets.set(top, { versioning, lockDays });
  else model.buckets.delete(top);
}

/** Ends the rights, keys and links of a folder. */
export function endSharing(model: Model, folder: string): void {
  for (const grants of allGrants(model)) deleteKeysBelow(grants, folder);
  endCredentials(model, (one) => one.folder?.startsWith(folder) === true);
}

export function endAttachments(model: Model, folder: string): void {
  endSharing(model, folder);
  endSettings(model, folder);
  deleteKeysBelow(model.policies, folder);
}

/** An access key for a bucket can follow it only to another bucket. */
function canMove({ kind }: Credential, to: string): boolean {
  return kind !== "access" || to === topOf(to) && isInBucket(to);
}

function settingsFor(settings: Bucket, to: string): Bucket {
  const fits = (name: string) => to === topOf(to) && (name === "quota" || isInBucket(to));
  return Object.fromEntries(
    Object.entries(settings).filter(([name, value]) => value && fits(name)),
  );
}

function hasKeyBelow(table: Map<string, unknown>, folder: string): boolean {
  return table.keys().some((key) => key.startsWith(folder));
}

function deleteKeysBelow(table: Map<string, unknown>, folder: string): void {
  for (const key of [...table.keys()]) if (key.startsWith(folder)) table.delete(key);
}

/** Gives or ends a right. Whoever ends a share also ends the links and keys that depended on it. */
export function changeRight(
  model: Model,
  { holder: name, ...right }: Parameters<typeof setRight>[1] & { readonly holder: string },
): void {
  const [holder, { folder, access }] = [holderOf(model, name), right];
  const endsShare = access === "none" && holder !== undefined && sharesOf(holder).includes(folder);
  setRight(holder, right);
  if (endsShare) endCredentials(model, (one) => isStranded(model, { one, folder }));
}

/** The shares of a group end with it. */
export function deleteGroup(model: Model, name: string): void {
  const shares = sharesOf(model.groups.get(name) ?? { grants: new Map() });
  model.groups.delete(name);
  endCredentials(model, (one) => shares.some((folder) => isStranded(model, { one, folder })));
}

/** Whether it is a link or key for a place in the folder, which its user no longer reaches. */
function isStranded(model: Model, { one, folder }: { one: Credential; folder: string }): boolean {
  const place = one.folder ?? (one.file && parentOf(one.file.name));
  if (one.user === undefined || !place?.startsWith(folder)) return false;
  const groups = [...model.groups.values()].filter(({ members }) => members.has(one.user ?? ""));
  return ![model.users.get(one.user), ...groups].flatMap((each) => [...each?.grants.keys() ?? []])
    .some((given) => place.startsWith(given) || given.startsWith(place));
}
