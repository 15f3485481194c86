// The first start of a checkout: the node serves while its launcher builds.

import assert from "node:assert/strict";
import { existsSync, readdirSync } from "node:fs";
import { basename, join } from "node:path";
import { builtPathOf } from "../../server/platform/program/built_node.ts";
import { fetchWithToken } from "../http/token_fetch.ts";
import { tempFolder } from "../temp_folder.ts";
import { freePort } from "./free_port.ts";
import { copySources, type RunningTask, startTask, type TaskOptions } from "./fresh_checkout.ts";
import { checkout as root } from "./node_child.ts";
import { until } from "./until.ts";

/** Without a network, the test uses this machine's cache, and still detects overlapping builds. */
const isOnline = Deno.networkInterfaces().some(({ name }) => name !== "lo");
const cache = isOnline ? "an empty cache" : "a filled cache";
/** Without this capability, root also respects file modes. */
const withoutOverride = ["setpriv", "--bounding-set=-dac_override", "--inh-caps=-dac_override"];
const missingNotice = /The browser scripts could not be built/;

type TaskNode = RunningTask & { readonly url: string };

Deno.test(`nodes that start together with ${cache} build each script once`, async () => {
  await using folder = await tempFolder();
  const checkout = copySources({ from: root, to: join(folder.path, "checkout") });
  const options = { checkout, env: { ...isOnline && { DENO_DIR: join(folder.path, "cache") } } };
  await using stack = new AsyncDisposableStack();
  using lock = await lockBuilds(checkout);
  const builds = stack.use(recordBuilds(checkout));
  const nodes = [1, 2, 3].map(() => stack.use(startNode(options)));
  for (const node of nodes) await untilServing(node);

  const [first = assert.fail()] = nodes;
  const early = await getPage(first, "/?token=unused-code");
  assert.deepEqual([early.status, early.headers.get("refresh")], [503, "1"]);
  assert.match(early.text, /browser scripts are being built/);
  const stopped = nodes.pop();
  await stopped?.[Symbol.asyncDispose]();
  assert.equal((await stopped?.ended)?.code, 0, "a node stops while its build is waiting");
  const script = getPage(first, "/static/dashboard.js");
  await lock.unlock();
  const { status: scriptStatus, text: code } = await script;
  assert.equal(scriptStatus, 200);
  for (const node of nodes) await assertHasScripts(node);
  assert.equal(code, (await getPage(first, "/static/dashboard.js")).text);

  const client = builtPathOf(checkout, "cli");
  await until("the client's build", () => existsSync(client), { withinMs: 400_000 });
  await stack.disposeAsync();
  assert.equal(builds.folders.size, 3);
  const names = readdirSync(join(checkout, "built")).sort().join(" ");
  assert.match(names, /^browser-\w+\.json cli-\w+ lock node-\w+$/);
  for (const node of nodes) assert.doesNotMatch(node.output(), /Cannot build/);

  const servers = builtPathOf(checkout, "node");
  const marked = ["skyring_main.js", "main.js", "engine/names/index/index_worker.js"];
  for (const name of marked) await markScript(join(servers, name), `built ${name}`);
  // A newer build deletes these scripts while a node runs, and its threads then use their sources.
  await Deno.remove(join(servers, "platform/disk/database_worker.js"));
  // Beside a stopped pool, a new folder needs a group of its own.
  const alone = { SKYRING_NAME: "alone", SKYRING_GROUP: "alone" };
  await using node = startNode({ checkout, env: { ...options.env, ...alone } });
  await untilServing(node);
  for (const name of marked) await until(name, () => node.output().includes(`built ${name}\n`));

  // A service outlasts this build, so it must start from the sources.
  const install = ["server/skyring_main.ts", "service", "install", "--print", "--port=8080"];
  const unit = await new Deno.Command(Deno.execPath(), {
    args: ["run", "-qA", ...install],
    cwd: checkout,
    env: options.env,
    stderr: "inherit",
  }).output();
  assert.match(new TextDecoder().decode(unit.stdout), /server.skyring_main\.ts/);

  // The built client finds the checkout's data, and runs only while it matches the sources.
  await markScript(client, "built");
  const status = async () => {
    await using task = startTask(["cli", "nodes"], options);
    assert.equal((await task.ended).code, 0, task.output());
    return task.output();
  };
  assert.match(await status(), /^built$/m);
  await Deno.writeTextFile(join(checkout, "shared/base/version.ts"), "\n", { append: true });
  assert.doesNotMatch(await status(), /^built$/m);
});

