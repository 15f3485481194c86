// Steps with the past of files: the trash, earlier versions, and those that a bucket keeps.

import {
  audienceOf,
  type Content,
  type Credential,
  type Entry,
  inherits,
  isAdmin,
  may,
  type Model,
  owns,
  topOf,
} from "./model.ts";
import { contentsOf, entryOf, expire, putFile, restoreFile } from "./model_files.ts";
import { linkSituations } from "./model_links.ts";
import { heldSince, isHeld, mayBeHeld, notePurge } from "./model_past.ts";
import { isAllOrNothing } from "./folder_steps.ts";
import { checkPurged, restoreInStages } from "./safety_checks.ts";
import { contentIn, earlierOf } from "./survey.ts";
import {
  allOf,
  byQuota,
  filePath,
  knownFolders,
  type Outcome,
  pickActor,
  pickName,
  queryOf,
  reachesByS3,
  type Step,
  Violation,
} from "./step.ts";
import type { Answer, Visitor } from "./visitor.ts";
import { maySee, mustSee, readableContents, seesWholePast } from "./model_sight.ts";

const undelete: Step = {
  name: "restore from the trash",
  weight: 4,
  plan(model, dice) {
    const trashed = trashOf(model, "").map(([name]) => name);
    // The API takes a name as a prefix, and the command line does not.
    const singles = trashed.filter((name) =>
      trashOf(model, name).length === 1 &&
      entriesBelow(model, name).every(([other, { wasReused }]) => other === name || !wasReused)
    );
    // A name that was moved or emptied may have a trace in the trash, or not.
    const isKnown = (folder: string) =>
      entriesBelow(model, folder).every(([name, { present, wasReused }]) =>
        present ? !wasReused : trashed.includes(name)
      );
    const folders = [...knownFolders(model)]
      .filter((folder) => trashOf(model, folder).length > 0 && isKnown(folder));
    const prefix = pickName(model, dice, { question: "prefix", names: [...singles, ...folders] });
    if (prefix === undefined) return;
    const isAllowed = (who: Credential) => may(model, who, "write", prefix);
    const files = trashOf(model, prefix);
    const isFit = (who: Credential) =>
      isAllOrNothing(model, who, [prefix]) &&
      (!isAllowed(who) || files.every(([name, { id }]) => mustSee(model, who, name, id)));
    const actor = pickActor(model, dice, { ways: ["api", "dashboard", "cli"], isAllowed, isFit });
    const apply = (model: Model) => files.forEach(([name, one]) => restoreFile(model, name, one));
    const fits = byQuota(model, apply);
    // Each file is restored or refused by itself.
    if (actor === undefined || fits !== "done" && folders.includes(prefix)) return;
    const isConfirmed = folders.includes(prefix) || dice.chance("confirm", 0.4);
    const byAudience = isConfirmed ? "done" : withoutConfirmation(model, prefix);
    const send = async (visitor: Visitor, confirms: boolean) => {
      if (actor.way === "cli") return await visitor.cli("restore", confirms && "--yes", prefix);
      const query = queryOf({ prefix, ...confirms && { confirm: "1" } });
      return actor.way === "api"
        ? withFiles(await visitor.api("POST", `/api/trash${query}`))
        : await visitor.form(
          "/ui/forms/trash/restore-all",
          { prefix, _consent: confirms ? "yes" : undefined },
          /Restored [1-9]/,
        );
    };
    return {
      ...actor,
      says: `restores ${prefix} from the trash`,
      names: files.map(([name]) => name),
      variant: isConfirmed ? undefined : "not confirmed",
      outcome: allOf(isAllowed(actor.who), fits, byAudience),
      situations: {
        ...linkSituations(model, { name: prefix, verb: "restored" }),
        "a restore under limited public access needs no confirmation": !isConfirmed &&
          byAudience === "done" && !!model.buckets.get(topOf(prefix))?.publicPrefix,
      },
      refusals: {
        "a restore from the trash needs a confirmation": isAllowed(actor.who) &&
          byAudience === "refused",
      },
      perform: (visitor) =>
        folders.includes(prefix) && isAllowed(actor.who)
          ? restoreInStages(visitor, { model, folder: prefix, files, send })
          : send(visitor, isConfirmed),
      apply,
    };
  },
};

