// Encrypted files and the rest of the world: the public test vectors of age, and its program.

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { join } from "node:path";
import { inflateSync } from "node:zlib";
import { Decrypter, Encrypter, Stanza } from "age-encryption";
import { nativePrimitives } from "../../server/command/native_primitives.ts";
import { Keyring } from "../../web/client/keyring.ts";
import { portablePrimitives } from "../../web/client/primitives.ts";
import { needing } from "../gate/needs.ts";
import { decryptWhole, type DecryptWith, encryptedBody } from "../../web/client/encryption.ts";
import { bodyOf, bytesIn } from "../../web/client/sent_body.ts";
import { run } from "./client_package.ts";
import { identity, recipient } from "./encryption_cases.ts";
import { madeBytes } from "./test_case.ts";

function decrypted(bytes: Uint8Array, keys: DecryptWith, keyring = new Keyring()) {
  return decryptWhole(bytes, { keys, keyring });
}

Deno.test({
  ...needing(["vectors"], "decryption agrees with every binary test vector of age"),
  async fn() {
    const folder = join(Deno.env.get("SKYRING_VECTORS") ?? "", "age");
    let count = 0;
    for (const { name } of Deno.readDirSync(folder)) {
      if (name === "SOURCE.md") continue;
      const file = Deno.readFileSync(join(folder, name));
      const end = new TextDecoder("latin1").decode(file).indexOf("\n\n");
      const fields = new TextDecoder().decode(file.subarray(0, end)).split("\n")
        .map((line) => line.split(": ") as [string, string]);
      const field = (key: string) => fields.find(([one]) => one === key)?.[1];
      if (field("armored") !== undefined) continue;
      const rest = file.subarray(end + 2);
      const bytes = field("compressed") === "zlib" ? new Uint8Array(inflateSync(rest)) : rest;
      const identities = fields.filter(([key]) => key === "identity").map(([, value]) => value);
      const keys = { identities, passphrase: field("passphrase") };
      for (const primitives of [portablePrimitives, nativePrimitives]) {
        const found = await decrypted(bytes, keys, new Keyring(primitives)).then(
          (plain) => createHash("sha256").update(plain).digest("hex"),
          () => "refused",
        );
        const wanted = field("expect") === "success" ? field("payload") : "refused";
        assert.equal(found, wanted, name);
      }
      count++;
    }
    assert.ok(count > 100, `${count} vectors`);
  },
});

Deno.test({
  ...needing(["age"], "the age program reads what the client writes, and the other way round"),
  async fn() {
    const folder = await Deno.makeTempDir({ prefix: "skyring-age-" });
    try {
      const plain = madeBytes(200_000);
      const body = await encryptedBody(bodyOf(plain), { to: { recipients: [recipient] } });
      await Deno.writeFile(join(folder, "ours.age"), await bytesIn(body.open()));
      await Deno.writeTextFile(join(folder, "key"), identity);
      await run(folder, ["-d", "-i", "key", "-o", "ours", "ours.age"], "age");
      assert.deepEqual(await Deno.readFile(join(folder, "ours")), plain);
      await run(folder, ["-r", recipient, "-o", "theirs.age", "ours"], "age");
      const theirs = await Deno.readFile(join(folder, "theirs.age"));
      assert.deepEqual(await decrypted(theirs, { identities: [identity] }), plain);
    } finally {
      await Deno.remove(folder, { recursive: true });
    }
  },
});

Deno.test({
  ...needing(["age"], "the age program reads a key pair's file with the manual's command"),
  async fn() {
    const folder = await Deno.makeTempDir({ prefix: "skyring-age-" });
    try {
      const plain = madeBytes(70_000);
      const to = { passphrase: "correct horse", keyPair: true };
      const body = await encryptedBody(bodyOf(plain), {
        to,
        keyring: new Keyring(nativePrimitives),
      });
      await Deno.writeFile(join(folder, "photo.jpg"), await bytesIn(body.open()));
      const manual = await Deno.readTextFile(new URL("../../docs/files.md", import.meta.url));
      await run(folder, ["-ec", /^sed .* > key\.age$/m.exec(manual)?.[0] ?? "false"], "sh");
      // The program reads a passphrase only from a terminal, so its library unlocks the key.
      const decrypter = new Decrypter();
      decrypter.addPassphrase(to.passphrase);
      const key = await decrypter.decrypt(await Deno.readFile(join(folder, "key.age")));
      await Deno.writeFile(join(folder, "key"), key);
      await run(folder, ["-d", "-i", "key", "-o", "plain", "photo.jpg"], "age");
      assert.deepEqual(await Deno.readFile(join(folder, "plain")), plain);
    } finally {
      await Deno.remove(folder, { recursive: true });
    }
  },
});

const withKeyPair = { passphrase: "correct horse", keyPair: true };

/** A new keyring whose derivations are fast. The first `failures` of them fail. */
function quickKeyring(failures = 0): Keyring {
  return new Keyring({
    ...portablePrimitives,
    scrypt: (passphrase, derivation) =>
      failures-- > 0
        ? Promise.reject(new RangeError("out of memory"))
        : portablePrimitives.scrypt(passphrase, { ...derivation, N: 2 }),
  });
}

async function encrypted(text: string, keyring: Keyring, to = withKeyPair): Promise<Uint8Array> {
  return await bytesIn((await encryptedBody(bodyOf(text), { to, keyring })).open());
}

Deno.test("a keyring does not encrypt to a key that was planted as an ordinary file", async () => {
  const to = { ...withKeyPair, keyPair: false };
  const planted = await encrypted(`# skyring\n${identity}\n`, quickKeyring(), to);
  const forger = new Encrypter();
  forger.addRecipient(recipient);
  const [x25519, carrier] = [forger.recipients.pop(), new Stanza(["skyring/key"], planted)];
  forger.addRecipient({ wrapFileKey: async (key) => [...await x25519.wrapFileKey(key), carrier] });
  const keyring = quickKeyring();
  await decrypted(await forger.encrypt("bait"), withKeyPair, keyring);
  const secret = await encrypted("secret", keyring);
  await assert.rejects(decrypted(secret, { identities: [identity] }), /wrong passphrase or key/);
  assert.equal((await decrypted(secret, withKeyPair, quickKeyring())).length, 6);
});

Deno.test("a keyring tries a failed derivation again", async () => {
  const [writer, reader] = [quickKeyring(1), quickKeyring(1)];
  await assert.rejects(encrypted("secret", writer), /out of memory/);
  const secret = await encrypted("secret", writer);
  await assert.rejects(decrypted(secret, withKeyPair, reader), /out of memory/);
  assert.equal((await decrypted(secret, withKeyPair, reader)).length, 6);
});
