// A member sets up a new computer with `sync --all`. It must receive the content of every file that
// they can read, and no other content.

import { join } from "node:path";
import { contentsOf } from "../../unit/server/sync/synced_folders.ts";
import { isAdmin, may } from "./model.ts";
import { filesBelow } from "./model_files.ts";
import { pickActor, type Step, Violation } from "./step.ts";

export const computerSteps: readonly Step[] = [{
  name: "sync a whole view",
  weight: 1,
  plan(model, dice) {
    const actor = pickActor(model, dice, {
      ways: ["cli"],
      isAllowed: (who) => !isAdmin(model, who) && may(model, who, "read", `${who.user}/`),
      isFit: ({ user }) => user !== undefined,
      tryShare: 0,
    });
    if (actor === undefined) return undefined;
    const readable = [...filesBelow(model)].filter(([name]) => may(model, actor.who, "read", name));
    const [expected, local] = [new Set(readable.map(([, { id }]) => id)), `computer-${model.step}`];
    const hasShares = readable.some(([name]) => !name.startsWith(`${actor.who.user}/`));
    return {
      ...actor,
      says: "syncs their home and shared folders to a new computer",
      names: [],
      outcome: "done",
      situations: { "with shared files": hasShares },
      async perform(visitor) {
        const answer = await visitor.cli("sync", "--all", "--once", local);
        if (!answer.ok) return answer;
        const found = [...contentsOf(join(visitor.stage.folder, local))]
          .flatMap(([name, text]) => name.includes(".skyring-") ? [] : [text.trim()]);
        const wrong = [...expected.symmetricDifference(new Set(found))];
        if (wrong.length === 0) return answer;
        throw new Violation("result", `${local} differs from the view in ${wrong}`, visitor.lines);
      },
      apply: () => undefined,
    };
  },
}];
