// Steps with a folder and all that is in it: rename, copy and delete.

import type { Dice } from "./dice.ts";
import {
  allGrants,
  copyOf,
  type Credential,
  isAdmin,
  may,
  type Model,
  owns,
  type Pair,
  parentOf,
  sharesOf,
  topOf,
  type Way,
} from "./model.ts";
import {
  deleteFile,
  entryOf,
  filesBelow,
  moveFile,
  moveTrash,
  putFile,
  usage,
} from "./model_files.ts";
import {
  credentialsOn,
  endSettings,
  hasAttachments,
  isShared,
  losesAttachments,
  moveAttachments,
} from "./model_folders.ts";
import { forgetLinks } from "./model_links.ts";
import {
  type Actor,
  allOf,
  byQuota,
  knownFolders,
  type Outcome,
  pickActor,
  pickName,
  type Step,
  transferByDav,
} from "./step.ts";
import { bySync, orSync } from "./sync_way.ts";
import type { Visitor } from "./visitor.ts";
import { removePaused, settlePaused } from "./model_pauses.ts";
import { mayGainReaders } from "./model_sight.ts";

type Transfer = Pair & { readonly way: Way; readonly replace: boolean };

const rename: Step = {
  name: "rename a folder",
  weight: 6,
  plan(model, dice) {
    const pair = pickPair(model, dice);
    if (pair === undefined) return;
    const { from, to } = pair;
    const isAllowed = (who: Credential) => [from, to].every((one) => may(model, who, "write", one));
    const replace = dice.chance("replace", 0.6);
    const isTaken = filesBelow(model, to).size > 0;
    // The dashboard merges folders and leaves the files that have a namesake.
    const ways = ["api", "dav", "cli", !isTaken && "dashboard"] as const;
    const isFit = (who: Credential) => isAllOrNothing(model, who, [from, to]);
    const picked = pickActor(model, dice, { ways, isAllowed, isFit });
    const names = [from, to];
    const actor = isNew(model, to) ? orSync(model, { dice, actor: picked, names }) : picked;
    if (actor === undefined) return;
    const { who, way } = actor;
    const mayConfirm = (way === "api" || way === "cli") && isAdmin(model, who) && isNew(model, to);
    const confirm = mayConfirm && dice.chance("confirm", 0.7) || undefined;
    const apply = (model: Model) => renameFolder(model, { ...pair, ...actor });
    const { quota = Infinity } = model.buckets.get(from) ?? {};
    const outcome = allOf(
      isAllowed(who),
      !model.users.has(from.slice(0, -1)),
      replace || !isTaken && (isNew(model, to) || "either"),
      topOf(from) === topOf(to) || byQuota(model, apply, { isInParts: true }),
      usage(model, from).most <= quota || "either",
      confirm || byAttachments(model, { ...pair, ...actor }),
    );
    const hasShare = [...model.users.values()].flatMap(sharesOf).some((one) =>
      one.startsWith(from)
    );
    return {
      ...actor,
      says: `renames ${from} to ${to}`,
      names: [from, to],
      variant: confirm && "and confirms",
      outcome,
      renames: pair,
      situations: {
        "a shared folder is renamed": isShared(model, from),
        "an owner renames a folder that they share": hasShare && topOf(from) === `${who.user}/`,
        "two folders are merged": isTaken && way !== "dav",
        "sync renames a folder": way === "sync",
        "sync renames a shared folder": way === "sync" && isShared(model, from),
      },
      perform: (visitor) => sendRename(visitor, { ...pair, way, replace, confirm }),
      apply,
    };
  },
};

