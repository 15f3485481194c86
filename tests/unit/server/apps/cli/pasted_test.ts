// Keys, exports and names as people paste, type or repack them.

import assert from "node:assert/strict";
import { join } from "node:path";
import { BackupKey } from "../../../../../server/backup/packs/backup_key.ts";
import { withOffice } from "../../../../http/office.ts";
import { testToken as token } from "../../../../http/token_fetch.ts";
import { runVerb } from "../../../../pool/local_verbs.ts";
import { tempFolder } from "../../../../temp_folder.ts";

Deno.test("BackupKey.read() finds the key in what a password manager or an editor saves", async () => {
  await using temp = await tempFolder();
  const path = join(temp.path, "key");
  const digits = "01".repeat(8) + "af".repeat(24);
  const keyIn = (text: string) => {
    Deno.writeTextFileSync(path, text);
    return BackupKey.read(path).keyFor("name");
  };
  const forms = [
    `# The key of a Skyring backup. # Keep a copy. ${digits}`,
    `{\\rtf1\\ansi\n\\f0\\fs24 \\cf0 # The key\\\n${digits}}`,
    `“${digits.toUpperCase()}”\u200b`,
    digits.replace(/.{8}(?!$)/g, "$&–").replaceAll("01", "Ol"),
  ];
  for (const text of forms) assert.deepEqual(keyIn(text), keyIn(digits), text);
  for (const text of [digits.slice(1), `${digits}0`, `${digits}\n${"b".repeat(64)}`]) {
    assert.throws(() => keyIn(text), /expected 64 hex digits/);
  }
});

Deno.test("exports, names and Finder's files from a Mac are understood", () =>
  withOffice(async ({ endpoint: url, order, admin, link }) => {
    await using temp = await tempFolder();
    const run = (...words: string[]) => runVerb(words, { url, token, folder: temp.path });
    const assets = join(temp.path, "old-iam-info/iam-assets");
    Deno.mkdirSync(assets, { recursive: true });
    const users = { "old-app": { secretKey: "an-old-secret", status: "disabled" } };
    Deno.writeTextFileSync(join(assets, "users.json"), `\ufeff${JSON.stringify(users)}`);
    Deno.writeFileSync(join(assets, "._users.json"), new Uint8Array([0, 5, 22, 7]));
    assert.match((await run("access", "--import", "old-iam-info")).text, /not imported: old-app/);

    assert.equal((await run("group", "add", "Sales Team", "Anna ")).code, 0);
    assert.deepEqual((await order("GET /api/users/anna")).groups.includes("sales-team"), true);

    for (const name of ["lake.jpg", "._lake.jpg", ".DS_Store"]) {
      await admin(`PUT /api/files/album/${name}`, { body: "x" });
    }
    const shared = await link(admin, { kind: "files", names: ["album/"] });
    for (const path of ["/ui/files?prefix=album/", shared.url]) {
      const { text } = await admin(`GET ${path}`, { headers: { accept: "text/html" } });
      assert.deepEqual(
        [/lake\.jpg/.test(text), /\._lake|DS_Store/.test(text)],
        [true, false],
        path,
      );
    }
  }));
