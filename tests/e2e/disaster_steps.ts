// Runs the commands of docs/disasters.md on real nodes, and checks what a pool holds afterwards.

import assert from "node:assert/strict";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { testToken } from "../http/token_fetch.ts";
import { commandsOf } from "../manual/pages.ts";
import { runSkyring } from "./built_command.ts";
import { assertSameBytes, bytesOf, store } from "./content.ts";
import { checkout, filePath, type NodeChild } from "./node_child.ts";
import { until } from "./until.ts";

const { permissions } = JSON.parse(await Deno.readTextFile(`${checkout}/deno.json`));

/** The permissions of `deno task cli`, which has the fewest of all ways to run a command. */
const cliRights = Object.entries<true | string[] | { allow: string[] }>(permissions.cli)
  .flatMap(([name, value]) => {
    if (value === true) return `--allow-${name}`;
    if (Array.isArray(value)) return `--allow-${name}=${value.join()}`;
    return [`--allow-${name}=${value.allow.join()}`, `--ignore-${name}`];
  });

/** Files by name: one of several blocks, small ones, and an empty one. */
export const files: ReadonlyMap<string, Uint8Array<ArrayBuffer>> = new Map([
  ["large", bytesOf(1, 2_500_000)],
  ["empty", new Uint8Array(0)],
  ...Array.from({ length: 40 }, (_, at) => [`small/ü ${at}`, bytesOf(at + 2, 900)] as const),
]);

/** The lines of one case, each as its words. `places` replaces words that stand for something. */
export function commandsFor(
  heading: string,
  places: Readonly<Record<string, string>> = {},
): string[][] {
  const page = Deno.readTextFileSync(join(checkout, "docs/disasters.md"));
  const section = page.split("\n## ").find((text) => text.startsWith(`${heading}\n`));
  assert.ok(section, `docs/disasters.md has no case "${heading}"`);
  return commandsOf(section, "text").map((line) =>
    line.split(" ").map((word) =>
      Object.entries(places).reduce((text, [place, real]) => text.replace(place, real), word)
    )
  );
}

/** Runs a line of the page on a node. A line that starts the node waits until it listens. */
export async function type(node: NodeChild, line: readonly string[] = []): Promise<string> {
  const [program, ...words] = line.map((word) => word.replace("/srv/skyring", node.data));
  if (program === "rm") return await Deno.remove(words[0] ?? "").then(() => "");
  assert.equal(program, "skyring");
  if (words[0] !== "node") {
    const { code, text } = await skyring(node, ...words);
    assert.equal(code, 0, text);
    return text;
  }
  assert.deepEqual(words.slice(1, 3), ["--data", node.data]);
  await node.start(
    words.slice(3).join(" ").replace("--join ", "--join=").split(" ").filter(Boolean),
  );
  return node.output();
}

/** Runs the command line beside a node. */
export async function skyring(
  node: NodeChild,
  ...words: readonly string[]
): Promise<{ readonly code: number; readonly text: string }> {
  const { code, out, err } = await runSkyring(words, {
    home: node.options.folder,
    permissions: cliRights,
    env: { SKYRING_NODE: node.url, SKYRING_TOKEN: testToken },
  });
  return { code, text: out + err };
}

/** Starts a node that must refuse. @returns what it said */
export async function refusal(node: NodeChild, flags: readonly string[] = []): Promise<string> {
  const before = node.output().length;
  node.spawn(flags);
  assert.equal(await node.ended(), 2, node.output());
  return node.output().slice(before);
}

/** Stores all files, a small and a large key, and a file that is deleted again. */
export async function fill(node: NodeChild): Promise<void> {
  await store(node, "large", "an earlier version");
  await Promise.all([...files].map(([name, bytes]) => store(node, name, bytes)));
  await store(node, "deleted", "in the trash");
  await send(node, `DELETE ${filePath("deleted")}`);
  await send(node, "PUT /api/kv/lamp", { body: "on" });
  await send(node, "PUT /api/kv/long", { body: "x".repeat(9_000) });
}

/** Sends a request that must succeed. @returns its text */
export async function send(node: NodeChild, line: string, init: RequestInit = {}): Promise<string> {
  const [method = "", path = ""] = line.split(" ");
  const answer = await node.request(path, { ...init, method });
  const text = await answer.text();
  assert.ok(answer.ok, `${line}: ${answer.status} ${text}`);
  return text;
}

/** Waits until a node takes writes and lists all files, and then reads everything. */
export async function assertFilled(node: NodeChild): Promise<void> {
  await until(`${node.name} to have all names`, async () => {
    const written = await node.request("/api/kv/probe", { method: "PUT", body: "1" });
    await written.body?.cancel();
    const { items = [] } = written.ok ? await node.json("/api/files?limit=100") : {};
    const names = new Set(items.map(({ name }: { name: string }) => name));
    return [...files.keys()].every((name) => names.has(name));
  }, { detail: () => node.output().slice(-3_000) });
  const read = (path: string) =>
    until(`${node.name} to serve ${path}`, async () => {
      const answer = await node.request(path);
      const bytes = new Uint8Array(await answer.arrayBuffer());
      return answer.status === 503 ? undefined : { status: answer.status, bytes };
    });
  for (const [name, bytes] of files) {
    assertSameBytes((await read(filePath(name))).bytes, bytes, name);
  }
  assert.equal(new TextDecoder().decode((await read("/api/kv/lamp")).bytes), "on");
  assert.equal((await read("/api/kv/long")).bytes.length, 9_000);
  assert.equal((await read(filePath("deleted"))).status, 404);
}

/** Checks the files in a folder that `rescue` wrote. */
export function assertRescued(folder: string): void {
  for (const [name, bytes] of files) {
    assertSameBytes(Deno.readFileSync(join(folder, name)), bytes, name);
  }
  assert.equal(Deno.readTextFileSync(join(folder, ".skyring/keys/lamp")), "on");
}

/** Overwrites the first page of each table or index with zeros. */
export function zeroPages(node: NodeChild, names: readonly string[]): void {
  const path = join(node.data, "skyring.db");
  const database = new DatabaseSync(path);
  const find = database.prepare("SELECT rootpage FROM sqlite_schema WHERE name = ?");
  const pages = names.map((name) => Number(find.get(name)?.["rootpage"] ?? 1));
  database.close();
  const bytes = Deno.readFileSync(path);
  for (const page of pages) bytes.fill(0, (page - 1) * 4_096, page * 4_096);
  Deno.writeFileSync(path, bytes);
}

/** Removes the database of a node that has ended. */
export function removeDatabase({ data }: NodeChild): void {
  for (const { name } of [...Deno.readDirSync(data)]) {
    if (name.startsWith("skyring.db")) Deno.removeSync(join(data, name));
  }
}

/** Copies a folder as a user would. */
export async function copyFolder(from: string, to: string): Promise<void> {
  assert.ok((await new Deno.Command("cp", { args: ["-a", from, to] }).output()).success);
}

/** Waits until a node sees none of these ids alive. */
export async function untilAway(node: NodeChild, ids: readonly string[]): Promise<void> {
  await until("the old nodes to be missed", async () => {
    const { items } = await node.json("/api/nodes");
    return items !== undefined &&
      !items.some((one: { id: string; state: string }) =>
        ids.includes(one.id) && ["alive", "suspect"].includes(one.state)
      );
  });
}
