// Steps that run while every node is at its capacity. A step that stores no file content must have
// the same result as in a pool with free space. Source: docs/operating.md

import { BufferedIndex } from "../../../server/engine/blocks/store/buffered_index.ts";
import { fileSteps } from "./file_steps.ts";
import { folderSteps } from "./folder_steps.ts";
import { keySteps } from "./key_steps.ts";
import { linkSteps } from "./link_steps.ts";
import { peopleSteps } from "./people_steps.ts";
import { shareSteps } from "./share_steps.ts";
import { capacityBytes, type Stage } from "./stage.ts";
import { type Step, Violation } from "./step.ts";
import { undoSteps } from "./undo_steps.ts";
import { versionSteps } from "./version_steps.ts";
import { until } from "../../e2e/until.ts";

const purposes: Readonly<Record<string, readonly string[]>> = {
  "free space": ["delete", "delete a folder", "empty the trash", "delete a kept version"],
  "revoke access": ["revoke a key", "end a link", "end a share", "take a right", "remove a user"],
  "log in or out": ["log in", "log out"],
  "run a job": ["rename a folder", "restore an earlier time", "restore from the trash"],
};
const steps = [
  ...[...fileSteps, ...folderSteps, ...versionSteps, ...undoSteps],
  ...[...keySteps, ...linkSteps, ...shareSteps, ...peopleSteps],
];

export const fullPoolSteps: Step[] = Object.entries(purposes).map(([purpose, names]) => ({
  name: `${purpose} in a full pool`,
  weight: 0.6,
  plan(model, dice) {
    const name = dice.pick("step in a full pool", names);
    const act = steps.find((step) => step.name === name)?.plan(model, dice);
    return act && {
      ...act,
      says: `${act.says} while the pool is full`,
      situations: {},
      refusals: {},
      perform: (visitor) => whileFull(visitor.stage, () => act.perform(visitor)),
    };
  },
}));

/** Makes each node count its capacity as used, which is much faster than uploading that much. */
async function whileFull<Result>(stage: Stage, work: () => Promise<Result>): Promise<Result> {
  const { totals } = BufferedIndex.prototype;
  stage.script.push("# Fill every node to its capacity for this step.");
  BufferedIndex.prototype.totals = function (this: BufferedIndex) {
    return { ...totals.call(this), leafBytes: capacityBytes };
  };
  try {
    const upload = await stage.pool.running[0]?.fetch("/api/files/more", {
      method: "PUT",
      body: "+",
    });
    await upload?.body?.cancel();
    if (upload?.status !== 507) {
      throw new Violation("result", `a full pool answered an upload with ${upload?.status}`);
    }
    return await work();
  } finally {
    BufferedIndex.prototype.totals = totals;
    await until(
      "the nodes to report free space",
      () =>
        stage.pool.running.every((node) =>
          node.look().nodes.every(({ used }) => used < capacityBytes / 2)
        ),
    );
  }
}
