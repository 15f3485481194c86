// Crashes a node at several points of an undo job. The job must finish after the restart.

import assert from "node:assert/strict";
import { until } from "../e2e/until.ts";
import { postForm, submit } from "../http/html_forms.ts";
import { moment, names, put, share, textOf } from "../http/past_steps.ts";
import { type Ask, teamAt } from "../http/team.ts";
import { repetitions } from "../repetitions.ts";
import { type LocalNode, LocalPool } from "./local_pool.ts";
import { Crash } from "./stories/crash.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { orAborted } from "../../shared/peer/wait.ts";

/** The number of writes between tested crash points. */
const stride = repetitions({ gate: 3, exhaustive: 1 });

/**
 * Submits a form, crashes the node after `writes` writes, restarts it, and waits for its job.
 * @returns false if the job finished before the crash point
 */
async function crashInside(
  node: LocalNode,
  writes: number,
  { ask, page, action }: { readonly ask: Ask; readonly page: string; readonly action: string },
): Promise<boolean> {
  const start = () => submit(ask, page, action);
  using crash = Crash.after(node, writes);
  // After a power failure, the request gets neither an answer nor a reset.
  await orAborted(start(), crash.signal).catch((error) => assert.ok(crash.signal.aborted, error));
  await until("the crash or the end", () => crash.isOver);
  if (!crash.signal.aborted) return false;
  const isRecorded = crash.openJobs.size > 0;
  await node.start();
  await until(
    "the node",
    async () => (await teamAt(node.url).admin("PUT /api/files/ready", { body: "x" })).status < 300,
  );
  const repeat = isRecorded ? undefined : await start();
  if (repeat !== undefined && repeat.status !== 303) {
    // The crash has left a claimed receipt. The page says so, and can send the form again.
    assert.match(repeat.text, /result is unknown\. Check whether it took effect/);
    assert.equal((await submit(ask, repeat.text, action)).status, 303);
  }
  await until("the resumed job", () => crash.openJobs.size === 0);
  return true;
}

simulatedTest("the Undo of a folder move survives a crash", async () => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const { add, admin } = teamAt(pool.node(0).url);
  const [anna, bob] = [await add("anna"), await add("bob")];
  await put(bob, { "bob/open/his": "his" });
  await share(bob, "bob/open/", "anna");
  for (let writes = 1, hasCrashed = true; hasCrashed; writes += stride) {
    const folder = `anna/${writes}/`;
    await put(anna, { [`${folder}a`]: "a", [`${folder}gone`]: "gone" });
    await anna(`DELETE /api/files/${folder}gone`);
    const state = () =>
      Promise.all(
        ["files?prefix=anna/", "files?prefix=bob/", "trash"].map((path) => names(admin, path)),
      );
    const before = await state();
    const body = new URLSearchParams({ pick: folder, into: "bob/open" });
    const { text } = await postForm(anna, "/ui/forms/files/move", body);
    hasCrashed = await crashInside(
      pool.node(0),
      writes,
      { ask: anna, page: text, action: "/ui/forms/files/undo" },
    );
    assert.deepEqual([writes, await state()], [writes, before]);
    assert.equal((await anna(`GET /api/folders?name=${folder}`)).json.unfinishedRename, undefined);
    assert.ok(hasCrashed || writes > 8);
  }
});

simulatedTest("a recovery of two folders survives a crash", async () => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const { add, admin } = teamAt(pool.node(0).url);
  const anna = await add("anna", { grants: [{ folder: "team", access: "write" }] });
  await put(anna, { "anna/a": "a", "team/b": "b" });
  for (let writes = 1, hasCrashed = true; hasCrashed; writes += stride) {
    const at = await moment();
    await put(anna, { "anna/a": "junk", "team/b": "junk", "team/note": "pay" });
    const { text } = await admin(`GET /ui/undo?by=${anna.key.id}&at=${at}`);
    hasCrashed = await crashInside(
      pool.node(0),
      writes,
      { ask: admin, page: text, action: "/ui/forms/undo/recover" },
    );
    const texts = await Promise.all((await names(anna, "files")).map((name) => textOf(anna, name)));
    assert.deepEqual(texts, ["a", "b"], `after ${writes} writes`);
    assert.ok(hasCrashed || writes > 5);
  }
});
