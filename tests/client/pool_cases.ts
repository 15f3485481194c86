// Nodes, past files and plain requests through the client library.

import { type ClientTest, codeOf, same } from "./test_case.ts";

export const poolCases: readonly ClientTest[] = [
  {
    name: "client lists nodes and sends any request of the API",
    run: async ({ lib, url, token }) => {
      const client = new lib.SkyringClient(url, { token });
      same((await client.nodes.list()).map(({ name }) => name), ["node-1", "node-2"]);
      same((await client.nodes.get("node-2")).state, "dead");
      same((await client.nodes.status()).writable, true);
      same(Math.abs(await client.now() - Date.now()) < 60_000, true);
      same((await client.items("/api/nodes")).length, 2);
      await client.keys.set("listed/a", "1");
      await client.keys.set("unlisted", "2");
      same((await client.items("/api/kv?prefix=listed/")).length, 1);
      same(await client.json("GET", "/health"), { ok: true });
      same(await (await client.request("GET", "/api/kv/unlisted")).text(), "2");
    },
  },
  {
    name: "client.withSignal() aborts only the requests of the copy",
    run: async ({ lib, url, token }) => {
      const [client, stop] = [new lib.SkyringClient(url, { token }), new AbortController()];
      const copy = client.withSignal(stop.signal);
      same((await copy.nodes.status()).writable, true);
      stop.abort(new Error("enough"));
      same(await codeOf(copy.nodes.status()), "Error: enough");
      same((await client.nodes.status()).writable, true);
    },
  },
  {
    name: "client follows changes, with plain and encrypted names",
    run: async ({ lib, url, token }) => {
      for (const nameSecret of [undefined, "secret"]) {
        const { files } = new lib.SkyringClient(url, { token, nameSecret });
        const { cursor } = await files.changes("followed/");
        const waiting = files.changes("followed/", { cursor, waitMs: 50_000 });
        const { cid } = await files.put("followed/a", "one");
        const page = await waiting;
        same(page.items.map(({ name, file }) => [name, file?.cid]), [["followed/a", cid]]);
        await files.delete("followed/a");
        const { items } = await files.changes("followed/", { cursor: page.cursor });
        same(items.find(({ name }) => name === "followed/a")?.file, null);
        same(await codeOf(files.changes("other/", { cursor })), "cursor_expired");
      }
    },
  },
  {
    name: "client creates, lists and ends links",
    run: async ({ lib, url, token }) => {
      const { files, links } = new lib.SkyringClient(url, { token });
      await files.put("linked/a", "one");
      const expires = new Date("2023-11-15"); // the clock of the node stands still
      const fixed = await links.toFiles("linked/a", { expires });
      const folder = await links.toFolder("linked", { expires });
      const upload = await links.forUploads("linked", { expires, bytesMax: 9, password: "sesame" });
      same(await (await fetch(fixed.address)).text(), "one");
      same(await (await fetch(`${folder.address}a`)).text(), "one");
      const live = await links.followFile("linked/a", { expires });
      await files.put("linked/a", "two");
      same(await (await fetch(live.address)).text(), "two");
      same((await links.setExpiry(live.address, Number(expires) + 1)).expires, Number(expires) + 1);
      same((await links.find(["linked/a"])).length, 2);
      await links.end(live.id);
      await links.end(fixed.address);
      await links.end(folder.id);
      const left = [];
      for await (const link of links.list()) left.push([link.id, link.bytesMax, link.hasPassword]);
      same(left, [[upload.id, 9, true]]);
    },
  },
  {
    name: "client shows what is attached to a folder, follows its rename, and ends it",
    run: async ({ lib, url, token }) => {
      const { files, folders, links } = new lib.SkyringClient(url, { token });
      await files.put("shown/a", "one");
      const { id } = await links.toFolder("shown", { expires: new Date("2023-11-15") });
      const moved = await files.move("shown/", "seen/");
      same(moved.carried, [`link ${id} shows the folder (seen/)`]);
      const { files: count, attached } = await folders.info("seen");
      same([count, attached.map((one) => [one.kind, one.id])], [1, [["link", id]]]);
      same(await folders.movedSince("shown", 0), { isMoved: true, to: "seen/" });
      same(await codeOf(folders.detach("seen")), "conflict");
      same(await folders.copy("seen", "seen-too"), { files: 1 });
      same(await codeOf(folders.copy("seen", "seen-too")), "exists");
      const { cid } = await folders.freeze("seen", "seen-too/cited");
      const frozen = { cid, files: 1, bytes: 3, isComplete: true };
      same((await folders.info("seen-too/cited")).frozen, frozen);
      same(await codeOf(files.delete("seen-too/cited/a")), "forbidden");
      same((await folders.delete("seen-too/cited"))?.files, 1);
      same(await folders.delete("seen-too"), { files: 1, stayed: [], ended: [] });
      same(await codeOf(folders.delete("seen-too")), "not_found");
      await files.trash.empty("seen-too/");
      await files.put("seen/sub/a", "two");
      const inner = await links.toFolder("seen/sub", { expires: new Date("2023-11-15") });
      const { paused } = await folders.delete("seen/sub", { pause: true }) ?? {};
      same(paused?.map((one) => one.id), [inner.id]);
      same(await folders.resumeAccess("seen/sub"), paused);
      same(await folders.pauseAccess("seen/sub"), paused);
      await links.end(inner.id);
      await files.delete("seen/a");
      same((await folders.detach("seen")).map((one) => one.id), [id]);
      same(await codeOf(folders.info("shown")), "not_found");
      await files.trash.empty("seen/");
    },
  },
  {
    name: "client plans, sets and unsets a storage policy",
    run: async ({ lib, url, token }) => {
      const { policies } = new lib.SkyringClient(url, { token });
      const { plan, job } = await policies.set("a b/c/", "4+2", { dryRun: true });
      same([plan.folder, plan.after.cost, job, await policies.list()], ["a b/c/", 1.5, null, []]);
      same(typeof (await policies.set("a b/c", "4+2")).job, "string");
      same((await policies.list()).map((one) => [one.folder, one.need, one.replicas]), [[
        "a b/c/",
        4,
        3,
      ]]);
      await policies.unset("a b/c");
      same(await policies.list(), []);
      same(await codeOf(policies.set("a/..", "3")), "bad_name");
      same(await codeOf(policies.set("", "4+9")), "bad_setting");
    },
  },
  {
    name: "client shows and restores a folder as it was",
    run: async ({ lib, url, token }) => {
      const { files } = new lib.SkyringClient(url, { token });
      const { modifiedAt: at } = await files.put("then/a", "one");
      while (Date.now() <= at) await files.info("then/a");
      await files.put("then/a", "two");
      const sizes: number[] = [];
      for await (const { size } of files.list("then/", { at })) sizes.push(size);
      same([sizes, await (await files.get("then/a", { at })).text()], [[3], "one"]);
      same((await files.undo.plan("then", at)).replaced.names, ["then/a"]);
      same((await files.undo.restore("then", at)).note, "restored 1 file");
      same(await (await files.get("then/a")).text(), "one");
      const { items } = await files.undo.restores("then");
      same(items.map((one) => [one.folder, one.at, one.isYours]), [["then/", at, true]]);
      same((await files.undo.holds()).filter(({ folder }) => folder === "then/"), []);
      same(await codeOf(files.undo.accept("then")), "not_found");
    },
  },
  {
    name: "client finds files, their versions and the trash",
    run: async ({ lib, url, token }) => {
      const { files } = new lib.SkyringClient(url, { token });
      const first = await files.put("past/a", "one");
      await files.put("past/a", "two");
      same((await files.setReplicas("past/a", 2)).replicas.wanted, 2);
      same((await files.find(["past/a", "past/none"])).map(({ name }) => name), ["past/a"]);
      same((await files.versions("past/a")).items.map(({ cid }) => cid), [first.cid]);
      await files.delete("past/a");
      const deleted: string[] = [];
      for await (const { name } of files.trash.list("past/")) deleted.push(name);
      same(deleted, ["past/a"]);
      same(await files.trash.obstacles("past/a", 0), []);
      same((await files.trash.restore("past/")).files, 1);
      same(await (await files.get("past/a")).text(), "two");
      await files.delete("past/a");
      same((await files.trash.empty("past/")).files, 1);
      same(await codeOf(files.info("past/a")), "not_found");
    },
  },
];
