import assert from "node:assert/strict";
import { sha256Text, toHex } from "../../../../../../shared/base/hash.ts";
import { tokenHolder } from "../../../../../../shared/access/people/rights.ts";
import { expireIn } from "../../../../../../server/engine/upkeep/lifecycle/expiry.ts";
import { changeSettings } from "../../../../../../server/engine/files/buckets/settings.ts";
import { trimFolder } from "../../../../../../server/engine/files/spare_versions.ts";
import { changeOnePage } from "../../../../../../server/engine/jobs/bulk/trash_pages.ts";
import { Holds } from "../../../../../../server/engine/jobs/undo/holds.ts";
import { testAccounts } from "../../../../../http/app_fixture.ts";
import { plainPurger } from "../../files/real_pool.ts";
import { dayMs, times, undoPool } from "./undo_pool.ts";
import { ContentTally } from "../../../../../../shared/files/content_tally.ts";
import { storeUnchecked } from "../../../../../unchecked_records.ts";
import { holdId, holdRecords } from "../../../../../../shared/jobs/undo/hold.ts";

type Given = ReturnType<typeof undoPool>;

const count = 110;
const hash = (text: string) => toHex(sha256Text(text));

async function filled(name = (at: number) => `docs/w/${at}.txt`): Promise<Given> {
  const given = undoPool();
  await times(count, (at) => given.put(name(at), `original ${at}`));
  given.pass(dayMs);
  return given;
}

function overwrite({ put }: Given, text = "junk"): Promise<void> {
  return times(count, (at) => put(`docs/w/${at}.txt`, `${text} ${at}`, { by: "anna" }));
}

function settings({ own, ports: { now } }: Given, change: object): Promise<void> {
  return changeSettings({ own, now }, { bucket: "docs", edit: () => change });
}

Deno.test("a hold begins when many files are replaced, renamed or deleted", async () => {
  const given = await filled();
  const { pool, put, move, pass, held } = given;
  await put("docs/w/0.txt", "an edit before lunch", { by: "ben" });
  const before = pass(600_000);
  await times(98, (at) => put(`docs/w/${at + 1}.txt`, "junk"));
  assert.deepEqual(await held(), []);
  await times(5, (at) => move(`docs/w/${at + 100}.txt`, `docs/w/${at + 100}.txt.locked`));
  await put("docs/w/100.txt.locked", "junk");
  await times(3, (at) => pool.remove(`docs/w/${at + 105}.txt`));
  const [{ folder, files, replaced, renamed, deleted, by, since } = assert.fail()] = await held();
  assert.deepEqual([folder, files, replaced, renamed, deleted, by], ["docs/", 106, 98, 5, 3, null]);
  assert.ok(since > before, "ben's edit is no part of it");
  await pool.remove("docs/w/108.txt");
  assert.equal((await held())[0]?.files, 107);
});

Deno.test("the watch does not scan a folder for files that were only moved", async () => {
  const { ports: { catalog }, pool, move, held } = await filled();
  assert.deepEqual(await held(), []);
  await times(count, (at) => move(`docs/w/${at}.txt`, `docs/moved/${at}.txt`));
  const page = catalog.page.bind(catalog);
  let pages = 0;
  catalog.page = (range) => (pages++, page(range));
  assert.deepEqual([await held(), pages], [[], 0]);
  await times(count, (at) => pool.remove(`docs/moved/${at}.txt`));
  assert.equal((await held())[0]?.files, count);
});

