// The command `skyring` as people install it: from the packed npm package, in a folder without the
// sources. Its data lie in the user's data folder.

import assert from "node:assert/strict";
import { dirname, join } from "node:path";
import { needing } from "../gate/needs.ts";
import { builtPackage } from "./built_command.ts";
import { portFlags } from "./cluster_child.ts";
import { freeBasePort, freePort } from "./free_port.ts";
import { until } from "./until.ts";
import { looksOf, mediaSample } from "../http/pictures.ts";

interface Place {
  /** Runs a program there. @returns its output @throws when it fails */
  run(program: string, args: readonly string[]): Promise<string>;
  spawn(program: string, args: readonly string[]): Deno.ChildProcess;
  readonly folder: string;
}

/** An empty home folder with the package unpacked, as `npm install` does. */
async function withInstalled(use: (place: Place) => Promise<void>): Promise<void> {
  const folder = await Deno.makeTempDir({ prefix: "skyring-install-" });
  const command = (program: string, args: readonly string[]) =>
    new Deno.Command(program, {
      args: [...args],
      cwd: folder,
      env: {
        HOME: folder,
        NODE_PATH: "", // a global npm package of Deno would take precedence over the PATH
        XDG_DATA_HOME: join(folder, "share"),
        DENO_DIR: join(folder, "deno"),
        PATH: `${dirname(Deno.execPath())}:${join(folder, "bin")}:${Deno.env.get("PATH")}`,
      },
      stdin: "null",
      stdout: "piped",
      stderr: "piped",
    });
  const place: Place = {
    folder,
    spawn: (program, args) => command(program, args).spawn(),
    run: async (program, args) => {
      const { success, stdout, stderr } = await command(program, args).output();
      const [out = "", err] = [stdout, stderr].map((bytes) => new TextDecoder().decode(bytes));
      assert.ok(success, `${program} ${args.join(" ")}: ${out}${err}`);
      return out;
    },
  };
  try {
    const packed = await place.run("npm", ["pack", builtPackage(), "--silent"]);
    await Deno.mkdir(join(folder, "node_modules/.bin"), { recursive: true });
    await place.run("tar", ["xzf", packed.trim(), "--directory", "node_modules"]);
    await Deno.rename(join(folder, "node_modules/package"), join(folder, "node_modules/skyring"));
    await Deno.symlink("../skyring/skyring.js", join(folder, "node_modules/.bin/skyring"));
    await use(place);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}

/**
 * Makes a program as `deno compile` does, without its runtime, which would have to be downloaded.
 * The program starts itself again for its parts. Its scripts are inside, so no process can run in
 * their folder.
 */
async function makeSingleFile(folder: string, scripts: string): Promise<string> {
  const program = join(folder, "single");
  await Deno.writeTextFile(
    `${program}.js`,
    `const { build, Command } = Deno;
    const replace = (name, value) => Object.defineProperty(Deno, name, { value });
    replace("build", { ...build, standalone: true });
    replace("execPath", () => ${JSON.stringify(program)});
    replace("Command", class extends Command {
      constructor(name, options) {
        if (options?.cwd?.startsWith(${JSON.stringify(scripts)})) throw new Deno.errors.NotFound();
        super(name, options);
      }
    });`,
  );
  const run =
    `exec deno run --quiet -A --preload='${program}.js' '${scripts}/skyring_main.js' "$@"`;
  await Deno.writeTextFile(program, `#!/bin/sh\n${run}\n`, { mode: 0o755 });
  return program;
}

/** Collects what a program says, in a text that grows. */
function listenTo({ stdout, stderr }: Deno.ChildProcess) {
  const heard = { text: "", ended: Promise.resolve() };
  const reading = [stdout, stderr].map(async (stream) => {
    for await (const part of stream.pipeThrough(new TextDecoderStream())) heard.text += part;
  });
  heard.ended = Promise.all(reading).then(() => undefined);
  return heard;
}

/** Ends the node itself, because npx passes no signals on. */
function endNode(pid: number): void {
  try {
    Deno.kill(pid, "SIGTERM");
  } catch {
    // It has ended, as it was told to.
  }
}

/** Logs the calls of `deno` under npx. @returns a function that stops and returns the log */
function recordDenoCalls(folder: string): () => string {
  const [spy, log] = [join(folder, "node_modules/.bin/deno"), join(folder, "deno-calls")];
  const script = `#!/bin/sh\necho "$*" >>'${log}'\nexec '${Deno.execPath()}' "$@"\n`;
  Deno.writeTextFileSync(spy, script, { mode: 0o755 });
  return () => {
    Deno.removeSync(spy);
    return Deno.readTextFileSync(log);
  };
}

/** The decoders work and come with their licences. The LGPL library is a separate file. */
async function checkDecoders({ folder, run }: Omit<Place, "spawn">, port: number) {
  const read = (name: string) => Deno.readTextFile(join(folder, "node_modules/skyring", name));
  assert.match(await read("LICENSE-libheif.txt"), /GNU LESSER GENERAL.*GNU GENERAL PUBLIC/s);
  assert.match(await read("libheif.js"), /HeifDecoder/);
  assert.match(await read("LICENSES.txt"), /the Independent JPEG Group/);
  for (const [name, size] of [["with_thumbnail.heic", "320x240"], ["cmyk.jpg", "96x64"]] as const) {
    await Deno.writeFile(join(folder, name), mediaSample(name));
    await run("skyring", ["upload", name]);
    const [link] = /\/s\/\S+/.exec(await run("skyring", ["share", name])) ?? [];
    const response = await fetch(`http://127.0.0.1:${port}${link}?view=thumbnail`);
    assert.equal(await looksOf(await response.bytes()), `${size} rgbw`);
  }
}

/** The package has its own copy of the manual. */
async function checkManual(folder: string, port: number): Promise<void> {
  const token = await Deno.readTextFile(join(folder, "share/skyring/data/node-1/token"));
  const headers = { authorization: `Bearer ${token.trim()}` };
  const response = await fetch(`http://127.0.0.1:${port}/ui/help/docs/backup.md`, { headers });
  assert.match(await response.text(), /<h1 id="help-backup">/);
}

Deno.test({
  ...needing(["node", "npm"], "npx skyring, deno install and a single file run nodes"),
  fn: () =>
    withInstalled(async ({ folder, run, spawn }) => {
      const port = freePort();
      const denoCalls = recordDenoCalls(folder);
      const node = spawn("npx", ["skyring", "node", `--port=${port}`, "--p2p-port=0", "--no-mdns"]);
      const heard = listenTo(node);
      try {
        await until("its welcome", () => heard.text.includes("dashboard"), {
          detail: () => heard.text,
        });
        const said = heard.text;
        assert.match(said, /join +skyring node, on this machine/);
        assert.ok(said.includes(join(folder, "share/skyring/data/node-1")), said);
        assert.match(said, /http:\S+\?token=/);
        // A node that parses its own script keeps 90 MiB more, so another process must do it first.
        assert.match(denoCalls(), /^cache .* (\S+)$[^]*^run .*\1/m);
        await Deno.writeTextFile(join(folder, "a.txt"), "from anywhere");
        await run("npx", ["skyring", "push", "a.txt"]);
        const olderNode = "--import=data:text/javascript,delete process.getBuiltinModule";
        assert.match(await run("node", [olderNode, "node_modules/.bin/skyring", "ls"]), /a\.txt/);
        const script = "node_modules/skyring/skyring_main.js";
        await run(Deno.execPath(), [
          ...["install", "--quiet", "--global", "--allow-all", "--root", folder],
          ...["--name", "skyring", script],
        ]);
        assert.equal(
          await run(join(folder, "bin/skyring"), ["pull", "a.txt", "-"]),
          "from anywhere",
        );
        await checkDecoders({ folder, run }, port);
        await checkManual(folder, port);
        const [, name = ""] = /Skyring node (\S+) of/.exec(said) ?? [];
        await run("skyring", ["stop", name]);
        assert.equal((await node.status).code, 0, heard.text);
      } finally {
        endNode(Number(/pid (\d+)/.exec(heard.text)?.[1]));
        await node.status;
        await heard.ended;
      }
      const single = await makeSingleFile(folder, join(folder, "node_modules/skyring"));
      const cluster = spawn(single, ["cluster", "--nodes=2", ...portFlags(freeBasePort(2))]);
      const told = listenTo(cluster);
      try {
        const isReady = () => /the cluster is ready, with 2 nodes/.test(told.text);
        await until("the cluster", isReady, { detail: () => told.text });
        assert.match(await run(single, ["nodes"]), /node-2 +alive/);
        await until("both nodes", () => /members=2/.test(told.text), { detail: () => told.text });
        await run(single, ["push", "a.txt", "b.txt"]);
        assert.equal(await run(single, ["pull", "b.txt", "-"]), "from anywhere");
        assert.match(await run(single, ["cluster", "list"]), /node-2 +running/);
      } finally {
        cluster.kill("SIGTERM");
        await cluster.status;
        await told.ended;
      }
    }),
});