Deno.test("a node serves even if its scripts are not built", async (test) => {
  await using folder = await tempFolder();
  const checkout = copySources({ from: root, to: join(folder.path, "checkout") });
  const options = { checkout, env: { SKYRING_HOME: folder.path } };
  const built = join(checkout, "built");

  await test.step("in a read-only checkout", async () => {
    await using stack = new AsyncDisposableStack();
    changeModes(checkout, "a-w");
    stack.defer(() => changeModes(checkout, "u+w"));
    const wrapper = Deno.uid() === 0 ? withoutOverride : [];
    const node = stack.use(startNode({ ...options, wrapper }));
    await assertLacksScripts(node, /Permission denied/);
    assert.ok(!existsSync(built));
  });

  await test.step("after a build that was killed", async () => {
    await Deno.mkdir(built);
    using builds = recordBuilds(checkout);
    await using killed = startNode(options);
    await builds.started;
    await killed.kill();
    await using node = startNode(options);
    await assertHasScripts(node);
    const [abandoned = ""] = builds.folders;
    await until("the cleanup", () => !existsSync(join(built, abandoned)));
  });

  await test.step("if the build fails, although earlier scripts exist", async () => {
    const earlier = builtPathOf(checkout, "browser");
    await Deno.writeTextFile(join(checkout, "web/tab/page.ts"), 'import "./missing.ts";');
    await using node = startNode(options);
    await assertLacksScripts(node, /missing\.ts/);
    assert.ok(existsSync(earlier));
  });
});

/** Makes a script print this line when it runs. */
async function markScript(path: string, line: string): Promise<void> {
  await Deno.writeTextFile(path, `console.log("${line}");\n${await Deno.readTextFile(path)}`);
}

function startNode(options: TaskOptions): TaskNode {
  const port = freePort();
  const task = startTask(["node", `--port=${port}`, "--p2p-port=0", "--no-mdns"], options);
  return { ...task, url: `http://127.0.0.1:${port}` };
}

async function untilServing(node: TaskNode): Promise<void> {
  const isReady = async () => (await getPage(node, "/ready")).status === 200;
  await until("the node", isReady, { withinMs: 400_000, detail: node.output });
}

async function getPage({ url }: TaskNode, path: string) {
  const response = await fetchWithToken(url + path, { headers: { accept: "text/html" } });
  return { status: response.status, headers: response.headers, text: await response.text() };
}

/** The first page that is not the one shown during the build. */
async function firstDashboard(node: TaskNode): Promise<string> {
  await untilServing(node);
  return await until("the dashboard", async () => {
    const { status, text } = await getPage(node, "/");
    return status !== 503 && text;
  });
}

async function assertHasScripts(node: TaskNode): Promise<void> {
  const page = await firstDashboard(node);
  assert.doesNotMatch(page, missingNotice);
  assert.match(page, /data-offline-script="\/static\/offline\.js\?v=/);
  for (const path of ["/ui/tab", "/static/tab.js", "/ui/login.js", "/ui/offline/worker.js"]) {
    assert.equal((await getPage(node, path)).status, 200, path);
  }
}

async function assertLacksScripts(node: TaskNode, reason: RegExp): Promise<void> {
  assert.match(await firstDashboard(node), missingNotice);
  const files = (await getPage(node, "/ui/files")).text.replace(/<noscript>[^]*?<\/noscript>/g, "");
  assert.match(files, /enctype="multipart\/form-data"/, "the form that uploads without scripts");
  assert.doesNotMatch(files, /dashboard\.js/);
  assert.equal((await getPage(node, "/static/tab.js")).status, 404);
  await until("the reason", () => /Cannot build the browser scripts/.test(node.output()));
  assert.match(node.output(), reason);
  const stored = await fetchWithToken(`${node.url}/api/files/a`, { method: "PUT", body: "a" });
  assert.ok(stored.ok, await stored.text());
}

function changeModes(folder: string, mode: string): void {
  assert.ok(new Deno.Command("chmod", { args: ["-R", mode, folder] }).outputSync().success);
}

/** Keeps every build waiting until the file is unlocked. */
async function lockBuilds(checkout: string): Promise<Deno.FsFile> {
  await Deno.mkdir(join(checkout, "built"));
  const lock = await Deno.open(join(checkout, "built/lock"), { create: true, write: true });
  await lock.lock(true);
  return lock;
}

/** Collects the names of the temporary folders, of which each build creates one. */
function recordBuilds(checkout: string) {
  const watcher = Deno.watchFs(join(checkout, "built"), { recursive: false });
  const folders = new Set<string>();
  const started = Promise.withResolvers<void>();
  void (async () => {
    for await (const { kind, paths } of watcher) {
      const name = basename(paths[0] ?? "");
      if (kind !== "create" || !name.startsWith("new-")) continue;
      folders.add(name);
      started.resolve();
    }
  })();
  return { folders, started: started.promise, [Symbol.dispose]: () => watcher.close() };
}
