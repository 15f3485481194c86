// An heir does what only a folder's owner may do. Few stories have an heir, so these steps are
// frequent in those that do.
// Source: docs/people.md

import { linkSteps } from "./link_steps.ts";
import { inheritedBy, inherits } from "./model.ts";
import { shareSteps } from "./share_steps.ts";
import type { Step } from "./step.ts";
import { versionSteps } from "./version_steps.ts";

const ownersSteps = [
  "share with a person or the group",
  "end a share",
  "end a link",
  "empty the trash",
];
/** Most acts are by somebody else, or in another folder. */
const attempts = 30;

export const heirSteps: Step[] = [...shareSteps, ...linkSteps, ...versionSteps]
  .filter(({ name }) => ownersSteps.includes(name)).map((step) => ({
    name: `${step.name}, as an heir`,
    weight: 4,
    plan(model, dice) {
      if (model.users.keys().every((user) => inheritedBy(model, user).length === 0)) return;
      return Array(attempts).keys().map((attempt) => step.plan(model, dice.fork(`${attempt}`)))
        .find((act) => act !== undefined && inherits(model, act.who.user, act.names[0] ?? ""));
    },
  }));
