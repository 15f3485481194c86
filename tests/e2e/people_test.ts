// A team of three on three nodes, under a host name over plain HTTP. One syncs, one uses the drive
// through the gateway, one backs up with restic; an outsider uploads; then one of them is removed.

import { generateKeyPair } from "@libp2p/crypto/keys";
import { peerIdFromPrivateKey } from "@libp2p/peer-id";
import assert from "node:assert/strict";
import { join } from "node:path";
import type { Browser, Page } from "../packages/playwright.ts";
import { SkyringClient } from "../../web/client/skyring_client.ts";
import { awaitVisits, shoot, withBrowser } from "../browser/chromium.ts";
import { needing } from "../gate/needs.ts";
import { type Ask, asking } from "../http/team.ts";
import { testToken } from "../http/token_fetch.ts";
import { decodeTicket } from "../../shared/peer/ticket_text.ts";
import { connectTab } from "../unit/server/engine/blocks/tabs/raw_tab.ts";
import { skyringProgram } from "./built_command.ts";
import { withEdge } from "./edge_child.ts";
import { withGateway } from "./gateway_child.ts";
import { NodePool } from "./node_pool.ts";
import { makeSource, run, type S3Place } from "./s3_programs.ts";
import { until } from "./until.ts";

const password = "correct horse";
const names = ["anna", "bob", "cem"] as const;

interface Team {
  readonly pool: NodePool;
  /** The three nodes, the gateway and the edge node. */
  readonly entrances: readonly string[];
  readonly admin: Ask;
  readonly keys: Record<typeof names[number], S3Place>;
  readonly source: string;
}

function as({ secret }: Pick<S3Place, "secret">, url: string): Ask {
  return asking(url, { authorization: `Bearer ${secret}` });
}

async function teamOn(pool: NodePool, others: readonly string[]): Promise<Team> {
  const entrances = [...pool.nodes.map(({ url }) => url), ...others];
  const admin = as({ secret: testToken }, pool.node(0).url);
  const keys = [];
  for (const [at, name] of names.entries()) {
    const made = await admin("POST /api/users", { body: { name, password } });
    assert.equal(made.status, 201, made.text);
    const { json } = await admin(`POST /api/users/${name}/keys`, { body: { label: "laptop" } });
    const folder = join(pool.folder, `home-of-${name}`);
    await Deno.mkdir(folder);
    keys.push([name, { ...json, folder, endpoint: entrances[[1, 3, 2][at] ?? 0] }]);
  }
  const grants = [{ folder: "shared", access: "write" }];
  await admin("PATCH /api/groups/office", { body: { add: names, grants } });
  const source = await makeSource(pool.folder, 3_000_000);
  return { pool, entrances, admin, keys: Object.fromEntries(keys), source };
}

function skyring(place: S3Place, ...args: string[]): Promise<string> {
  const own = [`SKYRING_HOME=${place.folder}`, `DENO_DIR=${denoFolder()}`];
  // With other flags of V8, Deno would replace the compiled code that all tests share.
  own.push(`DENO_V8_FLAGS=${Deno.env.get("DENO_V8_FLAGS") ?? ""}`);
  return run(place, "env", ...own, ...skyringProgram(), ...args);
}

function denoFolder(): string {
  return Deno.env.get("DENO_DIR") ?? `${Deno.env.get("HOME")}/.cache/deno`;
}

async function rclone(place: S3Place, ...args: string[]): Promise<string> {
  const pass = (await run(place, "rclone", "obscure", place.secret)).trim();
  const drive = [
    `--webdav-url=${place.endpoint}/dav/`,
    "--webdav-user=me",
    `--webdav-pass=${pass}`,
  ];
  return await run(place, "rclone", ...drive, "--retries=1", ...args);
}

function restic(place: S3Place, bucket: string, ...args: string[]): Promise<string> {
  return run(place, "restic", "--no-cache", "-r", `s3:${place.endpoint}/${bucket}/backup`, ...args);
}