Deno.test("nobody gives up held versions, also before the watch has looked", async () => {
  const given = await filled();
  const { ports, pool, undo, signal, put, pass, files } = given;
  await put("docs/old", "deleted long before");
  await pool.remove("docs/old");
  const [whole, before] = [await files("docs/"), pass(dayMs)];
  await overwrite(given);
  await times(10, (at) => pool.remove(`docs/w/${at}.txt`));
  // A node that has just started has seen none of the changes.
  const holds = new Holds({
    ...ports,
    own: () => given.own,
    capacity: () => Infinity,
    callerOf: () => Promise.resolve(undefined),
    sample: () => Promise.resolve({ size: 0, head: "", middle: "", tail: "" }),
  });
  const trim = {
    folder: "docs",
    allowed: 0,
    tally: new ContentTally({ cutoff: 0, bytesOf: () => 1 }),
    now: ports.now(),
    giveUp: pool.giveUp,
  };
  assert.equal(await trimFolder({ ...ports, holds }, { ...trim, beforePurge() {} }), 1);
  const emptied = await changeOnePage(pool, {
    kind: "purge",
    purger: plainPurger,
    prefix: "",
    limit: 100,
    signal,
  });
  assert.deepEqual([emptied.files, emptied.held], [0, 10]);
  await times(60, (round) => put("docs/w/50.txt", `junk again ${round}`));
  await given.move("docs/w/60.txt", "other/60.txt");
  await pool.giveUp("other/60.txt", Infinity);
  await settings(given, { trashDays: 1 });
  pass(2 * dayMs);
  await expireIn({ ...ports, pool, own: given.own }, { bucket: "docs", signal });
  assert.deepEqual(await files("docs/", before), whole);

  await undo.accept("docs", { always: false });
  assert.equal(
    (await changeOnePage(pool, {
      kind: "purge",
      purger: plainPurger,
      prefix: "",
      limit: 100,
      signal,
    })).held,
    undefined,
  );
  assert.deepEqual(await given.held(), []);
});

Deno.test("thinning keeps the version from before a held change", async () => {
  const given = await filled();
  const { put, pass, files } = given;
  await times(15, (round) => put("docs/w/0.txt", `edit ${round}`));
  await given.ports.holds.accept("docs/");
  const [whole, before] = [await files("docs/w/0"), given.ports.now()];
  await overwrite(given);
  await given.held();
  await times(80, async (round) => {
    await put("docs/w/0.txt", `junk ${round}`);
    pass(1.15 ** round * 100 | 0);
  });
  assert.deepEqual(await files("docs/w/0", before), whole);
});

Deno.test("a folder whose held versions have twice its quota takes no more content", async () => {
  const { own, ports, put, pass, files, restore } = undoPool();
  await changeSettings(
    { own, now: ports.now },
    { bucket: "docs", edit: () => ({ quota: 1_200_000 }) },
  );
  const round = (text: string) =>
    times(12, (at) => put(`docs/${at}`, `${text}${at}`.padEnd(100_000)));
  await round("original");
  const [whole, before] = [await files("docs/"), pass()];
  await round("a");
  await round("b");
  await assert.rejects(round("c"), { code: "full", message: /held after a mass change/ });
  await restore("docs/", before);
  assert.deepEqual(await files("docs/"), whole);
});

Deno.test("a hold ends after seven days or by an admin, and `always` ends all", async () => {
  const given = await filled();
  const { undo, undoFor, pass, held } = given;
  await overwrite(given, "first");
  await held();
  const member = {
    ...tokenHolder,
    role: "member",
    grants: [{ folder: "docs/", access: "write" }],
  } as const;
  await assert.rejects(undoFor(member).accept("docs", { always: false }), { code: "forbidden" });
  assert.equal(undoFor(member).holds().length, 1);
  assert.deepEqual(undoFor({ ...member, grants: [] }).holds(), []);
  const second = pass(6 * dayMs);
  await overwrite(given, "second");
  await held();
  pass(2 * dayMs);
  assert.ok(((await held())[0]?.since ?? 0) > second, "the second change has its own seven days");
  pass(6 * dayMs);
  assert.deepEqual(await held(), []);
  await overwrite(given, "third");
  await undo.accept("docs/", { always: true });
  await overwrite(given, "fourth");
  assert.deepEqual(await held(), []);
  await settings(given, { isNeverHeld: undefined });
  assert.equal((await held()).length, 1);
});

Deno.test("an undo raises no hold, and a change after it is told again", async () => {
  const given = await filled();
  const { undo, pass, held, restore } = given;
  const before = pass();
  await overwrite(given);
  await held();
  await restore("docs/", before);
  assert.notEqual((await held())[0]?.undoneAt ?? null, null);
  await overwrite(given, "again");
  assert.equal((await held())[0]?.undoneAt, null);
  await undo.accept("docs/", { always: false });
  await restore("docs/", before, true);
  assert.deepEqual(await held(), []);
});

