// The "Space" page on real nodes: its figures, who sees them, and the actions that reclaim space.

import assert from "node:assert/strict";
import { formatSize } from "../../shared/base/units.ts";
import { sizeOf } from "../../shared/base/words.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { logIn, password } from "../aged/aged_records.ts";
import { spaceFigures } from "../http/space_figures.ts";
import { type Ask, teamAt } from "../http/team.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { LocalPool } from "./local_pool.ts";
import { postForm } from "../http/html_forms.ts";

simulatedTest("the Space page accounts for the used space, and reclaims it", async (_, world) => {
  world.limitMs += 3_600_000;
  await using pool = await LocalPool.start({ nodes: 2 });
  const { url } = pool.node(0);
  const { admin, add, keyOf } = teamAt(url);
  const laptop = await add("anna", { password, grants: [{ folder: "team", access: "write" }] });
  const anna = await logIn(url, "anna");
  const figures = async (ask: Ask) => spaceFigures((await ask("GET /ui/space")).text);
  const post = async (ask: Ask, action: string, fields = {}) => {
    const { status, text } = await postForm(ask, `/ui/forms/${action}`, {
      _page: "/ui/space",
      ...fields,
    });
    return status === 200 ? /data-form-notice.*?<p>(.*?)</s.exec(text)?.[1] : status;
  };
  const files = [["anna/a", 1_000], ["anna/a", 2_000], ["anna/old/b", 4_000]];
  for (const [name, size] of [...files, ["team/secret", 8_000]]) {
    await admin(`PUT /api/files/${name}`, { body: "x".repeat(size) });
  }
  await laptop("DELETE /api/files/anna/old/b");
  const { json: upload } = await laptop("POST /api/parts", {
    body: { name: "anna/film", size: 500 },
  });
  const part = await laptop(`PUT /api/parts/${upload.id}/1`, { body: "p".repeat(500) });
  assert.ok(part.status < 300, part.text);
  await waitFor(120_000);

  assert.deepEqual(await figures(admin), {
    "Files": [10_000, 20_000],
    "Earlier versions": [1_000, 2_000],
    "Trash": [4_000, 8_000],
    "Unfinished uploads": [500, 1_000],
    "Blocks awaiting deletion": [0],
    "Other": [0],
    "Total": [15_500, 31_000],
  });
  assert.doesNotMatch((await admin("GET /ui/space")).text, /Delete now/);
  const capacity = 2 * (await admin("GET /api/status")).json.capacity;
  for (const page of ["/", "/ui/space"]) {
    assert.ok((await admin(`GET ${page}`)).text.includes(sizeOf(31_000, capacity)), page);
  }
  assert.deepEqual((await figures(anna))["Total"], [7_500]);
  assert.doesNotMatch((await anna("GET /ui/space?folder=")).text, /secret|team|On disks/);
  assert.equal((await anna("GET /ui/space?folder=team/")).status, 403);
  await agreesWithSettings(admin);
  const reader = await keyOf("anna", { folder: "anna/old", access: "read" });
  assert.equal((await reader("GET /ui/space")).status, 403);
  for (const action of ["space/purge", "space/uploads"]) {
    assert.equal(await post(anna, action, { folder: "team/" }), 403);
    assert.equal(await post(reader, action, { folder: "anna/" }), 403);
    assert.equal(await post(admin, action), 400);
  }

  const countStoreEvents = async () =>
    (await admin("GET /ui/part/overview")).text.split(/ (?:was|were) stored/).length - 1;
  const storeEvents = await countStoreEvents();
  assert.ok(storeEvents > 0);
  assert.match(await post(admin, "space/purge", { folder: "" }), /deleted permanently/);
  assert.equal(await countStoreEvents(), storeEvents, "a purge is not listed as an upload");
  assert.match(await post(admin, "space/uploads", { folder: "" }), /were kept/);
  assert.deepEqual((await figures(anna))["Total"], [2_500]);
  await waitFor(3_600_000);
  assert.match(await post(anna, "space/uploads", { folder: "anna/" }), /^The unfinished uploads/);
  await waitFor(120_000);
  assert.deepEqual((await figures(admin))["Blocks awaiting deletion"], [11_000]);
  assert.match((await admin("GET /ui/space")).text, /are due <time[^>]*>in 2[34] h.*Delete now/s);
  await post(admin, "maintenance/collect");
  await waitFor(180_000);
  assert.deepEqual((await figures(admin))["Total"], [10_000, 20_000]);

  await admin("PUT /api/files/team/copy", { body: "x".repeat(8_000) });
  assert.deepEqual((await figures(admin))["Duplicates and pending copies"], [-16_000]);
});

/** The capacity and the retention are the same as on the pages that set them. */
async function agreesWithSettings(admin: Ask): Promise<void> {
  const { room } = (await admin("GET /api/health")).json;
  const holds = /3 copies<\/a> \(only 2 for now\)<\/td><td class="num">(.*?)</.exec(
    (await admin("GET /ui/policies")).text,
  );
  assert.equal(holds?.[1], formatSize(room.used + room.free));
  await admin("PUT /api/buckets/team?force=1", { body: { trashDays: 2 } });
  for (const [folder, days] of [["team/", 2], ["anna/", 30]]) {
    const { text } = await admin(`GET /ui/space?folder=${folder}`);
    assert.deepEqual(text.match(/(?<=Normally kept for )[^.]*/g), Array(2).fill(`${days} days`));
  }
}