const copy: Step = {
  name: "copy a folder",
  weight: 3,
  plan(model, dice) {
    const pair = pickPair(model, dice);
    if (pair === undefined) return;
    const { from, to } = pair;
    const isAllowed = (who: Credential) =>
      may(model, who, "read", from) && may(model, who, "write", to);
    const isFit = (who: Credential) => isAllOrNothing(model, who, [from, to]);
    const actor = pickActor(model, dice, { ways: ["api", "dav", "cli"], isAllowed, isFit });
    if (actor === undefined) return;
    const { who, way } = actor;
    const replace = way === "dav" || dice.chance("replace", 0.7);
    const isTaken = filesBelow(model, to).size > 0;
    const files = [...filesBelow(model, from)]
      .map(([name, content]) => ({ name: to + name.slice(from.length), content }));
    // A job may leave a target that has the content already, or write another version of it.
    const hasTwin = files.some((one) => filesBelow(model, to).get(one.name)?.id === one.content.id);
    if (hasTwin && way !== "dav") return;
    const apply = (model: Model) => {
      // The drive replaces a folder. The other ways merge the two.
      if (way === "dav") { for (const { name } of files) forgetLinks(model, name); }
      if (way === "dav") deleteFiles(model, to);
      for (const { name, content } of files) putFile(model, name, content);
    };
    const isFree = replace || !isTaken && (isNew(model, to) || "either");
    return {
      ...actor,
      says: `copies ${from} to ${to}`,
      names: [from, to],
      outcome: allOf(isAllowed(who), isFree, byQuota(model, apply, { mustFit: true })),
      situations: { "a copy job merges two folders": way !== "dav" && isTaken },
      perform: (visitor) => sendCopy(visitor, { ...pair, way, replace }),
      apply,
    };
  },
};

const remove: Step = {
  name: "delete a folder",
  weight: 2,
  plan(model, dice) {
    const folder = pickFilled(model, dice);
    if (folder === undefined) return;
    const isAllowed = (who: Credential) => may(model, who, "write", folder);
    const isFit = (who: Credential) => isAllOrNothing(model, who, [folder]);
    const ways = ["api", "dav", "dashboard", "cli"] as const;
    const picked = pickActor(model, dice, { ways, isAllowed, isFit });
    // `sync` asks before it deletes more than 20 files.
    const isSmall = filesBelow(model, folder).size <= 20;
    const actor = isSmall ? orSync(model, { dice, actor: picked, names: [folder] }) : picked;
    if (actor === undefined) return;
    const { who, way } = actor;
    const keepAccess = (way === "api" || way === "cli") && dice.chance("keeps access", 0.4);
    const isOpen = isAllowed(who) && removePaused(copyOf(model), { folder, who });
    return {
      ...actor,
      says: `deletes ${folder}${keepAccess ? ", and keeps its access" : ""}`,
      names: [folder],
      outcome: allOf(isAllowed(who)),
      situations: {
        "sync deletes a folder": way === "sync",
        "a deletion keeps the access to a folder": keepAccess && isOpen,
      },
      async perform(visitor) {
        const answer = await sendDeletion(visitor, { folder, way, keepAccess });
        if (!keepAccess) await settlePaused(visitor, { folder, choice: "revoke" });
        return answer;
      },
      apply(model) {
        const names = [...filesBelow(model, folder).keys()];
        deleteFiles(model, folder);
        const isExact = way === "cli" || way === "dashboard";
        for (const name of names) Object.assign(entryOf(model, name).deletion ?? {}, { isExact });
        if (!keepAccess) removePaused(model, { folder, who });
      },
    };
  },
};

export const folderSteps = [rename, copy, remove];

export async function sendDeletion(
  visitor: Visitor,
  { folder, way, keepAccess }: { folder: string; way: Way; keepAccess?: boolean },
): Promise<{ readonly ok: boolean }> {
  if (way === "api") {
    const { ok, text } = await visitor.folders("delete", folder, { keepAccess });
    return { ok: ok && JSON.parse(text).stayed.length === 0 };
  }
  if (way === "sync") return await bySync(visitor, { remove: folder });
  if (way === "cli") return await visitor.cli("rm", "-r", keepAccess && "--keep-access", folder);
  if (way === "dav") return await visitor.dav("DELETE", folder);
  const fields = { pick: folder, folder: parentOf(folder) };
  return await visitor.form("/ui/forms/files/delete", fields, /^(?!.*(was|were) not deleted)/s);
}

export function deleteFiles(model: Model, folder: string): void {
  for (const name of filesBelow(model, folder).keys()) deleteFile(model, name);
}

/** A right on a part of a folder gives a part of the result, which the model does not work out. */
export function isAllOrNothing(model: Model, who: Credential, folders: readonly string[]): boolean {
  return folders.every((folder) =>
    [...knownFolders(model, { withSpare: true })].filter((one) => one.startsWith(folder))
      .every((one) =>
        may(model, who, "read", one) === may(model, who, "read", folder) &&
        may(model, who, "write", one) === may(model, who, "write", folder)
      )
  );
}

