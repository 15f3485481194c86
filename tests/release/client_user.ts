// A program that uses every method of a client library: client_user.ts LIBRARY URL TOKEN. It runs
// with the packages of that library's checkout, so it imports nothing of this one.

import assert from "node:assert/strict";

const [library = "", url, token] = Deno.args;
const { SkyringClient } = await import(library);
const client = new SkyringClient(url, { token });
const { files, keys, sets, nodes } = client;
const all = async (items: AsyncIterable<Record<string, unknown>>, field: string) =>
  (await Array.fromAsync(items)).map((item) => item[field]);

const leaving = new AbortController();
const events = client.events({ signal: leaving.signal });
const event = events.next();

const { cid } = await files.put("lib/a.txt", "first");
await files.put("lib/a.txt", new Uint8Array(2_000_000).fill(7));
assert.equal((await (await files.get("lib/a.txt")).bytes()).length, 2_000_000);
assert.equal((await files.info("lib/a.txt")).size, 2_000_000);
assert.equal((await files.versions("lib/a.txt")).items[0].cid, cid);
await files.link("lib/b.txt", cid);
assert.equal(await (await files.get("lib/b.txt")).text(), "first");
assert.equal((await files.setReplicas("lib/b.txt", 2)).replicas.wanted, 2);
assert.equal((await files.find(["lib/b.txt", "lib/none"])).length, 1);
await files.delete("lib/b.txt");
await assert.rejects(files.info("lib/b.txt"), { code: "not_found" });
assert.deepEqual(await all(files.trash.list("lib/"), "name"), ["lib/b.txt"]);
await files.trash.restore("lib/");
assert.deepEqual(await all(files.list("lib/"), "name"), ["lib/a.txt", "lib/b.txt"]);
await files.delete("lib/b.txt");
await files.trash.empty("lib/");
assert.deepEqual(await all(files.trash.list("lib/"), "name"), []);

await keys.set("lib/count", "1");
await assert.rejects(keys.set("lib/count", "9", { onlyIf: "absent" }), {
  code: "precondition_failed",
});
await keys.update("lib/count", (old: unknown) => String(Number(old) + 1));
assert.equal((await keys.get("lib/count")).text, "2");
assert.deepEqual(await all(keys.list("lib/"), "key"), ["lib/count"]);
await keys.delete("lib/count");

await sets.put("lib-pair", ["one", "two"]);
assert.equal(new TextDecoder().decode(await sets.get("lib-pair", 1)), "two");
assert.equal((await sets.info("lib-pair")).size, 2);
assert.deepEqual(await all(sets.list("lib-"), "id"), ["lib-pair"]);
await sets.delete("lib-pair");

assert.equal((await nodes.list()).length, 3);
assert.equal((await nodes.get((await nodes.status()).name)).state, "alive");
assert.equal((await client.items("/api/nodes")).length, 3);
assert.equal(typeof (await event).value.kind, "string");
leaving.abort();
Deno.exit(0);