async function usePrograms(t: Deno.TestContext, team: Team): Promise<void> {
  const { keys: { anna, bob, cem }, source, entrances } = team;
  await t.step("anna logs in with her key, and syncs", async () => {
    await skyring(anna, "login", anna.endpoint, `--token=${anna.secret}`);
    await skyring(anna, "sync", "--once", source, "shared/project");
    await skyring(anna, "upload", join(source, "big"), "anna/private");
    assert.doesNotMatch(await skyring(anna, "ls"), /bob|cem/);
    await assert.rejects(skyring(anna, "sync", "--once", `${source}-2`, "bob"), /no access there/);
  });
  await t.step("bob uses the drive, and anna gets his changes", async () => {
    assert.equal(await rclone(bob, "lsf", ":webdav:"), "bob/\nshared/\n");
    await rclone(
      bob,
      "check",
      "--download",
      "--exclude=.skyring-sync",
      source,
      ":webdav:shared/project",
    );
    await rclone(bob, "copy", source, ":webdav:bob/copy");
    await rclone(bob, "moveto", ":webdav:shared/project/big", ":webdav:shared/project/large");
    await rclone(bob, "deletefile", ":webdav:shared/project/empty");
    await assert.rejects(rclone(bob, "lsf", ":webdav:anna"), /403/);
    await skyring(anna, "sync", "--once", source, "shared/project");
    assert.equal(await run(anna, "ls", source), "large\nsub folder\n");
    assert.match(await skyring(anna, "trash"), / by bob .*project\/empty/);
  });
  await t.step("cem backs up with restic, and an append-only key", async () => {
    const grants = [
      { prefix: "cem", actions: ["list", "read", "create"] },
      { prefix: "cem/backup/locks/", actions: ["delete"] },
    ];
    const made = await team.admin("POST /api/users/cem/keys", {
      body: { label: "restic", grants },
    });
    const appending = { ...cem, id: made.json.id, secret: made.json.secret };
    await restic(appending, "cem", "init");
    for (let run = 0; run < 2; run++) await restic(appending, "cem", "backup", source);
    await restic(appending, "cem", "forget", "--keep-last=1").catch(() => "it cannot delete");
    assert.equal(JSON.parse(await restic(appending, "cem", "snapshots", "--json")).length, 2);
    await restic(appending, "cem", "check", "--read-data");
    await assert.rejects(restic(cem, "bob", "init"), /denied|allow/i);
  });
  await t.step("every entrance gives a file to its owner alone", async () => {
    const bytes = await Deno.readFile(join(source, "large"));
    const { cid } = (await as(bob, bob.endpoint)("PUT /api/files/bob/note", { body: "his" })).json;
    for (const url of entrances) {
      const client = new SkyringClient(url, { token: anna.secret });
      assert.deepEqual(
        await (await client.files.get("anna/private", { verify: true })).bytes(),
        bytes,
      );
      const statuses = [];
      for (const request of ["GET /api/files/bob/note", `GET /ipfs/${cid}`, "POST /api/logins"]) {
        statuses.push((await as(anna, url)(request)).status);
      }
      assert.deepEqual(statuses, [403, 404, 403], url);
    }
  });
}

/** Anna takes an invitation at one node, and logs in through the gateway. */
async function annaInBrowser(browser: Browser, { admin, entrances }: Team): Promise<Page> {
  const [, node = "", , gateway = ""] = entrances.map((url) =>
    url.replace("127.0.0.1", "pool.test")
  );
  const page = awaitVisits(await browser.newPage());
  page.setDefaultTimeout(60_000);
  await page.goto(node + (await admin("POST /api/users/anna/invitation")).json.url);
  for (const field of await page.locator("input[type=password]").all()) await field.fill(password);
  await page.keyboard.press("Enter");
  await page.locator("a[href='/ui/shared']").first().click();
  await page.getByRole("link", { name: /^shared/ }).waitFor();
  await page.context().clearCookies();
  await page.goto(gateway);
  await shoot(page, "people-login");
  await page.getByLabel("Name").fill("anna");
  await page.getByLabel("Password").fill(password);
  await page.keyboard.press("Enter");
  await page.locator("a[href='/ui/shared']").first().click();
  await page.getByRole("link", { name: /^shared/ }).waitFor();
  await shoot(page, "people-files");
  // The list says who changed the shared folder. It must lead to no folder of theirs.
  const links = await page.getByRole("link").allInnerTexts();
  assert.doesNotMatch(links.join("\n"), /\bbob\b|\bcem\b|Nodes/);
  return page;
}

async function dropSeeder({ pool, admin }: Team): Promise<void> {
  await admin("POST /api/users", { body: { name: "sam", maySeed: true } });
  const { json: key } = await admin("POST /api/users/sam/keys", { body: { label: "tab" } });
  const privateKey = await generateKeyPair("Ed25519");
  const body = { peer: peerIdFromPrivateKey(privateKey).toString() };
  const { json } = await as(key, pool.node(0).url)("POST /api/tab/ticket", { body });
  const ticket = () => decodeTicket(json.ticket) ?? assert.fail();
  const connect = (at: number) =>
    connectTab({ group: json.group, address: json.nodes[at].addresses[0], ticket, privateKey });
  const tab = await connect(1);
  try {
    await admin("DELETE /api/users/sam?folder=trash");
    await until("the end of the connection", () => tab.connection.status !== "open");
  } finally {
    await tab.stop();
  }
  await assert.rejects(connect(2), /expired_ticket/);
}

