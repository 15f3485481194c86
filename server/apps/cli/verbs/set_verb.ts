// `set`: lists, stores, reads and deletes file sets. `put` prints the root of the set. With this
// root, `get` knows that the member is the right one, whatever node sent it.

import { resolve } from "node:path";
import { counted } from "../../../../shared/base/words.ts";
import type { BlobLike } from "../../../../web/client/sent_body.ts";
import { CliFailure, exitCodes, misuse } from "../../../command/cli_failure.ts";
import type { Command } from "../../../command/command.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";
import { localFailure } from "../../../transfer/push_file.ts";
import { createFile } from "../../../transfer/local/new_file.ts";
import type { FlagsOf } from "../../../command/verb_flags.ts";

const setFlags = { "--root ROOT": "verifies the file against a known Merkle root" };
type SetFlags = FlagsOf<typeof setFlags>;

/** The verb `set`. */
export const setVerb: Verb = defineVerb({
  name: "set",
  group: "Data for programs",
  help: "stores and reads file sets with Merkle membership proofs",
  details: "ID is the name of a set, and INDEX is a file's position in it, starting at 0.",
  examples: ["set put trip a.jpg b.jpg", "set get trip 1 back.jpg"],
  isPattern: ([action], index) => action === "put" && index > 1,
  flags: setFlags,
  modes: (mode) => [
    mode({ selector: "ls", operands: "[PREFIX]", run: list }),
    mode({ selector: "put", operands: "ID FILE...", run: put }),
    mode({
      selector: "get",
      operands: "ID INDEX [FILE]",
      flags: ["--root"],
      printsContent: ([, , target = "-"]) => target === "-",
      run: get,
    }),
    mode({ selector: "rm", operands: "ID", run: remove }),
  ],
});

async function list({ client, terminal }: Command, [prefix = ""]: [string?]): Promise<void> {
  const sets = [];
  const rows = [["members", "root", "set"]];
  for await (const one of client.sets.list(prefix)) {
    sets.push(one);
    rows.push([String(one.size), one.root ?? "members are missing", one.id]);
  }
  terminal.table(sets.length > 0 ? rows : [], { items: sets });
}

async function put(
  { client, terminal, userFolder, signal }: Command,
  [id, ...names]: [string, ...string[]],
): Promise<void> {
  const members = await Promise.all(names.map((name) => fileAt(resolve(userFolder, name))));
  const { root, size } = await client.sets.put(id, members, { signal });
  terminal.report(`${id}: ${counted(size, "member")}, root ${root}`, { id, size, root });
}

async function get(
  { args, client, terminal, userFolder, signal }: Command<SetFlags>,
  [id, text, target = "-"]: [string, string, string?],
): Promise<void> {
  const index = /^\d{1,15}$/.test(text) ? Number(text) : NaN;
  if (Number.isNaN(index)) {
    throw misuse(`Cannot use ${text}: the index must be a whole number`);
  }
  const { size, root, missing } = await client.sets.info(id, { signal });
  if (root === null) {
    const some = missing.slice(0, 5).join(", ") + (missing.length > 5 ? ", ..." : "");
    throw new CliFailure(
      exitCodes.failed,
      `Cannot read set ${id}: it is incomplete; missing indexes: ${some}`,
    );
  }
  // Without a given root, the node's own is all that there is to check against.
  await client.sets.trust(id, { size, root: args.flags.get("root") ?? root });
  const bytes = await client.sets.get(id, index, { signal });
  if (target === "-") return await terminal.writeBytes(bytes);
  const path = resolve(userFolder, target);
  await createFile(path, { pieces: [bytes] });
  terminal.give({ id, index, path });
}

async function remove({ client, terminal }: Command, [id]: [string]): Promise<void> {
  await client.sets.delete(id);
  terminal.report(`removed ${id}`, { removed: [id] });
}

/** A local file that is opened when it is read. */
export async function fileAt(path: string): Promise<BlobLike> {
  const { size } = await Deno.stat(path).catch((cause) => {
    throw localFailure(path, cause);
  });
  const read = async function* () {
    using file = await Deno.open(path);
    yield* file.readable;
  };
  return { size, stream: () => ReadableStream.from(read()) };
}
