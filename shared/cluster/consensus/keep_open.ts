// Keeps the connections for votes open. They end after an idle minute, and the next change would
// wait up to a tenth of a second for new ones. So the members send each other a question without
// slots now and then. In a large pool, most pairs of members seldom vote together.

import { type Core, rosterOf } from "./consensus_core.ts";

const membersMax = 16;

/** @returns a function for each tick, which never throws */
export function createKeepOpen(
  core: Pick<Core, "self" | "now" | "alive" | "history" | "settings" | "ask" | "send">,
): () => void {
  let askAt = core.settings.keepOpenMs;
  return () => {
    if (core.now < askAt) return;
    const ids = rosterOf(core)?.members.map(({ id }) => id) ?? [];
    if (ids.length > membersMax || !ids.includes(core.self)) return;
    askAt = core.now + core.settings.keepOpenMs;
    for (const id of ids) {
      if (id === core.self || !core.alive.has(id)) continue;
      core.send(id, { kind: "settled?", ask: core.ask(), slots: [] });
    }
  };
}