const ordinaryWork: Readonly<Record<string, (given: Given) => Promise<unknown>>> = {
  "the same files again": ({ put }) =>
    times(count, (at) => put(`docs/w/${at}.txt`, `original ${at}`, { mtime: 1 })),
  "uploads under a temporary name": ({ put, move }) =>
    times(count, async (at) => {
      await put(`docs/new/.${at}.txt.Xy3`, "new");
      await move(`docs/new/.${at}.txt.Xy3`, `docs/new/${at}.txt`);
    }),
  "a renamed folder": ({ move }) => move("docs/w/", "docs/x/"),
  "a renamed top folder": ({ move }) => move("docs/", "papers/"),
  "a folder that S3 moves by copies and deletes": async ({ pool }) => {
    await times(
      count,
      async (at) =>
        pool.copy((await pool.open(`docs/w/${at}.txt`)).info, { name: `other/${at}.txt` }),
    );
    await times(count, (at) => pool.remove(`docs/w/${at}.txt`));
  },
  "a folder that is uploaded under a new name": async ({ pool, put }) => {
    await times(count, (at) => put(`docs/x/${at}.txt`, `original ${at}`));
    await times(count, (at) => pool.remove(`docs/w/${at}.txt`));
  },
  "git gc": async ({ pool, put }) => {
    const object = (at: number) => `docs/.git/objects/ab/${hash(String(at)).slice(0, 38)}`;
    await times(count, (at) => put(object(at), `object ${at}`));
    await put("docs/.git/objects/pack/pack-1.pack", "pack");
    await times(count, (at) => pool.remove(object(at)));
  },
  "a lifecycle rule": async (given) => {
    await settings(given, { lifecycle: [{ id: "a", isEnabled: true, days: 1 }] });
    given.pass(2 * dayMs);
    const { ports, pool, own, signal } = given;
    const accounts = testAccounts({ ...ports, own, isInStep: () => true });
    assert.equal(
      await expireIn({ ...ports, pool, own, accounts }, { bucket: "docs", signal }),
      count,
    );
  },
};

for (const [work, run] of Object.entries(ordinaryWork)) {
  Deno.test(`no hold begins for ${work}`, async () => {
    const given = await filled();
    await run(given);
    assert.deepEqual(await given.held(), []);
  });
}

Deno.test("a git checkout raises no hold, unless the repository is damaged too", async () => {
  const given = await filled();
  const { put, held } = given;
  const object = `docs/w/.git/objects/ab/${hash("a").slice(0, 38)}`;
  await put(object, "object");
  await put("docs/w/.git/HEAD", "ref: refs/heads/main");
  await put("docs/w/.git/HEAD", "ref: refs/heads/other");
  await overwrite(given);
  assert.deepEqual(await held(), []);
  await put(object, "junk");
  assert.equal((await held()).length, 1);
});

Deno.test("restic's prune raises no hold, but the same deletes without a lock do", async () => {
  const pack = (at: number) => `docs/data/ab/${hash(String(at))}`;
  for (const hasLock of [true, false]) {
    const { pool, put, held } = await filled(pack);
    if (hasLock) await put(`docs/locks/${hash("lock")}`, "lock");
    await times(count, (at) => pool.remove(pack(at)));
    if (hasLock) await pool.remove(`docs/locks/${hash("lock")}`);
    assert.equal((await held()).length, hasLock ? 0 : 1);
  }
});

Deno.test("files whose versions were given up still count for a hold", async () => {
  const { pool, put, held } = await filled();
  await times(count, async (at) => {
    await put(`docs/w/${at}.txt`, "junk");
    await pool.giveUp(`docs/w/${at}.txt`, Infinity);
  });
  assert.equal((await held())[0]?.files, count);
});

Deno.test("renames of many files to one name lose none of them, before and during the hold", async () => {
  const { move, pass, files, held, restore } = await filled();
  const [whole, before] = [await files("docs/"), pass()];
  await times(count, async (at) => {
    await move(`docs/w/${at}.txt`, "docs/out");
    if (at === 100) assert.equal((await held()).length, 1);
  });
  await restore("docs/", before);
  assert.deepEqual(await files("docs/"), whole);
});

Deno.test("a hold begins with its author's first file, and its undo can end", async () => {
  const given = await filled();
  const { put, pass, held, restore } = given;
  await put("docs/w/0.txt", "early junk", { by: "anna" });
  const pause = pass(180_000);
  await overwrite(given);
  const [{ since } = assert.fail()] = await held();
  assert.ok(since < pause);
  const damaged = pass();
  await restore("docs/", since - 1);
  await restore("docs/", damaged);
  assert.equal((await held())[0]?.undoneAt, null);
});

