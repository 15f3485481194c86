// Files as they were: which version a time means, and the trash as a user empties and restores it.

import assert from "node:assert/strict";
import { timeText } from "../../../../../../server/command/terminal.ts";
import { versionAt } from "../../../../../../server/apps/cli/verbs/version_verbs.ts";
import { keptRows } from "../../../../../../server/apps/cli/verbs/kept_versions.ts";
import { withVerbs } from "../verb_bench.ts";

const hour = 3_600_000;

Deno.test("versionAt() finds what the file was at a time, and refuses other texts", () => {
  Deno.env.set("TZ", "Asia/Tokyo");
  const now = Date.parse("2026-12-24T12:00:30+09:00");
  const version = (cid: string, from: number, until: number) => ({
    cid,
    size: 1,
    chunkBytes: 1,
    replicas: 3,
    keptUntil: now + hour,
    writtenAt: now - from * hour,
    replacedAt: now - until * hour,
  });
  const items = [version("b", 3, 1), version("a", 40, 3)];
  const versions = { cid: "c", writtenAt: now - hour, items };
  const at = (text: string) => versionAt(versions, { text, now })?.cid;
  assert.deepEqual(["2h", "1d", "10m", "3d"].map(at), ["b", "a", undefined, undefined]);
  assert.deepEqual(["2026-12-24T10:30", "2026-12-23", "2026-12-24 09:00:31"].map(at), [
    "b",
    "a",
    "b",
  ]);
  assert.equal(timeText(now), "2026-12-24T12:00:30");
  assert.equal(at("2026-12-24T01:30Z"), "b");
  Deno.env.delete("TZ");
  for (const text of ["yesterday", "2026-13-45", ""]) assert.throws(() => at(text), /the time/);
});

Deno.test("restore brings back the last version, or a deleted file with its date", async () => {
  await withVerbs(async ({ pool, store, run }) => {
    await store("a@b.txt", "first");
    await store("a@b.txt", "second one");
    assert.match((await run("versions", "a@b.txt")).said, /now +10 B +bafk.*\n.* 5 B +bafk/);
    await run("restore", "a@b.txt");
    assert.equal(pool.files().get("a@b.txt")?.size, 5);
    await run("rm", "a@b.txt");
    await run("restore", "a@b.txt");
    assert.equal(pool.files().get("a@b.txt")?.size, 5);
    await store("new", "only version");
    await assert.rejects(run("restore", "new"), /it has no earlier version/);
  });
});

Deno.test("versions shows a lock that has ended only by this computer's clock", async () => {
  const retention = { mode: "COMPLIANCE", until: Date.now() - 3_600_000 };
  const kept = [{ id: "a", writtenAt: 1, cid: null, size: 0, retention, legalHold: false }];
  const lockAt = async (now: number) =>
    (await keptRows({ now: () => Promise.resolve(now) } as never, kept as never))[1]?.[3];
  assert.match(await lockAt(retention.until - 1) ?? "", /^compliance until/);
  assert.equal(await lockAt(retention.until), "");
});

Deno.test("trash restores a folder, and asks before anything goes for good", async () => {
  await withVerbs(async ({ pool, store, answers, run }) => {
    for (const name of ["d/1", "d/2", "e"]) await store(name, name);
    await run("rm", "d/1", "d/2", "e");
    assert.match((await run("trash")).said, /^size .*\n1 B .* e\n3 B .* d\/2\n3 B .* d\/1$/);
    assert.match((await run("trash", "--restore", "e")).said, /restored e as of .* 1 B/);
    assert.match((await run("trash", "--restore", "d")).said, /restored 2 files, 6 B/);
    assert.match(
      (await run("rm", "-r", "d")).said,
      /^moved 2 files .*; restore d --undo \S+ undoes it$/,
    );
    assert.match((await run("restore", "d")).said, /restored 2 files, 6 B/);
    await run("rm", "e");
    await assert.rejects(run("trash", "--empty"), { exitCode: 4, message: /with --force$/ });
    answers.push("n");
    await assert.rejects(run("trash", "--empty"), /Nothing was deleted/);
    assert.match((await run("trash")).said, /1 B .* e$/);
    answers.push("y");
    assert.match((await run("trash", "--empty")).complaints, /Delete 1 file, 1 B, permanently\?/);
    assert.match((await run("trash")).complaints, /the trash is empty/);
    assert.deepEqual([...pool.files().keys()].sort(), ["d/1", "d/2"]);
    // A private folder also has a mark, which is called d/ itself.
    await pool.push(ReadableStream.from([]), { name: "d/", mode: 0o040700 });
    assert.match(
      (await run("rm", "-r", "d/")).said,
      /^moved 2 files .*; restore d\/ --undo \S+ undoes it$/,
    );
    assert.match((await run("restore", "d/")).said, /restored 2 files, 6 B/);
  });
});
