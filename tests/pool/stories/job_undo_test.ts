// Randomized tests (stories) in which users also undo restores and cancelled moves. The undo steps
// are defined here because adding them to plot.ts would change what every existing seed generates.

import assert from "node:assert/strict";
import { Histories } from "../../../server/engine/files/history_changes.ts";
import { FolderRename } from "../../../server/engine/jobs/folders/folder_renames.ts";
import { until } from "../../e2e/until.ts";
import { Dice } from "./dice.ts";
import { byAttachments, pickFilled, renameFolder } from "./folder_steps.ts";
import { type Model, topOf } from "./model.ts";
import { deleteFile, filesBelow, putFile } from "./model_files.ts";
import { type Command, stepsOnFiles } from "./plot.ts";
import { pickLogin, pressUndo } from "./revert_steps.ts";
import { filePath, newContent, type Step, Violation } from "./step.ts";
import { Storyteller } from "./story.ts";
import { simulatedTest } from "../../sim/world/simulate.ts";

const undoRestore: Step = {
  name: "restore a folder, and run the command that it prints",
  weight: 1,
  plan(model, dice) {
    const folder = pickFilled(model, dice);
    const [first, second] = filesBelow(model, folder);
    if (folder === undefined || !first || !second) return;
    const actor = pickLogin(model, { dice, names: [folder], way: "cli" });
    const [[edited, original], [deleted, lost]] = [first, second];
    const edit = newContent(model, dice);
    const [added, later] = [`${folder}later-${model.step}`, { ...edit, id: `${edit.id}b` }];
    return actor && {
      ...actor,
      says: `changes and restores ${folder}, adds ${added}, and runs the printed undo`,
      names: [folder],
      outcome: "done",
      async perform(visitor) {
        const at = new Date(await visitor.stage.pause()).toISOString();
        await visitor.api("PUT", filePath(edited), { body: edit });
        await visitor.api("DELETE", filePath(deleted));
        await visitor.stage.pause();
        const { text } = await visitor.cli("restore", "--yes", `${folder}@${at}`);
        const [, command] = /to undo this, (restore .*--by job:.*)/.exec(text) ?? [];
        if (command === undefined) throw new Violation("result", `no undo is printed: ${text}`);
        await visitor.api("PUT", filePath(added), { body: later });
        return await visitor.cli(...command.replaceAll("'", "").split(" "), "--yes");
      },
      apply(model) {
        for (const content of [edit, original, edit]) putFile(model, edited, content);
        deleteFile(model, deleted);
        putFile(model, deleted, lost);
        deleteFile(model, deleted);
        putFile(model, added, later);
      },
    };
  },
};

function cancelMove(when: "before" | "after"): Step {
  return {
    name: `cancel and undo a move ${when} its commit`,
    weight: 1,
    plan(model, dice) {
      const from = pickFilled(model, dice);
      const to = `${dice.oneOf("share", ["team/open/", "anna/work/"])}moved-${model.step}/`;
      if (from === undefined || from === topOf(from) || to.startsWith(from)) return;
      const sources = [...filesBelow(model, from).keys()];
      const actor = pickLogin(model, { dice, names: [from, to] });
      if (!actor || sources.length < 2 || model.buckets.get(topOf(from))?.versioning) return;
      if (byAttachments(model, { from, to, ...actor }) !== "done") return;
      const targets = sources.map((name) => to + name.slice(from.length));
      return {
        ...actor,
        says: `moves ${from} to ${to}, and presses "Cancel and undo" ${when} the commit`,
        names: [from, to, ...targets],
        outcome: "done",
        async perform(visitor) {
          using stall = stallWrite(when === "before" ? dice.pick("stalled", targets) : from, when);
          const { text } = await visitor.json("POST", "/api/moves?wait=1500", { from, to });
          const page = await until("the stalled job", async () => {
            const page = await visitor.api("GET", `/ui/job?id=${JSON.parse(text).job.id}`);
            return stall.isReached() && page.text.includes("Cancel and undo") && page;
          });
          return await pressUndo(visitor, { page, done: /w\w+ moved back\.</ });
        },
        apply(model) {
          if (when === "before") return;
          renameFolder(model, { from, to, ...actor });
          renameFolder(model, { from: to, to: from, ...actor });
          // Make the model forget that the files were ever at the move's destination. Later checks
          // then report a leak if the undo left any content at that path.
          for (const [name, entry] of model.files) if (name.startsWith(to)) entry.placed.clear();
        },
      };
    },
  };
}

/** Makes a write to `stalled`, before or after a move's commit, hang until its job is cancelled. */
function stallWrite(
  stalled: string | undefined,
  when: "before" | "after",
): Disposable & { isReached(): boolean } {
  const [{ change }, { commit }] = [Histories.prototype, FolderRename.prototype];
  const restore = () => {
    Histories.prototype.change = change;
    FolderRename.prototype.commit = commit;
  };
  let isDue = when === "before";
  FolderRename.prototype.commit = function (this: FolderRename) {
    return commit.call(this).finally(() => isDue = true);
  };
  Histories.prototype.change = function (this: Histories, name, options) {
    const { signal } = options;
    if (!isDue || name !== stalled || signal === undefined) return change.call(this, name, options);
    restore();
    return new Promise((_, reject) =>
      signal.addEventListener("abort", () => reject(signal.reason))
    );
  };
  return { isReached: () => Histories.prototype.change === change, [Symbol.dispose]: restore };
}

const undoSteps = [undoRestore, cancelMove("before"), cancelMove("after")];
const everyday = stepsOnFiles.filter(({ name }) => ["write", "move", "delete"].includes(name));

function* plot(model: Model, seed: number): Generator<Command> {
  for (const [position, step] of undoSteps.flatMap((step) => [...everyday, step]).entries()) {
    const dice = Array(100).keys().map((attempt) =>
      new Dice(seed, `${seed} ${position} ${attempt}`)
    )
      .find((dice) => step.plan(model, dice)?.outcome === "done");
    if (dice !== undefined) yield { step, dice };
  }
}

simulatedTest("the stories hold when people undo restores and cancelled moves", async () => {
  await using teller = await Storyteller.open(1);
  for (const seed of [1, 2]) {
    const failure = await teller.tell(seed, { shrinkMs: 0, plot });
    // Remove the rerun command from the failure report: it would run this seed without undo steps.
    if (failure !== undefined) assert.fail(failure.replace(/^Again: .*\n/m, ""));
  }
  assert.deepEqual(undoSteps.filter(({ name }) => !teller.reached.has(name)), []);
});
