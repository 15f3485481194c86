// Steps in which somebody changes files, and then uses the Undo that Skyring shows or prints. The
// model reverts exactly that change, so the usual checks fail if the pool reverts more or less.
// Source: docs/dashboard.md, docs/files.md, docs/undo.md

import { until } from "../../e2e/until.ts";
import { fieldsOfForm } from "../../http/html_forms.ts";
import {
  byAttachments,
  isAllOrNothing,
  isNew,
  pickFilled,
  pickPair,
  renameFolder,
} from "./folder_steps.ts";
import {
  copyOf,
  type Credential,
  may,
  type Model,
  type Pair,
  parentOf,
  token,
  topOf,
} from "./model.ts";
import {
  deleteFile,
  entryOf,
  filesBelow,
  moveFile,
  putFile,
  putFileAsAdmin,
  restoreFile,
} from "./model_files.ts";
import { isShared } from "./model_folders.ts";
import type { Dice } from "./dice.ts";
import {
  type Actor,
  allOf,
  filePath,
  newContent,
  pickActor,
  pickFile,
  pickNewName,
  queryOf,
  type Step,
  Violation,
} from "./step.ts";
import { contentsIn, earlierOf, surveyFiles } from "./survey.ts";
import { isCalm } from "./undo_steps.ts";
import { type Answer, Visitor, wordsOf } from "./visitor.ts";
import { removePaused, settlePaused } from "./model_pauses.ts";
import { shareAgain } from "./model_sight.ts";

const undoDeletion: Step = {
  name: "delete, and press Undo",
  weight: 2,
  plan(model, dice) {
    const pick = dice.chance("folder", 0.6) ? pickFilled(model, dice) : pickFile(model, dice)?.[0];
    const actor = pick === undefined ? undefined : pickLogin(model, { dice, names: [pick] });
    if (pick === undefined || actor === undefined) return;
    const isPicked = (name: string) => pick.endsWith("/") ? name.startsWith(pick) : name === pick;
    const files = [...filesBelow(model)].filter(([name]) => isPicked(name));
    const rewritten = dice.chance("rewrite", 0.4) ? files[0]?.[0] : undefined;
    const content = newContent(model, dice);
    const staysPaused = rewritten !== undefined && pick.endsWith("/") &&
      removePaused(copyOf(model), { folder: pick, who: actor.who });
    return {
      ...actor,
      says: `deletes ${pick}${
        rewritten ? `, the admin writes ${rewritten},` : ""
      } and presses Undo`,
      names: [pick],
      outcome: "done",
      situations: {
        "Undo keeps a newer file": rewritten !== undefined,
        "Undo leaves earlier deletions in the trash": [...model.files].some(([name, { deleted }]) =>
          deleted && isPicked(name)
        ),
      },
      async perform(visitor) {
        const page = await visitor.form(
          "/ui/forms/files/delete",
          { pick, folder: parentOf(pick) },
          /deleted/,
        );
        const admin = new Visitor(visitor.stage, { ...visitor, who: token });
        if (rewritten) await admin.api("PUT", filePath(rewritten), { body: content });
        const answer = await pressUndo(visitor, {
          page,
          done: rewritten ? /restored/ : /files? w\w+ restored\.</,
        });
        if (staysPaused) await settlePaused(visitor, { folder: pick, choice: "resume" });
        return answer;
      },
      apply(model) {
        for (const [name] of files) deleteFile(model, name);
        for (const [name, old] of files) {
          if (name === rewritten) putFileAsAdmin(model, name, content);
          else restoreFile(model, name, old);
        }
        if (staysPaused) shareAgain(model, pick);
        if (rewritten) Object.assign(entryOf(model, rewritten).present ?? {}, { author: "" });
      },
    };
  },
};

