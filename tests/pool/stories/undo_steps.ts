// Steps that restore a folder: to any earlier point of the story, or after a program damaged it.
// Source: docs/undo.md

import { hasPublicPrefix, renameFolder } from "./folder_steps.ts";
import {
  type Content,
  copyOf,
  type Credential,
  isAdmin,
  may,
  type Model,
  type Pair,
  type Point,
  token,
  topOf,
} from "./model.ts";
import { bringPast, deleteFile, entryOf, filesBelow, moveFile, putFile } from "./model_files.ts";
import { hasAttachments } from "./model_folders.ts";
import { forgetLinks } from "./model_links.ts";
import { type Allowed, isRenamedSince, readersIn, resultsOfRestore } from "./model_past.ts";
import {
  type Actor,
  allOf,
  filePath,
  newContent,
  pickActor,
  pickFolder,
  queryOf,
  reachesByS3,
  type Step,
  transferByDav,
  untilJobEnds,
  Violation,
} from "./step.ts";
import { Visitor } from "./visitor.ts";
import { seesWholePast } from "./model_sight.ts";

/** What the program does with the first three files of a folder. */
interface Damage {
  /** Gets a new name and then new content, as ransomware does it. */
  readonly locked: string;
  readonly replaced: string | undefined;
  readonly deleted: string | undefined;
  readonly junk: Content;
}

const undo: Step = {
  name: "damage and undo",
  weight: 2,
  plan(model, dice) {
    const isFit = (folder: string) => filesBelow(model, folder).size > 0 && isCalm(model, folder);
    const folder = pickFolder(model, dice, isFit);
    const files = new Map([...filesBelow(model, folder)].slice(0, 3));
    const [locked, replaced, deleted] = files.keys();
    if (locked === undefined || !isFit(folder) || model.stoppedNode !== undefined) return;
    if (model.wasRestored || filesBelow(model).has(`${locked}.locked`)) return;
    const isAllowed = (who: Credential) => may(model, who, "write", folder);
    const ways = ["api", "dav", reachesByS3(model, folder) && "s3"] as const;
    const program = pickActor(model, dice, { ways, isAllowed, isFit: isAllowed });
    const actor = pickActor(model, dice, { ways: ["api", "dashboard", "cli"], isAllowed });
    if (program === undefined || actor === undefined) return;
    // The command line first reads the plan, which has nothing to refuse without the damage.
    if (actor.way === "cli" && !isAllowed(actor.who)) return;
    const damage = { locked, replaced, deleted, junk: newContent(model, dice) };
    return {
      ...actor,
      says: `restores ${folder} after ${program.who.title} has damaged it by ${program.way}`,
      names: [folder],
      outcome: allOf(isAllowed(actor.who)),
      async perform(visitor) {
        const at = await visitor.stage.pause();
        const { stage, url, lines } = visitor;
        const other = new Visitor(stage, { who: program.who, url, lines });
        if (isAllowed(actor.who)) await harm(other, { ...damage, way: program.way });
        const { ok } = await restore(visitor, { folder, at, way: actor.way, trashNewer: false });
        const plan = await visitor.admin.get(`/api/undo${queryOf({ folder, at: String(at) })}`);
        const left = ["replaced", "deleted", "renamed", "unknown"].some((kind) => plan[kind].files);
        return { ok: ok && !left };
      },
      apply: (model) => applyBoth(model, { ...damage, files }),
    };
  },
};

