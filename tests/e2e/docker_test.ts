// The Dockerfile, built and run by buildah, which needs no Docker engine. The base image is a small
// one with the Deno of this machine, because the official one would have to be downloaded.

import assert from "node:assert/strict";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { parse } from "../packages/yaml.ts";
import { needing } from "../gate/needs.ts";
import { Lab } from "../lab/lab.ts";
import type { Lan } from "../lab/lan.ts";
import { repetitions } from "../repetitions.ts";
import { lookAt, type Reachable, untilSettled } from "../settled.ts";

const root = fileURLToPath(new URL("../..", import.meta.url));
const shellCommands = ["sh", "chown", "mkdir"];
const chroot = ["--isolation", "chroot"];

async function run(program: string, args: readonly string[]): Promise<string> {
  const { success, stdout, stderr } = await new Deno.Command(program, {
    args: [...args],
    stdin: "null",
  }).output();
  const [out = "", err = ""] = [stdout, stderr].map((bytes) => new TextDecoder().decode(bytes));
  assert.ok(success, `${program} ${args.join(" ")}: ${out}${err}`);
  return out.trim();
}

/** A folder with Deno, the libraries that it loads, and a shell. */
async function makeBase(folder: string): Promise<void> {
  const libraries = (await run("ldd", [Deno.execPath()])).match(/\/lib\S*/g) ?? [];
  await Deno.mkdir(join(folder, "bin"), { recursive: true });
  for (const library of libraries) {
    await Deno.mkdir(join(folder, dirname(library)), { recursive: true });
    await Deno.copyFile(library, join(folder, library));
  }
  await Deno.copyFile(Deno.execPath(), join(folder, "bin/deno"));
  await Deno.copyFile(await run("which", ["busybox"]), join(folder, "bin/busybox"));
  for (const name of shellCommands) await Deno.symlink("busybox", join(folder, "bin", name));
  await Deno.mkdir(join(folder, "tmp"));
  await Deno.chmod(join(folder, "tmp"), 0o1777);
  await Deno.writeTextFile(
    join(folder, "Dockerfile"),
    "FROM scratch\nCOPY . /\nENV DENO_DIR=/deno-dir PATH=/usr/local/bin:/bin\n",
  );
}

interface Service {
  readonly profiles: readonly string[];
  /** How many containers it has, if not one. */
  readonly scale?: number;
  readonly environment: Readonly<Record<string, string>>;
  readonly entrypoint?: readonly string[];
  readonly command?: readonly string[];
}

/** The services of compose.yaml, with these variables in place of those of the file `.env`. */
async function readCompose(
  variables: Readonly<Record<string, string>>,
): Promise<readonly (Service & { readonly name: string })[]> {
  const text = (await Deno.readTextFile(join(root, "compose.yaml")))
    .replace(/\$\{(\w+):\?[^}]*\}/g, (_, name: string) => variables[name] ?? "")
    .replace(/\$\{\w+:-([^}]*)\}/g, "$1");
  const { services } = parse(text, { merge: true }) as { services: Record<string, Service> };
  return Object.entries(services).filter(([, { scale }]) => scale !== 0)
    .map(([name, service]) => ({ name, ...service }));
}

type Buildah = (...args: readonly string[]) => string[];

/** Builds the Dockerfile on a small base image. */
async function makeImage(folder: string, buildah: Buildah): Promise<void> {
  const build = (...args: string[]) => run("env", buildah("bud", ...chroot, "--quiet", ...args));
  await makeBase(join(folder, "base"));
  await build("--tag", "base", join(folder, "base"));
  const { denoDir } = JSON.parse(await run(Deno.execPath(), ["info", "--json"]));
  const base = ["--build-arg", "BASE=localhost/base", "--volume", `${denoDir}:/deno-dir`];
  await build("--tag", "skyring", "--format", "docker", ...base, root);
}

/** A container for each service, in a network where all find each other by name. */
async function makeMachines(
  services: Awaited<ReturnType<typeof readCompose>>,
  { lan, buildah }: { readonly lan: Lan; readonly buildah: Buildah },
) {
  const hosts = services.map(({ name }, index) => `--add-host=${name}:${lan.host(index).address}`);
  const machines = [];
  for (const [index, { environment, entrypoint, command, ...rest }] of services.entries()) {
    const container = await run("env", buildah("from", ...hosts, "skyring"));
    const { Docker: { config } } = JSON.parse(await run("env", buildah("inspect", container)));
    assert.equal(config.User, "1993:1993");
    assert.ok(config.Env.includes("SKYRING_STAY_DOWN=true"));
    // No restart policy works here, and the test wants to see the nodes end.
    const given = Object.entries({ ...environment, SKYRING_STAY_DOWN: "false" })
      .map(([name, value]) => `--env=${name}=${value}`);
    const inside = (...args: string[]) => [
      ...["netns", "exec", lan.host(index).space],
      ...buildah("run", ...chroot, ...given, container, "--", ...args),
    ];
    const main = inside(...entrypoint ?? config.Entrypoint, ...command ?? config.Cmd);
    machines.push({ ...rest, url: `http://${lan.host(index).address}:8080`, config, inside, main });
  }
  return machines;
}

Deno.test({
  ...needing(["buildah", "busybox", "ip"], "the image runs the services of compose.yaml"),
  fn: async () => {
    const folder = await Deno.makeTempDir({ prefix: "skyring-image-" });
    const places = ["--root", join(folder, "store"), "--runroot", join(folder, "run")];
    const buildah: Buildah = (...args) => [
      ...["buildah", ...places, "--storage-driver", "vfs"],
      ...args,
    ];
    const token = crypto.randomUUID();
    const services = await readCompose({ SKYRING_TOKEN: token, SKYRING_SECRET: token });
    await using lab = new Lab();
    const lan = await lab.lan(services.length);
    const nodes: Deno.ChildProcess[] = [];
    try {
      await makeImage(folder, buildah);
      const machines = await makeMachines(services, { lan, buildah });
      const backend = machines.filter(({ profiles }) => profiles.includes("backend"));
      for (const { main } of backend) {
        const streams = { stdin: "null", stdout: "null", stderr: "inherit" } as const;
        nodes.push(new Deno.Command("ip", { args: main, ...streams }).spawn());
      }
      const headers = { authorization: `Bearer ${token}` };
      const reachable = backend.map(({ url }): Reachable => ({
        request: (path, init) => fetch(url + path, { ...init, headers }),
      }));
      await untilSettled(() => Promise.all(reachable.map(lookAt)));
      const [client] = machines.filter(({ profiles }) => profiles.includes("client"));
      const count = repetitions({ gate: "20", exhaustive: "1000" });
      assert.equal(client.main.at(-1), "1000");
      const stored = await run("ip", client.main.with(-1, count));
      assert.match(stored, new RegExp(`stored ${count} files through 3 nodes`));
      for (const { name, config, inside } of backend) {
        const [how, ...check] = config.Healthcheck.Test;
        assert.equal(how, "CMD");
        await run("ip", inside(...check));
        await run("ip", inside("skyring", "stop", name));
      }
      for (const node of nodes.splice(0)) assert.equal((await node.status).code, 0);
    } finally {
      for (const node of nodes) {
        node.kill("SIGTERM");
        await node.status;
      }
      await Deno.remove(folder, { recursive: true });
    }
  },
});
