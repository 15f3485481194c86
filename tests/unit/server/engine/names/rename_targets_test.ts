// A catalog that learns of a rename's old name before its new one.

import assert from "node:assert/strict";
import { RenameTargets } from "../../../../../server/engine/names/rename_targets.ts";
import { SkyringError } from "../../../../../shared/base/errors.ts";
import { encodeEntry, noEntry } from "../../../../../shared/files/file_entry.ts";
import { fileKey } from "../../../../../shared/files/file_record.ts";
import { type NameState, noFile } from "../../../../../shared/files/timeline.ts";
import { ReferenceWorld } from "../upkeep/replication/references/reference_world.ts";

function enter({ catalog, now }: ReferenceWorld, name: string, timeline: NameState[]): void {
  const version = [2, 1, "node", 1];
  const value = { ...encodeEntry({ ...noEntry, timeline }), version, stamp: [now, 0], recent: [] };
  catalog.enter({ key: fileKey(name), value: value as never });
}

const left = (other: string) => [{ from: 9, content: noFile, other }, { from: 5, content: "c" }];

Deno.test("RenameTargets fetches only missing targets, and follows a second rename", async () => {
  const [world, fetched] = [new ReferenceWorld(), new Array<string>()];
  using targets = new RenameTargets({
    catalog: world.catalog,
    fetchRecord({ name }) {
      fetched.push(name);
      if (name === "b") enter(world, "b", left("c"));
      return Promise.resolve({ stale: false });
    },
  });
  enter(world, "b", [{ from: 1, content: "c", other: "a" }]);
  enter(world, "a", left("b"));
  enter(world, "x", left("y"));
  enter(world, "y", [{ from: 8, content: "c", other: "x" }]);
  assert.equal(await targets.fetch(), true);
  assert.deepEqual(fetched, ["b", "c"]);
});

for (const isReadable of [true, false]) {
  const when = isReadable ? "has not arrived" : "cannot be read";
  Deno.test(`the collector keeps the versions of a file whose new name ${when}`, async () => {
    const world = new ReferenceWorld();
    const versions = [1, 2].map((leaf) => world.content([leaf], { replicas: 3 }));
    const write = (name: string) =>
      versions.forEach((one) => world.write(name, one, { keepsPast: true }));
    write("old");
    await world.hold(world.ids);
    world.start();
    await world.run();
    world.now += 600_000;
    if (isReadable) world.onFetch = () => (write("new"), { stale: false });
    world.onCatchUp = () => enter(world, "old", left("new"));
    const collected = world.collect();
    if (isReadable) assert.equal(await collected, 0);
    else await assert.rejects(collected, /new name of a renamed file/);
    assert.ok(versions.every(({ cid }) => world.store.has(cid)));
  });
}

Deno.test("RenameTargets is incomplete without a quorum, or while renames continue", async () => {
  const world = new ReferenceWorld();
  const refuse = () => Promise.reject(new SkyringError("no_quorum", "Cannot read: no quorum"));
  const renameAgain = ({ name }) => {
    enter(world, name, left(`${name}+`));
    return Promise.resolve({ stale: false });
  };
  for (const fetchRecord of [refuse, renameAgain]) {
    using targets = new RenameTargets({ catalog: world.catalog, fetchRecord });
    enter(world, fetchRecord.name, left("b"));
    assert.equal(await targets.fetch(), false, fetchRecord.name);
  }
});
