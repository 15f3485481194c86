// Pulled files get the right names, whatever a node answers.

import assert from "node:assert/strict";
import { join } from "node:path";
import { hashBlock } from "../../../../../../server/engine/blocks/block_hash.ts";
import { cidOfDigest } from "../../../../../../shared/blocks/cid.ts";
import { identity, recipient } from "../../../../../client/encryption_cases.ts";
import { withDeno } from "../../../sync/synced_folders.ts";
import { type Forge, withVerbs } from "../verb_bench.ts";

/** Names and texts of all files below a folder. */
async function textsIn(folder: string, inner = ""): Promise<Record<string, string>> {
  const texts: Record<string, string> = {};
  for await (const { name, isDirectory } of Deno.readDir(join(folder, inner))) {
    const path = inner === "" ? name : `${inner}/${name}`;
    if (isDirectory) Object.assign(texts, await textsIn(folder, path));
    else texts[path] = await Deno.readTextFile(join(folder, path));
  }
  return texts;
}

Deno.test("pull -r keeps files apart whose names look like those of unfinished pulls", async () => {
  await withVerbs(async ({ folder, store, run }) => {
    const files: Record<string, string> = {};
    for (const name of ["film.mp4", "film.mp4.part", "film.mp4.part.cid", "film.mp4.part.part"]) {
      files[name] = `this is ${name}`.padEnd(20 + name.length, ".");
      await store(`dir/${name}`, files[name]);
    }
    await run("pull", "-r", "dir", "back");
    assert.deepEqual(await textsIn(join(folder, "back")), files);
  });
});

/** A node that describes each file under a different name. */
function renaming(name: string): Forge {
  const cid = cidOfDigest(hashBlock(new TextEncoder().encode("evil")), "raw");
  const file = { name, cid, size: 4, blocks: 1, modifiedAt: 0, writer: "" };
  const described = { ...file, replicas: { wanted: 1, least: 1, zones: 1 } };
  return (request) => {
    const { pathname, searchParams } = new URL(request.url);
    if (searchParams.get("view") === "info") return Response.json(described);
    if (pathname === "/api/files") return Response.json({ items: [described], next: null });
    return new Response("evil", { headers: { "etag": `"${cid}"`, "content-length": "4" } });
  };
}

Deno.test("pull names the local file as the user did, whatever the node calls it", async () => {
  await withVerbs(async ({ folder, run }) => {
    await Deno.mkdir(join(folder, "inner"));
    await run("pull", "docs/report.pdf");
    await run("pull", "docs/report.pdf", "inner");
    assert.deepEqual(await textsIn(folder), { "report.pdf": "evil", "inner/report.pdf": "evil" });
  }, renaming(".bashrc"));
});

Deno.test("pull -r takes no file that does not lie in the folder", async () => {
  for (const name of ["elsewhere/.bashrc", "docs", "docs/../.bashrc", "docs//etc/passwd"]) {
    await withVerbs(async ({ folder, run }) => {
      await assert.rejects(run("pull", "-r", "docs"), /is not in docs\/|has .* segment/);
      assert.deepEqual(await textsIn(folder), {}, name);
    }, renaming(name));
  }
});

Deno.test("pull -r says when the disk takes two names for one, and keeps the first file", async () => {
  await withVerbs(async ({ folder, store, run }) => {
    await store("dir/A/f", "one");
    await store("dir/a/f", "two");
    await store("dir/b", "three");
    // On disks that ignore capitals, both folders are one.
    await Deno.mkdir(join(folder, "dir/A"), { recursive: true });
    await Deno.symlink("A", join(folder, "dir/a"));
    await assert.rejects(run("pull", "-r", "dir"), /Cannot download 1 of 3 files/);
    const kept = await Deno.readTextFile(join(folder, "dir/A/f"));
    assert.ok(["one", "two"].includes(kept), kept);
    assert.equal(await Deno.readTextFile(join(folder, "dir/b")), "three");
  });
});

Deno.test("pull -r fails on what may be old, unless --stale accepts it", async () => {
  let listed: unknown;
  for (const doubted of ["file", "list"]) {
    await withVerbs(async ({ folder, pool, store, run }) => {
      await store("dir/a", "text");
      const file = pool.files().get("dir/a") ?? assert.fail();
      const { records } = pool.ports;
      const { read } = records;
      const stale = doubted === "file";
      records.read = async (...asked) => ({ ...await read(...asked), stale });
      listed = doubted === "list" ? file : undefined;
      const message = stale
        ? /dir\/a: too few of its voters .* --stale/
        : /could not confirm .*dir\//;
      await assert.rejects(run("pull", "-r", "dir"), { message });
      assert.deepEqual(await textsIn(folder), stale ? {} : { "dir/a": "text" });
      await run("pull", "-r", "--stale", "dir");
      assert.deepEqual(await textsIn(folder), { "dir/a": "text" });
    }, ({ method, url }) => {
      if (listed === undefined || method !== "GET" || !url.includes("/api/files?")) return;
      return Response.json({ items: [listed], next: null }, { headers: { "skyring-stale": "1" } });
    });
  }
});

