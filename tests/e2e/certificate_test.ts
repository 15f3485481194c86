// A node that serves HTTPS, while a tool renews its certificate as certbot and Kubernetes do: in a
// new folder, to which a symbolic link is then turned.

import assert from "node:assert/strict";
import { join } from "node:path";
import { tlsOf } from "../../server/apps/launch/process_config.ts";
import { ServedCertificate } from "../../server/api/http/served_certificate.ts";
import { needing } from "../gate/needs.ts";
import { unreadLog } from "../http/test_logs.ts";
import { tempFolder } from "../temp_folder.ts";
import { skyringCommand } from "./built_command.ts";
import { freePort } from "./free_port.ts";
import { until } from "./until.ts";

const dayMs = 86_400_000;

async function shell(script: string, cwd: string): Promise<void> {
  const { success, stderr } = await new Deno.Command("sh", { args: ["-ec", script], cwd }).output();
  assert.ok(success, new TextDecoder().decode(stderr));
}

/** Makes a pair in a new folder. `openssl ca` alone can begin a certificate in the past. */
async function issue(folder: string, { key = "ecparam -genkey -name prime256v1", daysLeft = 90 }) {
  const date = (days: number) =>
    new Date(Date.now() + days * dayMs).toISOString().replace(/[-:T]|\.\d+/g, "");
  await Deno.mkdir(folder);
  await Deno.writeTextFile(
    join(folder, "conf"),
    "[ca]\ndefault_ca=c\n[c]\ndatabase=list\nnew_certs_dir=.\nrand_serial=yes\npolicy=p\n" +
      "default_md=default\nx509_extensions=e\n[p]\ncommonName=supplied\n" +
      "[e]\nsubjectAltName=IP:127.0.0.1\n",
  );
  await shell(
    `: > list; openssl ${key} > key.pem; openssl req -new -key key.pem -subj /CN=attic > request
    openssl ca -batch -config conf -selfsign -keyfile key.pem -in request -out cert.pem \
      -startdate ${date(daysLeft - 90)} -enddate ${date(daysLeft)}`,
    folder,
  );
  const read = (name: string) => Deno.readTextFileSync(join(folder, name));
  return { cert: read("cert.pem"), key: read("key.pem") };
}

Deno.test({
  ...needing(["openssl"], "a certificate is taken with each kind of key, but only with its own"),
  fn: async () => {
    await using temp = await tempFolder();
    const kinds = ["genrsa", "genrsa -traditional", "genpkey -algorithm ed25519"];
    kinds.push(
      "ecparam -genkey -name secp384r1",
      "ecparam -genkey -name secp521r1",
      "ecparam -genkey -name prime256v1",
    );
    const other = await issue(join(temp.path, "other"), {});
    for (const [index, key] of kinds.entries()) {
      const pair = await issue(join(temp.path, String(index)), { key });
      const both = (pair.key + pair.cert).replace(/(\w{8})\n(\w)/g, "$1$2").replaceAll(
        "\n",
        "\r\n",
      );
      const served = new ServedCertificate({ cert: both, key: both }, unreadLog);
      assert.equal(served.nearEnd(Date.now() + 71 * dayMs), undefined);
      assert.ok(served.nearEnd(Date.now() + 73 * dayMs));
      assert.throws(
        () => new ServedCertificate({ ...pair, key: other.key }, unreadLog),
        /does not match the first/,
      );
      const cut = { ...pair, cert: pair.cert + other.cert.slice(0, -100) };
      assert.throws(() => new ServedCertificate(cut, unreadLog), /--tls-cert is not PEM/);
    }
  },
});

