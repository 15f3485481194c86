// A node with only the launcher's permissions backs up to a --backup-folder behind a symbolic link.

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { allowedPath } from "../../server/backup/scheduled/target_probe.ts";
import { asking } from "../http/team.ts";
import { testToken } from "../http/token_fetch.ts";
import { inFolder } from "../temp_folder.ts";
import { skyringCommand } from "./built_command.ts";
import { freePort } from "./free_port.ts";
import { until } from "./until.ts";
import { postForm } from "../http/html_forms.ts";
import { startBackup, testTarget } from "../pool/backup_setup.ts";

Deno.test("a node backs up to its backup folder, but not into a backup or a data folder", () =>
  inFolder(async (folder) => {
    const [usb, port] = [join(folder, "usb"), freePort()];
    await Deno.mkdir(join(folder, "my disk"));
    await Deno.symlink(join(folder, "my disk"), usb);
    const flags = [
      ...[`--data=${folder}/node`, `--backup-folder=${usb}`, `--token=${testToken}`, "--no-mdns"],
      ...[`--port=${port}`, `--p2p-port=${freePort()}`, `--group=backup-${port}`],
    ];
    await using node = skyringCommand(["node", ...flags], {
      home: join(folder, "home"),
      cwd: folder,
      stdout: "null",
      stderr: "inherit",
    }).spawn();
    try {
      await backUpAndRestore(`http://127.0.0.1:${port}`);
    } finally {
      node.kill();
      await node.status;
    }
    assert.ok(!existsSync(join(usb, "pool/index/inner")));
    await assert.rejects(allowedPath("node/renewing", folder), /inside the data folder/);
  }));

async function backUpAndRestore(url: string): Promise<void> {
  const ask = asking(url, { authorization: `Bearer ${testToken}` });
  const get = async (path: string): Promise<string> => (await ask(`GET ${path}`)).text;
  const see = async (path: string, pattern: RegExp): Promise<string> => {
    let text = "";
    await until(String(pattern), async () => pattern.test(text = await get(path)), {
      detail: () => text,
    });
    return text;
  };
  await until("a ready node", async () => (await ask("GET /ready")).status === 200);
  await ask("PUT /api/files/docs/a", { body: "content" });
  const pages = await Array.fromAsync([0, 1], () => testTarget(ask, { target: "pool" }));
  const replies = await Promise.all(pages.map((page) => startBackup(ask, page)));
  assert.equal(replies.filter(({ text }) => text.includes("already backs up there")).length, 1);
  await see("/ui/part/backup", /The last backup succeeded.*Back up now/s);
  assert.match(await testTarget(ask, { target: "pool/index/inner" }), /inside the backup/);

  const [{ id }] = JSON.parse(await get("/api/backups")).items;
  const [, at = ""] = /at=(\d+)/.exec(await see(`/ui/backup/browse?id=${id}`, /at=\d+/)) ?? [];
  await ask("DELETE /api/files/docs/a");
  await postForm(ask, "/ui/forms/backup/restore", { id, at, name: "" });
  await see("/ui/part/backup", /The restore of the whole pool succeeded/);
  assert.equal(await get("/api/files/docs/a"), "content");
}
