// Folders and files that are renamed on one side of a `sync`, with their shares and links.

import assert from "node:assert/strict";
import { join } from "node:path";
import { Histories } from "../../server/engine/files/history_changes.ts";
import { unlessRenamedHeader } from "../../shared/api/change_answers.ts";
import {
  change,
  failureOf,
  legacyStateOf,
  textsOf,
  withDeno,
} from "../unit/server/sync/synced_folders.ts";
import type { VerbBench } from "../unit/server/apps/cli/verb_bench.ts";
import { type Office, statusFor, withCommandLine, withOffice } from "./office.ts";

interface Scene extends Office, Omit<VerbBench, keyof Office> {
  readonly bench: VerbBench;
  readonly here: string;
  /** Syncs a local folder with `team`. */
  sync(local?: string): ReturnType<VerbBench["run"]>;
  /** Renames pairs of local names, one after the other. */
  mv(...pairs: readonly (readonly [string, string])[]): void;
}

const share = "group office may write";

/** Bob syncs `team`, in which Anna may write `offers`. */
function withSyncedTeam(use: (scene: Scene) => Promise<void>): Promise<void> {
  return withOffice((office) =>
    withCommandLine({ ...office, person: office.bob }, async (bench) => {
      const here = join(bench.folder, "here");
      const sync = (local = "here") => bench.run("sync", "--once", local, "team");
      const mv: Scene["mv"] = (...pairs) =>
        pairs.forEach(([from, to]) => Deno.renameSync(join(here, from), join(here, to)));
      await office.order("PUT /api/files/team/private/secret", "secret");
      await sync();
      await use({ ...bench, ...office, bench, here, sync, mv });
    })
  );
}

async function assertInSync({ sync, here, folder }: Scene): Promise<void> {
  assert.deepEqual(await sync(), { said: "", complaints: "" });
  await sync("fresh");
  assert.deepEqual(textsOf(join(folder, "fresh")), textsOf(here));
}

Deno.test("a folder that is renamed on disk keeps its share, although its old name is reused", () =>
  withSyncedTeam(async (scene) => {
    const { here, mv, sync, attached, anna, order, folder } = scene;
    await sync("other");
    change(join(folder, "other"), "offers/sub/b.txt", "edited on another computer");
    change(join(folder, "other"), "offers/new.txt", "new on another computer");
    mv(["offers", "2026"]);
    change(here, "2026/a.txt", "edited");
    change(here, "offers/a.txt", "private");
    assert.match((await sync()).said, /renamed offers\/ to 2026\/ in the pool\n.*may write/);
    assert.deepEqual(await attached("team/2026/"), [`team/2026/ ${share}`]);
    assert.equal((await anna("GET /api/files/team/2026/a.txt")).text, "edited");
    assert.equal(await statusFor(anna, "team/offers/a.txt"), 403);
    assert.equal((await order("GET /api/files/team/2026/a.txt?view=versions")).items.length, 1);

    assert.match((await sync("other")).said, /renamed offers\/ to 2026\/ locally/);
    await sync();
    assert.deepEqual(textsOf(here), {
      "2026/a.txt": "edited",
      "2026/new.txt": "new on another computer",
      "2026/sub/b.txt": "edited on another computer",
      "offers/a.txt": "private",
      "private/secret": "secret",
    });
    await assertInSync(scene);
  }));

const shuffles: Readonly<Record<string, [string, ...(readonly [string, string])[]]>> = {
  "a swap": ["private/", ["offers", "x"], ["private", "offers"], ["x", "private"]],
  "a chain": ["private/", ["private", "old"], ["offers", "private"]],
  "a move out of it": ["2026/", ["offers/sub", "sub"], ["offers", "2026"]],
  "a rename inside it": ["2026/", ["offers", "2026"], ["2026/sub", "2026/more"]],
};
for (const [what, [shared, ...pairs]] of Object.entries(shuffles)) {
  Deno.test(`a share follows its folder through ${what}`, () =>
    withSyncedTeam(async (scene) => {
      scene.mv(...pairs);
      assert.doesNotMatch((await scene.sync()).said, /uploaded|trash/);
      const all = await scene.attached("team/");
      assert.deepEqual(all.filter((line) => line.includes(share)), [`team/${shared} ${share}`]);
      await assertInSync(scene);
    }));
}