Deno.test({
  ...needing(["openssl"], "a joined chain is served whole, and each refusal names its cause"),
  fn: async () => {
    await using temp = await tempFolder();
    await issue(join(temp.path, "site"), {});
    await issue(join(temp.path, "ca"), {});
    await shell(
      `cp site/cert.pem site/key.pem site/request .; : > empty
      locked="-aes256 -passout pass:example"
      printf %s "$(cat cert.pem)" > joined; openssl x509 -in ca/cert.pem >> joined
      cat ca/cert.pem cert.pem > reversed
      openssl pkey -in key.pem $locked -out locked; openssl ec -in key.pem $locked -out locked-ec
      openssl x509 -in cert.pem -outform der -out cer
      openssl pkey -in key.pem -outform der -out der
      openssl pkcs12 -export -in cert.pem -inkey key.pem -passout pass:example -out pfx
      openssl crl2pkcs7 -nocrl -certfile cert.pem -out p7b`,
      temp.path,
    );
    const warnings = [];
    const serve = (cert: string, key: string) =>
      new ServedCertificate(
        tlsOf({ tlsCert: join(temp.path, cert), tlsKey: join(temp.path, key) }),
        { ...unreadLog, warn: (event) => warnings.push(event) },
      );
    assert.equal(serve("joined", "key.pem").pair.cert.match(/^-----BEGIN CERT/gm)?.length, 2);
    assert.deepEqual(warnings, ["certificate_file_malformed"]);
    for (
      const [cert, key, cause] of [
        ["cert.pem", "locked", /--tls-key is encrypted with a passphrase/],
        ["cert.pem", "locked-ec", /--tls-key is encrypted with a passphrase/],
        ["cert.pem", "der", /binary, not PEM.*openssl pkey -inform der/],
        ["cert.pem", "cert.pem", /--tls-key has no private key/],
        ["cer", "key.pem", /binary, not PEM.*openssl x509 -inform der/],
        ["pfx", "pfx", /openssl pkcs12/],
        ["p7b", "key.pem", /PKCS #7/],
        ["request", "key.pem", /is a signing request/],
        ["key.pem", "cert.pem", /--tls-cert has a key, but no certificate/],
        ["reversed", "key.pem", /before its issuers/],
        ["empty", "key.pem", /--tls-cert is empty/],
      ]
    ) assert.throws(() => serve(cert, key), cause);
  },
});

Deno.test({
  ...needing(["openssl"], "a node takes a renewed certificate, and warns before one ends"),
  fn: async () => {
    await using temp = await tempFolder();
    await issue(join(temp.path, "old"), { daysLeft: 5.5 });
    await issue(join(temp.path, "new"), {});
    await shell(
      `mkdir mixed; cp new/cert.pem old/key.pem mixed
      ln -s old live; ln -s live/cert.pem live/key.pem .`,
      temp.path,
    );
    const skyring = (...args: string[]) =>
      skyringCommand(args, { home: temp.path, stdout: args[0] === "node" ? "null" : "piped" });
    const flags =
      `--port=${freePort()} --p2p-port=0 --no-mdns --tls-cert=cert.pem --tls-key=key.pem`;
    const node = skyring("node", ...flags.split(" ")).spawn();
    let log = "";
    const heard = (async () => {
      for await (const part of node.stderr.pipeThrough(new TextDecoderStream())) log += part;
    })();
    const logged = (event: string) =>
      until(event, () => log.includes(event), { detail: () => log });
    const health = async () => new TextDecoder().decode((await skyring("health").output()).stdout);
    try {
      await logged("certificate_ends");
      await until(
        "the warning",
        async () => /certificate of \S+ expires in [56] days/.test(await health()),
      );
      await shell("ln -sfn mixed live", temp.path);
      await logged("certificate_not_renewed");
      await until("its warning", async () => /cannot use its new HTTPS/.test(await health()));
      assert.match(await health(), /certificate of \S+ expires in/);
      await shell("ln -sfn new live", temp.path);
      await logged("certificate_renewed");
      await until("health by the new certificate", async () => {
        const said = await health();
        return said !== "" && !said.includes("certificate");
      });
    } finally {
      node.kill("SIGTERM");
      await Promise.all([node.status, heard]);
    }
  },
});