const undoOneAuthor: Step = {
  name: "damage beside a colleague, and undo by author",
  weight: 2,
  plan(model, dice) {
    const isFit = (folder: string) => filesBelow(model, folder).size > 1 && isCalm(model, folder);
    const folder = pickFolder(model, dice, isFit);
    const [first, second] = filesBelow(model, folder);
    if (!first || !second || !isFit(folder) || model.stoppedNode !== undefined) return;
    const isAllowed = (who: Credential) => may(model, who, "write", folder);
    const isUser = (who: Credential) => who.user !== undefined && isAllowed(who);
    const ways = ["api"] as const;
    const attacker = pickActor(model, dice, { ways, isAllowed: isUser, isFit: isUser })?.who;
    const actor = pickActor(model, dice, {
      ways: ["api", "dashboard", "cli"],
      isAllowed,
      isFit: isAllowed,
    });
    if (attacker?.user === undefined || actor === undefined || model.wasRestored) return;
    const colleague =
      model.credentials.find((one) =>
        one.kind === "key" && isUser(one) && one.user !== attacker.user
      ) ?? token;
    const isByKey = attacker.kind === "key" && dice.chance("by key", 0.5);
    const [[damaged, good], [edited]] = [first, second];
    const junk = newContent(model, dice);
    const edit = { ...junk, id: `${junk.id}b` };
    return {
      ...actor,
      says:
        `undoes what ${attacker.title} did in ${folder}, and keeps an edit by ${colleague.title}`,
      names: [folder],
      outcome: "done",
      situations: {
        "undo by a key": isByKey,
        "undo keeps another user's edit": colleague !== token,
      },
      async perform(visitor) {
        const { stage, url, lines } = visitor;
        const at = await stage.pause();
        const writes = [
          [attacker, damaged, junk],
          [attacker, edited, junk],
          [colleague, edited, edit],
        ];
        for (const [who, name, body] of writes as [Credential, string, Content][]) {
          const put = await new Visitor(stage, { who, url, lines }).api("PUT", filePath(name), {
            body,
          });
          if (!put.ok) throw new Violation("result", `${who.title} got ${put.status} ${put.text}`);
        }
        const by = isByKey ? stage.value(`${attacker.id}_ID`) : attacker.user;
        return await restore(visitor, { folder, at, by, way: actor.way, trashNewer: true });
      },
      apply(model) {
        for (const content of [junk, good]) putFile(model, damaged, content);
        for (const content of [junk, edit]) putFile(model, edited, content);
      },
    };
  },
};

const restoreRenamed: Step = {
  name: "restore across the rename of a folder",
  weight: 3,
  plan(model, dice) {
    const points = model.points.filter((point) => {
      const [{ from = "", to = "" } = {}, ...later] = point.renames;
      const hadFiles = (prefix: string) => point.files.keys().some((one) => one.startsWith(prefix));
      return later.length === 0 && hadFiles(from) && !hadFiles(to) &&
        filesBelow(model, to).size > 0;
    });
    const asked = dice.pick("point", points, { key: ({ step }) => `${step}` });
    const [rename] = asked?.renames ?? [];
    if (asked === undefined || rename === undefined || model.stoppedNode !== undefined) return;
    const { from, to } = rename;
    // The restore of the top-level folder renames it back, and that of the new name does not.
    const isBack = topOf(from) === topOf(to) && filesBelow(model, from).size === 0 &&
      !hasPublicPrefix(model, to) && dice.chance("rename back", 0.6);
    const [folder, point] = isBack ? [topOf(to), asked] : [to, underNewNames(model, asked, rename)];
    const renameBack = (model: Model) => {
      if (isBack) renameFolder(model, { from: to, to: from, who: token, way: "api" });
    };
    const renamed = copyOf(model);
    renameBack(renamed);
    const isVersioned = model.buckets.get(topOf(to))?.versioning !== undefined;
    if (isVersioned || !isCalm(model, folder) || hasRewrite(renamed, { folder, point })) return;
    const isAllowed = (who: Credential) => may(model, who, "write", folder);
    const sees = (who: Credential) => !isAllowed(who) || seesWholePast(model, who, folder);
    const actor = pickActor(model, dice, {
      ways: ["api", "dashboard", "cli"],
      isAllowed,
      isFit: sees,
    });
    if (actor === undefined) return;
    const trashNewer = dice.chance("trash newer", 0.5);
    const allowed = resultsOfRestore(renamed, { folder, point, trashNewer });
    const isConfirmed = dice.chance("confirm", 0.7);
    // A member may not rename what belongs to others.
    const mayRename = !isBack || isAdmin(model, actor.who) ||
      ![from, to].some((one) => hasAttachments(model, one));
    return {
      ...actor,
      says: `restores ${folder} as of $T${point.step}, before ${from} was renamed to ${to}`,
      names: [folder],
      variant: variantOf({ trashNewer, isConfirmed }),
      outcome: allOf(isAllowed(actor.who), mayRename && isConfirmed || "either"),
      restores: { folder, isConfirmed },
      situations: { "undo in a renamed folder": !isBack, "undo renames a folder back": isBack },
      perform(visitor) {
        const at = Number(visitor.stage.timeOf(point.step));
        return restore(visitor, { folder, at, way: actor.way, trashNewer, isConfirmed });
      },
      apply(model) {
        renameBack(model);
        bringVersions(model, { point, allowed });
      },
      allows: () => allowed,
    };
  },
};