Deno.test("pull -r gets a file that is renamed to a page that was already listed", async () => {
  let listings = 0;
  const forge: Forge = async (request) => {
    const answer = await renaming("docs/renamed")(request);
    if (new URL(request.url).searchParams.get("prefix") !== "docs/") return answer;
    const [file] = (await answer.json()).items;
    const others = Array.from({ length: 1_000 }, (_, at) => ({ ...file, name: `docs/${at}.log` }));
    return Response.json({ items: listings++ === 0 ? others : [file, ...others], next: null });
  };
  await withVerbs(async ({ folder, run }) => {
    await run("pull", "-r", "--exclude", "*.log", "docs");
    assert.deepEqual(await textsIn(folder), { "docs/renamed": "evil" });
  }, forge);
});

Deno.test("download shows no progress while it prints a file to the terminal", () =>
  withVerbs(async ({ run, store, output }) => {
    await store("a.txt", "a");
    output.showsProgress = true;
    assert.match((await run("download", "a.txt", "-")).complaints, /a\.txt/);
    output.isTerminal = true;
    assert.equal((await run("download", "a.txt", "-")).complaints, "");
  }));

Deno.test("pull -r fetches small files together, and by name if the batch is wrong", async () => {
  const paths: string[] = [];
  let isForged = false;
  const forge: Forge = ({ url }) => {
    const { pathname } = new URL(url);
    paths.push(pathname);
    const isBatch = pathname === "/api/backup/blocks";
    return isForged && isBatch ? new Response("\0\0\0\x04evil") : undefined;
  };
  await withVerbs(async ({ folder, store, run }) => {
    const files = Object.fromEntries(Array.from({ length: 100 }, (_, at) => [at, `file ${at}`]));
    for (const [name, text] of Object.entries(files)) await store(`dir/${name}`, text);
    await run("pull", "-r", "dir", "back");
    assert.deepEqual(await textsIn(join(folder, "back")), files);
    assert.ok(paths.length < 10, `${paths}`);
    isForged = true;
    await run("pull", "-r", "dir", "again");
    assert.deepEqual(await textsIn(join(folder, "again")), files);
  }, forge);
});

Deno.test("encrypted small files share requests in both directions", async () => {
  let requests = 0;
  await withVerbs(async ({ folder, store, run }) => {
    const files = Object.fromEntries(Array.from({ length: 60 }, (_, at) => [at, "x".repeat(at)]));
    Deno.mkdirSync(join(folder, "dir"));
    for (const [name, text] of Object.entries(files)) {
      Deno.writeTextFileSync(join(folder, "dir", name), text);
    }
    Deno.writeTextFileSync(join(folder, "key"), identity);
    await run("upload", "-r", "--encrypt", "--to", recipient, "dir");
    // How many files are ready for the same batch depends on timing.
    assert.ok(requests < 60, `${requests}`);
    requests = 0;
    await store("dir/plain", "not encrypted");
    await assert.rejects(run("download", "-r", "--identity", "key", "dir", "back"), /1 of 61/);
    assert.deepEqual(await textsIn(join(folder, "back")), files);
    assert.ok(requests < 10, `${requests}`);
  }, () => void requests++);
});

Deno.test("an interrupted pull -r begins no further file of a batch that has arrived", () =>
  withVerbs(async ({ folder, store, run, interrupt }) => {
    for (let at = 0; at < 100; at++) await store(`dir/${at}`, `file ${at}`);
    const real = Deno.openSync;
    let parts = 0;
    const openSync: typeof real = (path, options) => {
      if (String(path).includes("-part-") && ++parts === 3) interrupt();
      return real(path, options);
    };
    await withDeno({ openSync }, () => assert.rejects(run("pull", "-r", "dir", "back")));
    assert.ok(Object.keys(await textsIn(join(folder, "back"))).length <= 3, `${parts} were begun`);
  }));

Deno.test("pull -r fetches small files by name behind a proxy that allows no batch", async () => {
  const forge: Forge = ({ url }) =>
    url.endsWith("/api/backup/blocks") ? new Response("no", { status: 405 }) : undefined;
  await withVerbs(async ({ folder, store, run }) => {
    const files = { a: "first", b: "second" };
    for (const [name, text] of Object.entries(files)) await store(`dir/${name}`, text);
    await run("pull", "-r", "dir", "back");
    assert.deepEqual(await textsIn(join(folder, "back")), files);
  }, forge);
});
