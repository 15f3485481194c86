// The collector of 0.8.0 knows no leases on whole contents, so a rename must lease each block.

import assert from "node:assert/strict";
import { pathToFileURL } from "node:url";
import { needing } from "../gate/needs.ts";
import { beginRename } from "../unit/server/engine/upkeep/replication/rename_race.ts";
import { lastRelease, programOf } from "./releases.ts";

Deno.test({
  ...needing(["git"], "the last release keeps the blocks of a file that is being renamed"),
  async fn() {
    const { checkout } = await programOf(lastRelease);
    const path = "tests/unit/server/engine/upkeep/replication/references/reference_world.ts";
    const { ReferenceWorld } = await import(pathToFileURL(`${checkout}/${path}`).href);
    const unprotected = await beginRename(new ReferenceWorld());
    assert.ok(await unprotected.collect() > 0, "the race is real");
    const world = new ReferenceWorld();
    const rename = await beginRename(world, { isOldRelease: true });
    assert.equal(await rename.collect(), 0);
    world.start();
    assert.equal(await rename.collect(), 0, "the leases outlast a restart");
  },
});
