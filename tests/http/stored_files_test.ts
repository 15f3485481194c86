// The dashboard's comparison before an upload, against the real routes.

import assert from "node:assert/strict";
import { connect } from "../../web/client/connection.ts";
import { StoredFiles } from "../../web/dashboard/uploads/stored_files.ts";
import { withTeam } from "./team.ts";

const { signal } = new AbortController();
const photo = "p".repeat(1_200_000);

Deno.test("StoredFiles finds identical content, but only in files that the user can read", () =>
  withTeam(async ({ add, endpoint }) => {
    const anna = await add("anna");
    const bob = await add("bob");
    const compare = ({ key }, name: string, content: string) =>
      new StoredFiles(connect([endpoint], { token: key.secret })).compare(new Blob([content]), {
        name,
        signal,
      });
    await anna("PUT /api/files/anna/é.jpg?chunk-size=256KiB", { body: photo });
    await anna("PUT /api/files/anna/é%20(3).jpg", { body: "copy" });
    assert.equal((await compare(anna, "anna/é.jpg".normalize("NFD"), photo)).kind, "identical");
    for (const other of [`${photo.slice(1)}x`, `${photo}p`, "", "copz"]) {
      assert.equal((await compare(anna, "anna/é.jpg", other)).kind, "different");
    }
    const copy = await compare(anna, "anna/é.jpg", "copy");
    assert.deepEqual([copy.kind, copy.stored.name], ["identical", "anna/é (3).jpg"]);
    for (const name of ["anna/é.jpg", "bob/é.jpg"]) {
      assert.equal((await compare(bob, name, photo)).kind, "absent");
    }
    await anna("DELETE /api/files/anna/é.jpg");
    assert.equal((await compare(anna, "anna/é.jpg", photo)).kind, "absent");
  }));

Deno.test("StoredFiles shares lookups, and claims distinct names", async () => {
  let lookups = 0;
  const files = new StoredFiles({
    askJson() {
      lookups++;
      return Promise.resolve({
        value: {
          items: [{
            name: "a (3).jpg",
            cid: "a",
            size: 0,
            blocks: 0,
            chunkBytes: 1,
            modifiedAt: 1,
            writer: "a",
          }],
        },
      });
    },
  });
  const names = await Promise.all(Array.from({ length: 100 }, () => files.claimNumbered("a.jpg")));
  assert.deepEqual(names.slice(0, 2), ["a (2).jpg", "a (4).jpg"]);
  assert.equal(new Set(names).size, 100);
  assert.equal(lookups, 5);
});

Deno.test("StoredFiles never reports a damaged, stale or changed file as identical", () =>
  withTeam(async ({ add, endpoint }) => {
    const anna = await add("anna");
    await anna("PUT /api/files/anna/a.jpg", { body: "a" });
    const connection = connect([endpoint], { token: anna.key.secret });
    const compareWith = async (change: () => object, headers = {}) => {
      const askJson = async (...request) => {
        const { value } = await connection.askJson(...request);
        return { value: { ...value, ...change() }, headers: new Headers(headers) };
      };
      const files = new StoredFiles({ askJson });
      return (await files.compare(new Blob(["a"]), { name: "anna/a.jpg", signal })).kind;
    };
    assert.equal(await compareWith(() => ({})), "identical");
    assert.equal(
      await compareWith(() => ({ replicas: { wanted: 3, least: 0, zones: 0 } })),
      "damaged",
    );
    assert.equal(await compareWith(() => ({}), { "skyring-stale": "1" }), "unknown");
    assert.equal(await compareWith(() => ({ cid: "other" })), "unknown");
    assert.equal(await compareWith(() => assert.fail("no response")), "unknown");
  }));