export function pickFilled(model: Model, dice: Dice): string | undefined {
  const names = [...knownFolders(model)].filter((folder) => filesBelow(model, folder).size > 0);
  const weight = (folder: string) =>
    (filesBelow(model, folder).size > 2 ? 3 : 1) * (parentOf(folder) === "" ? 1 : 2);
  return pickName(model, dice, { question: "source", names, weight });
}

export function pickPair(model: Model, dice: Dice): Pair | undefined {
  const from = pickFilled(model, dice);
  if (from === undefined) return;
  const names = [...knownFolders(model, { withSpare: true })]
    .filter((to) => !to.startsWith(from) && !from.startsWith(to));
  const weight = (to: string) =>
    (parentOf(to) === parentOf(from) ? 3 : 1) * (isNew(model, to) ? 3 : 1) *
    (model.buckets.get(topOf(to))?.quota === undefined ? 1 : 3);
  const to = pickName(model, dice, { question: "target", names, weight });
  return to === undefined || [from, to].some((one) => hasPublicPrefix(model, one))
    ? undefined
    : { from, to };
}

/** The model does not work out how a rename rewrites a bucket's policy. */
export function hasPublicPrefix({ buckets }: Model, folder: string): boolean {
  return !!buckets.get(topOf(folder))?.publicPrefix;
}

/** Whether no step can have left an empty folder of this name. */
export function isNew(model: Model, folder: string): boolean {
  return !knownFolders(model).has(folder) && !hasAttachments(model, folder);
}

async function sendRename(
  visitor: Visitor,
  { way, replace, confirm, ...pair }: Transfer & { readonly confirm: true | undefined },
): Promise<{ readonly ok: boolean }> {
  const { from, to } = pair;
  if (way === "sync") return await bySync(visitor, pair);
  if (way === "cli") {
    return await visitor.cli("mv", replace && "--force", confirm && "--yes", from, to);
  }
  if (way === "dav") return await transferByDav(visitor, { method: "MOVE", ...pair, replace });
  if (way === "dashboard") {
    const [folder, into] = [parentOf(from), parentOf(to)];
    const fields = { pick: from, folder, into, as: to.slice(into.length, -1) };
    const done = /[1-9]\d* files? w\w+ moved\.(<| Also moved)/;
    return await visitor.form("/ui/forms/files/move", fields, done);
  }
  const answer = await visitor.json("POST", "/api/moves", { ...pair, replace, confirm });
  return { ok: answer.ok && JSON.parse(answer.text).stayed.length === 0 };
}

async function sendCopy(
  visitor: Visitor,
  { way, replace, ...pair }: Transfer,
): Promise<{ readonly ok: boolean }> {
  if (way === "dav") return await transferByDav(visitor, { method: "COPY", ...pair, replace });
  if (way === "cli") return await visitor.cli("cp", "-r", replace && "--force", pair.from, pair.to);
  return await visitor.folders("copy", pair.from, pair.to, { replace });
}

export function renameFolder(model: Model, { from, to, way, who }: Pair & Actor): void {
  // The drive replaces a folder. The other ways merge the two.
  if (way === "dav") deleteFiles(model, to);
  const mayStay = mayGainReaders(model, { from, to });
  moveAttachments(model, { from, to, user: who.user });
  model.lastExposure = model.step;
  for (const { renames } of [model, ...model.points]) renames.push({ from, to });
  for (const [name, { present }] of [...model.files]) {
    if (present || !name.startsWith(from)) continue;
    moveTrash(model, { from: name, to: to + name.slice(from.length), mayStay });
  }
  for (const name of filesBelow(model, from).keys()) {
    const entry = entryOf(model, name);
    const { id } = entry.present?.content ?? {};
    moveFile(model, { from: name, to: to + name.slice(from.length) });
    const isOnly = entry.kept.every((one) => one.content.id === id && one.lockedUntil <= model.now);
    // A bucket goes as a whole, and leaves no second copy of a file behind.
    if (isOnly && from === topOf(from)) entry.kept = [];
  }
  // The model does not follow displaced files to the folder's new name.
  for (const [name, entry] of [...model.files].filter(([name]) => name.startsWith(from))) {
    entry.expiring = entry.expiring.filter(({ displaced }) => !displaced);
    if (entry.wasReused) entryOf(model, to + name.slice(from.length)).wasReused = true;
  }
  for (const [name, { placed, departed, kept }] of model.files) {
    for (const id of name.startsWith(from) ? placed.keys() : []) {
      // The versions that a bucket keeps stay under the old name.
      departed.set(id, kept.some(({ content }) => content.id === id) ? name : parentOf(from));
    }
  }
  if (from === topOf(from)) endSettings(model, from);
  for (const upload of model.uploads) upload.isOld = true;
}