const emptyTrash: Step = {
  name: "empty the trash",
  weight: 2.5,
  plan(model, dice) {
    const names = [...knownFolders(model)].filter((folder) => trashOf(model, folder).length > 0);
    const hasHeld = (folder: string) => trashOf(model, folder).some(([one]) => isHeld(model, one));
    const weight = (folder: string) => hasHeld(folder) ? 20 : 1;
    const prefix = pickName(model, dice, { question: "prefix", names, weight });
    if (prefix === undefined) return;
    const isAllowed = (who: Credential) => may(model, who, "write", prefix);
    const isFit = (who: Credential) =>
      isAllOrNothing(model, who, [prefix]) &&
      (!isAllowed(who) ||
        trashOf(model, prefix).every(([name, { id }]) => mustSee(model, who, name, id)));
    const actor = pickActor(model, dice, { ways: ["api", "dashboard", "cli"], isAllowed, isFit });
    if (actor === undefined) return;
    const { who, way } = actor;
    const held = isAdmin(model, who) && dice.chance("held", 0.5);
    const fates = entriesBelow(model, prefix).filter(([, { present }]) => !present)
      .map(([name]) => ({ name, fate: fateInPurge(model, { who, name, held }) }));
    const purged = fates
      .filter(({ name, fate }) => fate === "purged" && entryOf(model, name).deleted);
    const isPartial = isAllowed(who) && fates.some(({ fate }) => fate !== "purged");
    return {
      ...actor,
      says: `empties the trash of ${prefix}${held ? ", with held files" : ""}`,
      names: [prefix],
      outcome: allOf(isAllowed(who)),
      situations: {
        "a hold keeps the trash from a member": hasHeld(prefix) && !isAdmin(model, who),
        "a colleague empties the trash of a shared folder": isColleague(model, who, prefix),
        "an heir purges what another user deleted": inherits(model, who.user, prefix) &&
          purged.some(({ name }) => entryOf(model, name).deletedBy !== who.user),
      },
      purges: (name) => isAllowed(who) && name.startsWith(prefix),
      logs: purged.length > 0 ? { action: "trash.purge", subject: prefix } : undefined,
      async perform(visitor) {
        const asked = { prefix, ...held && { held: "1" } };
        const { ok } = way === "cli"
          ? await visitor.cli("trash", "--empty", "--force", ...held ? ["--held"] : [], prefix)
          : way === "api"
          ? withFiles(await visitor.api("DELETE", `/api/trash${queryOf(asked)}`))
          : await visitor.form("/ui/forms/trash/empty", asked, /Deleted [1-9]/);
        if (ok) await checkPurged(visitor, prefix);
        // A purge that keeps some files reports a failure, but has still deleted the others.
        return { ok: ok || isPartial };
      },
      apply(model) {
        for (const [name, entry] of entriesBelow(model, prefix)) {
          if (
            !entry.present || !entry.wasReused || fateInPurge(model, { who, name, held }) === "kept"
          ) {
            continue;
          }
          entry.expiring = entry.expiring.filter(({ displaced }) => !displaced);
          notePurge(model, name);
        }
        for (const { name, fate } of fates.filter(({ fate }) => fate !== "kept")) {
          const entry = entryOf(model, name);
          const since = fate === "held" ? heldSince(model, name) ?? 0 : Infinity;
          entry.expiring = entry.expiring.filter(({ step }) => step >= since);
          if (fate !== "held") entry.deleted = undefined;
          entry.isEmptied ||= fate === "purged" && seesWholePast(model, who, name);
          notePurge(model, name);
        }
      },
    };
  },
};

const purgePast: Step = {
  name: "purge the past of a folder",
  weight: 0.8,
  plan(model, dice) {
    const withPast = (folder: string) =>
      entriesBelow(model, folder).filter(([, { expiring }]) => expiring.length > 0);
    const names = [...knownFolders(model)].filter((folder) =>
      withPast(folder).length > 0 && !mayBeHeld(model, topOf(folder)) &&
      entriesBelow(model, folder).every(([, { kept, hasMarker }]) => !hasMarker && !kept.length)
    );
    const folder = pickName(model, dice, { question: "folder", names });
    if (folder === undefined) return;
    const isAllowed = (who: Credential) =>
      may(model, who, "write", folder) && (isAdmin(model, who) || owns(model, who.user, folder)) &&
      seesWholePast(model, who, folder);
    const actor = pickActor(model, dice, { ways: ["dashboard"], isAllowed, isFit: isAllowed });
    const entries = entriesBelow(model, folder);
    const isSure = entries.some(([, { deleted }]) => deleted);
    return actor && {
      ...actor,
      says: `purges the earlier versions and the trash of ${folder}`,
      names: [folder],
      outcome: "done",
      purges: (name) => name.startsWith(folder),
      logs: isSure ? { action: "trash.purge", subject: folder } : undefined,
      async perform(visitor) {
        const answer = await visitor.form("/ui/forms/space/purge", { folder });
        const { admin } = visitor;
        for (const [name] of answer.ok ? entries : []) {
          if ((await earlierOf(admin, name)).length === 0) continue;
          throw new Violation("result", `${name} still has earlier versions`, admin.lines);
        }
        return answer;
      },
      apply(model) {
        for (const [, entry] of entriesBelow(model, folder)) {
          Object.assign(entry, { expiring: [], deleted: undefined, isEmptied: !entry.present });
        }
      },
    };
  },
};

