// Tests that admin operations work in a full pool, even if the pool filled up before it stored any
// internal record, such as a user account.

import assert from "node:assert/strict";
import { asking } from "../http/team.ts";
import { testToken } from "../http/token_fetch.ts";
import { LocalPool } from "./local_pool.ts";
import { runVerb } from "./local_verbs.ts";
import { totpCode } from "../http/authenticator.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { randomBytes } from "../../server/platform/work/random.ts";

simulatedTest("a full pool logs in, revokes access, runs jobs and empties its trash", async () => {
  await using pool = await LocalPool.start({ nodes: 3, flags: ["--capacity=16MiB"] });
  const node = pool.node(0);
  const upload = async (name: string, bytes: number) => {
    const answer = await node.fetch(`/api/files/${name}`, {
      method: "PUT",
      body: randomBytes(bytes),
    });
    await answer.body?.cancel();
    return answer.status;
  };
  const cli = async (...words: string[]) => {
    const { code, text } = await runVerb(words, {
      url: node.url,
      token: testToken,
      folder: pool.folder,
    });
    assert.equal(code, 0, `${words.join(" ")}: ${text}`);
  };
  // The last upload does not fit, and its refusal makes the nodes report that they are full.
  let files = 0;
  while (await upload(`one/${files}`, 250_000) === 201) files++;
  assert.equal(await upload("one/more", 100), 507);

  const admin = asking(node.url, { authorization: `Bearer ${testToken}` });
  const anna = { name: "anna", password: "correct horse" };
  assert.equal((await admin("POST /api/users", { body: anna })).status, 201);
  assert.equal((await asking(node.url)("POST /login", { body: anna })).status, 303);
  const { id, secret } = (await admin("POST /api/users/anna/keys", { body: { label: "a" } })).json;
  await cli("user", "set", "anna", "--second-factor=required");
  const logIn = (body: object) => asking(node.url)("POST /login", { body });
  const { challenge, secret: seed } = (await logIn(anna)).json;
  const { recoveryCodes: [code] } = (await logIn({ challenge, code: totpCode(seed) })).json;
  assert.equal((await logIn({ ...anna, code })).status, 303);
  for (const verb of ["suspend", "reinstate", "logout"]) await cli("user", verb, "anna");
  await node.json(`/api/users/anna/keys/${id}`, { method: "DELETE" });
  const revoked = asking(node.url, { authorization: `Bearer ${secret}` });
  assert.equal((await revoked("GET /api/me")).status, 401);

  await cli("mv", "one", "two");
  await cli("rm", "-r", "two");
  assert.ok((await node.json("/api/trash")).items.length >= files);
  await cli("trash", "--empty", "--force", "--held");
  assert.deepEqual((await node.json("/api/trash")).items, []);
});
