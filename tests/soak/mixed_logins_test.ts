// Logins in a pool that has a node of 0.6.0, which knows no second factors or suspensions.

import assert from "node:assert/strict";
import { NodePool } from "../e2e/node_pool.ts";
import { asking } from "../http/team.ts";
import { testToken } from "../http/token_fetch.ts";
import { lastRelease, programOf } from "../release/releases.ts";

Deno.test("a pool refuses the login rules that its old node would ignore", async () => {
  const earlier = await programOf(lastRelease);
  await NodePool.with({ nodes: 1 }, async (pool) => {
    const [fresh, old] = [pool.node(0), pool.add()];
    old.program = earlier;
    old.spawn();
    await old.listening();
    await pool.formed();
    const admin = asking(fresh.url, { authorization: `Bearer ${testToken}` });
    const body = { name: "anna", password: "correct horse battery" };
    await admin("POST /api/users", { body });
    await asking(fresh.url)("POST /login", { body: { ...body, password: "wrong" } });
    const [cookie = ""] = (await asking(fresh.url)("POST /login", { body })).headers.getSetCookie();
    const browserAt = (url: string) => asking(url, { cookie, origin: url });
    const { password } = body;
    const refused = [
      await admin("PATCH /api/users/anna", { body: { suspended: true } }),
      await admin("PATCH /api/users/anna", { body: { requiresSecondFactor: true } }),
      await admin("PATCH /api/login-policy", { body: { secondFactor: "all" } }),
      await browserAt(fresh.url)("POST /api/me/second-factor", { body: { password } }),
    ];
    for (const { text } of refused) assert.match(text, /Cannot enable login-rules/);
    assert.equal((await browserAt(old.url)("GET /api/me")).status, 200);
    await admin("POST /api/users/anna/password-reset", { body: { revokeSessions: true } });
    assert.equal((await browserAt(old.url)("GET /api/me")).status, 401);
    assert.equal((await asking(old.url)("POST /login", { body })).status, 401);
  });
});