const restoreVersion: Step = {
  name: "restore a version",
  weight: 3,
  plan(model, dice) {
    const pastOf = (entry: Entry) =>
      contentsOf(model, entry).filter(({ id }) => id !== entry.present?.content.id);
    const names = [...model.files].filter(([, entry]) => pastOf(entry).length > 0);
    const name = pickName(model, dice, { question: "file", names: names.map(([name]) => name) });
    const entry = model.files.get(name ?? "");
    const content = entry && pastOf(entry).at(dice.oneOf("which", [0, -1]));
    if (name === undefined || content === undefined) return;
    const isKept = entry?.kept.some((one) => one.content.id === content.id) === true;
    const isAllowed = (who: Credential) => may(model, who, "write", name);
    const ways = ["api", "dashboard", "cli", isKept && reachesByS3(model, name) && "s3"] as const;
    const actor = pickActor(model, dice, { ways, isAllowed });
    if (actor === undefined) return;
    const { who, way } = actor;
    const apply = (model: Model) => putFile(model, name, content);
    const perform = async (visitor: Visitor) => {
      if (isKept) {
        const id = await keptId(visitor, { name, content });
        if (way === "cli") return await visitor.cli("restore", name, "--id", id);
        if (way === "api") {
          return await visitor.api("POST", `/api/versions${queryOf({ name, id })}`);
        }
        if (way === "dashboard") {
          return await visitor.form("/ui/forms/file/restore-kept", { name, id });
        }
        const headers = { "x-amz-copy-source": `/${name}?versionId=${id}` };
        return await visitor.s3("PUT", name, { headers });
      }
      // A person looks at the versions first, and so a member may name their CIDs.
      const versions = filePath(name, { view: "versions" });
      await visitor.api("GET", versions);
      const { cid } = await rowOf(visitor, { path: versions, content });
      if (way === "cli") return await visitor.cli("link", "--force", cid, name);
      if (way === "api") return await visitor.api("PUT", filePath(name, { from: cid }));
      return await visitor.form("/ui/forms/file/restore", {
        name,
        cid,
        replicas: 3,
        _consent: "yes",
      });
    };
    const mayRead = readableContents(model, who).has(content.id);
    const isShown = mustSee(model, who, name, content.id) || "either";
    const outcome = allOf(isAllowed(who), mayRead, isShown, byQuota(model, apply));
    const says = `restores ${content.id} as ${name}`;
    return { ...actor, says, names: [name], outcome, perform, apply };
  },
};

const deleteVersion: Step = {
  name: "delete a kept version",
  weight: 2,
  plan(model, dice) {
    const names = [...model.files].filter(([, { kept }]) => kept.length > 0).map(([name]) => name);
    const weight = (name: string) => model.files.get(name)?.movedTo === undefined ? 1 : 8;
    const name = pickName(model, dice, { question: "file", names, weight });
    const kept = model.files.get(name ?? "")?.kept ?? [];
    const version = kept.at(dice.oneOf("which", [0, -1]));
    // The pool's list tells versions apart only by their contents, and a backup may add some.
    if (name === undefined || version === undefined || model.restoredBytes > 0) return;
    const { content, lockedUntil } = version;
    if (kept.filter((one) => one.content.id === content.id).length > 1) return;
    const isAllowed = (who: Credential) => may(model, who, "write", name);
    const actor = pickActor(model, dice, { ways: ["api", "s3", "cli"], isAllowed });
    const isLocked = actor !== undefined && isAllowed(actor.who) && lockedUntil > model.now;
    const saved = model.backup?.files.get(name);
    const { present, movedTo } = entryOf(model, name);
    return actor && {
      ...actor,
      situations: {
        "a kept version that the backup has is deleted": saved !== undefined &&
          [saved.present, ...saved.kept].some((one) => one?.hasId && one.content.id === content.id),
      },
      refusals: {
        "refused by a lock": isLocked && present !== undefined,
        "refused by a lock after a rename": isLocked && movedTo !== undefined,
      },
      says: `deletes the version of ${name} that has ${content.id}`,
      names: [name],
      logs: actor.way === "s3" ? undefined : { action: "version.delete", subject: name },
      outcome: allOf(
        isAllowed(actor.who),
        lockedUntil <= model.now,
        mustSee(model, actor.who, name, content.id) ||
          maySee(model, actor.who, content.id) && "either",
        // A user who is neither an admin nor the folder's owner may delete only their own uploads.
        // The model does not track uploaders, so it accepts both success and refusal.
        isAdmin(model, actor.who) || owns(model, actor.who.user, name) ||
          actor.who.user === undefined || "either",
      ),
      async perform(visitor) {
        const id = await keptId(visitor, { name, content });
        if (actor.way === "cli") return await visitor.cli("versions", name, "--id", id, "--delete");
        const path = `/api/versions${queryOf({ name, id })}`;
        if (actor.way === "api") return await visitor.api("DELETE", path);
        // S3 answers 204 for a version that does not exist, and so for one that is hidden.
        const answer = await visitor.s3("DELETE", `${name}?versionId=${id}`);
        if (mustSee(model, actor.who, name, content.id)) return answer;
        const { items } = await visitor.admin.get(`/api/versions${queryOf({ name })}`);
        return { ...answer, ok: answer.ok && !items.some((row) => row.id === id) };
      },
      apply(model) {
        const entry = entryOf(model, name);
        const isDisplaced = entry.kept.some((one) =>
          one.content.id === content.id && one.isDisplaced
        );
        entry.kept = entry.kept.filter((one) => one.content.id !== content.id);
        expire(model, name, { content, isDisplaced });
        entry.trashed.add(content.id);
        Object.assign(entry, { deleted: undefined, isEmptied: false });
      },
    };
  },
};