const undoFileMove: Step = {
  name: "move a file, and press Undo",
  weight: 1,
  plan(model, dice) {
    const [from] = pickFile(model, dice) ?? [];
    const to = pickNewName(model, dice, from ?? "");
    if (from === undefined || filesBelow(model).has(to)) return;
    const actor = pickLogin(model, { dice, names: [from, to] });
    const versioning = !model.files.has(to) && model.buckets.get(topOf(to))?.versioning;
    return actor && {
      ...actor,
      says: `moves ${from} to ${to}, and presses Undo`,
      names: [from, to],
      outcome: "done",
      situations: {
        "a move into a versioned bucket is undone": versioning === "Enabled",
        "a move is undone while versioning is suspended": versioning === "Suspended",
      },
      async perform(visitor) {
        const answer = await moveAndUndo(visitor, { from, to });
        if (answer.ok) await checkLeftovers(visitor, { model, from, to, answer });
        return answer;
      },
      apply(model) {
        moveFile(model, { from, to });
        const target = entryOf(model, to);
        const moved = target.present;
        moveFile(model, { from: to, to: from });
        // Only a locked copy must stay. checkLeftovers() asserts when the others must be gone.
        target.kept = target.kept.filter((one) => one !== moved || one.lockedUntil > model.now);
      },
    };
  },
};

const undoFolderMove: Step = {
  name: "move a folder, and press Undo",
  weight: 2,
  plan(model, dice) {
    const pair = pickPair(model, dice);
    if (pair === undefined || !isNew(model, pair.to)) return;
    const { from, to } = pair;
    const actor = pickLogin(model, { dice, names: [from, to] });
    // A bucket's versions stay behind, so the way back may need a confirmation.
    if (
      actor === undefined || [from, to].some((one) => model.buckets.get(topOf(one))?.versioning)
    ) return;
    return {
      ...actor,
      says: `moves ${from} to ${to}, and presses Undo`,
      names: [from, to],
      outcome: allOf(
        !model.users.has(from.slice(0, -1)),
        byAttachments(model, { ...pair, ...actor }),
      ),
      situations: { "Undo moves a shared folder back": isShared(model, from) },
      perform: (visitor) => moveAndUndo(visitor, pair),
      apply(model) {
        renameFolder(model, { from, to, ...actor });
        renameFolder(model, { from: to, to: from, ...actor });
      },
    };
  },
};

const undoRemoval: Step = {
  name: "run rm, and then the command that it prints",
  weight: 2,
  plan(model, dice) {
    const folder = pickFilled(model, dice);
    if (folder === undefined) return;
    const actor = pickLogin(model, { dice, names: [folder], way: "cli" });
    const files = [...filesBelow(model, folder)];
    return actor && {
      ...actor,
      says: `deletes ${folder} with rm, and runs the printed undo`,
      names: [folder],
      outcome: "done",
      situations: {
        "a printed undo leaves earlier deletions in the trash": [...model.files].some((
          [name, { deleted }],
        ) => deleted && name.startsWith(folder)),
      },
      async perform(visitor) {
        const { text } = await visitor.cli("rm", "-r", "--force", folder);
        const [, code] = /--undo (\S+).* undoes it/.exec(text) ?? [];
        if (code === undefined) throw new Violation("result", `no undo is printed: ${text}`);
        return await visitor.cli("restore", folder, "--undo", code, "--yes");
      },
      apply(model) {
        for (const [name] of files) deleteFile(model, name);
        for (const [name, old] of files) restoreFile(model, name, old);
      },
    };
  },
};

const recover: Step = {
  name: "overwrite files in several folders, and recover",
  weight: 2,
  plan(model, dice) {
    const isFit = (who: Credential) => who.kind === "key" && who.user !== undefined;
    const actor = pickActor(model, dice, { ways: ["api"], isAllowed: isFit, isFit });
    if (actor === undefined) return;
    const writable = [...filesBelow(model)].filter(([name]) =>
      name.includes("/") && isCalm(model, name) && may(model, actor.who, "write", name)
    );
    const files = [...new Map(writable.map((file) => [topOf(file[0]), file])).values()];
    const [names, content] = [files.map(([name]) => name), newContent(model, dice)];
    return names.length === 0 ? undefined : {
      ...actor,
      says: `overwrites ${names.join(", ")}, and the admin undoes that key's changes`,
      names,
      outcome: "done",
      situations: { "a recovery covers several folders": names.length > 1 },
      async perform(visitor) {
        const at = await visitor.stage.pause();
        for (const name of names) await visitor.api("PUT", filePath(name), { body: content });
        const { keyId } = JSON.parse((await visitor.api("GET", "/api/me")).text);
        const admin = new Visitor(visitor.stage, { ...visitor, who: token });
        const { text } = await admin.api("GET", `/ui/undo${queryOf({ by: keyId, at })}`);
        const { status, headers } = await admin.api("POST", "/ui/forms/undo/recover", {
          body: `${fieldsOfForm(text, "/ui/forms/undo/recover")}&confirm=1`,
          headers: { "content-type": "application/x-www-form-urlencoded" },
        });
        if (status !== 303) return { ok: false };
        let page = "";
        await until(
          "the recovery",
          async () =>
            /data-state/.test(page = (await admin.api("GET", headers.get("location") ?? "")).text),
          { withinMs: 60_000 },
        );
        return { ok: page.includes('data-state="done"') };
      },
      apply(model) {
        for (const [name, old] of files) {
          putFile(model, name, content);
          putFile(model, name, old);
        }
      },
    };
  },
};

