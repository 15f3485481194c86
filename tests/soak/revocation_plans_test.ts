// Which nodes `revoke` shuts out of a simulated pool, and when it needs force.

import assert from "node:assert/strict";
import { until } from "../e2e/until.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { testToken } from "../http/token_fetch.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { LocalPool } from "../pool/local_pool.ts";
import { runVerb } from "../pool/local_verbs.ts";
import {
  addPeople,
  bearer,
  isAllowed,
  makers,
  must,
  secretFlag,
} from "../pool/revocation/credentials.ts";
import { untilAlive } from "../pool/revocation/lost_machine.ts";

function revoke(pool: LocalPool, line: string) {
  return runVerb(["revoke", ...line.split(" ")], {
    url: pool.node(0).url,
    token: testToken,
    folder: pool.folder,
  });
}

simulatedTest("without a quorum, revoke needs force, and shuts out every absent node", async () => {
  await using pool = await LocalPool.start({ nodes: 3, flags: [secretFlag] });
  const [{ url }, ...absent] = pool.nodes;
  await addPeople(bearer(url, testToken));
  await waitFor(5_000);
  for (const node of absent) node.kill();
  await waitFor(30_000);
  assert.match((await revoke(pool, "n0 --yes")).text, /cannot revoke itself/);
  assert.equal((await revoke(pool, "n9 --yes")).code, 3);
  assert.match((await revoke(pool, "n2 --dry-run")).text, /Shuts out n2 and n1.*no quorum/s);
  assert.equal((await revoke(pool, "n2 --yes")).code, 4);
  assert.match((await revoke(pool, "n2 --force")).text, /confirm with --yes/);
  assert.match((await revoke(pool, "n2 --yes --force")).text, /n1 would be shut out too/);
  const { code, text } = await revoke(pool, "n1 n2 --yes --force");
  assert.equal(code, 0, text);
  const admin = bearer(url, /token now: (\S+)/.exec(text)[1]);
  for (const node of absent) await node.start();
  await waitFor(20_000);
  assert.deepEqual((await must(admin, "GET /api/peers")).items, []);
  assert.ok(await (await makers.session(admin, url)).works());

  const { invite } = await must(admin, "POST /api/invites");
  const invited = pool.define();
  invited.overrides = { secrets: undefined };
  await invited.start([`--join=${invite}`]);
  await untilAlive(admin, 2);
  await until(
    "its configured token to end",
    async () => !await isAllowed(bearer(invited.url, testToken)),
  );
});

simulatedTest("revoke takes all nodes of a machine, and survives a lost response", async () => {
  await using pool = await LocalPool.start({ nodes: 1, flags: [secretFlag] });
  const apart = await pool.add(["--control=self"]);
  for (let disk = 0; disk < 2; disk++) await pool.add(["--zone=0123456789ab"]);
  await pool.settled({ membersOnly: true });
  for (let number = 0; number < 12; number++) {
    await pool.node(0).json(`/api/files/one/${number}?replicas=1`, {
      method: "PUT",
      body: `${number}`,
    });
  }
  assert.match((await revoke(pool, "n2 --dry-run --disk-only")).text, /Shuts out n2\./);
  const refusal = await revoke(pool, "n2 --yes");
  assert.match(refusal.text, /Shuts out n2 and n3.*skyring leave.*would be incomplete/s);
  assert.equal(refusal.code, 4);

  const send = fetch;
  let responses = 0;
  globalThis.fetch = async (input, init) => {
    const response = await send(input, init);
    if (++responses === 2) throw new TypeError("connection reset");
    return response;
  };
  const { code, text } = await revoke(pool, "n2 --yes --force").finally(() =>
    globalThis.fetch = send
  );
  assert.equal(code, 0, text);
  assert.ok(responses > 2);
  const admin = bearer(pool.node(0).url, /token now: (\S+)/.exec(text)[1]);
  assert.equal((await must(admin, "GET /api/peers")).items.length, 1);
  assert.ok(!await isAllowed(bearer(apart.url, testToken), "/api/status"));
});
