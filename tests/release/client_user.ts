// A program that uses every method of a client library: client_user.ts LIBRARY URL TOKEN PREFIX.
// It runs with the packages of that library's checkout, so it imports nothing of this one.

import assert from "node:assert/strict";

const [library = "", url, token, own] = Deno.args;
const { SkyringClient } = await import(library);
const client = new SkyringClient(url, { token });
const { files, keys, sets, nodes } = client;
const all = async (items: AsyncIterable<Record<string, unknown>>, field: string) =>
  (await Array.fromAsync(items)).map((item) => item[field]);

const leaving = new AbortController();
const events = client.events({ signal: leaving.signal });
const event = events.next();

const { cid } = await files.put(`${own}/a.txt`, "first");
await files.put(`${own}/a.txt`, new Uint8Array(2_000_000).fill(7));
assert.equal((await (await files.get(`${own}/a.txt`)).bytes()).length, 2_000_000);
assert.equal((await files.info(`${own}/a.txt`)).size, 2_000_000);
assert.equal((await files.versions(`${own}/a.txt`)).items[0].cid, cid);
await files.link(`${own}/b.txt`, cid);
assert.equal(await (await files.get(`${own}/b.txt`)).text(), "first");
assert.equal((await files.setReplicas(`${own}/b.txt`, 2)).replicas.wanted, 2);
assert.equal((await files.find([`${own}/b.txt`, `${own}/none`])).length, 1);
await files.delete(`${own}/b.txt`);
await assert.rejects(files.info(`${own}/b.txt`), { code: "not_found" });
assert.deepEqual(await all(files.trash.list(`${own}/`), "name"), [`${own}/b.txt`]);
await files.trash.restore(`${own}/`);
assert.deepEqual(await all(files.list(`${own}/`), "name"), [`${own}/a.txt`, `${own}/b.txt`]);
await files.delete(`${own}/b.txt`);
await files.trash.empty(`${own}/`);
assert.deepEqual(await all(files.trash.list(`${own}/`), "name"), []);

await keys.set(`${own}/count`, "1");
await assert.rejects(keys.set(`${own}/count`, "9", { onlyIf: "absent" }), {
  code: "precondition_failed",
});
await keys.update(`${own}/count`, (old: unknown) => String(Number(old) + 1));
assert.equal((await keys.get(`${own}/count`)).text, "2");
assert.deepEqual(await all(keys.list(`${own}/`), "key"), [`${own}/count`]);
await keys.delete(`${own}/count`);

await sets.put(`${own}-pair`, ["one", "two"]);
assert.equal(new TextDecoder().decode(await sets.get(`${own}-pair`, 1)), "two");
assert.equal((await sets.info(`${own}-pair`)).size, 2);
assert.deepEqual(await all(sets.list(`${own}-`), "id"), [`${own}-pair`]);
await sets.delete(`${own}-pair`);

assert.equal((await nodes.list()).length, 3);
assert.equal((await nodes.get((await nodes.status()).name)).state, "alive");
assert.equal((await client.items("/api/nodes")).length, 3);
assert.equal(typeof (await event).value.kind, "string");
leaving.abort();
Deno.exit(0);