Deno.test("a quota gives up only the oldest of versions that were replaced in one millisecond", async () => {
  const given = undoPool({ tickMs: 0 });
  await settings(given, { quota: 5_000 });
  for (const text of ["a", "b", "c", "d"]) await given.put("docs/x", text.padEnd(2_000));
  const { items: versions } = await given.pool.versions("docs/x");
  assert.equal(new Set(versions.map(({ replacedAt }) => replacedAt)).size, 1);
  assert.equal(versions.length, 2);
});

Deno.test("a quota evicts a version from both names of an unfinished rename", async () => {
  const given = undoPool();
  const { pool, put } = given;
  for (const text of ["a", "b", "c"]) await put("docs/old", text.padEnd(1_000));
  await put("docs/other", "d".padEnd(1_000));
  await settings(given, { quota: 1_500 });
  await pool.rename({ name: "docs/old" }, { name: "docs/renamed", keepsCopy: true });
  await put("docs/other", "e".padEnd(1_000));
  const counts = ["old", "renamed", "other"]
    .map(async (name) => (await pool.versions(`docs/${name}`)).items.length);
  assert.deepEqual(await Promise.all(counts), [0, 0, 1]);
});

Deno.test("deleting files that were just copied is a mass change, even if a copy remains", async () => {
  for (const [deleted, expected] of [["a", count], ["abc", 3 * count], ["ab", count]] as const) {
    const { pool, held } = await filled();
    for (const folder of deleted === "a" ? "a" : "abc") {
      await times(
        count,
        async (at) =>
          pool.copy(await pool.stat(`docs/w/${at}.txt`), { name: `docs/${folder}/${at}.txt` }),
      );
    }
    for (const folder of deleted) {
      await times(count, (at) => pool.remove(`docs/${folder}/${at}.txt`));
    }
    assert.equal((await held())[0]?.files, expected, deleted);
  }
});

Deno.test("a quota purges the oldest deleted file, even if an upload reuses its name", async () => {
  const given = undoPool();
  const { pool, put, pass } = given;
  await settings(given, { quota: 1_000 });
  for (const name of "wxyz") {
    await put(`docs/${name}`, name.repeat(300));
    await pool.remove(`docs/${name}`);
    pass(3_000);
  }
  await put("docs/w", "new");
  const counts = [..."wx"].map(async (name) => (await pool.versions(`docs/${name}`)).items.length);
  assert.deepEqual(await Promise.all(counts), [0, 1]);
});

Deno.test("an unreadable hold protects all versions in its folder, and no others", async () => {
  const { own, ports, pool, put } = undoPool();
  for (const name of ["docs/a", "other/a"]) {
    await put(name, "old");
    await pool.remove(name);
  }
  await storeUnchecked(own, { kind: holdRecords, id: holdId("docs/"), edit: () => ({}) });
  const holds = new Holds({
    ...ports,
    own: () => own,
    capacity: () => Infinity,
    callerOf: () => Promise.resolve(undefined),
    sample: () => Promise.resolve({ size: 0, head: "", middle: "", tail: "" }),
  });
  const trim = (folder: string) => {
    const tally = new ContentTally({ cutoff: 0, bytesOf: () => 1 });
    const request = { folder, allowed: 0, tally, now: ports.now(), giveUp: pool.giveUp };
    return trimFolder({ ...ports, holds }, { ...request, beforePurge() {} });
  };
  assert.deepEqual([await trim("docs"), await trim("other")], [0, 1]);
});

Deno.test("a hold ends only by the trusted time, even if another one begins", async () => {
  const given = await filled();
  const { ports: { catalog: { clock }, holds }, pass, held } = given;
  await overwrite(given, "first");
  const [{ since }] = await held();
  clock.trusted = () => clock.wall() - 365 * dayMs;
  pass(365 * dayMs);
  const assertHeld = async (count: number) => {
    assert.equal((await holds.current("docs/")).length, count);
    assert.deepEqual([holds.all().length, holds.since("docs/w/0.txt")], [count, since]);
  };
  await assertHeld(1);
  await overwrite(given, "second");
  await assertHeld(2);
  await holds.reportWithheld({ by: "ben" }, { id: "a", folder: "docs/", files: 200 });
  await assertHeld(3);
});