const restorePoint: Step = {
  name: "restore an earlier time",
  weight: 5,
  plan(model, dice) {
    const point = dice.pick("point", model.points, { key: ({ step }) => `${step}` });
    if (point === undefined || model.stoppedNode !== undefined) return;
    const trashNewer = dice.chance("trash newer", 0.4);
    const restoredIn = (folder: string) =>
      [...resultsOfRestore(model, { folder, point, trashNewer })]
        .filter(([name, results]) => point.files.has(name) && results.length === 1)
        .map(([name]) => name);
    const all = restoredIn("");
    const isFit = (folder: string) =>
      all.some((name) => name.startsWith(folder)) && isCalm(model, folder) &&
      !hasRewrite(model, { folder, point }) && !isRenamedSince(point, folder);
    const folder = pickFolder(model, dice, isFit);
    const isAllowed = (who: Credential) => may(model, who, "write", folder);
    const sees = (who: Credential) => !isAllowed(who) || seesWholePast(model, who, folder);
    const actor = pickActor(model, dice, {
      ways: ["api", "dashboard", "cli"],
      isAllowed,
      isFit: sees,
    });
    if (actor === undefined || !isFit(folder)) return;
    const allowed = resultsOfRestore(model, { folder, point, trashNewer });
    // Only then does it matter whether the undo takes the version of that time, or the last one.
    const hasChangedTwice = (name: string) => {
      const ids = model.points.filter(({ step }) => step >= point.step)
        .map(({ files }) => files.get(name)?.content.id);
      const previous = ids.findLast((id) => id !== ids.at(-1));
      return previous !== undefined && previous !== ids[0];
    };
    const replaced = restoredIn(folder).filter((name) => model.files.get(name)?.present);
    const isConfirmed = dice.chance("confirm", 0.7);
    const opensToLink = restoredIn(folder).some((name) => hasLaterLink(model, { name, point }));
    return {
      ...actor,
      says: `restores ${folder} as of $T${point.step}`,
      names: [folder],
      variant: variantOf({ trashNewer, isConfirmed }),
      outcome: allOf(isAllowed(actor.who), isConfirmed || !opensToLink && "either"),
      restores: { folder, isConfirmed },
      refusals: {
        "a restore that widens access is not confirmed": isAllowed(actor.who) && opensToLink,
      },
      situations: {
        "undo replaces a file": replaced.length > 0,
        "undo replaces a file that changed twice": replaced.some(hasChangedTwice),
        "undo brings back a deleted file": replaced.length < restoredIn(folder).length,
        "undo brings back a renamed file": [...allowed.keys()].some((name) =>
          point.files.has(name) && model.files.get(name)?.movedTo !== undefined
        ),
        "undo moves a newer file to the trash": allowed.values().some((one) =>
          one.length === 1 && one[0] === undefined
        ),
      },
      perform(visitor) {
        const at = Number(visitor.stage.timeOf(point.step));
        return restore(visitor, { folder, at, way: actor.way, trashNewer, isConfirmed });
      },
      apply: (model) => bringVersions(model, { point, allowed }),
      allows: () => allowed,
    };
  },
};

/** The steps of this family. */
export const undoSteps = [undo, undoOneAuthor, restorePoint, restoreRenamed];

function variantOf(
  { trashNewer, isConfirmed }: { trashNewer: boolean; isConfirmed: boolean },
): string {
  return [trashNewer && "without newer files", !isConfirmed && "not confirmed"].filter(Boolean)
    .join(", ");
}

/** Whether a link that was created after a point shows this name. */
function hasLaterLink(model: Model, { name, point }: { name: string; point: Point }): boolean {
  return readersIn(model).some(({ id, who }) =>
    who.kind === "link" && Number(id.slice("LINK".length)) > point.step &&
    may(model, who, "read", name)
  );
}

/** A point as the renamed folder shows it. */
function underNewNames(model: Model, point: Point, { from, to }: Pair): Point {
  const moved = (name: string) => name.startsWith(from) ? to + name.slice(from.length) : name;
  const table = <Value>(old: Map<string, Value>) =>
    new Map([...old].map(([name, value]) => [moved(name), value]));
  // A file whose new name was taken has stayed behind, with its versions.
  const stayed = [...point.files].filter(([name, { content }]) =>
    moved(name) !== name && model.files.get(name)?.present?.content.id === content.id
  ).map(([name]) => name);
  const doubtful = new Set([...point.doubtful, ...stayed].map(moved));
  return { ...point, files: table(point.files), readers: table(point.readers), doubtful };
}

/** A renamed file comes back with its earlier versions. */
function bringVersions(model: Model, { point, allowed }: { point: Point; allowed: Allowed }): void {
  for (const [to, [content]] of allowed) {
    if (content === undefined || !point.doubtful.has(to)) continue;
    for (const [from, { placed }] of model.files) {
      if (placed.has(content.id)) bringPast(model, { from, to });
    }
  }
}

