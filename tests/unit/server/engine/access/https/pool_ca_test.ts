import assert from "node:assert/strict";
import { pemBlocks } from "../../../../../../server/engine/access/https/pem.ts";
import { createCa, signLeaf } from "../../../../../../server/engine/access/https/pool_ca.ts";
import { needing } from "../../../../../gate/needs.ts";
import { createOldCa } from "./old_ca.ts";

const verifier = `
import java.io.*; import java.security.*; import java.security.cert.*; import javax.net.ssl.*;
class Verify {
  public static void main(String[] cases) throws Exception {
    var parser = CertificateFactory.getInstance("X.509");
    for (var name : cases) {
      var store = KeyStore.getInstance("JKS");
      store.load(null, null);
      var root = parser.generateCertificate(new FileInputStream(name + ".ca"));
      store.setCertificateEntry("ca", root);
      var trust = TrustManagerFactory.getInstance("PKIX");
      trust.init(store);
      var chain = parser.generateCertificates(new FileInputStream(name));
      try {
        ((X509TrustManager) trust.getTrustManagers()[0])
          .checkServerTrusted(chain.toArray(new X509Certificate[0]), "ECDHE_ECDSA");
        System.out.println(true);
      } catch (CertificateException error) { System.out.println(false); }
    }
  }
}`;

Deno.test(
  needing(["javac", "openssl"], "Java limits a new or upgraded pool CA to private names"),
  async () => {
    const [old, fresh] = [await createOldCa(), await createCa()];
    const upgraded = await createCa(old);
    const local = ["nas.local", "localhost", "192.168.1.2", "fd00::1"];
    const cases = [
      { trusted: old, signer: upgraded, names: local },
      { trusted: upgraded, signer: old, names: ["bank.example"] },
      ...[fresh, upgraded].flatMap((ca) =>
        [local, ["bank.example"], ["11.0.0.1"], ["2001:db8::1"]].map((names) => ({
          trusted: ca,
          signer: ca,
          names,
        }))
      ),
    ];
    const cwd = await Deno.makeTempDir();
    try {
      for (const [at, { trusted, signer, names }] of cases.entries()) {
        await Deno.writeTextFile(`${cwd}/${at}.ca`, pemBlocks(trusted.cert, /CERT/).at(-1) ?? "");
        await Deno.writeTextFile(`${cwd}/${at}`, (await signLeaf(signer, names)).cert);
        const args = `verify -x509_strict -CAfile ${at}.ca -untrusted ${at} ${at}`.split(" ");
        const { success } = await new Deno.Command("openssl", { args, cwd }).output();
        assert.equal(success, names === local, `OpenSSL, case ${at}`);
      }
      await Deno.writeTextFile(`${cwd}/Verify.java`, verifier);
      const args = ["Verify.java", ...Object.keys(cases)];
      const { stdout } = await new Deno.Command("java", { args, cwd, stderr: "inherit" }).output();
      assert.equal(
        new TextDecoder().decode(stdout),
        cases.map(({ names }) => `${names === local}\n`).join(""),
      );
    } finally {
      await Deno.remove(cwd, { recursive: true });
    }
  },
);

Deno.test("a client that trusts only the old pool CA connects after its upgrade", async () => {
  const old = await createOldCa();
  const pair = await signLeaf(await createCa(old), ["127.0.0.1"]);
  const options = { hostname: "127.0.0.1", port: 0, onListen() {}, ...pair };
  await using server = Deno.serve(options, () => new Response("hello"));
  using client = Deno.createHttpClient({ caCerts: [old.cert] });
  const response = await fetch(`https://127.0.0.1:${server.addr.port}`, { client });
  assert.equal(await response.text(), "hello");
});