export const revertSteps = [undoDeletion, undoRemoval, recover, undoFileMove, undoFolderMove];

/** A login that may change all of `names`, if no quota or expiry interferes with them. */
export function pickLogin(
  model: Model,
  { dice, names, way = "dashboard" }: { dice: Dice; way?: Actor["way"]; names: readonly string[] },
): Actor | undefined {
  if (!names.every((name) => isCalm(model, name))) return;
  const isAllowed = (who: Credential) =>
    names.every((name) => may(model, who, "write", name)) && isAllOrNothing(model, who, names);
  return pickActor(model, dice, { ways: [way], isAllowed, isFit: isAllowed });
}

async function moveAndUndo(visitor: Visitor, { from, to }: Pair): Promise<Answer> {
  const [folder, into] = [parentOf(from), parentOf(to)];
  const fields = { pick: from, folder, into, as: to.slice(into.length).replace(/\/$/, "") };
  const page = await visitor.form("/ui/forms/files/move", fields, /[1-9]\d* files? w\w+ moved\./);
  const done = /files? w\w+ moved back\.( The undo is incomplete: [^<]*)?</;
  return page.ok ? await pressUndo(visitor, { page, done }) : page;
}

/**
 * Checks what an undone file move has left at its destination. A copy may remain only if it is
 * locked or the name was used before, and the user must then be told. `model` predates the move.
 * @throws {Violation}
 */
async function checkLeftovers(
  { admin }: Visitor,
  { model, from, to, answer }: Pair & { readonly model: Model; readonly answer: Answer },
): Promise<void> {
  const { trash, kept } = await surveyFiles(admin, []);
  const rows = [...trash, ...kept].filter(({ name }) => name === to);
  const left = await contentsIn(admin, [...rows, ...await earlierOf(admin, to)]);
  const fail = (text: string): never => {
    throw new Violation("result", `${text}; ${to} has [${left}]: ${wordsOf(answer)}`, admin.lines);
  };
  const formerNames = model.renames.filter((rename) => to.startsWith(rename.to))
    .map((rename) => rename.from + to.slice(rename.to.length));
  const wasUsed = [to, ...formerNames].some((name) => model.files.get(name)?.placed.size);
  const isLocked = model.buckets.get(topOf(to))?.lockDays !== undefined;
  if (left.length > 0 && !wasUsed && !isLocked) fail(`Undo has left a copy of ${from}`);
  if (rows.length > 0 && !wasUsed && !isLocked) fail("Undo has left a delete marker");

  const isReported = answer.text.includes("The undo is incomplete");
  const hasNewCopy = left.some((id) => !model.files.get(to)?.placed.has(id));
  if (hasNewCopy && !isReported) fail("Undo does not report the copy that it has left");
  if (left.length === 0 && isReported) fail("Undo reports a copy that does not exist");
}

/** @throws {Violation} if the page has no such button, or if the result does not match `done` */
export async function pressUndo(
  visitor: Visitor,
  { page, done }: { readonly page: Answer; readonly done: RegExp },
): Promise<Answer> {
  const [form] = /action="\/ui\/forms\/files\/undo".*?<\/form>/s.exec(page.text) ?? [];
  if (form === undefined) throw new Violation("result", `no Undo is offered: ${wordsOf(page)}`);
  const inputs = [...form.matchAll(/name="([a-z]+)" value="([^"]*)"/g)];
  const fields = Object.fromEntries(inputs.map(([, name, value]) => [name, value]));
  const answer = await visitor.form("/ui/forms/files/undo", fields, done);
  if (!answer.ok) throw new Violation("result", `Undo has failed: ${wordsOf(answer)}`);
  return answer;
}
