// Encrypted pushes and pulls.

import assert from "node:assert/strict";
import { join } from "node:path";
import { generateHybridIdentity, generateIdentity, identityToRecipient } from "age-encryption";
import { encryptedBody } from "../../../../web/client/encryption.ts";
import { bodyOf } from "../../../../web/client/sent_body.ts";
import { identity, recipient } from "../../../client/encryption_cases.ts";
import { change, textsOf } from "../sync/synced_folders.ts";
import { withVerbs } from "../apps/cli/verb_bench.ts";

Deno.test("push --encrypt stores what only the key's owner can pull", async () => {
  await withVerbs(async ({ folder, pool, run }) => {
    const text = "my will ".repeat(20_000);
    await Deno.writeTextFile(join(folder, "will"), text);
    await Deno.writeTextFile(join(folder, "key"), `# created for a test\n${identity}\n`);
    await run("push", "--encrypt", "--to", recipient, "will");
    assert.ok((pool.files().get("will")?.size ?? 0) > text.length);
    await run("pull", "--identity", "key", "will", "back");
    assert.equal(await Deno.readTextFile(join(folder, "back")), text);
    await run("pull", "will", "sealed");
    assert.match(await Deno.readTextFile(join(folder, "sealed")), /^age-encryption\.org\/v1\n/);
    await Deno.writeTextFile(join(folder, "plain"), text);
    await run("push", "plain");
    await assert.rejects(run("pull", "--identity", "key", "plain", "x"), /not encrypted/);
    await assert.rejects(run("push", "--to", recipient, "plain"), /without --encrypt/);
  });
});

Deno.test("push --encrypt stores nothing for a file without keys, and obeys new keys", async () => {
  await withVerbs(async ({ folder, pool, run }) => {
    const other = await generateIdentity();
    const otherRecipient = await identityToRecipient(other);
    change(folder, "empty", "# no key yet\n\n");
    change(folder, "key", `\ufeff${other}\r\n`);
    for (const name of ["a", "b"]) change(folder, `dir/${name}`, name);
    await Deno.symlink("a", join(folder, "dir/link"));
    await assert.rejects(run("push", "--encrypt", "--to", "empty", "dir/a"), /only comments/);
    assert.equal(pool.files().size, 0);
    await run("push", "-r", "--encrypt", "--to", recipient, "dir");
    for (const name of pool.files().keys()) await pool.redate(name, Date.now());
    const again = await run("push", "-r", "--encrypt", "--to", otherRecipient, "dir");
    assert.match(again.complaints, /skipped 3 unchanged files; use --force/);
    await run("push", "--encrypt", "--to", otherRecipient, "--as", "dir/a", "dir/a");
    await run("pull", "--identity", "key", "dir/a", "alone");
    await run("push", "-r", "--force", "--encrypt", "--to", otherRecipient, "dir");
    await run("pull", "-r", "--identity", "key", "dir", "back");
    assert.deepEqual(textsOf(join(folder, "back")), { a: "a", b: "b", link: "-> a" });
  });
});

Deno.test("upload --encrypt needs consent to leave an unencrypted earlier version", () =>
  withVerbs(async ({ folder, pool, answers, run }) => {
    const encrypt = () => run("upload", "-r", "--encrypt", "--to", recipient, "dir");
    for (let at = 0; at < 20; at++) change(folder, `dir/${at}`, `file ${at}`);
    await encrypt();
    await run("upload", "--force", "--as", "dir/9", "dir/9");
    for (let at = 0; at < 21; at++) change(folder, `dir/${at}`, `edited file ${at}`);
    const cids = () => [...pool.files().values()].map(({ cid }) => cid);
    const before = cids();
    await assert.rejects(encrypt(), /such as dir\/9, .* "Space" page.*confirm with --force/);
    answers.push("y", "n");
    await assert.rejects(encrypt(), /Cannot upload/);
    assert.deepEqual(cids(), before);
    answers.push("y", "y");
    assert.match((await encrypt()).complaints, /purge/);
    assert.equal(cids().length, 21);
  }));

Deno.test("upload --encrypt --force warns if it leaves an unencrypted earlier version", () =>
  withVerbs(async ({ folder, run }) => {
    const encrypt = async (...words: string[]) =>
      (await run("upload", "-r", "--force", "--encrypt", "--to", recipient, ...words)).complaints;
    for (let at = 0; at < 20; at++) change(folder, `dir/${at}`, `file ${at}`);
    assert.doesNotMatch(await encrypt("dir"), /unencrypted/);
    assert.doesNotMatch(await encrypt("dir"), /unencrypted/);
    await run("upload", "--force", "--as", "dir/9", "dir/9");
    assert.match(await encrypt("dir"), /unencrypted files, such as dir\/9, .* earlier versions/);
    change(folder, "edited", "a longer first draft ".repeat(100));
    await run("upload", "edited");
    change(folder, "edited", "short");
    assert.match(await encrypt("edited"), /unencrypted files, such as edited/);
  }));

Deno.test("the client library refuses to encrypt for an empty list of keys", async () => {
  await assert.rejects(
    encryptedBody(bodyOf("text"), { to: { recipients: [] } }),
    /no key was given/,
  );
});

Deno.test("the client library refuses a mix of post-quantum and classic keys", async () => {
  const recipients = [recipient, await identityToRecipient(await generateHybridIdentity())];
  const refusal = { code: "bad_setting", message: /^Cannot encrypt: .*post-quantum/ };
  await assert.rejects(encryptedBody(bodyOf("secret"), { to: { recipients } }), refusal);
});
