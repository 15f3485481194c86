// `kv`: lists, reads, sets and deletes keys. A key has one small value, which every node shows at
// once.

import { resolve } from "node:path";
import { formatSize } from "../../../../shared/base/units.ts";
import { printable } from "../../../../shared/base/visible.ts";
import { CliFailure, exitCodes } from "../../../command/cli_failure.ts";
import type { Command } from "../../../command/command.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";
import {
  olderVersion,
  type StaleFlags,
  staleFlags,
  withStaleFlag,
} from "../../../command/remote_file.ts";
import { createFile } from "../../../transfer/local/new_file.ts";

/** The verb `kv`. */
export const kvVerb: Verb = defineVerb({
  name: "kv",
  group: "Data for programs",
  help: "reads and writes the key-value store",
  details: "Use - as VALUE to read standard input.",
  examples: ["kv set lamp on", "kv get lamp"],
  flags: staleFlags,
  takesTexts: true,
  modes: (mode) => [
    mode({ selector: "ls", operands: "[PREFIX]", flags: ["--stale"], run: withStaleFlag(list) }),
    mode({
      selector: "get",
      operands: "KEY [FILE]",
      flags: ["--stale"],
      printsContent: ([, target = "-"]) => target === "-",
      run: withStaleFlag(get),
    }),
    mode({ selector: "set", operands: "KEY VALUE", run: put }),
    mode({ selector: "rm", operands: "KEY", run: remove }),
  ],
});

async function list(
  { client, terminal, signal }: Command<StaleFlags>,
  [prefix = ""]: [string?],
): Promise<void> {
  const keys = [];
  const rows = [["size", "type", "key"]];
  for await (const one of client.keys.list(prefix, { signal })) {
    keys.push(one);
    rows.push([formatSize(one.size), one.type, one.key]);
  }
  terminal.table(keys.length > 0 ? rows : [], { items: keys });
}

async function get(
  { client, terminal, userFolder, signal }: Command<StaleFlags>,
  [key, target = "-"]: [string, string?],
): Promise<void> {
  const value = await client.keys.get(key, { signal });
  if (value === undefined) {
    throw new CliFailure(exitCodes.notFound, `Cannot find key ${printable(key)}: no such key`);
  }
  if (value.stale) terminal.warn(olderVersion);
  if (target === "-") return await terminal.writeBytes(value.bytes);
  const path = resolve(userFolder, target);
  await createFile(path, { pieces: [value.bytes] });
  terminal.give({ key, path });
}

/** `-` reads the value from standard input. The node refuses one that is too large. */
async function put(
  { client, terminal, signal }: Command,
  [key, value]: [string, string],
): Promise<void> {
  const bytes = value === "-" ? await new Response(Deno.stdin.readable).bytes() : value;
  const info = await client.keys.set(key, bytes, { signal });
  terminal.report(`set ${key}  ${formatSize(info.size)}`, info);
}

async function remove({ client, terminal, signal }: Command, [key]: [string]): Promise<void> {
  await client.keys.delete(key, { signal });
  terminal.report(`removed ${key}`, { removed: [key] });
}
