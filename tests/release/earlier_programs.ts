// What programs of a release ask of the present nodes: its command line, its client library,
// and whatever was generated from its OpenAPI document.

import assert from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import type { Program } from "../e2e/node_child.ts";
import { testToken } from "../http/token_fetch.ts";
import { type Cli, succeed } from "./releases.ts";

/** Moves a folder with the current command line through a node of an earlier release. */
export async function moveAtEarlierNode(cli: Cli, folder: string): Promise<void> {
  await Deno.mkdir(join(folder, "café/in"), { recursive: true });
  for (const name of ["a.txt", "in/b.txt"]) {
    await Deno.writeTextFile(join(folder, "café", name), name);
  }
  await cli("push", "-r", "café");
  assert.match(await cli("mv", "café", "moved"), /moved 2 files/);
  const { items } = JSON.parse(await cli("ls", "--json"));
  const names: string[] = items.map(({ name }: { name: string }) => name);
  assert.deepEqual(
    names.filter((name) => /^(café|moved)\/.*[^/]$/.test(name)),
    ["moved/a.txt", "moved/in/b.txt"],
  );
}

/** Runs the verbs that talk to a node, and checks what each prints. */
export async function useCommandLine(cli: Cli, folder: string): Promise<void> {
  await Deno.mkdir(join(folder, "cli"));
  await Deno.writeTextFile(join(folder, "cli/a.txt"), "first");
  await Deno.writeTextFile(join(folder, "b.txt"), "second");
  const run = async (steps: readonly (readonly [string, RegExp?])[]) => {
    for (const [words, expected = /^/] of steps) {
      assert.match(await cli(...words.split(" ")), expected, words);
    }
  };
  await Promise.all([
    run([
      ["push -r cli"],
      ["push --as cli/a.txt b.txt"],
      ["versions cli/a.txt", /baf/],
      ["restore cli/a.txt"],
      ["cp cli/a.txt cli/c.txt"],
      ["mv cli/c.txt cli/d.txt"],
      ["copies cli/d.txt 2"],
      ["stat cli/d.txt", /baf/],
      ["pull cli/d.txt -", /^first$/],
      ["share cli/d.txt", /\/s\//],
      ["export cli"],
      ["import cli.car imported"],
      ["sync --once cli"],
      ["rm -r imported"],
      ["trash", /imported\/d\.txt/],
      ["ls cli/", /cli\/a\.txt\n.*cli\/d\.txt/],
      ["heal"],
    ]),
    run([
      ["kv set lamp on"],
      ["kv get lamp", /^on/],
      ["set put pair b.txt b.txt"],
      ["access photos", /AWS_/],
      ["access --list", /photos/],
      ["status", /3 nodes/],
      ["nodes", /n2 +alive/],
      ["ring --walk", /n2/],
      ["lookup cli/a.txt", /n2/],
      ["stop --dry-run n1"],
      ["collect"],
      ["workers", /scrub/],
      ["dashboard", /\?token=/],
    ]),
  ]);
  // Last, since all nodes then compute a ring. On a busy machine, lists are stale for that second.
  await run([["resize n1 5GiB"], ["jobs", /resize|n1/]]);
  assert.equal(await Deno.readTextFile(join(folder, "cli/d.txt")), "first");
}

/** Runs every method of a checkout's client library. */
export async function useClientLibrary({ checkout }: Program, url: string): Promise<void> {
  const library = pathToFileURL(join(checkout, "web/client/skyring_client.ts")).href;
  const program = join(checkout, "client_user.ts");
  await Deno.copyFile(fileURLToPath(new URL("client_user.ts", import.meta.url)), program);
  const args = ["run", "--quiet", "--no-check", "-A", program, library, url, testToken];
  await succeed(Deno.execPath(), args, { cwd: checkout });
}

/** Words for people, and numbers that every release changes. */
const prose = new Set(["summary", "description", "title", "info", "servers"]);

/** The paths of everything in an earlier OpenAPI document that a later one lacks or has changed. */
export function missingIn(later: unknown, earlier: unknown, path = ""): string[] {
  if (Array.isArray(earlier)) {
    const items = Array.isArray(later) ? later : [];
    return earlier.flatMap((item) => {
      const tries = items.map((other) => missingIn(other, item, `${path}[]`));
      return tries.some(({ length }) => length === 0) ? [] : [`${path}: ${JSON.stringify(item)}`];
    });
  }
  if (typeof earlier !== "object" || earlier === null) return earlier === later ? [] : [path];
  if (typeof later !== "object" || later === null) return [path];
  return Object.entries(earlier).flatMap(([key, value]) => {
    const isProse = prose.has(key) && !path.endsWith("/properties");
    // A request may demand less than it did. What it demands must have been demanded before.
    if (key === "required" && Array.isArray(value) && path.includes("/requestBody/")) {
      return missingIn(value, Reflect.get(later, key) ?? [], `${path}/newly required`);
    }
    return isProse ? [] : missingIn(Reflect.get(later, key), value, `${path}/${key}`);
  });
}

/** The verbs, their flags and the settings of a checkout. */
export async function flagsOf({ checkout }: Program): Promise<string[]> {
  const code = `
    import { verbs } from "./server/apps/cli/verb_table.ts";
    import { settingTable } from "./server/apps/launch/setting_table.ts";
    import { flagsOf } from "./server/command/cli_arguments.ts";
    for (const [verb, usage] of Object.entries(verbs)) {
      const flags = flagsOf(usage);
      console.log(verb);
      for (const [flag, kind] of Object.entries(flags)) console.log(verb, flag, kind !== "switch");
    }
    for (const { flag, takes } of Object.values(settingTable)) {
      console.log(flag, takes !== "switch");
    }`;
  const env = { NO_COLOR: "1" };
  return (await succeed(Deno.execPath(), ["eval", code], { cwd: checkout, env })).split("\n");
}
