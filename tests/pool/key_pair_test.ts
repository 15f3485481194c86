// A passphrase with a key pair is derived once per command, however many files and uploads it has.

import assert from "node:assert/strict";
import { join } from "node:path";
import { portablePrimitives } from "../../web/client/primitives.ts";
import { SkyringClient } from "../../web/client/skyring_client.ts";
import { testToken } from "../http/token_fetch.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { change, textsOf } from "../unit/server/sync/synced_folders.ts";
import { LocalPool } from "./local_pool.ts";
import { runVerb } from "./local_verbs.ts";

simulatedTest(
  "a folder with a key pair costs one derivation, even on another computer",
  async () => {
    await using pool = await LocalPool.start({ nodes: 1 });
    const { folder } = pool;
    const calls = { all: 0, running: 0 };
    const primitives = {
      ...portablePrimitives,
      async scrypt(passphrase, derivation) {
        calls.all++;
        assert.equal(++calls.running, 1, "derivations run one at a time");
        await Promise.resolve();
        calls.running--;
        return portablePrimitives.scrypt(passphrase, { ...derivation, N: 2 });
      },
    };
    const run = async (line: string) => {
      calls.all = 0;
      const options = { url: pool.node(0).url, token: testToken, folder, primitives };
      return { ...await runVerb(line.split(" "), options), derivations: calls.all };
    };
    const cost = async (line: string) => {
      const { code, text, derivations } = await run(line);
      assert.equal(code, 0, text);
      return derivations;
    };
    const write = (from: number, to: number) => {
      for (let at = from; at < to; at++) {
        Deno.writeTextFileSync(
          join(folder, `in/${at}`),
          `file ${at}`,
        );
      }
    };
    Deno.env.set("SKYRING_PASSPHRASE", "correct horse");
    try {
      Deno.mkdirSync(join(folder, "in"));
      write(0, 10);
      assert.equal(await cost("upload -r --encrypt --key-pair in"), 1);
      write(10, 20);
      assert.equal(await cost("upload -r --encrypt --key-pair in"), 1);
      assert.equal(await cost("download -r --decrypt in out"), 1);
      for (let at = 0; at < 20; at++) {
        assert.equal(Deno.readTextFileSync(join(folder, `out/${at}`)), `file ${at}`);
      }
      const client = new SkyringClient(pool.node(0).url, { token: testToken, primitives });
      await assert.rejects(
        client.files.get("in/0", { decrypt: { passphrase: "wrong" } }),
        /wrong passphrase or key/,
      );

      const other = { passphrase: "correct house", keyPair: true };
      await client.files.put("in/0", "file 0", { encrypt: other });
      Deno.mkdirSync(join(folder, "more"));
      for (const name of ["0", "new"]) Deno.writeTextFileSync(join(folder, "more", name), name);
      const refused = await run("upload -r --encrypt --key-pair --skip-existing --as in more");
      assert.match(refused.text, /does not decrypt in\/0; confirm with --force/);
      assert.equal(refused.code, 1);

      await client.files.put("plain/0", "");
      assert.equal(await cost("upload -r --encrypt --key-pair --skip-existing --as plain more"), 1);

      const slow = await run("upload -r --encrypt --as slow in");
      assert.match(slow.text, /adds about 14 s .* with --key-pair/);
      assert.equal(slow.derivations, 20);
      assert.equal(await cost("download -r --decrypt slow slow"), 20);

      write(20, 21);
      await cost("upload -r --encrypt --as slow in");
      await client.files.put("other/0", "0", { encrypt: { passphrase: other.passphrase } });
      const second = await run("upload -r --encrypt --skip-existing --as other more");
      assert.match(second.text, /does not decrypt other\/0; confirm with --force/);
      await assert.rejects(client.files.info("other/new"), { code: "not_found" });
      for (const name of ["0-empty", "0-plain"]) {
        await client.files.put(`other/${name}`, name.replace("0-empty", ""));
      }
      for (const words of ["--as other/new more/new", "-r --as other/a/b more"]) {
        const added = await run(`upload --encrypt ${words}`);
        assert.match(added.text, /does not decrypt other\/0; confirm with --force/);
      }
      assert.equal(await cost("upload --encrypt --as slow/new more/new"), 2);
      assert.equal(await cost("upload -r --encrypt --force --as other more"), 2);
      assert.match((await run("upload -r --key-pair in")).text, /without --encrypt/);
    } finally {
      Deno.env.delete("SKYRING_PASSPHRASE");
    }
  },
);

simulatedTest("--hide-names encrypts content, and still downloads plain files", async () => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const { folder } = pool;
  const primitives = {
    ...portablePrimitives,
    scrypt: (passphrase, derivation) =>
      portablePrimitives.scrypt(passphrase, { ...derivation, N: 2 }),
  };
  const login = { token: testToken, primitives, nameSecret: "correct horse" };
  const { url } = pool.node(0);
  const run = async (line: string, expected = 0) => {
    const words = [...line.split(" "), "--hide-names"];
    const { code, text } = await runVerb(words, { ...login, url, folder });
    return assert.equal(code, expected, text), text;
  };
  const open = new SkyringClient(url, { token: testToken }).files;
  const plainTexts = async () => {
    const files = await Array.fromAsync(open.list());
    const texts = await Promise.all(files.map(async ({ name }) => (await open.get(name)).text()));
    return texts.filter((text) => !text.startsWith("age-encryption.org/v1\n"));
  };
  const texts = { a: "first", empty: "", link: "-> a" };
  Deno.env.set("SKYRING_PASSPHRASE", login.nameSecret);
  try {
    for (const name of ["a", "empty"]) change(folder, `in/${name}`, texts[name]);
    Deno.symlinkSync("a", join(folder, "in/link"));
    await run("sync --once in", 2);
    await run("upload -r in");
    assert.deepEqual(await plainTexts(), []);

    // Releases up to 0.11.0 stored plain content.
    const { cid } = await new SkyringClient(url, login).files.put("in/former", "encrypted");
    const { name } = (await Array.fromAsync(open.list())).find((file) => file.cid === cid);
    await open.put(name, "plain");
    for (const _ of ["first", "repeated"]) await run("download -r in out");
    await run("download in/former single");
    assert.deepEqual(textsOf(join(folder, "out")), { ...texts, former: "plain" });
    assert.equal(Deno.readTextFileSync(join(folder, "single")), "plain");
    assert.match(await run("upload -r --as in out", 1), /overwrites unencrypted files/);
    await run("upload -r --force --as in out");
    assert.deepEqual(await plainTexts(), []);
  } finally {
    Deno.env.delete("SKYRING_PASSPHRASE");
  }
});
