// Steps with edge keys, which only admins can create.

import { pickAdmin, type Step, Violation } from "./step.ts";

export const createEdgeKey: Step = {
  name: "create an edge key",
  weight: 1,
  plan(model, dice) {
    const actor = pickAdmin(model, dice);
    return actor && {
      ...actor,
      says: "creates an edge key",
      names: [],
      logs: { action: "edge-key.create", subject: "cdn" },
      async perform(visitor) {
        const count = async () => (await visitor.admin.get("/api/edge-keys")).items.length;
        const before = await count();
        const answer = actor.way === "dashboard"
          ? await visitor.form(
            "/ui/forms/edge/create-key",
            { _page: "/ui/edge", label: "cdn" },
            /The new key/,
          )
          : await visitor.json("POST", "/api/edge-keys", { name: "cdn" });
        const added = await count() - before;
        if (added === Number(answer.ok)) return answer;
        throw new Violation("result", `${added} edge keys were added`);
      },
      apply: () => undefined,
    };
  },
};
