// The browser's sync of offline files, with a store in memory, against the real file engine.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { canSeed } from "../../server/api/app/tab_bundle.ts";
import { streamOf } from "../../shared/peer/byte_stream.ts";
import { connect } from "../../web/client/connection.ts";
import { downloadMissing } from "../../web/offline/download.ts";
import { fileResponse, fileUrl } from "../../web/offline/file_response.ts";
import { refreshRecords } from "../../web/offline/listing.ts";
import { checkSession } from "../../web/offline/session.ts";
import { type KeyValues, memoryValues } from "../../web/tab/key_values.ts";
import { OfflineStore } from "../../web/tab/offline_store.ts";
import { move, put } from "./past_steps.ts";
import { type Ask, withTeam } from "./team.ts";

interface Browser {
  readonly admin: Ask;
  readonly values: KeyValues;
  readonly store: OfflineStore;
  /** Runs one pass, and returns how many leaves it fetched. `fault` can replace responses. */
  sync(fault?: (path: string) => Response | false): Promise<number>;
  contents(): Promise<Record<string, string>>;
}

const leafPath = "/api/blocks/bafk";
const status = (status: number) =>
  new Response("", { status, headers: { "skyring-version": "1" } });
const large = () => randomBytes(4 * 256 * 1_024).toString("hex");

/** Anna, who may read team/a/, keeps these names. */
function withBrowser(names: string[], use: (browser: Browser) => Promise<void>): Promise<void> {
  return withTeam(async ({ add, admin, endpoint }) => {
    const anna = await add("anna", { grants: [{ folder: "team/a/", access: "read" }] });
    const values = memoryValues();
    const store = new OfflineStore(values);
    const owner = (await anna("GET /api/me")).json.id;
    await store.change(() => ({}), { owner, secret: "s", marks: names.map((name) => ({ name })) });
    const [realFetch, headers] = [fetch, { authorization: `Bearer ${anna.key.secret}` }];
    const ports = { store, node: connect([endpoint], { patienceMs: 0 }) };
    const sync: Browser["sync"] = async (fault) => {
      let leaves = 0;
      globalThis.fetch = async (target, init) => {
        const url = new URL(String(target), endpoint);
        if (url.pathname.startsWith(leafPath)) leaves++;
        return fault?.(url.pathname) || await realFetch(url, { ...init, headers });
      };
      try {
        await checkSession(store);
        await refreshRecords(ports, await store.state() ?? assert.fail());
        await downloadMissing(ports, () => {});
        return leaves;
      } finally {
        globalThis.fetch = realFetch;
      }
    };
    const contents = async () => {
      const texts: Record<string, string> = {};
      for (const { name, stored } of await store.files()) {
        if (stored) texts[name] = await new Response(streamOf(store.read(stored))).text();
      }
      return texts;
    };
    await use({ admin, values, store, sync, contents });
  });
}

Deno.test("offline files follow renames without a download, and go with their permission", () =>
  withBrowser(["team/a/", "anna/in/x"], async ({ admin, sync, contents, values }) => {
    await put(admin, { "team/a/1": "one", "team/a/2": "two", "anna/in/x": "x", "anna/in/xx": "-" });
    assert.equal(await sync(), 3);
    await move(admin, "team/a/", "team/b/");
    assert.equal(await sync(), 0);
    await admin("POST /api/moves", { body: { from: "anna/in/x", to: "anna/in/y" } });
    await admin("DELETE /api/files/team/b/2");
    assert.equal(await sync(), 0);
    await move(admin, "anna/in/", "anna/out/");
    assert.equal(await sync(), 0);
    assert.deepEqual(await contents(), { "team/b/1": "one", "anna/out/y": "x" });
    await admin("PUT /api/rights", { body: { folder: "team/b/", user: "anna", access: "none" } });
    await sync();
    assert.deepEqual(await contents(), { "anna/out/y": "x" });
    assert.equal((await values.startingWith("block ")).length, 1);
  }));

