// The dashboard's comparison before an upload, against the real routes.

import assert from "node:assert/strict";
import { connect } from "../../web/client/connection.ts";
import { StoredFiles } from "../../web/tab/stored_files.ts";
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
    assert.deepEqual(await compare(anna, "anna/é.jpg", "copy"), {
      kind: "identical",
      name: "anna/é (3).jpg",
    });
    for (const name of ["anna/é.jpg", "bob/é.jpg"]) {
      assert.equal((await compare(bob, name, photo)).kind, "absent");
    }
    await anna("DELETE /api/files/anna/é.jpg");
    assert.equal((await compare(anna, "anna/é.jpg", photo)).kind, "absent");
  }));

Deno.test("StoredFiles shares lookups, claims distinct names, and distrusts a stale result", async () => {
  let lookups = 0;
  const headers = new Headers();
  const files = new StoredFiles({
    askJson() {
      lookups++;
      return Promise.resolve({ headers, value: { items: [{ name: "a (3).jpg", size: 0 }] } });
    },
  });
  const names = await Promise.all(Array.from({ length: 100 }, () => files.claimNumbered("a.jpg")));
  assert.deepEqual(names.slice(0, 2), ["a (2).jpg", "a (4).jpg"]);
  assert.equal(new Set(names).size, 100);
  assert.equal(lookups, 5);
  const compare = () => files.compare(new Blob([]), { name: "a (3).jpg", signal });
  assert.equal((await compare()).kind, "identical");
  headers.set("skyring-stale", "1");
  assert.equal((await compare()).kind, "absent");
});