Deno.test("a rename is found in the state of release 0.5.0, and after an interruption", () =>
  withSyncedTeam(async (scene) => {
    const { here, mv, sync, attached } = scene;
    const path = join(here, ".skyring-sync");
    const state = legacyStateOf(here);
    Deno.writeTextFileSync(path, JSON.stringify({ ...state, folders: undefined }));
    mv(["offers", "2026"]);
    await sync();
    assert.deepEqual(await attached("team/2026/"), [`team/2026/ ${share}`]);

    // The pool has renamed the folder, and the state does not know it yet.
    Deno.writeTextFileSync(path, JSON.stringify(state));
    change(here, "2026/a.txt", "edited");
    mv(["2026", "2027"]);
    assert.match((await sync()).said, /^renamed 2026\/ to 2027\/ in the pool\n.*\nuploaded 2027/);
    await assertInSync(scene);
  }));

Deno.test("a share does not follow files that are moved into another folder", () =>
  withSyncedTeam(async ({ here, mv, sync, anna }) => {
    Deno.mkdirSync(join(here, "mine"));
    mv(["offers/a.txt", "mine/a.txt"], ["offers/sub", "mine/sub"]);
    Deno.removeSync(join(here, "offers"));
    assert.match(
      (await sync()).complaints,
      /paused until team\/offers\/ is restored.*office may write/,
    );
    assert.equal(await statusFor(anna, "team/mine/a.txt"), 403);
  }));

Deno.test("a shared folder that is emptied in the pool stays on disk", () =>
  withSyncedTeam(async (scene) => {
    const { here, sync, anna, attached, folder, order } = scene;
    await anna("DELETE /api/folders?name=team/offers");
    await order("DELETE /api/folders?name=team/private");
    await sync();
    await assertInSync(scene);
    for (const root of [here, join(folder, "fresh")]) {
      assert.deepEqual([...Deno.readDirSync(join(root, "offers"))], []);
      assert.throws(() => Deno.statSync(join(root, "private")), Deno.errors.NotFound);
    }
    assert.deepEqual(await attached("team/offers/"), [`team/offers/ ${share}`]);
    Deno.removeSync(join(here, "offers"));
    await sync();
    assert.deepEqual(await attached("team/offers/"), []);
  }));

Deno.test("a first sync creates a shared folder that was emptied before", () =>
  withSyncedTeam(async (scene) => {
    const { sync, anna, attached, folder } = scene;
    await anna("DELETE /api/folders?name=team/offers");
    assert.equal((await sync("first")).complaints, "");
    assert.deepEqual([...Deno.readDirSync(join(folder, "first", "offers"))], []);
    assert.deepEqual(await sync("first"), { said: "", complaints: "" });
    assert.deepEqual(await attached("team/offers/"), [`team/offers/ ${share}`]);
  }));

Deno.test("sync pauses a deleted folder's share before it deletes the files", () =>
  withSyncedTeam(async ({ here, sync, anna, order }) => {
    Deno.removeSync(join(here, "offers"), { recursive: true });
    await sync();
    const [pause] = (await order("GET /api/audit")).items;
    const deleted = (await order("GET /api/trash")).items.map(({ deletedAt }) => deletedAt);
    assert.equal(pause.action, "folder.pause");
    assert.ok(pause.at <= Math.min(...deleted), JSON.stringify(pause));
    change(here, "offers/a.txt", "private");
    await sync();
    assert.equal(await statusFor(anna, "team/offers/a.txt"), 403);
    Deno.removeSync(join(here, "offers"), { recursive: true });
    await sync();
    await order("POST /api/trash?prefix=team/offers/");
    assert.equal(await statusFor(anna, "team/offers/a.txt"), 403);
  }));

Deno.test("a reader's sync follows deletions, although it sees no trash", () =>
  withOffice(async (office) => {
    const { order, carl } = office;
    await order("PATCH /api/users/carl", { grants: [{ folder: "team/offers", access: "read" }] });
    await withCommandLine({ ...office, person: carl }, async ({ run, folder }) => {
      const sync = () => run("sync", "--once", "here", "team/offers");
      await sync();
      for (const name of ["a.txt", "sub/b.txt"]) {
        await order(`DELETE /api/files/team/offers/${name}`);
      }
      await sync();
      assert.throws(() => Deno.statSync(join(folder, "here/a.txt")), Deno.errors.NotFound);
    });
  }));

