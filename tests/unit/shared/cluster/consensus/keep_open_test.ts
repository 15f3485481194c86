import assert from "node:assert/strict";
import { asNodeId } from "../../../../../shared/base/ids.ts";
import { consensusSettings } from "../../../../../shared/cluster/consensus/consensus.ts";
import type { Core } from "../../../../../shared/cluster/consensus/consensus_core.ts";
import { createKeepOpen } from "../../../../../shared/cluster/consensus/keep_open.ts";
import { foundingRoster } from "../../../../../shared/cluster/consensus/roster_change.ts";

/** A member of a pool with so many members, of which the last is away. */
function memberOf(count: number) {
  const ids = Array.from({ length: count }, (_, at) => asNodeId(`n${at}`));
  const [self = asNodeId("n0")] = ids;
  const founded = foundingRoster({ founder: self, foundedAt: 1, salt: "", capacity: 1, zone: "z" });
  const members = ids.flatMap((id) => founded.members.map((one) => ({ ...one, id })));
  const asked: string[] = [];
  const core: Pick<Core, "self" | "now" | "alive" | "history" | "settings" | "ask" | "send"> = {
    self,
    now: 0,
    alive: new Set(ids.slice(0, -1)),
    history: [{ ...founded, members }],
    settings: consensusSettings,
    ask: () => 1,
    send: (to, { kind }) => void asked.push(`${kind} ${to}`),
  };
  const keepOpen = createKeepOpen(core);
  return (now: number) => {
    core.now = now;
    keepOpen();
    return asked.splice(0);
  };
}

Deno.test("createKeepOpen() asks each living member twice a minute, in small pools", () => {
  const tick = memberOf(4);
  assert.deepEqual(tick(1_000), []);
  assert.deepEqual(tick(25_000), ["settled? n1", "settled? n2"]);
  assert.deepEqual(tick(26_000), []);
  assert.deepEqual(tick(54_000), ["settled? n1", "settled? n2"]);
  assert.deepEqual(memberOf(50)(25_000), []);
});
