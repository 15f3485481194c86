// The command `skyring node` on a machine with several disks, a proxy setting and no terminal.

import assert from "node:assert/strict";
import { join } from "node:path";
import { namesIn } from "../../server/platform/disk/durable_file.ts";
import { runSkyring, skyringCommand } from "./built_command.ts";
import { freeBasePort, freePort } from "./free_port.ts";
import { until } from "./until.ts";
import { holderOf, lockFolder } from "../../server/platform/disk/folder_lock.ts";
import { fetchWithToken, testToken } from "../http/token_fetch.ts";
import { stamped } from "../http/html_forms.ts";

/** A user whose `http_proxy` leads nowhere. */
function userIn(home: string) {
  const env = { http_proxy: `http://127.0.0.1:${freePort()}` };
  const children: { child: Deno.ChildProcess; ended: Promise<number> }[] = [];
  let output = "";
  const start = (...args: string[]) => {
    const child = skyringCommand(args, { home, env }).spawn();
    const reading = [child.stdout, child.stderr].map(async (stream) => {
      for await (const part of stream.pipeThrough(new TextDecoderStream())) output += part;
    });
    children.push({
      child,
      ended: Promise.all(reading).then(async () => (await child.status).code),
    });
    return child;
  };
  const run = async (...args: string[]) => {
    const { code, out, err } = await runSkyring(args, { home, env });
    assert.equal(code, 0, err);
    return out;
  };
  /** Repeats a command until it succeeds, and `isExpected` accepts its output. */
  const untilPrints = (args: readonly string[], isExpected: (out: string) => boolean) => {
    let last = "";
    return until(`the expected output of ${args[0]}`, async () => {
      const { code, out, err } = await runSkyring(args, { home, env });
      last = out + err;
      return code === 0 && isExpected(out);
    }, { everyMs: 2_000, detail: () => last + output });
  };
  const stopAll = () =>
    Promise.all(children.splice(0).map(({ child, ended }) => (child.kill("SIGTERM"), ended)));
  const seen = (text: string) => until(text, () => output.includes(text), { detail: () => output });
  const members = (count: number) =>
    untilPrints(
      ["nodes", "--json"],
      (out) => JSON.parse(out).items.filter(({ state }) => state === "alive").length === count,
    );
  return { start, run, untilPrints, stopAll, seen, members };
}

Deno.test("one command runs a node for each disk, also for a new one and a late one", async () => {
  const home = await Deno.makeTempDir();
  const { start, run, untilPrints, stopAll, seen, members } = userIn(home);
  const base = freeBasePort(3);
  const ports = [`--port=${base}`, `--p2p-port=${base + 3}`];
  const flags = ["node", "--no-mdns", "--host=0.0.0.0", "--stay-down", ...ports];
  try {
    for (const name of ["a/lost+found", "large"]) {
      await Deno.mkdir(join(home, name), { recursive: true });
    }
    await Deno.symlink(join(home, "large"), join(home, "a/blocks"));
    const first = start(...flags, "--data=a", "--data=b");
    await members(2);
    first.kill("SIGHUP");
    await Deno.writeFile(join(home, "file"), crypto.getRandomValues(new Uint8Array(60_000)));
    await run("push", "file");
    assert.notDeepEqual(namesIn(join(home, "large/segments")), []);
    assert.deepEqual(await stopAll(), [0]);

    await Deno.rename(join(home, "b"), join(home, "unmounted"));
    await Deno.mkdir(join(home, "b"));
    // The new disk comes first, so the two other nodes remember wrong ports of each other.
    start(...flags, "--data=c", "--data=a", "--data=b", "--name=attic");
    await seen("/b cannot start");
    await seen(join(home, "c"));
    assert.deepEqual(namesIn(join(home, "b")), []);
    await Deno.rename(join(home, "unmounted"), join(home, "b"));
    await members(3);
    const { items } = JSON.parse(await run("nodes", "--json"));
    const each = (field: string) => items.map((item: Record<string, string>) => item[field]).sort();
    assert.deepEqual(each("name"), ["attic", "attic-2", "attic-3"]);
    assert.equal(new Set(each("zone")).size, 1);
    const port = freePort();
    start(
      "gateway",
      `--port=${port}`,
      `--line-port=${freePort()}`,
      `--nodes=127.0.0.1:${base}`,
      "--token-file=c/token",
    );
    const list = ["ls", `--node=127.0.0.1:${port}`];
    await untilPrints(list, (out) => out.includes("file"));
    const token = (await run("token", "--new", `--node=${join(home, "c")}`)).trim();
    await untilPrints([...list, `--token=${token}`], (out) => out.includes("file"));
    await run("kill", "--force", "attic-3");
    await seen("failure drill: restart this container");
    await run("stop", "attic");
    await seen("this node was stopped");
  } finally {
    await stopAll();
    await Deno.remove(home, { recursive: true });
  }
});

