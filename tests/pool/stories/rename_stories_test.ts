// Fixed seeds of the rename stories. tests/soak/stories_test.ts tries new ones.

import assert from "node:assert/strict";
import { Catalog } from "../../../server/engine/names/catalog.ts";
import { CatalogSync } from "../../../server/engine/names/catalog_sync.ts";
import { Records } from "../../../server/engine/names/records.ts";
import { Lineage } from "../../../shared/files/lineage.ts";
import { renameFolder } from "../../../shared/names/own_names.ts";
import { move, names, put } from "../../http/past_steps.ts";
import { asking } from "../../http/team.ts";
import { testToken } from "../../http/token_fetch.ts";
import { sampleOf } from "../../repetitions.ts";
import { tellRenameStory } from "./rename_story.ts";
import { PoolVenue, withFixtureVenue } from "./rename_venues.ts";
import { simulatedTest } from "../../sim/world/simulate.ts";
import { Histories } from "../../../server/engine/files/history_changes.ts";

for (const seed of sampleOf([1, 10, 17], 1)) {
  Deno.test(`history stays exact through 40 renames with skewed clocks, seed ${seed}`, () =>
    withFixtureVenue((venue) => tellRenameStory(venue, { seed })));
}

Deno.test("a past view finds a deleted file whose trash has moved through reused names", () =>
  withFixtureVenue((venue) => tellRenameStory(venue, { seed: 397296144, renames: 10 })));

Deno.test("a past view finds a deleted file after another folder has left its name and returned", () =>
  withFixtureVenue((venue) => tellRenameStory(venue, { seed: 492292186 })));

Deno.test("a past view finds a file that moved away before its folder was merged into another", () =>
  withFixtureVenue((venue) => tellRenameStory(venue, { seed: 185998758, renames: 14 })));

Deno.test("the rename stories fail if access to an old name reveals its past", async () => {
  const { change } = Histories.prototype;
  Histories.prototype.change = function (name, { edit, ...options }) {
    const withoutScopes = (entry) =>
      entry && { ...entry, expiring: entry.expiring.map((one) => ({ ...one, scope: undefined })) };
    return change.call(this, name, { ...options, edit: (...args) => withoutScopes(edit(...args)) });
  };
  // Otherwise the missing scopes would be inferred.
  const { nextMove } = Lineage.prototype;
  Lineage.prototype.nextMove = function (name, at) {
    const move = nextMove.call(this, name, at);
    return move && Object.assign(move, { scoped: true });
  };
  await assert.rejects(
    withFixtureVenue((venue) => tellRenameStory(venue, { seed: 1 })),
    ({ cause }: Error) => /exposes versions/.test(String(cause)),
  ).finally(() => [Histories.prototype.change, Lineage.prototype.nextMove] = [change, nextMove]);
});

simulatedTest(
  "history stays exact on three nodes with skewed clocks, one of them distant",
  async (test) => {
    await using venue = await PoolVenue.open({ delayMs: 12 });
    await venue.reset(5333);
    await test.step("a short story with a crash", async () => {
      await tellRenameStory(venue, { seed: 5333, renames: 2 });
      assert.ok(venue.crashes > 0);
    });
    await test.step("a deletion on a slow node that missed a rename", () => missRename(venue));
  },
);

async function missRename({ stage, carl }: PoolVenue): Promise<void> {
  const [slow, fast] = stage.pool.nodes.map(({ url }) =>
    asking(url, { authorization: `Bearer ${testToken}` })
  );
  await put(fast, { "team/draft/old": "old" });
  await stage.pool.node(0).stop();
  await stage.settled();
  await move(fast, "team/draft/", "team/final/");
  await fast("PATCH /api/users/carl", {
    body: { grants: [{ folder: "team/draft/", access: "write" }] },
  });
  {
    using _lag = withholdRenames();
    await stage.pool.node(0).start();
    // The catalogs cannot become equal during the lag.
    await stage.pool.settled({ membersOnly: true });
    await put(slow, { "team/draft/new": "new" });
    assert.ok((await slow("DELETE /api/files/team/draft/new")).status < 300);
  }
  assert.deepEqual(await names(carl, "trash"), ["team/draft/new"]);
}

/**
 * Simulates nodes whose catalogs lag behind. Until the result is disposed, a node learns of a
 * folder rename only through a quorum read or write, never through catalog replication.
 */
function withholdRenames(): Disposable {
  const [{ merge }, { decided }, { catchUp }] = [
    Catalog.prototype,
    Records.prototype,
    CatalogSync.prototype,
  ];
  let isDecided = false;
  Records.prototype.decided = function (...args) {
    isDecided = true;
    const result = decided.apply(this, args);
    isDecided = false;
    return result;
  };
  Catalog.prototype.merge = function (entries, ...rest) {
    return merge.call(
      this,
      entries.filter(({ key }) => isDecided || !key.name.startsWith(renameFolder)),
      ...rest,
    );
  };
  CatalogSync.prototype.catchUp = () => Promise.reject(new Error("still catching up"));
  return {
    [Symbol.dispose]() {
      [Catalog.prototype.merge, Records.prototype.decided, CatalogSync.prototype.catchUp] = [
        merge,
        decided,
        catchUp,
      ];
    },
  };
}
