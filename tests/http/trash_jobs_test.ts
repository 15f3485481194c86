// Restores and purges of the trash that run as jobs.

import assert from "node:assert/strict";
import { SkyringClient } from "../../web/client/skyring_client.ts";
import { until } from "../e2e/until.ts";
import { type Office, withOffice } from "./office.ts";
import { testToken } from "./token_fetch.ts";

async function putInTrash({ bob }: Office, names: string[], operation = "a"): Promise<void> {
  for (const name of names) {
    await bob(`PUT /api/files/${name}`, { body: "x" });
    await bob(`DELETE /api/files/${name}?operation=${operation}`);
  }
}

Deno.test("a restore job lists every skipped file, and exposes none without confirmation", () =>
  withOffice(async (office) => {
    const { bob, link, endpoint, ports: { pool } } = office;
    // These names do not fit into the failures of a job's record.
    const secrets = Array.from({ length: 205 }, (_, index) => `bob/d/${"s".repeat(90)}${index}`)
      .sort();
    await putInTrash(office, [...secrets, "bob/free", "bob/used"]);
    await putInTrash(office, ["bob/other"], "b");
    const [{ deletedAt }] = (await bob("GET /api/trash")).json.items;
    await until("a later time", () => Date.now() > deletedAt + 5, { everyMs: 1 });
    for (const name of ["d/new", "used/file"]) {
      await bob(`PUT /api/files/bob/${name}`, { body: "" });
    }
    await link(bob, { kind: "folder", names: ["bob/d/"] });
    const [{ restore }, polled] = [pool, Promise.withResolvers()];
    pool.restore = (...args) => polled.promise.then(() => restore(...args));
    const { trash } = new SkyringClient(endpoint, { token: bob.key.secret }).files;
    const options = { operation: "a", onJob: polled.resolve };
    const { files, taken, unconfirmed, obstacles } = await trash.restore("", options);
    assert.equal((await polled.promise).total, 207);
    assert.deepEqual([files, obstacles.length, unconfirmed.toSorted()], [1, 1, secrets]);
    assert.deepEqual(taken.toSorted(), [...secrets, "bob/used"]);
    const confirmed = await trash.restore("", { ...options, confirm: true });
    assert.deepEqual(confirmed, { files: 205, bytes: 205, taken: ["bob/used"] });
  }));

Deno.test("a purge job counts the files that its caller may not purge", () =>
  withOffice(async (office) => {
    await putInTrash(office, ["bob/a", "bob/b"]);
    await office.anna("DELETE /api/files/team/offers/a.txt");
    const { json } = await office.bob("DELETE /api/trash?limit=1&wait=15000");
    assert.deepEqual(json, { files: 2, bytes: 2, taken: [], foreign: 1, next: null });
  }));

Deno.test("a request without `wait` restores one page", () =>
  withOffice(async (office) => {
    await putInTrash(office, ["bob/a", "bob/b", "bob/c"]);
    assert.equal((await office.bob("POST /api/trash/undo")).status, 422);
    const { json } = await office.bob("POST /api/trash?operation=a&limit=1");
    assert.deepEqual([json.files, typeof json.next], [1, "string"]);
  }));

Deno.test("with hidden names, a purge or a restore takes only the files that the trash lists", () =>
  withOffice(async (office) => {
    await putInTrash(office, ["bob/plain"]);
    const { files } = new SkyringClient(office.endpoint, { token: testToken, nameSecret: "words" });
    for (const name of ["top", "a/one", "a/once/more", "a/two", "b/three"]) {
      await files.put(name, "x");
      await files.delete(name);
    }
    assert.equal((await files.trash.empty("a/on")).files, 2);
    assert.equal((await files.trash.restore("b")).files, 1);
    assert.equal((await files.trash.empty()).files, 2);
    assert.equal((await files.trash.restore()).files, 0);
    const { items } = (await office.admin("GET /api/trash")).json;
    assert.deepEqual(items.map(({ name }: { name: string }) => name), ["bob/plain"]);
  }));