/** Whether all that is attached to a folder can go with it, without a question. */
export function byAttachments(model: Model, { from, to, who, way }: Pair & Actor): Outcome {
  const entries = [...model.files].filter(([name]) => name.startsWith(from)).map(([, one]) => one);
  const versions = entries.flatMap(({ present, kept }) => present ? [present, ...kept] : kept);
  const next = copyOf(model);
  moveAttachments(next, { from, to, user: who.user });
  // What the drive replaces goes to the trash, which links and strangers do not see.
  const opensTarget = filesBelow(model, to).keys().some((name) =>
    model.credentials.some((one, index) =>
      (way !== "dav" || one.kind !== "link" && one.kind !== "none") &&
      !may(model, one, "read", name) && may(next, next.credentials[index] ?? one, "read", name)
    )
  );
  const isUnused = !model.files.keys().some((name) => name.startsWith(to)) &&
    !hasAttachments(model, to);
  const isMerge = way !== "dav" && filesBelow(model, to).size > 0;
  const mayStrandVersions = model.buckets.get(topOf(from))?.versioning !== undefined &&
    (parentOf(from) === "" || isShared(model, from));
  const hasShares = [...model.users.values(), ...model.groups.values()].flatMap(sharesOf)
    .some((folder) => folder.startsWith(from));
  return allOf(
    // What a member has shared does not leave their own folder.
    !hasShares || isAdmin(model, who) || topOf(from) === topOf(to) || parentOf(from) === "" ||
      [from, to].every((folder) => owns(model, who.user, folder)),
    !losesAttachments(model, { from, to }),
    !opensTarget,
    filesBelow(model, to).size === 0 || !bringsAccess(model, { from, to }),
    versions.every(({ lockedUntil }) => lockedUntil <= model.now),
    !mayStrandVersions || "either",
    isAdmin(model, who) || mayMemberMove(model, { from, to, who }),
    // The rename's outcome can depend on whether an empty folder or trash remains at the
    // destination. The model does not track those, so it then accepts both success and refusal.
    (hasAttachments(model, from) ? isUnused : isMerge || !hasAttachments(model, to)) || "either",
  );
}

/** Whether renaming the folder would bring a key, a link or an additional permission to `to`. */
function bringsAccess(model: Model, { from, to }: Pair): boolean {
  return credentialsOn(model, from).length > 0 ||
    allGrants(model).some((grants) =>
      [...grants].some(([old, access]) =>
        old.startsWith(from) &&
        ![...grants].some(([folder, given]) =>
          (to + old.slice(from.length)).startsWith(folder) &&
          (given === "write" || access === "read")
        )
      )
    );
}

/**
 * Whether a non-admin may move a folder with its keys, links and permissions. Users may move their
 * own anywhere, but those of other users only by a rename within the same parent folder.
 */
function mayMemberMove(model: Model, { from, to, who }: Pair & Pick<Actor, "who">): boolean {
  const credentials = credentialsOn(model, from);
  const hasSettings = Object.values(model.buckets.get(from) ?? {}).some(Boolean);
  if (hasSettings || credentials.some(({ kind }) => kind === "access")) return false;
  if (parentOf(from) === parentOf(to) && may(model, who, "write", parentOf(from))) return true;
  if (who.folder !== undefined) return !hasAttachments(model, from);
  const isOwner = (folder = "") => owns(model, who.user, folder);
  return !model.policies.keys().some((folder) => folder.startsWith(from)) &&
    credentials.every(({ user, kind, folder }) =>
      user === who.user || kind === "link" && isOwner(folder)
    ) &&
    [...model.users.values(), ...model.groups.values()].every(({ grants, shares }) =>
      grants.keys().every((one) => !one.startsWith(from) || shares?.has(one) && isOwner(one))
    );
}