Deno.test("new folders of a home form one pool, unless one has another token", async () => {
  const home = await Deno.makeTempDir();
  const { start, run, stopAll, seen, members } = userIn(home);
  const startNode = (...flags: string[]) => start("node", "--port=0", "--p2p-port=0", ...flags);
  try {
    // Neither launcher can know the other's folder when it chooses its node's permissions.
    for (const folder of ["a", "b"]) startNode(`--data=${folder}`);
    await members(2);
    await seen(`joins the running pool of ${home}`);
    startNode("--data=c", "--token=the-token-of-another-pool");
    await seen(`new, and separate from the running pool of ${home}`);
    await until("a pool of one", async () => (await holderOf(join(home, "c")))?.id || undefined);
    const secretIn = (folder: string) => Deno.readTextFileSync(join(home, folder, "secret"));
    assert.equal(secretIn("a"), secretIn("b"));
    assert.notEqual(secretIn("a"), secretIn("c"));
    await Deno.writeTextFile(join(home, "file"), "content");
    await run("upload", "file", `--node=${join(home, "b")}`);
    await stopAll();

    const { code, err } = await runSkyring(["node", "--port=0", "--p2p-port=0", "--data=new"], {
      home,
    });
    assert.equal(code, 2, err);
    assert.match(err, /as a disk, run: .* --data=\S+\/new\n.*separate pool, add: --group NAME/s);
  } finally {
    await stopAll();
    await Deno.remove(home, { recursive: true });
  }
});

Deno.test("a killed node returns to its own folder, by itself or from the dashboard", async () => {
  const home = await Deno.makeTempDir();
  const { start, run, stopAll, seen } = userIn(home);
  const startNode = (port: number) =>
    start(
      "node",
      "--no-mdns",
      `--token=${testToken}`,
      `--port=${port}`,
      `--p2p-port=${freePort()}`,
    );
  const port = freePort();
  const ask = async (path: string, init = {}) =>
    await (await fetchWithToken(`http://127.0.0.1:${port}${path}`, init)).text();
  const startFromPage = (node: string) =>
    ask("/ui/forms/nodes/start", { method: "POST", body: stamped({ node }) });
  const untilListening = () =>
    until(
      "the node in node-2",
      async () => (await holderOf(join(home, "data/node-2")))?.id || undefined,
    );
  try {
    const other = await lockFolder(join(home, "data/node-1"));
    startNode(freePort());
    const id = await untilListening().finally(other.release);
    const untilState = (state: string) =>
      until(
        state,
        async () =>
          JSON.parse(await ask("/api/nodes")).items?.some((row) =>
            row.id === id && row.state === state
          ),
      );
    await seen("phase=seeding");
    await run("kill", "--force", "--for=1s", id);
    await seen("failure drill: starting in 1");
    await untilListening();

    startNode(port);
    await untilState("alive");
    // A node counts as alive before its profile has arrived, and only the profile has its address.
    await until("its profile", async () => Boolean(JSON.parse(await ask(`/api/nodes/${id}`)).http));
    await run("kill", "--force", "--for=1h", id);
    await seen("failure drill: starting in 1 hour");
    await untilState("dead");
    assert.match(await ask(`/ui/node/start?node=${id}`), /is waiting in a failure drill/);
    assert.match(await startFromPage(id), /The node is starting/);
    await untilState("alive");
    assert.deepEqual(await stopAll(), [0, 0]);
  } finally {
    await stopAll();
    await Deno.remove(home, { recursive: true });
  }
});