async function removeAnna(t: Deno.TestContext, team: Team, browser: Browser): Promise<void> {
  const { pool, entrances, admin, keys: { anna, bob } } = team;
  let page: Page | undefined;
  await t.step("anna logs in with a browser", async () => {
    page = await annaInBrowser(browser, team);
  });
  await t.step("a logout at one entrance holds at all, for a user and for the token", async () => {
    for (const [at, body] of [{ name: "bob", password }, { token: testToken }].entries()) {
      const { headers } = await asking(entrances[at] ?? "")("POST /login", { body });
      const cookie = headers.getSetCookie().map((one) => one.split(";")[0]).join("; ");
      const visit = (url = "") => asking(url, { cookie, "sec-fetch-site": "same-origin" });
      const statuses = (request: string) =>
        Promise.all(entrances.map(async (url) => (await visit(url)(request)).status));
      assert.deepEqual(await statuses("GET /api/me"), [200, 200, 200, 200, 200]);
      assert.equal((await visit(entrances[3])("POST /logout")).status, 303);
      assert.deepEqual(await statuses("GET /api/me"), [401, 401, 401, 401, 401]);
      if (body.token) {
        assert.deepEqual(await statuses("POST /api/logins"), [401, 401, 401, 401, 401]);
      }
    }
  });
  await t.step(
    "the tab of a removed seeder is dropped, and its ticket is void",
    () => dropSeeder(team),
  );
  const ask = as(anna, anna.endpoint);
  const expires = Date.now() + 3_600_000;
  const { json: shared } = await ask("POST /api/links", {
    body: { names: ["anna/private"], expires },
  });
  const { json: inbox } = await ask("POST /api/links", {
    body: { kind: "upload", names: ["anna/inbox/"], expires, bytesMax: 1_000_000 },
  });
  await t.step("an outsider uploads", async () => {
    const sent = await asking(bob.endpoint)(`PUT ${inbox.url}hello.txt`, { body: "hello" });
    assert.equal(sent.status, 201, sent.text);
    assert.equal((await ask("GET /api/files/anna/inbox/hello.txt")).text, "hello");
  });
  await t.step(
    "after her removal nothing of hers opens anything, also at a node that was off",
    async () => {
      const login = await asking(entrances[4] ?? "")("POST /login", {
        body: { name: "anna", password },
      });
      const cookie = login.headers.getSetCookie().map((one) => one.split(";")[0]).join("; ");
      const statuses = async (url: string) => [
        (await as(anna, url)("GET /api/files/anna/inbox/hello.txt")).status,
        (await asking(url, { cookie, "sec-fetch-site": "same-origin" })("GET /api/me")).status,
        (await asking(url)(`HEAD ${shared.url}`)).status,
        (await asking(url)(`PUT ${inbox.url}again.txt`, { body: "again" })).status,
      ];
      for (const url of entrances) assert.deepEqual(await statuses(url), [200, 200, 200, 201], url);
      await pool.node(2).kill();
      assert.equal((await admin("DELETE /api/users/anna?folder=keep&heir=bob")).status, 204);
      const allClosed = (url: string) =>
        until(`the refusals of ${url}`, async () => {
          const got = await statuses(url).catch(() => [503]);
          assert.ok(got.every((status) => status >= 400), `${url}: ${got}`);
          return got.every((status) => status < 500);
        });
      for (const url of entrances.filter((url) => url !== pool.node(2).url)) await allClosed(url);
      pool.node(2).spawn();
      await allClosed(pool.node(2).url);
      await assert.rejects(skyring(anna, "ls"), /key|token/);
      await assert.rejects(rclone(anna, "lsf", ":webdav:"), /401/);
      await assert.rejects(restic(anna, "anna", "init"), /Access Denied/);
      assert.equal(await rclone(bob, "cat", ":webdav:anna/inbox/hello.txt"), "hello");
      await page?.reload();
      await page?.getByLabel("Password").waitFor();
    },
  );
}

Deno.test({
  ...needing(["restic", "rclone", "chromium"], "a team works, and a removed person opens nothing"),
  fn: (t) =>
    NodePool.with(
      { nodes: 3, flags: ["--allow-host=pool.test"] },
      (pool) =>
        withGateway(pool, (gateway) =>
          withEdge(pool, async (edge) => {
            const team = await teamOn(pool, [gateway.url, edge]);
            await usePrograms(t, team);
            const flags = ["--host-resolver-rules=MAP pool.test 127.0.0.1"];
            await withBrowser((browser) => removeAnna(t, team, browser), flags);
          }), ["--allow-host=pool.test"]),
    ),
});
