// Unreadable and full internal records in a pool of real nodes.

import assert from "node:assert/strict";
import { valueHeader } from "../../shared/names/own_names.ts";
import { policyIdOf } from "../../shared/upkeep/policies/policy.ts";
import { asking } from "../http/team.ts";
import { testToken } from "../http/token_fetch.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { LocalPool } from "./local_pool.ts";
import { runVerb } from "./local_verbs.ts";

simulatedTest(
  "health names unreadable records, and a reset respects object lock",
  async (_, world) => {
    await using pool = await LocalPool.start({ nodes: 2 });
    await pool.settled();
    const [one, other] = [pool.node(0), pool.node(1)];
    const admin = (request: string, body?: string | object) =>
      asking(one.url, { authorization: `Bearer ${testToken}` })(request, body ? { body } : {});
    const run = ({ url }: { url: string }, ...words: string[]) =>
      runVerb(words, { url, token: testToken, folder: pool.folder });
    const reported = async (): Promise<string | undefined> => {
      await world.root.sleep(20_000);
      const { problems } = await other.json("/api/health");
      return problems.find(({ code }: { code: string }) => code === "record_unreadable")?.message;
    };
    const values = {
      "buckets/vault": "{ oops",
      [`policies/${policyIdOf("photos/")}`]: '{"folder":"photos/","need":1,"replicas":2}',
      "pool-settings/old": '{"keep-versions":{"value":null}}',
    };
    for (const [name, value] of Object.entries(values)) {
      const headers = { [valueHeader]: value };
      const record = { name: `.skyring/records/${name}`, madeAt: 1, headers, content: "" };
      assert.equal((await admin("POST /api/records", record)).status, 201);
    }
    const message = /3 internal records: bucket vault, a storage policy, the pool's settings/;
    assert.match(await reported() ?? "", message);
    const uploads = async () =>
      await Array.fromAsync(
        ["vault", "photos", "other"],
        async (folder) => (await admin(`PUT /api/files/${folder}/a`, "a")).status < 300,
      );
    assert.deepEqual(await uploads(), [false, false, true]);
    assert.match((await run(one, "settings")).text, /keep-versions +3650/);
    assert.match((await run(one, "invite")).text, /vault has unreadable settings/);

    const ids: string[] = (await admin("GET /api/records/unreadable")).json.items
      .map(({ id }: { id: string }) => id);
    const resetAll = (node: { url: string }) =>
      Array.fromAsync(ids, async (id) => (await run(node, "records", "reset", id)).code === 0);
    assert.deepEqual(await resetAll(one), [false, true, false]);
    await other.stop();
    await other.start(["--allow-despite-lock"]);
    await pool.settled({ membersOnly: true });
    assert.match(await reported() ?? "", /2 internal records/);
    assert.deepEqual(await resetAll(other), [true, false, true]);
    assert.equal(await reported(), undefined);
    assert.deepEqual(await uploads(), [true, true, true]);
    assert.equal((await admin("GET /api/buckets/vault")).json.versioning, "Enabled");
  },
);

simulatedTest(
  "an unreadable policy breaks no merge, and its reset converts nothing",
  async (_, world) => {
    await using pool = await LocalPool.start({ nodes: 1 });
    await pool.settled();
    const node = pool.node(0);
    const admin = asking(node.url, { authorization: `Bearer ${testToken}` });
    for (const name of ["a", "b"]) await admin(`PUT /api/files/photos/${name}`, { body: name });
    await world.root.sleep(1_000);
    const headers = { [valueHeader]: '{"folder":"photos/","need":1,"replicas":2}' };
    const name = `.skyring/records/policies/${policyIdOf("photos/")}`;
    await admin("POST /api/records", { body: { name, madeAt: 1, headers, content: "" } });
    const copiesLater = async (): Promise<number> => {
      await world.root.sleep(120_000);
      return (await node.json("/api/files/photos/b?view=info")).replicas.wanted;
    };
    assert.equal(await copiesLater(), 3);
    assert.equal((await admin("DELETE /api/files/photos/a")).status, 204);
    assert.equal(await copiesLater(), 3);
    assert.deepEqual(node.log.filter((line) => /merge_failed|worker_failed/.test(line)), []);
    const [{ id }] = (await node.json("/api/records/unreadable")).items;
    assert.equal((await admin(`POST /api/records/unreadable/${id}/reset`)).status, 200);
    // A start makes the conversion loop look at every file.
    await node.stop();
    await node.start();
    assert.equal(await copiesLater(), 3);
    assert.equal((await admin("GET /ui/policies")).status, 200);
    const [{ state }] = (await node.json("/api/policies")).items;
    assert.equal(state, "stopped");
  },
);

simulatedTest("the suspension of a user whose record is full reaches every node", async () => {
  await using pool = await LocalPool.start({ nodes: 2 });
  await pool.settled();
  const admin = asking(pool.node(0).url, { authorization: `Bearer ${testToken}` });
  const change = async (body: object) => (await admin("PATCH /api/users/anna", { body })).status;
  const grant = (length: number, index: number) => ({
    folder: `team/${index}/${"x/".repeat(length)}`,
    access: "read",
  });
  const grants = Array.from({ length: 70 }, (_, index) => grant(430, index));
  assert.equal((await admin("POST /api/users", { body: { name: "anna", grants } })).status, 201);
  for (let [length, index] = [256, 70]; length >= 1 && index < 100;) {
    if (await change({ grants: [grant(length, index++)] }) === 413) length /= 2;
  }
  assert.equal(await change({ suspended: true, password: "correct horse battery" }), 200);
  await pool.node(1).stop();
  await pool.node(1).start();
  await pool.settled({ membersOnly: true });
  const [{ suspendedAt }] = (await pool.node(1).json("/api/users")).items;
  assert.ok(suspendedAt > 0);
});
