// A user deletes a shared folder, and then restores it or reuses its name.
// Source: docs/folders.md

import { checkSettings } from "./checks.ts";
import { deleteFiles, pickFilled, sendDeletion } from "./folder_steps.ts";
import { copyOf, type Model, token } from "./model.ts";
import { filesBelow, putFileAsAdmin, restoreFile } from "./model_files.ts";
import { removePaused, settlePaused } from "./model_pauses.ts";
import { shareAgain } from "./model_sight.ts";
import { readAs } from "./reads.ts";
import { pickLogin, pressUndo } from "./revert_steps.ts";
import { filePath, newContent, type Step } from "./step.ts";
import { Visitor } from "./visitor.ts";

export const pauseSteps: Step[] = [{
  name: "delete a shared folder, and restore or reuse it",
  weight: 1.5,
  plan(model, dice) {
    const folder = pickFilled(model, dice);
    const choice = dice.oneOf("choice", ["undo", "resume", "revoke"]);
    const way = choice !== "undo" && dice.chance("command", 0.5) ? "cli" : "dashboard";
    const actor = folder && pickLogin(model, { dice, names: [folder], way });
    if (!folder || !actor || model.stoppedNode !== undefined) return;
    const deletion = { folder, who: actor.who };
    if (!removePaused(copyOf(model), deletion)) return;
    const files = [...filesBelow(model, folder)];
    const name = `${folder}new-${model.step}.txt`;
    const content = newContent(model, dice);
    const changeFiles = (model: Model) => {
      deleteFiles(model, folder);
      if (choice !== "undo") putFileAsAdmin(model, name, content);
    };
    return {
      ...actor,
      says: choice === "undo"
        ? `deletes the shared ${folder}, and presses Undo`
        : `deletes the shared ${folder}; the admin writes ${name} and ${choice}s the old access`,
      names: [folder],
      outcome: "done",
      situations: {
        "Undo resumes paused access": choice === "undo",
        "the name of a deleted shared folder is reused": choice !== "undo",
      },
      async perform(visitor) {
        const page = await sendDeletion(visitor, { folder, way });
        const admin = new Visitor(visitor.stage, { ...visitor, who: token });
        const paused = copyOf(model);
        changeFiles(paused);
        removePaused(paused, deletion);
        await checkSettings({ admin: visitor.admin, model: paused });
        if (choice === "undo") return await pressUndo(visitor, { page, done: /restored\.</ });
        const answer = await admin.api("PUT", filePath(name), { body: content });
        for (const who of paused.credentials.filter(({ file }) => !file)) {
          await readAs(new Visitor(visitor.stage, { who, url: visitor.url }), {
            model: paused,
            name,
          });
        }
        await settlePaused(visitor, { folder, choice });
        return answer;
      },
      apply(model) {
        changeFiles(model);
        if (choice === "revoke") removePaused(model, deletion);
        else if (choice === "resume") shareAgain(model, folder);
        else for (const [name, old] of files) restoreFile(model, name, old);
      },
    };
  },
}];
