// Which former members a pool still misses.

import assert from "node:assert/strict";
import { asNodeId } from "../../../../../shared/base/ids.ts";
import { foundingRoster } from "../../../../../shared/cluster/consensus/roster_change.ts";
import { expelledIn } from "../../../../../shared/upkeep/health/expelled.ts";
import type { Member, Roster } from "../../../../../shared/cluster/ring/roster.ts";

/** Each roster as letters, a capital for a member that is leaving; after a slash the lost ones. */
function missedAfter(chain: string, lastEpochs: Readonly<Record<string, number>> = {}): string {
  const founding = { founder: asNodeId("a"), foundedAt: 0, salt: "", capacity: 1, zone: "" };
  const history: Roster[] = [];
  for (const [index, text] of chain.split(" ").entries()) {
    const [letters = "", lost = ""] = text.split("/");
    const members = [...letters].map((letter): Member => {
      const id = asNodeId(letter.toLowerCase());
      const since = history.at(-1)?.members.find((one) => one.id === id)?.since ?? index + 1;
      return { id, since, capacity: 1, zone: id, ...letter === id ? {} : { leaving: true } };
    });
    const changes = { epoch: index + 1, members, lost: [...lost].map(asNodeId) };
    history.push({ ...foundingRoster(founding), ...changes });
  }
  return expelledIn(history, (id) => lastEpochs[id]).map(({ id }) => id).join("");
}

Deno.test("expelledIn() keeps a node until it is back, forgotten or replaced", () => {
  assert.equal(missedAfter("a ab abc ab"), "c");
  assert.equal(missedAfter("a ab abc abC ab"), "", "it left");
  assert.equal(missedAfter("abc ab abc"), "", "it is back");
  assert.equal(missedAfter("abc ab ab/c"), "", "it is forgotten");
  assert.equal(missedAfter("abc ab abd"), "", "d replaces it");
  assert.equal(missedAfter("abcde abc abcf"), "e", "f replaces only one");
  assert.equal(missedAfter("abcde abcd abc abce"), "d", "e replaces only itself");
});

Deno.test("expelledIn() tells a replacement during the grace from earlier growth", () => {
  assert.equal(missedAfter("abc abcd abd", { c: 1 }), "");
  assert.equal(missedAfter("abc abcd abd", { c: 2 }), "c");
});
