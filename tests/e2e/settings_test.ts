// `deno task node` as a user types it: wrong settings, a folder elsewhere, a port in use.

import assert from "node:assert/strict";
import { join } from "node:path";
import { isHeld } from "../../server/platform/disk/folder_lock.ts";
import { nodeRights } from "../../server/apps/launch/permissions.ts";
import { checkout } from "./node_child.ts";
import { untilMsMax } from "./until.ts";

/** Runs the task from `folder` until it ends. */
async function nodeTask(
  folder: string,
  args: readonly string[],
  env: Record<string, string> = {},
): Promise<{ code: number; text: string }> {
  const child = new Deno.Command(Deno.execPath(), {
    args: ["task", "--quiet", "--config", join(checkout, "deno.json"), "node", ...args],
    cwd: folder,
    // A task that runs these tests has set where *its* user stands: it is not handed on.
    env: { INIT_CWD: folder, SKYRING_HOME: folder, ...env },
    stdin: "null",
    stdout: "piped",
    stderr: "piped",
  }).spawn();
  const limit = setTimeout(() => child.kill("SIGTERM"), untilMsMax);
  const output = await child.output();
  clearTimeout(limit);
  const decoder = new TextDecoder();
  return { code: output.code, text: decoder.decode(output.stdout) + decoder.decode(output.stderr) };
}

async function withFolder(use: (folder: string) => Promise<void>): Promise<void> {
  const folder = await Deno.makeTempDir({ prefix: "skyring-settings-" });
  try {
    await use(folder);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}

Deno.test("deno task node refuses a wrong setting by name, value and what is allowed", async () => {
  await withFolder(async (folder) => {
    const wrong = [
      ["--port=70000", /port "70000" from the command line: expected 0 .* to 65535/],
      ["--prot=1", /did you mean --port/],
    ] as const;
    const seen = await Promise.all(wrong.map(([flag]) => nodeTask(folder, [flag, "--data=d"])));
    for (const [index, [flag, pattern]] of wrong.entries()) {
      assert.equal(seen[index]?.code, 2, `${flag}: ${seen[index]?.text}`);
      assert.match(seen[index]?.text ?? "", pattern, flag);
    }
    const variable = await nodeTask(folder, ["--data=d"], { SKYRING_REPLICAS: "many" });
    assert.match(variable.text, /replicas "many" from .*SKYRING_REPLICAS/);
    await Deno.writeTextFile(join(folder, "bad.json"), '{"replicas": 77}');
    const file = await nodeTask(folder, ["--data=d", "--config=bad.json"]);
    assert.match(file.text, /replicas "?77"? from .*bad\.json/);
    assert.deepEqual([...Deno.readDirSync(folder)].map(({ name }) => name), ["bad.json"]);
  });
});

Deno.test("deno task node takes any data folder, and ends with its task", async () => {
  await withFolder(async (folder) => {
    await withFolder(async (elsewhere) => {
      const data = join(elsewhere, "one, two");
      const child = new Deno.Command(Deno.execPath(), {
        args: [
          ...["task", "--quiet", "--config", join(checkout, "deno.json"), "node", "--data", data],
          ...["--port=0", "--p2p-port=0", "--no-mdns"],
        ],
        cwd: folder,
        env: { INIT_CWD: folder, SKYRING_HOME: folder },
        stdin: "null",
        stdout: "piped",
        stderr: "inherit",
      }).spawn();
      const limit = setTimeout(() => child.kill("SIGTERM"), untilMsMax);
      let said = "";
      let isTold = false;
      for await (const part of child.stdout.pipeThrough(new TextDecoderStream())) {
        said += part;
        if (isTold || !said.includes("dashboard")) continue;
        isTold = true;
        child.kill("SIGTERM");
      }
      clearTimeout(limit);
      assert.equal((await child.status).code, 0);
      assert.match(said, /dashboard +http:\S+\?token=/);
      assert.ok(said.includes(data), said);
      assert.equal(await isHeld(data), false);
    });
  });
});

Deno.test("a node refuses a port in use by its number", async () => {
  await withFolder(async (folder) => {
    const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
    const { port } = listener.addr;
    const start = async (...args: string[]) => {
      const rights = nodeRights({ read: [checkout, folder], write: [folder] });
      const { code, stderr } = await new Deno.Command(Deno.execPath(), {
        args: ["run", "--quiet", ...rights, join(checkout, "server/main.ts"), "--no-mdns", ...args],
        cwd: folder,
        stdin: "null",
      }).output();
      return { code, text: new TextDecoder().decode(stderr) };
    };
    const [http, p2p] = await Promise.all([
      start("--data=d", `--port=${port}`),
      start("--data=e", "--port=0", `--p2p-port=${port}`),
    ]);
    listener.close();
    assert.equal(http.code, 2, http.text);
    assert.match(http.text, new RegExp(`Cannot listen on port ${port} .*in use`));
    assert.equal(p2p.code, 2, p2p.text);
    assert.match(p2p.text, new RegExp(`Cannot listen on p2p-port ${port} .*in use`));
  });
});
