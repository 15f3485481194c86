import assert from "node:assert/strict";
import { join } from "node:path";
import type { Login } from "../../../../../../server/command/login_file.ts";
import {
  answeringFirst,
  chooseNode,
  waitForNode,
  withAdvice,
} from "../../../../../../server/apps/cli/base/node_choice.ts";
import { failureOf } from "../../../../../../server/command/cli_failure.ts";
import { SkyringError } from "../../../../../../shared/base/errors.ts";
import { lockFolder } from "../../../../../../server/platform/disk/folder_lock.ts";
import { writeSecret } from "../../../../../../server/platform/disk/secret_file.ts";
import { tempFolder } from "../../../../../temp_folder.ts";

/** Makes a folder look like that of a running node. */
async function holdIn(dataRoot: string, folder: string, http: string | null) {
  const lock = await lockFolder(join(dataRoot, folder));
  await lock.publish({
    pid: Deno.pid,
    bootId: "b",
    name: "n",
    group: "g",
    id: "",
    http,
    p2p: [],
    line: null,
    startedAt: 0,
  });
  await writeSecret(join(dataRoot, folder), "token", `token of ${folder}`);
  return lock;
}

Deno.test("chooseNode() prefers what was asked for, then a gateway, then a node, with its token", async () => {
  await using temp = await tempFolder();
  const dataRoot = temp.path;
  const hold = (folder: string, http: string | null) => holdIn(dataRoot, folder, http);
  const choose = (node?: string, environment?: Record<string, string>, login?: Login) =>
    chooseNode({
      node,
      token: undefined,
      environment: (name) => environment?.[name],
      dataRoot,
      login,
      places: { userFolder: dataRoot, tildeFolder: () => dataRoot, exists: () => false },
    });
  const tokens = async (...args: Parameters<typeof choose>) =>
    Object.values((await choose(...args)).tokens);
  const { advice, ...none } = await choose();
  assert.deepEqual(none, {
    urls: ["http://127.0.0.1:8080"],
    tokens: { "http://127.0.0.1:8080": undefined },
  });
  assert.ok(advice?.startsWith(`no node is running under ${dataRoot}; start one with`), advice);
  const named = await choose("127.0.0.1:9");
  assert.equal(named.advice, undefined, "who names a node is told about that one");
  const node = await hold("7000", "http://127.0.0.1:7000");
  assert.equal((await choose()).urls[0], "http://127.0.0.1:7000");
  const gateway = await hold("gateway/8000", "http://127.0.0.1:8000");
  const through = {
    urls: ["http://127.0.0.1:8000"],
    tokens: { "http://127.0.0.1:8000": "token of gateway/8000" },
  };
  assert.deepEqual(await choose(), through);
  const asked = {
    urls: ["http://127.0.0.1:7000"],
    tokens: { "http://127.0.0.1:7000": "token of 7000" },
  };
  assert.deepEqual(await choose("127.0.0.1:7000"), asked);
  assert.deepEqual(await choose(undefined, { SKYRING_NODE: "http://127.0.0.1:7000" }), asked);
  assert.deepEqual(await tokens("localhost:7000"), ["token of 7000"], "another name of it");
  assert.deepEqual(await tokens("10.0.0.1:7000"), [undefined], "another machine's port");
  await gateway.release();
  assert.deepEqual(await choose(), asked);
  assert.deepEqual(await choose("7000"), asked, "named by its data folder");
  assert.deepEqual(await choose(join(dataRoot, "7000")), asked);
  assert.deepEqual(await choose("~/7000"), asked);
  assert.deepEqual(await choose(undefined, { SKYRING_NODE: "", SKYRING_TOKEN: "" }), asked);
  assert.deepEqual(await tokens(undefined, { SKYRING_TOKEN: "typed\r\n" }), ["typed"]);
  assert.deepEqual(
    await tokens("localhost:7000,b:1"),
    ["token of 7000", undefined],
    "one is another machine",
  );
  const login = {
    urls: ["http://a:1", "http://b:1"],
    tokens: { "http://a:1": "a", "http://b:1": "stored" },
  };
  const { advice: _, ...loggedIn } = await choose(undefined, {}, login);
  assert.deepEqual(loggedIn, { ...login, login }, "a login wins over a node on this machine");
  assert.deepEqual(await tokens("b:1", {}, login), ["stored"]);
  assert.deepEqual(await tokens("b:1,c:1", {}, login), ["stored", undefined], "c is not saved");
  assert.deepEqual(await choose("7000", {}, login), asked);
  const member = { urls: asked.urls, tokens: { "http://127.0.0.1:7000": "key" } };
  assert.deepEqual(await tokens(undefined, {}, member), ["key"], "also on a node's own machine");
  assert.deepEqual(await tokens("127.0.0.1:7000", {}, member), ["key"]);
  assert.deepEqual(await tokens("7000", {}, member), ["token of 7000"], "but not for its folder");
  const starting = await hold("7002", null);
  await assert.rejects(choose("7002"), /the node in 7002 is still starting/);
  const warnings: string[] = [];
  const waiting = {
    warn: (line: string) => warnings.push(line),
    signal: AbortSignal.timeout(60_000),
  };
  const found = await waitForNode(() => choose(warnings[0] ? "there:1" : "./none"), waiting);
  assert.deepEqual(found.urls, ["http://there:1"]);
  assert.match(warnings.join(), /^Cannot reach node: no node is running in .*Waiting for it$/);
  await assert.rejects(waitForNode(() => choose("ftp://x"), waiting), /expected http/);
  await starting.release();
  await node.release();
});

Deno.test("answeringFirst() passes over an address that is silent", async () => {
  using silent = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const options = { hostname: "127.0.0.1", port: 0, onListen: () => undefined };
  await using server = Deno.serve(options, () => Response.json({ ok: true }));
  const urls = [silent, server].map(({ addr }) => `http://127.0.0.1:${addr.port}`);
  assert.deepEqual(await answeringFirst(urls, new AbortController().signal), urls.toReversed());
});

Deno.test("a stranger on a stopped node's port gets no token, and the error says so", async () => {
  await using temp = await tempFolder();
  const [dataRoot, url] = [temp.path, "http://127.0.0.1:8080"];
  await (await holdIn(dataRoot, "node-1", url)).release();
  const choice = await chooseNode({
    node: undefined,
    token: undefined,
    environment: () => undefined,
    dataRoot,
    login: undefined,
    places: { userFolder: dataRoot, tildeFolder: () => dataRoot, exists: () => false },
  });
  assert.deepEqual(choice.tokens, { [url]: undefined });
  const denied = new SkyringError("unauthorized", "Access denied", { data: { status: 401 } });
  const { exitCode, message } = failureOf(withAdvice(denied, choice));
  assert.equal(exitCode, 5);
  assert.match(message, /8080, which is not a node of this home: no node is running under/);
  assert.equal(withAdvice(denied, { ...choice, login: choice }), denied);
  const silence = new SkyringError("unreachable", "Cannot connect");
  assert.match(
    failureOf(withAdvice(silence, choice)).message,
    /^Cannot reach .*no node is running/,
  );
});