Deno.test("neither a 503, a proxy's 401 nor an incomplete listing removes an offline file", () =>
  withBrowser(["anna/"], async ({ admin, sync, contents, store }) => {
    await put(admin, { "anna/1": "one" });
    await sync();
    await store.change(() => ({ cursor: undefined }));
    for (const failing of ["/api/me", "/api/changes", "/ui/files/location", "/api/files"]) {
      await assert.rejects(sync((path) => path === failing && status(503)));
    }
    await assert.rejects(sync(() => new Response("", { status: 401 })), /not reachable/);
    const stale = Response.json({ items: [] }, { headers: { "skyring-stale": "1" } });
    await sync((path) => path === "/api/files" && stale);
    assert.deepEqual(await contents(), { "anna/1": "one" });
    assert.equal((await store.state())?.cursor, undefined);
  }));

Deno.test("an interrupted update keeps the old offline version, and then resumes", () =>
  withBrowser(["anna/"], async ({ admin, sync, contents, values }) => {
    const [old, next] = [{ "anna/1": large() }, { "anna/1": large() }];
    await put(admin, old);
    const leaves = await sync();
    await put(admin, next);
    let requests = 0;
    const corrupt = (path: string) => path.startsWith(leafPath) && requests++ > 0 && status(200);
    await assert.rejects(sync(corrupt), /corrupt data/);
    assert.deepEqual(await contents(), old);
    assert.equal(await sync(), leaves - 1);
    assert.deepEqual(await contents(), next);
    assert.equal((await values.startingWith("block ")).length, leaves + 1);
  }));

Deno.test("a damaged offline block is never served, and is fetched again even after a 404", () =>
  withBrowser(["anna/"], async ({ admin, sync, contents, values, store }) => {
    const files = { "anna/1": large() };
    await put(admin, files);
    await sync();
    const url = `http://node${fileUrl((await store.files())[0], await store.state())}`;
    const statusOf = async (url: string) => (await fileResponse(new Request(url), store)).status;
    assert.deepEqual([await statusOf(url), await statusOf(`${url}wrong`)], [200, 404]);
    const leaf = (await values.keys()).find((key) => key.startsWith("block bafk")) ?? "";
    await values.setMany([[leaf, new Uint8Array(1)]]);
    await assert.rejects(contents(), /lost part of it/);
    assert.equal(await statusOf(url), 404);
    let requests = 0;
    await sync((path) => path.startsWith(leafPath) && requests++ === 0 && status(404));
    assert.deepEqual(await contents(), files);
  }));

Deno.test("the end of a session removes offline files, and a login restores them", () =>
  withBrowser(["anna/"], async ({ admin, values, sync, store }) => {
    await put(admin, { "anna/1": "one" });
    await sync();
    const request = new Request(
      `http://node${fileUrl((await store.files())[0], await store.state())}`,
    );
    await assert.rejects(sync(() => status(401)), /session has ended/);
    assert.equal((await fileResponse(request, store)).status, 404);
    assert.deepEqual(await values.keys(), ["state"]);
    assert.equal(await sync(), 1);
    assert.equal(await (await fileResponse(request, store)).text(), "one");
  }));

Deno.test({
  name: "a member who may not seed gets the scripts for files, and a stranger gets none",
  ignore: !canSeed(),
  fn: () =>
    withTeam(async ({ add, endpoint }) => {
      const { key } = await add("anna", {});
      const statuses = (headers: HeadersInit) =>
        Promise.all(["decrypt", "offline", "tab-peer"].map(async (name) => {
          const response = await fetch(`${endpoint}/static/${name}.js?v=${"0".repeat(16)}`, {
            headers,
          });
          await response.body?.cancel();
          return response.status;
        }));
      assert.deepEqual(await statuses({ authorization: `Bearer ${key.secret}` }), [200, 200, 403]);
      assert.deepEqual(await statuses({}), [401, 401, 401]);
    }),
});