export const versionSteps = [undelete, emptyTrash, purgePast, restoreVersion, deleteVersion];

/** A restore needs a confirmation if it shows a file to a new audience. Source: docs/undo.md */
function withoutConfirmation(model: Model, name: string): Outcome {
  const { deletion, hasMarker } = entryOf(model, name);
  const links = model.credentials.filter(({ kind, folder }) =>
    kind === "link" && folder !== undefined && name.startsWith(folder)
  );
  if (links.length === 0 && !model.buckets.get(topOf(name))?.isPublic) return "done";
  // The model does not follow the audience of trash that has moved. Kept versions have none.
  if (deletion === undefined || hasMarker) return "either";
  const isNew = (id: string) => !deletion.audience.includes(id);
  // A link whose creator has regained access is not new.
  const isLater = (id: string) =>
    !links.some((link) => link.id === id) || Number(id.slice("LINK".length)) > deletion.step ||
    model.lastExposure > deletion.step;
  if (audienceOf(model, name).filter(isNew).some(isLater)) return "refused";
  const isSure = model.lastExposure < deletion.step &&
    !links.some(({ id }) => isNew(id));
  return isSure ? "done" : "either";
}

/** What happens to a deleted file when somebody empties the trash. */
function fateInPurge(
  model: Model,
  { who, name, held }: { readonly who: Credential; readonly name: string; readonly held: boolean },
): "purged" | "held" | "kept" | "either" {
  const isMember = !isAdmin(model, who);
  const isGuest = isMember && !owns(model, who.user, name);
  if (isGuest && who.user !== undefined) return "kept";
  if (!held && isHeld(model, name)) return "held";
  return isGuest || mayBeHeld(model, topOf(name)) ? "either" : "purged";
}

/** Whether a user acts in a folder that another user owns. */
function isColleague(model: Model, { user }: Credential, name: string): boolean {
  return user !== undefined && !owns(model, user, name) &&
    model.users.keys().some((owner) => owns(model, owner, name));
}

function entriesBelow({ files }: Model, prefix: string): [string, Entry][] {
  return [...files].filter(([name]) => name.startsWith(prefix));
}

/** The deleted files below a prefix. */
function trashOf(model: Model, prefix: string): [string, Content][] {
  return entriesBelow(model, prefix).flatMap(([name, { deleted }]) =>
    deleted ? [[name, deleted]] : []
  );
}

/** The trash answers 200 also to somebody who sees nothing in it. */
function withFiles({ ok, text }: Answer): Pick<Answer, "ok"> {
  return { ok: ok && JSON.parse(text).files > 0 };
}

async function keptId(
  visitor: Visitor,
  { name, content }: { readonly name: string; readonly content: Content },
): Promise<string> {
  const path = `/api/versions${queryOf({ name })}`;
  const { id, cid } = await rowOf(visitor, { path, content });
  if (id === "null") return id;
  const source = visitor.stage.quoted([
    ...["curl", visitor.url + path, "-H", `authorization: Bearer ${visitor.stage.value("TOKEN")}`],
  ]) + ` | jq -r '[.items[] | select(.cid == "${cid}" and (.isLatest | not))][0].id'`;
  visitor.stage.remember("VERSION", { value: id, source });
  return id;
}

/** The earlier version in a list that has a content. */
async function rowOf(
  { admin }: Visitor,
  { path, content }: { readonly path: string; readonly content: Content },
): Promise<{ readonly id: string; readonly cid: string }> {
  const { items = [], deleted = [] } = await admin.get(path) ?? {};
  for (const row of [...items, ...deleted]) {
    if (row.cid && !row.isLatest && await contentIn(admin, row.cid) === content.id) return row;
  }
  throw new Error(`Cannot find ${content.id} in ${path}`);
}
