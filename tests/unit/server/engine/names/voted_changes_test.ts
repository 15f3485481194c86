import assert from "node:assert/strict";
import { asNodeId } from "../../../../../shared/base/ids.ts";
import { votedChangesMax, votedChangesMs } from "../../../../../shared/base/limits.ts";
import { registerKey } from "../../../../../shared/cluster/consensus/register_key.ts";
import type { Ballot } from "../../../../../shared/cluster/consensus/value.ts";
import { VotedChanges } from "../../../../../server/engine/names/voted_changes.ts";
import { entry } from "./catalog_nodes.ts";

const [gone, well] = [asNodeId("gone"), asNodeId("well")];
const by = (maker: typeof gone, round: number) => ({
  proposer: maker,
  version: [1, round, maker, 1] as Ballot,
});
const register = (name: string) => registerKey({ kind: "file", name });
const empty = { versionOf: () => undefined };

Deno.test("VotedChanges names changes of a member that the catalog lacks", () => {
  const votes = new VotedChanges(() => 0, () => false);
  votes.note(register("new"), by(gone, 5));
  votes.note(register("changed"), by(gone, 5));
  votes.note(register("known"), by(gone, 5));
  votes.note(register("other"), by(well, 5));
  const held = new Map([["changed", 4], ["known", 6]]);
  const catalog = {
    versionOf: ({ name }: { readonly name: string }) =>
      held.has(name) ? entry(name, held.get(name) ?? 0).value.version : undefined,
  };
  const names = votes.unlisted([gone], catalog).map(({ name }) => name);
  assert.deepEqual(names, ["new", "changed"]);
  assert.deepEqual(votes.unlisted([], catalog), []);
});

Deno.test("VotedChanges forgets votes by age and number, the oldest first", () => {
  let now = 0;
  const votes = new VotedChanges(() => now, () => false);
  for (let at = 0; at <= votedChangesMax; at++) votes.note(register(`f${at}`), by(gone, 1));
  const kept = votes.unlisted([gone], empty);
  assert.deepEqual([kept.length, kept[0]?.name], [votedChangesMax, "f1"]);
  now = votedChangesMs;
  votes.note(register("late"), by(gone, 1));
  assert.deepEqual(votes.unlisted([gone], empty).map(({ name }) => name), ["late"]);
});

Deno.test("VotedChanges keeps a distant member's vote until it is settled", async () => {
  let now = 0;
  const votes = new VotedChanges(() => now++, (id) => id === gone);
  votes.note(register("f0"), by(gone, 1));
  for (let at = 0; at <= votedChangesMax; at++) votes.note(register(`f${at}`), by(well, 2));
  const names: string[] = [];
  const read = ({ name }: { readonly name: string }) => {
    // Record a new vote for the file while the file is first being read. That read may miss the
    // voted change, so the file must be read a second time.
    if (names.push(name) === 1) votes.note(register(name), by(gone, 3));
    return Promise.resolve();
  };
  for (let count = 0; count < 3; count++) {
    await votes.settle([gone], { catalog: { ...empty, failures: 0 }, read });
  }
  assert.deepEqual(names, ["f0", "f0"]);
});

Deno.test("VotedChanges refuses to settle after evicting a distant change that is unlisted", async () => {
  for (const isListed of [true, false]) {
    const votes = new VotedChanges(() => 0, () => true);
    const catalog = { failures: 0, versionOf: () => isListed ? by(gone, 1).version : undefined };
    votes.useCatalog(catalog);
    for (let at = 0; at <= votedChangesMax; at++) votes.note(register(`f${at}`), by(gone, 1));
    const settled = votes.settle([gone], { catalog, read: () => Promise.resolve() });
    assert.equal(await settled.then(() => true, () => false), isListed);
  }
});
