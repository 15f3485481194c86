// Steps on a whole folder whose result only the check "Reports" (safety_checks.ts) can judge: the
// pool may do a part of the work, but must then say so.

import { join } from "node:path";
import { isAllOrNothing, pickFilled, sendDeletion } from "./folder_steps.ts";
import { type Credential, may, type Model, parentOf } from "./model.ts";
import { deleteFile, filesBelow } from "./model_files.ts";
import { removePaused, settlePaused } from "./model_pauses.ts";
import { assertMentioned } from "./safety_checks.ts";
import { knownFolders, pickActor, type Step, Violation } from "./step.ts";
import { listFiles } from "./survey.ts";
import { textOf, textsIn } from "./visitor.ts";

const download: Step = {
  name: "download a folder",
  weight: 1,
  plan(model, dice) {
    const folder = pickFilled(model, dice);
    if (folder === undefined || model.stoppedNode !== undefined) return;
    const isAllowed = (who: Credential) => readableIn(model, { who, folder }).length > 0;
    const actor = pickActor(model, dice, { ways: ["cli"], isAllowed, isFit: isAllowed });
    if (actor === undefined) return;
    const readable = readableIn(model, { ...actor, folder });
    const files = [...filesBelow(model, folder)];
    const local = `downloaded-${model.step}`;
    return {
      ...actor,
      says: `downloads ${folder}`,
      names: [folder],
      outcome: "done",
      async perform(visitor) {
        const answer = await visitor.cli("download", "-r", folder, local);
        const texts = new Set(textsIn(join(visitor.stage.folder, local)));
        const isCopied = ([, content]) => texts.has(textOf(content));
        const missing = readable.filter((file) => !isCopied(file)).map(([name]) => name);
        if (answer.ok) assertMentioned(visitor, missing);
        const ids = readable.map(([, { id }]) => id);
        const [foreign] = files.filter(isCopied).find(([, { id }]) => !ids.includes(id)) ?? [];
        if (foreign) throw new Violation("access", `the download has ${foreign}`);
        return answer;
      },
      apply() {},
    };
  },
};

const deletePart: Step = {
  name: "delete a folder with permission for a part of it",
  weight: 1,
  plan(model, dice) {
    const child = pickFilled(model, dice);
    const folder = parentOf(child ?? "");
    if (!child || !folder || model.stoppedNode !== undefined) return;
    const isFit = (who: Credential) =>
      may(model, who, "write", child) && !may(model, who, "write", folder) &&
      !isAllOrNothing(model, who, [folder]);
    const ways = ["api", "dav", "dashboard", "cli"] as const;
    const actor = pickActor(model, dice, { ways, isAllowed: isFit, isFit });
    if (actor === undefined) return;
    const { who, way } = actor;
    const visible = readableIn(model, { who, folder }).map(([name]) => name);
    let gone: string[] = [];
    return {
      ...actor,
      says: `deletes ${folder}, but may write only parts of it`,
      names: [folder],
      outcome: "either",
      async perform(visitor) {
        const { ok } = await sendDeletion(visitor, { folder, way });
        const listing = await listFiles(visitor.admin);
        const stays = (name: string) => listing.some((row) => row.name === name);
        if (ok) assertMentioned(visitor, visible.filter(stays));
        gone = visible.filter((name) => !stays(name) && may(model, who, "write", name));
        await settlePaused(visitor, { folder, choice: "revoke" });
        return { ok: true };
      },
      apply(model) {
        for (const name of gone) deleteFile(model, name);
        for (const part of gone.length > 0 ? knownFolders(model) : []) {
          if (!part.startsWith(folder) || !may(model, who, "write", part)) continue;
          if (filesBelow(model, part).size === 0) removePaused(model, { folder: part, who });
        }
      },
    };
  },
};

export const reportSteps = [download, deletePart];

function readableIn(model: Model, { who, folder }: { who: Credential; folder: string }) {
  return [...filesBelow(model, folder)].filter(([name]) => may(model, who, "read", name));
}
