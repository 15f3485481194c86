// Which earlier versions and deleted files a user's permissions show: those that were current where
// the user, or one of their groups, could write. Source: docs/people.md
//
// The model has no clock for permissions. It notes what each holder has witnessed instead.

import {
  type Access,
  type Credential,
  type Holder,
  may,
  type Model,
  owns,
  type Pair,
  type Sight,
} from "./model.ts";

/** Records that a name has, or may have, a current content. */
export function witness(model: Model, name: string, id: string, { isSure = true } = {}): void {
  for (const [holderName, holder] of [...model.users, ...model.groups]) {
    const { known, possible, sure } = sightOf(holder);
    if (holder.grants.keys().some((folder) => name.startsWith(folder))) known.add(id);
    if (writes(holder, name) || owns(model, holderName, name)) possible.add(id);
    if (!isSure || !writes(holder, name)) continue;
    sure.set(name, (sure.get(name) ?? new Set<string>()).add(id));
  }
}

/** Whoever saw the past of a file keeps it under the new name, if they can read that. */
export function carrySight(model: Model, { from, to }: Pair): void {
  for (const { sure } of allHolders(model).map(sightOf)) {
    sure.set(to, new Set([...sure.get(to) ?? [], ...sure.get(from) ?? []]));
  }
}

/** Treats whatever a folder has had as known to a holder, who sees it only with write access. */
export function revealPast(
  { files }: Model,
  holder: Holder,
  { folder, access }: { readonly folder: string; readonly access: Access },
): void {
  const { known, possible } = sightOf(holder);
  for (const [name, { placed }] of files) {
    for (const id of name.startsWith(folder) ? placed.keys() : []) {
      known.add(id);
      if (access === "write") possible.add(id);
    }
  }
}

/** "Share as before" gives the permissions in a folder anew, so they need not show its past. */
export function shareAgain(model: Model, folder: string): void {
  model.lastExposure = model.step;
  for (const holder of allHolders(model)) {
    if (!holder.grants.keys().some((one) => one.startsWith(folder))) continue;
    const { sure } = sightOf(holder);
    for (const name of sure.keys()) if (name.startsWith(folder)) sure.delete(name);
  }
}

/** Whether a content was ever current where a user, or one of their groups, could read. */
export function hasKnown(model: Model, user: string, id: string): boolean {
  return holdersOf(model, user).some((holder) => sightOf(holder).known.has(id));
}

/** Applies the permissions that a step has given or ended. */
export function updateSight(model: Model): void {
  for (const [name, holder] of [...model.users, ...model.groups]) {
    const sight = sightOf(holder);
    const ended = sight.folders.filter((folder) => holder.grants.get(folder) !== "write");
    for (const file of sight.sure.keys()) {
      if (!writes(holder, file) || ended.some((one) => file.startsWith(one))) {
        sight.sure.delete(file);
      }
    }
    sight.folders = [...holder.grants.keys()].filter((one) => holder.grants.get(one) === "write");
    // An owner sees the whole past, but what a move brings keeps its own readers.
    for (const folder of holder.grants.keys().filter((one) => owns(model, name, one))) {
      const key = `owns ${folder}`;
      if (sight.possible.has(key)) continue;
      sight.possible.add(key);
      revealPast(model, holder, { folder, access: "write" });
      for (const [file, { placed, hasArrival, departed }] of model.files) {
        if (!file.startsWith(folder) || hasArrival || departed.size > 0) continue;
        sight.sure.set(file, new Set(placed.keys()));
      }
    }
  }
  for (const [name, { present }] of model.files) {
    if (present) witness(model, name, present.content.id);
  }
}

/** Whether a credential may be shown a content of a name that it can read. */
export function maySee(model: Model, who: Credential, id: string): boolean {
  if (who.user === undefined || who.kind === "link") return true;
  if (holdersOf(model, who.user).some(({ sight }) => sight?.possible.has(id))) return true;
  // A reader has the current files, and the versions that a bucket may keep.
  return hasKnown(model, who.user, id) &&
    [...model.files].some(([name, { present, kept, hasMarker, placed }]) =>
      (present?.content.id === id || (hasMarker || kept.length > 0) && placed.has(id)) &&
      may(model, who, "read", name)
    );
}

/** The ids of the contents that were put in a place which a credential may read now. */
export function readableContents(model: Model, who: Credential): Set<string> {
  const ids = [...model.files].filter(([name]) => may(model, who, "read", name))
    .flatMap(([name, { placed, departed }]) =>
      [...placed.keys()].filter((id) => may(model, who, "read", departed.get(id) ?? name))
    );
  return new Set(ids.filter((id) => id === (who.file?.content.id ?? id) && maySee(model, who, id)));
}

/** Whether a credential must be shown a content of a name that it can read. */
export function mustSee(model: Model, who: Credential, name: string, id: string): boolean {
  if (who.user === undefined) return true;
  return holdersOf(model, who.user).some(({ sight }) => sight?.sure.get(name)?.has(id));
}

/** Whether it must be shown all that the names with a prefix have had. */
export function seesWholePast(model: Model, who: Credential, prefix: string): boolean {
  return [...model.files].every(([name, { placed }]) =>
    !name.startsWith(prefix) || placed.keys().every((id) => mustSee(model, who, name, id))
  );
}

/** Whether a folder's new place has readers of its own. Its trash may then stay behind. */
export function mayGainReaders(model: Model, { from, to }: Pair): boolean {
  return allHolders(model).some(({ grants }) =>
    grants.keys().some((folder) =>
      !from.startsWith(folder) && !folder.startsWith(from) &&
      (to.startsWith(folder) || folder.startsWith(to))
    )
  );
}

function sightOf(holder: Holder): Sight {
  return holder.sight ??= { known: new Set(), possible: new Set(), sure: new Map(), folders: [] };
}

function writes({ grants }: Holder, name: string): boolean {
  return [...grants].some(([folder, access]) => access === "write" && name.startsWith(folder));
}

function allHolders({ users, groups }: Model): Holder[] {
  return [...users.values(), ...groups.values()];
}

function holdersOf({ users, groups }: Model, user: string): Holder[] {
  const joined = groups.values().filter(({ members }) => members.has(user));
  return [users.get(user) ?? [], ...joined].flat();
}