Deno.test("a rename that needs a confirmation waits for it, and the rest is synced", () =>
  withSyncedTeam(async (scene) => {
    const { here, mv, order, names, bench, anna } = scene;
    await order("PUT /api/files/team/2026/old", "in the trash");
    await order("DELETE /api/files/team/2026/old");
    mv(["offers", "2026"]);
    change(here, "offers/new", "private");
    change(here, "elsewhere", "new");
    const expected = [...await names(), "team/elsewhere"].sort();
    const sync = ["sync", "--once", "--force", here, "team"];
    assert.match(await failureOf(bench, ...sync), /renamed from team\/offers\/.*refused.*admin/);
    await order("PATCH /api/users/bob", { role: "admin" });
    const told = await failureOf(bench, ...sync);
    assert.match(told, /confirmation: .*office.*mv --yes team\/offers\/ team\/2026\//);
    assert.deepEqual((await names()).sort(), expected);
    assert.equal(await statusFor(anna, "team/offers/a.txt"), 200);
    bench.answers.push("y");
    assert.match((await bench.run(...sync)).complaints, /revoked: .*office/);
    assert.equal(await statusFor(anna, "team/offers/new"), 403);
    await assertInSync(scene);
  }));

Deno.test("a folder is not merged into a shared one that this computer has never seen", () =>
  withSyncedTeam(async ({ mv, order, bench, carl }) => {
    const grants = [{ folder: "team/2026", access: "read" }];
    await order("PUT /api/files/team/2026/public", "public");
    await order("PATCH /api/groups/guests", { add: ["carl"], grants });
    mv(["private", "2026"]);
    assert.match(
      await failureOf(bench, "sync", "--once", "here", "team"),
      /would apply to the moved files: .*guests/,
    );
    assert.equal(await statusFor(carl, "team/2026/secret"), 404);
  }));

Deno.test("a shared folder does not replace another one unasked; a plain folder does", () =>
  withSyncedTeam(async (scene) => {
    const { here, mv, sync, bench, order } = scene;
    Deno.removeSync(join(here, "private"), { recursive: true });
    mv(["offers", "private"]);
    assert.match(await failureOf(bench, "sync", "--once", "here", "team"), /name is taken/);
    mv(["private", "offers"]);
    await order("PUT /api/files/team/site/index", "old");
    await order("PUT /api/files/team/next/index", "new");
    await sync();
    Deno.removeSync(join(here, "site"), { recursive: true });
    mv(["next", "site"]);
    await sync();
    await assertInSync(scene);
  }));

Deno.test("a file that is renamed and edited keeps its versions; a new file gets none", () =>
  withSyncedTeam(async (scene) => {
    const { here, mv, sync, order } = scene;
    mv(["offers/a.txt", "offers/c.txt"]);
    change(here, "offers/c.txt", "edited");
    // The new file may get the inode of the deleted one.
    change(here, "private/secret", undefined);
    change(here, "offers/public", "public");
    await sync();
    const versionsOf = async (name: string) =>
      (await order(`GET /api/files/team/offers/${name}?view=versions`)).items.length;
    assert.deepEqual([await versionsOf("c.txt"), await versionsOf("public")], [1, 0]);
    const { items } = await order("GET /api/trash");
    assert.deepEqual(items.map(({ name }: { name: string }) => name), ["team/private/secret"]);
    await assertInSync(scene);
  }));

for (const who of ["anna", "bob"] as const) {
  Deno.test(`the sync of ${who} follows a rename of its folder, and stops at a move`, () =>
    withOffice((office) =>
      withCommandLine({ ...office, person: office[who] }, async ({ run, folder }) => {
        const { order, names, admin } = office;
        const sync = (name = "team/offers") => run("sync", "--once", "here", name);
        await sync();
        await order("POST /api/moves", { from: "team/offers/", to: "team/between/" });
        await order("POST /api/moves", { from: "team/between/", to: "team/2026/" });
        await order("PUT /api/files/team/offers/later", "of another folder");
        const before = await names();
        for (const text of ["edited", "edited again"]) {
          change(folder, "here/a.txt", text);
          assert.match((await sync()).complaints, /^team\/offers\/ was renamed; .* team\/2026\//);
          assert.equal((await admin("GET /api/files/team/2026/a.txt")).text, text);
          assert.deepEqual(await names(), before);
        }
        await order("POST /api/moves", { from: "team/2026/", to: "team/old/2026/" });
        await assert.rejects(sync(), /renamed to team\/old\/2026\//);
        assert.deepEqual(await sync("team/old/2026"), { said: "", complaints: "" });
        assert.equal((await office.carl("GET /api/moves?folder=team/offers&at=0")).status, 403);
      })
    ));
}

for (const source of ["the change feed", "a listing"]) {
  Deno.test(`unsent files follow two folders that swap names, according to ${source}`, () =>
    withSyncedTeam(async (scene) => {
      const { here, order, sync, anna } = scene;
      // Force a full listing by using a state file of 0.6.0, which has no change feed cursor.
      if (source === "a listing") {
        change(here, ".skyring-sync", JSON.stringify(legacyStateOf(here)));
      }
      change(here, "private/salary", "salary");
      change(here, "offers/sub/b.txt", "edited");
      for (const [from, to] of [["offers", "x"], ["private", "offers"], ["x", "private"]]) {
        await order("POST /api/moves", { from: `team/${from}/`, to: `team/${to}/` });
      }
      assert.doesNotMatch((await sync()).said, /downloaded|in the pool/);
      assert.equal(await statusFor(anna, "team/private/salary"), 404);
      assert.equal((await anna("GET /api/files/team/private/sub/b.txt")).text, "edited");
      assert.equal(textsOf(here)["offers/salary"], "salary");
      await assertInSync(scene);
    }));
}

Deno.test("an unsent folder is not merged into a shared one that is renamed to its name", () =>
  withSyncedTeam(async (scene) => {
    change(scene.here, "2026/salary", "salary");
    await scene.order("POST /api/moves", { from: "team/offers/", to: "team/2026/" });
    const renameSync = () => {
      throw new Deno.errors.PermissionDenied("another program has it open");
    };
    await withDeno({ renameSync }, async () => {
      assert.match(
        await failureOf(scene.bench, "sync", "--once", "here", "team"),
        /out of the way/,
      );
    });
    assert.match((await scene.sync()).said, /uploaded 2026 \(conflict .*\)\/salary/);
    assert.equal(await statusFor(scene.anna, "team/2026/salary"), 404);
    await assertInSync(scene);
  }));

Deno.test("a folder can replace the folder that contains it, and move back into it", () =>
  withSyncedTeam(async (scene) => {
    const { here, mv, sync, folder } = scene;
    change(here, "photos/photos/a", "a");
    for (const local of ["here", "other"]) await sync(local);
    const followed = async () => {
      for (const local of ["here", "other"]) {
        assert.doesNotMatch((await sync(local)).said, /loaded|trash/);
      }
      assert.deepEqual(textsOf(join(folder, "other")), textsOf(here));
    };
    mv(["photos/photos", "x"], ["x", "photos"]);
    await followed();
    Deno.mkdirSync(join(here, "x"));
    mv(["photos", "x/photos"], ["x", "photos"]);
    await followed();
    await assertInSync(scene);
  }));

Deno.test("a folder that is moved during a scan keeps its share", () =>
  withSyncedTeam(async ({ here, mv, sync, attached, order }) => {
    for (const name of ["archive", "middle"]) change(here, `${name}/a`, name);
    await sync();
    const [real, moves] = [Deno.readDirSync, [["offers", "archive/offers"] as const]];
    const readDirSync: typeof real = (path) => {
      if (path === join(here, "middle")) mv(...moves.splice(0));
      return real(path);
    };
    await order("PATCH /api/users/bob", { role: "admin" });
    await withDeno({ readDirSync }, () => sync());
    assert.deepEqual(await attached("team/archive/"), [`team/archive/offers/ ${share}`]);
  }));

async function swapInPool(order: Office["order"]): Promise<void> {
  for (const [from, to] of [["offers", "x"], ["private", "offers"], ["x", "private"]]) {
    await order("POST /api/moves", { from: `team/${from}/`, to: `team/${to}/` });
  }
}

const uploads = { "a file": [9], "a batch": [9, 10, 11], "a file in parts": [17 * 2 ** 20] };
for (const [what, sizes] of Object.entries(uploads)) {
  Deno.test(`${what} stays private if its folder swaps names with a share during the upload`, () =>
    withSyncedTeam(async ({ here, sync, app, order, anna }) => {
      for (const size of sizes) change(here, `private/new-${size}`, "x".repeat(size));
      const { cursor } = await order("GET /api/changes?prefix=team/private/");
      const respond = app.fetch.bind(app);
      let swapped: Promise<void> | undefined;
      app.fetch = async (request, ...rest) => {
        const isContent = request.method === "PUT" || request.url.endsWith("/api/uploads");
        if (isContent) await (swapped ??= swapInPool(order));
        return await respond(request, ...rest);
      };
      await sync();
      assert.equal(await statusFor(anna, "team/private/a.txt"), 200);
      const shared = await order(`GET /api/changes?prefix=team/private/&cursor=${cursor}`);
      assert.doesNotMatch(JSON.stringify(shared.items), /new-/);
      for (const size of sizes) {
        assert.equal((await order(`GET /api/files/team/offers/new-${size}?view=info`)).size, size);
      }
    }));
}

Deno.test("a file stays private if the folders swap names while the node delays its commit", () =>
  withSyncedTeam(async ({ here, sync, order, admin }) => {
    change(here, "private/salary", "salary");
    const { cursor } = await order("GET /api/changes?prefix=team/private/");
    const commit = Histories.prototype.change;
    Histories.prototype.change = async function (name, options) {
      if (name === "team/private/salary") {
        Histories.prototype.change = commit;
        await swapInPool(order);
      }
      return await commit.call(this, name, options);
    };
    await sync().finally(() => Histories.prototype.change = commit);
    const shared = await order(`GET /api/changes?prefix=team/private/&cursor=${cursor}`);
    assert.doesNotMatch(JSON.stringify(shared.items), /salary/);
    assert.equal((await admin("GET /api/files/team/offers/salary")).text, "salary");
  }));

Deno.test("sync moves a file out of the share if the node did not notice the swap", () =>
  withSyncedTeam(async (scene) => {
    const { here, sync, app, order, admin, anna } = scene;
    change(here, "private/salary", "salary");
    const respond = app.fetch.bind(app);
    app.fetch = async (request, ...rest) => {
      if (request.method !== "PUT") return await respond(request, ...rest);
      app.fetch = respond;
      await swapInPool(order);
      request.headers.delete(unlessRenamedHeader);
      return await respond(request, ...rest);
    };
    assert.match((await sync()).said, /renamed private\/salary to offers\/salary in the pool/);
    assert.equal((await admin("GET /api/files/team/offers/salary")).text, "salary");
    assert.equal(await statusFor(anna, "team/private/salary"), 404);
    // The manual warns of this copy: a file that leaves a share stays in the share's trash.
    assert.match((await anna("GET /api/trash?prefix=team/private/")).text, /salary/);
    await assertInSync(scene);
  }));

Deno.test("a local move does not return a folder to the share that it has left in the pool", () =>
  withSyncedTeam(async (scene) => {
    await scene.order("POST /api/moves", { from: "team/offers/sub/", to: "team/private/sub/" });
    await scene.order("PUT /api/files/team/private/sub/new", "secret");
    scene.mv(["offers/sub", "offers/mine"]);
    assert.match((await scene.sync()).complaints, /keeping offers\/mine\/ as a separate copy/);
    const names = Object.keys(textsOf(scene.here)).filter((name) => /sub|mine/.test(name));
    assert.deepEqual(names, ["offers/mine/b.txt", "private/sub/b.txt", "private/sub/new"]);
    await assertInSync(scene);
  }));

Deno.test("two folders swap names even if the temporary name is taken", () =>
  withSyncedTeam(async ({ order, mv, sync, attached }) => {
    for (const name of ["offers", "private"]) {
      await order(`PUT /api/files/team/${name}%20(renaming)/x`, name);
    }
    mv(["offers", "x"], ["private", "offers"], ["x", "private"]);
    await sync();
    assert.deepEqual(await attached("team/private/"), [`team/private/ ${share}`]);
  }));

const renamesOfEqualFiles = {
  "in reverse order": { content: "template", to: ["z", "a"] },
  "to each other's names": { content: "template", to: ["offers/secret", "offers/public"] },
  "while empty": { content: "", to: ["offers/secret", "offers/public"] },
  "and one is edited": { content: "template", to: ["z", "a"], edit: "edited" },
};
for (const [how, { content, to, edit }] of Object.entries(renamesOfEqualFiles)) {
  Deno.test(`a link stays with its file when equal files are renamed ${how}`, () =>
    withSyncedTeam(async (scene) => {
      const { here, mv, sync, bob, link, stranger } = scene;
      for (const name of ["public", "secret"]) change(here, name, content);
      await sync();
      const { url } = await link(bob, { names: ["team/public"], follow: true });
      mv(["public", to[0]], ["secret", to[1]]);
      if (edit) Deno.writeTextFileSync(join(here, to[0]), edit);
      await sync();
      change(here, to[1], "private");
      await sync();
      assert.equal((await stranger(`GET ${url}`)).text, edit ?? content);
      await assertInSync(scene);
    }));
}
