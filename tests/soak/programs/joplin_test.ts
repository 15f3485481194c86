// Two profiles of Joplin's terminal app sync through a node's WebDAV, with a user's key.

import assert from "node:assert/strict";
import { join } from "node:path";
import { NodePool } from "../../e2e/node_pool.ts";
import { needing } from "../../gate/needs.ts";
import { teamAt } from "../../http/team.ts";

/** Runs commands in one process, because Joplin takes seconds to start. @returns their output */
async function runJoplin(profile: string, commands: readonly string[]): Promise<string> {
  await Deno.writeTextFile(`${profile}.batch`, commands.join("\n"));
  const { code, stdout, stderr } = await new Deno.Command("joplin", {
    args: ["--profile", profile, "batch", `${profile}.batch`],
    env: { HOME: profile },
    stdin: "null",
    signal: AbortSignal.timeout(300_000),
  }).output();
  const text = new TextDecoder().decode(stdout) + new TextDecoder().decode(stderr);
  assert.equal(code, 0, text);
  // A failed sync also exits with 0.
  assert.doesNotMatch(text, /Last error/);
  return text;
}

Deno.test({
  ...needing(["joplin"], "two Joplin profiles exchange notes, attachments and deletions"),
  fn: () =>
    NodePool.with({ nodes: 1 }, async (pool) => {
      const { url } = pool.node(0);
      const anna = await teamAt(url).add("anna");
      assert.equal((await anna("MKCOL /dav/anna/Joplin")).status, 201);
      const [laptop, phone, scan] = ["laptop", "phone", "scan.bin"]
        .map((name) => join(pool.folder, name));
      const bytes = Uint8Array.from({ length: 1_500_000 }, (_, index) => index % 251);
      await Deno.writeFile(scan, bytes);
      const settings = [
        "config sync.target 6",
        `config sync.6.path ${url}/dav/anna/Joplin`,
        "config sync.6.username anna",
        `config sync.6.password ${anna.key.secret}`,
      ];
      await runJoplin(laptop, [
        ...settings,
        ...["mkbook Home", "use Home", "mknote Receipt", `attach Receipt ${scan}`],
        ...["mknote Shopping", "set Shopping body milk", "mknote Obsolete", "sync"],
      ]);
      const received = await runJoplin(phone, [
        ...settings,
        ...["sync", "use Home", "cat Shopping", "set Shopping body bread"],
        ...["rmnote --force --permanent Obsolete", "sync"],
      ]);
      assert.match(received, /milk/);
      const [attachment] = await Array.fromAsync(Deno.readDir(join(phone, "resources")));
      assert.deepEqual(await Deno.readFile(join(phone, "resources", attachment.name)), bytes);
      const returned = await runJoplin(laptop, ["sync", "use Home", "cat Shopping", "ls"]);
      assert.match(returned, /bread.*Receipt/s);
      assert.doesNotMatch(returned, /Obsolete/);
    }),
});
