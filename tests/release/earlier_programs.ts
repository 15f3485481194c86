// What programs of a release ask of the present nodes: its client library, and whatever
// was generated from its OpenAPI document.

import assert from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import type { Program } from "../e2e/node_child.ts";
import type { NodePool } from "../e2e/node_pool.ts";
import { testToken } from "../http/token_fetch.ts";
import { type Cli, programOf, type Release, succeed } from "./releases.ts";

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

/** Runs every method of a release's client library. */
export async function useClientLibrary(release: Release, pool: NodePool): Promise<void> {
  const { checkout } = await programOf(release);
  const library = pathToFileURL(join(checkout, "web/client/skyring_client.ts")).href;
  const program = fileURLToPath(new URL("client_user.ts", import.meta.url));
  const run = ["run", "--quiet", "--no-check", "-A", "--config=deno.json", program];
  const args = [library, pool.node(0).url, testToken, "lib"];
  await succeed(Deno.execPath(), [...run, ...args], { cwd: checkout });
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

/** The OpenAPI document of a checkout. */
export async function apiOf({ checkout }: Program): Promise<{ paths: object }> {
  const code = `
    import { describe } from "./server/api/rest/openapi.ts";
    const operations = [];
    for (const { name } of Deno.readDirSync("shared/api/endpoints")) {
      const module = await import("./shared/api/endpoints/" + name);
      const apis = Object.entries(module).filter(([exported]) => exported.endsWith("Api"));
      operations.push(...apis.flatMap(([, api]) => Object.values(api)));
    }
    console.log(JSON.stringify(describe(operations, "")));`;
  return JSON.parse(await succeed(Deno.execPath(), ["eval", code], { cwd: checkout }));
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
