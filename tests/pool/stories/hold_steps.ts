// A mass change puts a top folder on hold, and an admin releases it. The nodes of a story are so
// small that ten files of 1 MiB in all reach the threshold for bytes.
// Source: docs/undo.md

import { until } from "../../e2e/until.ts";
import { type Credential, dayMs, may, topOf } from "./model.ts";
import { deleteFile, filesBelow, putFile } from "./model_files.ts";
import { heldSince, mayBeHeld } from "./model_past.ts";
import { pickActor, pickAdmin, pickFolder, queryOf, type Step } from "./step.ts";

const fileBytes = 106_000;
const holdMs = 7 * dayMs;

const massChange: Step = {
  name: "make a mass change",
  weight: 1,
  plan(model, dice) {
    const isFit = (one: string) => !model.buckets.has(topOf(one)) && !mayBeHeld(model, topOf(one));
    const parent = pickFolder(model, dice, isFit);
    const [top, folder] = [topOf(parent), `${parent}photos-${model.step}/`];
    const isAllowed = (who: Credential) => may(model, who, "write", folder);
    const actor = pickActor(model, dice, { ways: ["cli"], isAllowed, isFit: isAllowed });
    // Beside a large file, these would be too small a share of the folder.
    const hasLarge = filesBelow(model, top).values().some(({ size }) => size > fileBytes);
    if (actor === undefined || !isFit(parent) || hasLarge || model.holds.size > 0) return;
    const files = [..."abcdefghij"].map((letter) => ({
      base: `many-${model.step}${letter}.txt`,
      content: { id: `content-${model.step}${letter}`, size: fileBytes, isLabelled: false },
    }));
    return {
      ...actor,
      says: `uploads ten files to ${folder} and deletes them, which puts ${top} on hold`,
      names: [folder],
      outcome: "done",
      situations: { "a folder is put on hold": true },
      async perform(visitor) {
        const local = `photos-${model.step}`;
        for (const { base, content } of files) visitor.file(content, `${local}/${base}`);
        const stored = await visitor.cli("upload", "-r", "--as", folder, local);
        const answer = stored.ok ? await visitor.cli("rm", "-r", folder) : stored;
        if (!answer.ok) return answer;
        await until(`a hold on ${top}`, async () => {
          await visitor.stage.wake("holds");
          const { items } = await visitor.admin.get("/api/holds");
          return items.some((hold: { folder: string }) => hold.folder === top);
        }, { withinMs: 60_000 });
        return answer;
      },
      apply(model) {
        for (const { base, content } of files) {
          putFile(model, folder + base, content);
          deleteFile(model, folder + base);
        }
        model.holds.set(top, { step: model.step, until: model.now + holdMs });
      },
    };
  },
};

const release: Step = {
  name: "release a hold",
  weight: 6,
  plan(model, dice) {
    const folder = [...model.holds.keys()].find((top) => heldSince(model, top) !== undefined);
    const admin = pickAdmin(model, dice, ["api", "cli"]);
    // A member may release a hold only in a browser, if at all.
    return folder === undefined ? undefined : admin && {
      ...admin,
      says: `releases the hold on ${folder}`,
      names: [folder],
      perform: (visitor) =>
        admin.way === "cli"
          ? visitor.cli("holds", "--accept", folder)
          : visitor.api("DELETE", `/api/holds${queryOf({ folder })}`),
      apply: (model) => void model.holds.set(folder, { step: model.step, until: 0 }),
    };
  },
};

export const holdSteps = [massChange, release];
