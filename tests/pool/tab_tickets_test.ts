// A tab's ticket is revoked on every node with the login that requested it.

import { generateKeyPair } from "@libp2p/crypto/keys";
import { peerIdFromPrivateKey } from "@libp2p/peer-id";
import assert from "node:assert/strict";
import { sessionMs } from "../../server/engine/access/auth/credentials.ts";
import { isBarred } from "../../server/engine/access/people/seeders.ts";
import { decodeTicket } from "../../shared/peer/ticket_text.ts";
import { until } from "../e2e/until.ts";
import { testAccounts } from "../http/app_fixture.ts";
import { type Ask, asking, teamAt, withTeam } from "../http/team.ts";
import { testToken } from "../http/token_fetch.ts";
import { connectTab } from "../unit/server/engine/blocks/tabs/raw_tab.ts";
import { inProcess, LocalPool } from "./local_pool.ts";

const anna = { name: "anna", password: "a long password" };
const newToken = "the-token-after-the-rotation";

async function logIn(url: string, body: object): Promise<Ask> {
  const { headers } = await asking(url)("POST /login", { body });
  const cookie = headers.getSetCookie().map((one) => one.split(";")[0]).join("; ");
  return asking(url, { cookie, "sec-fetch-site": "same-origin" });
}

/** A tab with a ticket. It connects to a node other than the issuer, unless `node` is 0. */
async function tabOf(login: Ask, node = 1) {
  const privateKey = await generateKeyPair("Ed25519");
  const body = { peer: peerIdFromPrivateKey(privateKey).toString() };
  const renew = (ask: Ask) => ask("POST /api/tab/ticket", { body });
  const { json, status, text } = await renew(login);
  assert.equal(status, 200, text);
  const ticket = () => decodeTicket(json.ticket) ?? assert.fail();
  const connect = () =>
    connectTab({ group: json.group, address: json.nodes[node].addresses[0], ticket, privateKey });
  const assertAdmitted = async () => await (await connect()).stop();
  await assertAdmitted();
  const assertRefused = () => assert.rejects(assertAdmitted, /expired_ticket/);
  return { connect, renew, assertAdmitted, assertRefused };
}

Deno.test({
  ...inProcess,
  name: "a logout or a new admin token revokes the tickets of that login, and no others",
  async fn() {
    await using pool = await LocalPool.start({ nodes: 2 });
    const { url } = pool.node(0);
    const { admin, add } = teamAt(url);
    const ofKey = await tabOf(await add("anna", { ...anna, maySeed: true }));
    const ofToken = await tabOf(admin);
    const ofUserSession = await tabOf(await logIn(url, anna));
    const ofTokenSession = await tabOf(await logIn(url, { token: testToken }));
    for (const fields of [anna, { token: testToken }]) {
      const browser = await logIn(url, fields);
      const tab = await tabOf(browser);
      await browser("POST /logout");
      await tab.assertRefused();
    }
    await ofUserSession.assertAdmitted();
    await admin("DELETE /api/logins?all=1");
    await ofUserSession.assertRefused();

    await ofTokenSession.assertAdmitted();
    const connected = await ofToken.connect();
    await admin("PUT /api/token", { body: { token: newToken } });
    await until("the tab to be disconnected", () => connected.connection.status !== "open")
      .finally(() => connected.stop());
    await ofToken.assertRefused();
    await ofTokenSession.assertRefused();
    await ofKey.assertAdmitted();
    const newAdmin = asking(url, { authorization: `Bearer ${newToken}` });
    await ofToken.renew(newAdmin);
    await ofToken.assertAdmitted();

    // Tabs can still connect while the pool has no quorum.
    await pool.node(1).stop();
    await tabOf(newAdmin, 0);
  },
});

Deno.test("a ticket expires with its session, and with a token that only its issuer knows", () =>
  withTeam(async ({ endpoint, accounts, add, admin }) => {
    await add("anna", { ...anna, maySeed: true });
    const peer = peerIdFromPrivateKey(await generateKeyPair("Ed25519")).toString();
    const tokens = { own: "the-token-of-another-node", others: [], ended: [] };
    const isBarredAfter = (ms: number, id = peer) => {
      const now = () => Date.now() + ms;
      const other = testAccounts({ ...accounts.options, nodeName: "other", now });
      return isBarred({ accounts: other, tokens }, { id, since: Date.now() });
    };
    const request = (ask: Ask) => ask("POST /api/tab/ticket", { body: { peer } });
    for (const fields of [anna, { token: testToken }]) {
      await request(await logIn(endpoint, fields));
      assert.equal(await isBarredAfter(sessionMs / 2), false);
      assert.equal(await isBarredAfter(sessionMs), true);
    }
    assert.equal(await isBarredAfter(0, "unrecorded"), false);
    assert.equal(await isBarredAfter(sessionMs, "unrecorded"), true);

    await request(admin);
    await accounts.tabLogins.publish({ ...tokens, own: testToken });
    assert.equal(await isBarredAfter(sessionMs), false);
    await accounts.tabLogins.publish({ ...tokens, own: newToken });
    assert.equal(await isBarredAfter(0), true);
  }));