/** A quota may purge versions at once, and a bucket's rules may delete files meanwhile. */
export function isCalm(model: Model, folder: string): boolean {
  const { quota, expireDays } = model.buckets.get(topOf(folder)) ?? {};
  return (quota ?? expireDays) === undefined;
}

/** A restore may write a file that has the right content but another date, which is hard to see. */
function hasRewrite(model: Model, { folder, point }: { folder: string; point: Point }): boolean {
  const isVersioned = model.buckets.get(topOf(folder))?.versioning !== undefined;
  return [...point.files].some(([name, { content, step }]) => {
    const now = model.files.get(name)?.present;
    return name.startsWith(folder) && now?.content.id === content.id && now.step !== step &&
      (isVersioned || now.content.isLabelled !== content.isLabelled);
  });
}

async function harm(
  visitor: Visitor,
  { locked, replaced, deleted, junk, way }: Damage & Pick<Actor, "way">,
): Promise<void> {
  const send = (method: string, name: string, body?: Content) =>
    way === "s3" || way === "dav"
      ? visitor[way](method, name, { body })
      : visitor.api(method, filePath(name), { body });
  const pair = { from: locked, to: `${locked}.locked`, replace: false };
  // S3 has no rename.
  const mover = way === "s3" ? new Visitor(visitor.stage, { ...visitor, who: token }) : visitor;
  const answers = [
    way === "dav"
      ? await transferByDav(visitor, { method: "MOVE", ...pair })
      : await mover.json("POST", "/api/moves", pair),
    await send("PUT", pair.to, junk),
    ...replaced === undefined ? [] : [await send("PUT", replaced, junk)],
    ...deleted === undefined ? [] : [await send("DELETE", deleted)],
  ];
  const refused = answers.find(({ ok }) => !ok);
  if (refused) throw new Violation("result", `the program got ${refused.status} ${refused.text}`);
}

/** Reads the plan, and runs it. A gap in the history of a file is no failure here. */
async function restore(
  visitor: Visitor,
  { way, isConfirmed = true, ...asked }: Pick<Actor, "way"> & {
    folder: string;
    at: number;
    trashNewer: boolean;
    by?: string | undefined;
    /** Whether the user accepts the plan's warnings. */
    isConfirmed?: boolean;
  },
): Promise<{ readonly ok: boolean }> {
  const { folder, at, trashNewer, by } = asked;
  if (way === "cli") {
    const time = `${folder}@${new Date(at).toISOString()}`;
    const { ok, text } = await visitor.cli(
      "restore",
      isConfirmed ? "--yes" : "--force",
      by !== undefined && `--by=${by}`,
      trashNewer && "--trash-newer",
      time,
    );
    return { ok: ok || text.includes("Cannot restore all of") };
  }
  const query = { folder, at: String(at), ...trashNewer && { "trash-newer": "1" } };
  await visitor.api("GET", `/api/undo${queryOf(query)}`);
  const begun = way === "api"
    ? await visitor.json("POST", "/api/undo", { ...asked, confirm: isConfirmed })
    : await visitor.form("/ui/forms/undo/restore", {
      folder,
      at,
      by,
      confirm: isConfirmed ? 1 : undefined,
      "trash-newer": trashNewer ? 1 : undefined,
    });
  const next = begun.headers.get("location") ?? "";
  // A form of somebody whose login has ended leads to the login.
  if (!begun.ok || way !== "api" && !next.startsWith("/ui/undo-job")) return { ok: false };
  const id = way === "api" ? JSON.parse(begun.text).id : /\bid=(\w+)/.exec(next)?.[1];
  const { state, note } = await untilJobEnds(visitor, `/api/jobs/${id}`);
  if (state !== "done") throw new Violation("result", `the restore has ${state}: ${note}`);
  return begun;
}

function applyBoth(
  model: Model,
  { locked, replaced, deleted, junk, files }: Damage & { files: ReadonlyMap<string, Content> },
): void {
  const to = `${locked}.locked`;
  for (const name of files.keys()) forgetLinks(model, name);
  const earlier = [...entryOf(model, locked).expiring];
  moveFile(model, { from: locked, to });
  for (const name of [to, replaced]) if (name !== undefined) putFile(model, name, junk);
  if (deleted !== undefined) deleteFile(model, deleted);
  for (const [name, content] of files) putFile(model, name, content);
  deleteFile(model, to);
  // The earlier versions of the renamed file come back with it.
  entryOf(model, locked).expiring.push(...earlier);
}
