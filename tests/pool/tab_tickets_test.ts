// A tab's ticket is revoked on every node with the login that requested it. That login also decides
// whether a node may ask the tab about blocks that nodes have.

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
import { createMemoryStore } from "../unit/shared/blocks/memory_store.ts";
import { cutInto } from "../e2e/tab_peer.ts";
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
  return { connect, renew, assertAdmitted, assertRefused, lifeMs: json.expiresAt - Date.now() };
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
    await pool.node(0).stop();
    const survivor = asking(pool.node(1).url, { authorization: `Bearer ${newToken}` });
    const untied = await tabOf(survivor, 0);
    // A restart would lose its login, and nothing could then revoke the ticket.
    const renewed = (await untied.renew(survivor)).json.expiresAt - Date.now();
    assert.ok(Math.max(untied.lifeMs, renewed) <= 120_000 && ofToken.lifeMs > 3_600_000);
  },
});

Deno.test({
  ...inProcess,
  name: "only an admin's directly connected tab learns the CIDs of blocks that nodes have",
  async fn() {
    await using pool = await LocalPool.start({ nodes: 1, flags: ["--secret=alpha-0123456789"] });
    await using stack = new AsyncDisposableStack();
    const { url } = pool.node(0);
    const { admin, add } = teamAt(url);
    const boss = { name: "boss", password: anna.password };
    await add("anna", { ...anna, maySeed: true });
    await add("boss", { ...boss, role: "admin" });
    const direct = { origin: url };
    const proxied = { ...direct, "x-forwarded-for": "203.0.113.9" };
    const store = createMemoryStore({ capacityBytes: 2 ** 20, now: Date.now });
    const asked = new Set<string>();
    const open = async (name: string, login: Ask, { http = {}, socket = {} }) => {
      const privateKey = await generateKeyPair("Ed25519");
      const body = { peer: peerIdFromPrivateKey(privateKey).toString() };
      const { json } = await login("POST /api/tab/ticket", { body, headers: http });
      const tab = await connectTab({
        group: json.group,
        address: json.nodes[0].addresses[0],
        ticket: () => decodeTicket(json.ticket) ?? assert.fail(),
        privateKey,
        headers: socket,
        store: { ...store, has: (cid) => Boolean(asked.add(name)) && store.has(cid) },
      });
      stack.defer(tab.stop);
    };
    const ofToken = await logIn(url, { token: testToken });
    const ofBoss = await logIn(url, boss);
    await open("token", ofToken, { http: direct, socket: direct });
    await open("boss", ofBoss, { http: direct, socket: direct });
    await open("member", await logIn(url, anna), { http: direct, socket: direct });
    // A gateway removes Origin from requests, but rewrites it for WebSockets.
    await open("behind a gateway", ofToken, { socket: direct });
    await open("behind a proxy", ofToken, { http: direct, socket: proxied });
    await open("behind an edge node", ofToken, { http: direct });
    let files = 0;
    const askedFor = async (expected: readonly string[]) => {
      const body = `content ${++files}`;
      await admin(`PUT /api/files/f${files}`, { body });
      await cutInto(store, new TextEncoder().encode(body));
      asked.clear();
      await until(`the page to list ${expected.length} tabs`, async () => {
        const { text } = await admin(`GET /ui/file?name=f${files}`);
        return (text.match(/stores 1 extra copy/g) ?? []).length === expected.length &&
          text.includes("may store extra copies");
      });
      assert.deepEqual([...asked].sort(), expected);
    };
    await askedFor(["boss", "token"]);
    await ofToken("POST /logout");
    await askedFor(["boss"]);
    await add("deputy", { role: "admin" });
    const demoted = await admin("PATCH /api/users/boss", {
      body: { role: "member", maySeed: true },
    });
    assert.equal(demoted.status, 200, demoted.text);
    await askedFor([]);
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
    assert.equal(await isBarredAfter(121_000, "unrecorded"), true);

    await request(admin);
    await accounts.tabLogins.publish({ ...tokens, own: testToken });
    assert.equal(await isBarredAfter(sessionMs), false);
    await accounts.tabLogins.publish({ ...tokens, own: newToken });
    assert.equal(await isBarredAfter(0), true);
  }));
